import { cidToText, parseStatusFilter, STATUS_FILTER_WORDS } from '@ipfs-cluster/api'
import type { GlobalPinInfo, StatusFilter } from '@ipfs-cluster/api'
import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { localFlag, selectionFlags } from '../arguments/flags.ts'
import { countsPrinter, statusPrinter } from '../output/status.ts'
import { readCid } from '../arguments/parse.ts'
import { countStatuses, refuseSelection, selectItems, statusListing } from '../arguments/selection.ts'

const flags = {
  local: localFlag,
  filter: string({ summary: 'statuses, separated by commas', choices: STATUS_FILTER_WORDS }),
  ...selectionFlags,
  watch: bool({ summary: 'show items when their status changes, after those with active operations' }),
  why: bool({ summary: 'explain the status on each peer, and the allocation' })
}

export class StatusCommand extends CtlCommand {
  static override summary = 'Show the status of the items of the pinset'
  static override description = `
Shows the status and errors of all items, or of the given CIDs, on each peer. With --local
only on the contacted peer.

--filter shows only items that have one of the statuses on some peer, and only those peers.
Like --name, --meta, --limit and --newest it cannot be combined with CIDs. --count prints the
number of items on the contacted peer by status. Statuses:

${[...STATUS_FILTER_WORDS]
  .sort()
  .map((word) => `  - ${word}`)
  .join('\n')}
`
  static override usage = '[CID1] [CID2]...'
  static override strict = false
  static override flags = flags

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(StatusCommand)
    const { local, why } = flags
    return this.ask(async (client, output) => {
      const cids = argv.map((word) => readCid(word, 'parsing cid'))
      const [first] = cids
      if (why && (first === undefined || cids.length > 1)) throw new ExitError('error : --why needs one CID')
      if (first !== undefined || flags.watch) refuseSelection(given, flags.watch ? '--watch' : 'CIDs')
      if (flags.watch) {
        const { watchAll, watchItems } = await import('../watch.ts')
        const filter = readFilter(flags.filter)
        const onMissed = (): void => {
          this.context.stderr.write('warning: some changes were missed: run "status"\n')
        }
        const infos =
          first === undefined ? watchAll(client, filter, { local, onMissed }) : watchItems(client, cids, { local })
        await output.printLive(statusPrinter, infos)
      } else if (flags.count) {
        output.print(countsPrinter, await countStatuses(client, readFilter(flags.filter), flags))
      } else if (first === undefined) {
        const filter = readFilter(flags.filter)
        await output.printEach(statusPrinter, selectItems(client, flags, statusListing(client, filter, { local })))
      } else if (why) {
        const { explainPrinter } = await import('../output/explain.ts')
        output.print(explainPrinter, await client.explain(first))
      } else if (cids.length === 1) {
        const info = await client.status(first, { local })
        output.print(statusPrinter, info)
        if (!local) this.context.stderr.write(missingHint(info))
      } else {
        await output.printEach(statusPrinter, client.statusOf(cids, { local }))
      }
    })
  }
}

/** Allocated peers that do not trust the contacted one are missing in the status. */
function missingHint({ cid, allocations, peerMap }: GlobalPinInfo): string {
  const missing = (allocations ?? []).filter((peer) => !Object.hasOwn(peerMap, peer))
  if (missing.length === 0) return ''
  return `hint: allocated to ${missing.join(', ')} as well, which did not respond: run "status --why ${cidToText(cid)}"\n`
}

function readFilter(text: string): StatusFilter {
  try {
    return parseStatusFilter(text)
  } catch {
    throw new ExitError('error parsing filter flag: invalid filter name')
  }
}
