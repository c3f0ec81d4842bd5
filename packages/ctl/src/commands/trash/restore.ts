import { cidToText, escapeControls } from '@ipfs-cluster/api'
import type { PinResult } from '@ipfs-cluster/api'
import { arg, bool, ExitError } from '@ipfs-cluster/cli-kit'
import { ApiError } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import { pMapIterable } from 'p-map'
import { readCid } from '../../arguments/parse.ts'
import { selectTrash, trashFlags } from '../../arguments/trash.ts'
import { CtlCommand } from '../../command.ts'
import { requireExtended } from '../../connection/extended.ts'
import { EXIT } from '../../exit-status.ts'
import { pinPrinter } from '../../output/pin.ts'
import { countOf } from '../../output/text/humanize.ts'
import { namesFor } from '../../peer-names.ts'
import { printWarning } from '../../pin/overwritten.ts'
import { trashPrinter } from '../../output/trash.ts'

const CONCURRENCY = 16

export class TrashRestoreCommand extends CtlCommand {
  static override summary = 'Restore removed pins'
  static override description = `
Pins content from the trash again, with its options, shards and owners. A pin
whose expiry has passed is restored without an expiry.

A version returns to its alias, which keeps its current version. Any CID of a
removed alias brings back the alias with its whole history.

To undo the removals of the last hour, use "--all --since 1h". If a pin cannot
be restored, the command prints the reason, continues with the remaining pins,
and exits with status 2. So does --all while a peer does not respond.
`
  static override usage = '<CID>... | --all'
  static override strict = false
  static override flags = {
    all: bool({ summary: 'restore all pins that "trash ls" lists' }),
    ...trashFlags,
    'dry-run': bool({ summary: 'list the pins without restoring them' })
  }
  static override args = { cid: arg({ description: 'CID of a removed pin' }) }

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(TrashRestoreCommand)
    const { stderr } = this.context
    const filter = Object.keys(trashFlags).find((name) => given.has(name))
    if (filter !== undefined && !flags.all) throw new ExitError(`error : --${filter} needs --all`)
    if (flags.all !== (argv.length === 0)) throw new ExitError('error : specify either CIDs or --all')
    const named = [...new Set(argv)].map((text) => ({ cid: readCid(text, 'parsing cid') }))
    return this.ask(async (client, output) => {
      await requireExtended(client, 'restore pins')
      let isComplete = true
      const selection = { ...flags, given, onIncomplete: () => (isComplete = !flags.all) }
      if (flags['dry-run']) {
        const missing = new Set(named.map(({ cid }) => cidToText(cid)))
        let count = 0
        for await (const entry of selectTrash(client, selection, stderr)) {
          if (!flags.all && !missing.delete(cidToText(entry.cid))) continue
          count++
          output.print(trashPrinter, entry)
        }
        output.end()
        for (const cid of missing) stderr.write(`error : ${cid}: not in the trash\n`)
        stderr.write(`Would restore ${countOf(count)}.\n`)
        return isComplete && missing.size === 0 ? 0 : EXIT.refused
      }
      const printer = pinPrinter(await namesFor(client, output))
      const restore = ({ cid }: { cid: CID }): Promise<PinResult | void> =>
        client.trash.restore(cid).catch((error: unknown) => {
          if (!(error instanceof ApiError)) throw error
          stderr.write(`error : ${cidToText(cid)}: ${escapeControls(error.message)}\n`)
        })
      let total = 0
      let restored = 0
      const entries = flags.all ? selectTrash(client, selection, stderr) : named
      for await (const pin of pMapIterable(entries, restore, { concurrency: CONCURRENCY })) {
        total++
        if (pin === undefined) continue
        restored++
        output.print(printer, pin)
        printWarning(stderr, pin)
      }
      output.end()
      stderr.write(`Restored ${restored} of ${countOf(total)}.\n`)
      return isComplete && restored === total ? 0 : EXIT.refused
    })
  }
}
