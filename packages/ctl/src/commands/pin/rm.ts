import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { pinResultFlags } from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { countOf } from '../../output/text/humanize.ts'
import { areMany } from '../../pin/options.ts'

const flags = {
  file: string({ char: 'f', summary: 'unpin the CIDs in this file, one per line (- for standard input)' }),
  ...pinResultFlags
}

export class PinRmCommand extends CtlCommand {
  static override summary = 'Unpin content from the cluster'
  static override description = `
Removes a CID or IPFS path from the pinset. The peers then unpin the content
from their IPFS nodes in the background. The command prints the status of the
pin on each peer.

To unpin many CIDs, pass them as arguments, or use --file with one CID per
line. Use "pin rm -" to read CIDs from standard input. If a pin cannot be
removed, the command prints the reason, continues with the remaining pins,
and exits with status 2.
`
  static override usage = '<CID|Path>...'
  static override strict = false
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'CID or path, e.g. /ipns/example.org' }) }

  async run(): Promise<number> {
    const { args, argv, flags, given } = this.input(PinRmCommand)
    if (areMany(argv, flags.file)) {
      if (flags.wait)
        throw new ExitError(
          'error : --wait supports only a single CID. To track several unpins, run "status --filter unpinning"'
        )
      return this.#removeAll(argv, flags.file)
    }
    return this.ask(async (client, output) => {
      const pin = await client.unpinPath(readPath(args.path ?? ''))
      await printPinResult(client, output, pin, {
        flags,
        given,
        target: 'unpinned',
        stderr: this.context.stderr
      })
    })
  }

  async #removeAll(argv: readonly string[], file: string): Promise<number> {
    const { linesOf } = await import('../../pin/lines.ts')
    const { changeMany } = await import('../../pin/many.ts')
    const lines = linesOf(argv, file, this.context)
    return this.ask((client, output) =>
      changeMany(client, output, this.context, {
        lines,
        changeOf: (cid) => ({ op: 'rm', cid }),
        badLineStatus: 2,
        summary: (count) => `Removed ${countOf(count)} from the pinset.`
      })
    )
  }
}
