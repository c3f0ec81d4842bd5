import { cidToText, escapeControls, parseStatusFilter, STATUS_FILTER_WORDS } from '@ipfs-cluster/api'
import type { CountedPinInfo, GlobalPinInfo, StatusFilter } from '@ipfs-cluster/api'
import { bool, ExitError, string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../command.ts'
import { localFlag, selectionFlags } from '../arguments/flags.ts'
import type { Printer } from '../output/printer.ts'
import { countsPrinter, missingPeers, statusPrinter } from '../output/status.ts'
import { LateFollowers } from '../output/late-followers.ts'
import { namesFor } from '../peer-names.ts'
import { withOwnerName, withOwnerNames } from '../pin/owner-names.ts'
import { readCid } from '../arguments/parse.ts'
import { countStatuses, refuseSelection, selectStatuses } from '../arguments/selection.ts'

const flags = {
  local: localFlag,
  filter: string({ summary: 'statuses to list, separated by commas', choices: STATUS_FILTER_WORDS }),
  name: selectionFlags.name,
  count: selectionFlags.count,
  watch: bool({ summary: 'show the operations in progress, then print each status change' }),
  why: bool({ summary: 'explain the status and allocation of one CID' })
}

export class StatusCommand extends CtlCommand {
  static override summary = 'Show the status of pins on the peers'
  static override description = `
Shows whether each peer has pinned the content, along with any errors. Pass
CIDs to check specific pins, or omit them to check all pins. With
"--enc table", the command prints one row per pin. A follower that does not
respond in time is left out with a warning, except for its allocated pins.

To count the pins on the contacted peer by status, use --count.

To search by other criteria, pass the CIDs from "pin ls".

Use --filter to list only the pins and peers that have one of these statuses:

${[...STATUS_FILTER_WORDS]
  .sort()
  .map((word) => `  - ${word}`)
  .join('\n')}
`
  static override usage = '[CID1] [CID2]...'
  static override strict = false
  static override flags = flags

  protected override get hasGoOutput(): boolean {
    const { why, count } = this.input(StatusCommand).flags
    return !why && !count
  }

  async run(): Promise<number> {
    const { argv, flags, given } = this.input(StatusCommand)
    const { local, why } = flags
    return this.ask(async (client, output) => {
      const cids = argv.map((word) => readCid(word, 'parsing cid'))
      const [first] = cids
      if (why && (first === undefined || cids.length > 1)) throw new ExitError('error : --why needs one CID')
      if (first !== undefined || flags.watch) refuseSelection(given, flags.watch ? '--watch' : 'CIDs')
      // Only a table counts replicas. A peer that cannot report roles must still list its statuses.
      const roles = async (): Promise<CountedPinInfo['peerRoles']> =>
        output.isTable ? client.peerRoles().catch(() => undefined) : undefined
      const printer = async (isFiltered = false): Promise<Printer<GlobalPinInfo>> =>
        local
          ? statusPrinter(undefined, 'local')
          : statusPrinter(
              await namesFor(client, output),
              isFiltered ? 'filtered' : 'all',
              isFiltered ? undefined : await roles()
            )
      const named = (infos: AsyncIterable<GlobalPinInfo>): AsyncIterable<GlobalPinInfo> =>
        output.isTable ? withOwnerNames(client, infos) : infos
      const late = new LateFollowers()
      if (flags.watch) {
        const { watchAll, watchPins } = await import('../watch.ts')
        const filter = this.#readFilter(flags.filter)
        const onMissed = (): void => {
          this.context.stderr.write(
            'warning: some status changes were missed. Run "status" to see the current state.\n'
          )
        }
        const infos =
          first === undefined ? watchAll(client, filter, { local, onMissed }) : watchPins(client, cids, { local })
        await output.printLive(await printer(first === undefined), named(late.withoutEach(infos)))
      } else if (flags.count) {
        output.print(countsPrinter, await countStatuses(client, this.#readFilter(flags.filter), flags.name))
      } else if (first === undefined) {
        const filter = this.#readFilter(flags.filter)
        await output.printEach(
          await printer(filter !== 0),
          named(late.withoutEach(selectStatuses(client, filter, { local, name: flags.name })))
        )
      } else if (why) {
        const { explainPrinter } = await import('../output/explain.ts')
        output.print(explainPrinter, await client.explain(first))
      } else if (cids.length === 1) {
        const info = late.without(await client.status(first, { local }))
        output.print(await printer(), output.isTable ? await withOwnerName(client, info) : info)
        output.end()
        if (!local) this.context.stderr.write(missingHint(info))
      } else {
        await output.printEach(await printer(), named(late.withoutEach(client.statusOf(cids, { local }))))
      }
      output.end()
      this.context.stderr.write(late.warning)
    })
  }

  /** Ignores unknown statuses if at least one is valid, as the Go release does. */
  #readFilter(text: string): StatusFilter {
    const hint = `Use these statuses: ${STATUS_FILTER_WORDS.toSorted().join(', ')}`
    if (!isFilter(text)) throw new ExitError('error parsing filter flag: invalid filter name', 1, { hints: [hint] })
    const unknown = text
      .split(',')
      .filter((word) => !isFilter(word))
      .join(', ')
    if (unknown !== '')
      this.context.stderr.write(`warning: ignoring unknown status ${escapeControls(unknown)}\nhint: ${hint}\n`)
    return parseStatusFilter(text)
  }
}

/**
 * Returns a hint about allocated peers that the status omits, which happens if they do not trust the contacted peer.
 */
function missingHint(info: GlobalPinInfo): string {
  const missing = missingPeers(info)
  if (missing.length === 0) return ''
  return `hint: The pin is also allocated to ${missing.join(', ')}, which did not respond. Run "status --why ${cidToText(info.cid)}"\n`
}

function isFilter(text: string): boolean {
  try {
    parseStatusFilter(text)
    return true
  } catch {
    return false
  }
}
