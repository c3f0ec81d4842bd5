import { arg, ExitError, string } from '@ipfs-cluster/cli-kit'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { pinResultFlags } from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { areMany } from '../../pin/options.ts'

const flags = {
  file: string({ char: 'f', summary: 'unpin the CIDs in this file, one on each line; - for standard input' }),
  ...pinResultFlags
}

export class PinRmCommand extends CtlCommand {
  static override summary = 'Unpin an item from the cluster'
  static override description = `
Removes a CID, or the CID of a path, from the pinset of the cluster. The peers that it is
allocated to unpin it on their IPFS nodes, which may take a while, or fail.

Prints the status on each peer. --no-status prints the removed pin at once.

Several CIDs are sent in one request, and the removed pins are printed one by one. For many,
use a file with a CID on each line and --file. "pin rm -" reads standard input. If a pin
cannot be removed, the command prints the reason, removes the others and exits with status 2.
`
  static override usage = '<CID|Path>...'
  static override strict = false
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'CID or path, e.g. /ipns/example.org' }) }

  async run(): Promise<number> {
    const { args, argv, flags, given } = this.input(PinRmCommand)
    if (areMany(argv, flags.file)) {
      if (flags.wait) throw new ExitError('error : --wait needs a single item: use "status --filter unpinning" instead')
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
      changeMany(client, output, this.context, { lines, changeOf: (cid) => ({ op: 'rm', cid }), badLineStatus: 2 })
    )
  }
}
