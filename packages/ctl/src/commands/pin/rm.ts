import { cidToText, escapeControls, ownerLabels, RemovedPin } from '@ipfs-cluster/api'
import { arg, bool, ExitError } from '@ipfs-cluster/cli-kit'
import type { ClusterClient, UnpinOptions } from '@ipfs-cluster/client'
import { printPinResult } from '../../pin-result.ts'
import { CtlCommand } from '../../command.ts'
import { pinResultFlags } from '../../arguments/flags.ts'
import { readPath } from '../../arguments/parse.ts'
import { requireExtended } from '../../connection/extended.ts'
import { pinPrinter } from '../../output/pin.ts'
import { countOf } from '../../output/text/humanize.ts'
import { namesFor } from '../../peer-names.ts'
import { areMany } from '../../pin/options.ts'

const flags = {
  'dry-run': bool({ summary: 'print the pins and their other owners without removing anything' }),
  force: bool({ summary: 'also remove the pin for all users and aliases' }),
  ...pinResultFlags
}

export class PinRmCommand extends CtlCommand {
  static override summary = 'Unpin content from the cluster'
  static override description = `
Removes a CID or IPFS path from the pinset. The peers then unpin the content
from their IPFS nodes in the background. The command prints the status of the
pin on each peer. If the trash is enabled, "trash restore" undoes the removal.

If users or aliases also own the CID, it stays pinned, and the command lists
them. If only they own it, the command fails. With --force, their pin requests
fail, and an alias that serves the CID goes offline.

To unpin many CIDs, pass them as arguments, or use "pin rm -" to read a list
from standard input: lines of "CID [NAME]", JSON objects, or CSV with a column
"cid". If a pin cannot be removed, the command prints the reason, continues with
the remaining pins, and exits with status 2.
`
  static override usage = '<CID|Path>...'
  static override strict = false
  static override flags = flags
  static override args = { path: arg({ required: true, description: 'CID or path, e.g. /ipns/example.org' }) }

  async run(): Promise<number> {
    const { args, argv, flags, given } = this.input(PinRmCommand)
    const options = { force: flags.force, dryRun: flags['dry-run'] }
    if (areMany(argv)) {
      if (flags.wait)
        throw new ExitError(
          'error : --wait supports only a single CID. To track several unpins, run "status --filter unpinning"'
        )
      return this.#removeAll(argv, options)
    }
    return this.ask(async (client, output) => {
      await requireSupport(client, options)
      const pin = await client.unpinPath(readPath(args.path ?? ''), options)
      this.#report(pin, options)
      if (options.dryRun)
        return output.print({ ...pinPrinter(await namesFor(client, output)), json: RemovedPin.toJSON }, pin)
      const isKept = pin.owners !== undefined && !options.force
      await printPinResult(client, output, pin, {
        flags: { ...flags, wait: flags.wait && !isKept },
        given,
        target: isKept ? 'pinned' : 'unpinned',
        stderr: this.context.stderr
      })
    })
  }

  async #removeAll(argv: readonly string[], options: UnpinOptions): Promise<number> {
    const { givenRows } = await import('../../list/given-rows.ts')
    const { changeMany } = await import('../../pin/many.ts')
    const rows = givenRows(argv, this.context, { hasPaths: true, ignoresOptions: true })
    return this.ask(async (client, output) => {
      await requireSupport(client, options)
      let kept = 0
      return changeMany(client, output, this.context, {
        rows,
        changeOf: (cid) => ({ op: 'rm', cid, ...options }),
        onResult: ({ pin }) => {
          if (pin !== undefined) this.#report(pin, options)
          if (pin?.owners !== undefined && !options.force) kept++
        },
        badRowStatus: 2,
        summary: (count) => `${options.dryRun ? 'Would remove' : 'Removed'} ${countOf(count - kept)} from the pinset.`
      })
    })
  }

  #report({ cid, owners }: RemovedPin, { force, dryRun }: UnpinOptions): void {
    const print = (text: string): void => void this.context.stderr.write(`${cidToText(cid)} ${escapeControls(text)}\n`)
    const labels = ownerLabels(owners)
    if (labels === '') {
      if (dryRun) print('would be removed.')
    } else if (force) print(`${dryRun ? 'would be' : 'was'} removed, also for ${labels}.`)
    else print(`${dryRun ? 'would stay' : 'stays'} pinned for ${labels}. To remove it for them too, use --force.`)
  }
}

async function requireSupport(client: ClusterClient, { force, dryRun }: UnpinOptions): Promise<void> {
  if (force || dryRun) await requireExtended(client, `unpin with ${dryRun ? '--dry-run' : '--force'}`)
}
