import { cidToText, RebalancePlanInfo, RebalanceProgressInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { compareNames } from './peer-list.ts'
import type { Columns, Printer } from './printer.ts'
import { countOf, sizeOf } from './text/humanize.ts'
import { sizeSummary } from './text/size-total.ts'

const PEER_COLUMNS: Columns = { PEER: 'text', 'USED NOW': 'fixed', 'USED AFTER': 'fixed' }
const MOVE_COLUMNS: Columns = { CID: 'id', FROM: 'text', TO: 'text' }
const PROGRESS_COLUMNS: Columns = { STATE: 'fixed', TOTAL: 'fixed', DONE: 'fixed', MOVING: 'fixed', FAILED: 'fixed' }

/** Prints the summary of a plan, its effect on each peer, and then the moves. */
export function planPrinter(nameOf: NameOf): Printer<RebalancePlanInfo> {
  return {
    json: RebalancePlanInfo.toJSON,
    view: (plan) => {
      const { before, after, capacity = {} } = plan
      const peers = Object.keys(before)
        .sort((a, b) => compareNames(nameOf(a), nameOf(b)))
        .map((peer) => [nameOf(peer), usageOf(before[peer], capacity[peer]), usageOf(after[peer], capacity[peer])])
      const moves = plan.moves.map(({ cid, from, to }) => [cidToText(cid), nameOf(from), nameOf(to)])
      return [
        ...summaryOf(plan),
        ...sizeSummary('To move', plan.size),
        '',
        { columns: PEER_COLUMNS, rows: peers },
        ...(moves.length === 0 ? [] : ['', { columns: MOVE_COLUMNS, rows: moves }])
      ]
    }
  }
}

/** Used space, `1.2 GB (12%)`; without the percentage if the capacity is unknown. */
function usageOf(bytes = 0, capacity = 0): string {
  return capacity === 0 ? sizeOf(bytes) : `${sizeOf(bytes)} (${Math.round((100 * bytes) / capacity)}%)`
}

function summaryOf({ moves, before, isComplete }: RebalancePlanInfo): string[] {
  if (moves.length === 0) {
    const reason = Object.keys(before).length < 2 ? 'No other peer can take pins' : 'No move would improve the balance'
    return [`Plan: 0 moves. ${reason}.`]
  }
  return [
    `Plan: ${countOf(moves.length, 'move')}. To start, run "ipfs-cluster-ctl rebalance --apply".`,
    ...(isComplete ? [] : ['This plan has reached its size limit. Rebalance again after it completes.'])
  ]
}

/** Prints the progress of rebalancing. */
export const rebalancePrinter: Printer<RebalanceProgressInfo> = {
  json: RebalanceProgressInfo.toJSON,
  view: ({ state, total, done, moving, failed, reasons }) => [
    { columns: PROGRESS_COLUMNS, rows: [[state, total, done, moving, failed]] },
    { details: reasons.map((reason) => [['-'], reason]) },
    ...(state === 'idle' ? ['', 'To check the balance, run "ipfs-cluster-ctl rebalance --plan".'] : [])
  ]
}
