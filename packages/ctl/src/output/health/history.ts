import { HealthCheck, Histories } from '@ipfs-cluster/api'
import type { HistoryInfo } from '@ipfs-cluster/api'
import { checksView } from './checks.ts'
import type { Cell, Columns, Printer } from '../printer.ts'
import { humanSize } from '../text/humanize.ts'

const COLUMNS: Columns = { SET: 'fixed', KEEP: 'fixed', STATE: 'fixed', 'BASE CHANGES': 'fixed', 'BASE SIZE': 'fixed' }

/** Prints the `history` check of the cluster, and then the histories of one peer. */
export const historyPrinter: Printer<{ check: HealthCheck; history: Histories }> = {
  json: ({ check, history }) => ({ check: HealthCheck.toJSON(check), history: Histories.toJSON(history) }),
  view({ check, history: { pinset, records } }) {
    const sets = Object.entries({ ...(pinset && { pinset }), records })
    return [
      ...checksView([check], false),
      '',
      { columns: COLUMNS, rows: sets.map(([name, history]) => [name, ...cellsOf(history)]) },
      ...sets.flatMap(([name, history]) => problemsOf(history).map((problem) => `${name}: ${problem}`))
    ]
  }
}

function cellsOf({ keep, pruned, joining, baseChanges, baseBytes }: HistoryInfo): Cell[] {
  const state = pruned ? 'pruned' : 'full'
  return [keep, joining ? 'joining' : state, baseChanges, humanSize(BigInt(baseBytes))]
}

function problemsOf({ stranded, joinError, salvaged, compactionError, heldFor }: HistoryInfo): string[] {
  return [
    ...stranded.map((peer) => `the Go peer ${peer} cannot fetch old changes`),
    joinError,
    salvaged > 0 ? `unconfirmed entries from a damaged base: ${salvaged}` : '',
    compactionError && `compaction failed: ${compactionError}`,
    ...heldFor.map((peer) => `old changes are kept for ${peer}`)
  ].filter((problem) => problem !== '')
}
