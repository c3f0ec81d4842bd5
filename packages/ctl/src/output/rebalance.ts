import { cidToText, RebalancePlanInfo, RebalanceProgressInfo } from '@ipfs-cluster/api'
import type { MoveInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { compareNames } from './peer-list.ts'
import type { Columns, Printer, Table } from './printer.ts'
import { countOf, sizeOf } from './text/humanize.ts'
import { sizeSummary } from './text/size-total.ts'

const PEER_COLUMNS: Columns = { PEER: 'text', 'USED NOW': 'fixed', 'USED AFTER': 'fixed' }
const MOVE_COLUMNS: Columns = { CID: 'id', FROM: 'text', TO: 'text' }
const EXPLAINED_MOVE_COLUMNS: Columns = { ...MOVE_COLUMNS, REASON: 'text' }
const PROGRESS_COLUMNS: Columns = { STATE: 'fixed', TOTAL: 'fixed', DONE: 'fixed', MOVING: 'fixed', FAILED: 'fixed' }

/** Prints the summary of a plan, its effect on each peer, and then the moves. */
export function planPrinter(nameOf: NameOf): Printer<RebalancePlanInfo> {
  return {
    json: RebalancePlanInfo.toJSON,
    view: (plan) => {
      const hasReasons = plan.moves.some(({ policy, isSpread }) => policy !== undefined || isSpread === true)
      const moves = plan.moves.map((move) => [
        cidToText(move.cid),
        move.from && nameOf(move.from),
        move.to && nameOf(move.to),
        ...(hasReasons ? [reasonOf(move)] : [])
      ])
      return [
        ...summaryOf(plan),
        ...omissionsOf(plan, nameOf),
        ...sizeSummary('To move', plan.size),
        '',
        storageTable(plan, nameOf),
        ...peersWithoutPins(plan, nameOf),
        ...(moves.length === 0
          ? []
          : ['', { columns: hasReasons ? EXPLAINED_MOVE_COLUMNS : MOVE_COLUMNS, rows: moves }])
      ]
    }
  }
}

/** The storage of each peer before and after a plan. */
export function storageTable(plan: RebalancePlanInfo, nameOf: NameOf): Table {
  const { before, after, capacity = {} } = plan
  const peers = Object.keys(before)
    .sort((a, b) => compareNames(nameOf(a), nameOf(b)))
    .map((peer) => [nameOf(peer), usageOf(before[peer], capacity[peer]), usageOf(after[peer], capacity[peer])])
  return { columns: PEER_COLUMNS, rows: peers }
}

/** Lines about the violations that a plan cannot correct, and the peers that it leaves out. */
export function omissionsOf({ blocked = 0, excluded = [] }: RebalancePlanInfo, nameOf: NameOf): string[] {
  const violations = `${countOf(blocked, 'policy violation')} cannot be corrected, because too few eligible peers are available. Add peers, or change the policy.`
  const peers = `The plan leaves out peers that did not report their storage: ${excluded.map(nameOf).join(', ')}. Check them with "ipfs-cluster-ctl overview".`
  return [...(blocked > 0 ? [violations] : []), ...(excluded.length > 0 ? [peers] : [])]
}

function peersWithoutPins({ getsNothing = {} }: RebalancePlanInfo, nameOf: NameOf): string[] {
  const lines = Object.entries(getsNothing)
    .sort(([a], [b]) => compareNames(nameOf(a), nameOf(b)))
    .map(([peer, reason]) => `${nameOf(peer)} gets no pins: ${reason}.`)
  return lines.length === 0 ? [] : ['', ...lines]
}

function reasonOf({ from, to, policy, isSpread }: MoveInfo): string {
  if (policy === undefined) return isSpread === true ? 'spread over groups' : 'balance'
  if (from === '') return `policy ${policy}: ${to === '' ? 'change the replication factors' : 'add a replica'}`
  return `policy ${policy}${to === '' ? ': remove a replica' : ''}`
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
    `Plan: ${countOf(moves.length, 'move')}. To start, run "ipfs-cluster-ctl rebalance".`,
    ...(isComplete ? [] : ['This plan has reached its size limit. Rebalance again after it completes.'])
  ]
}

/** Prints the progress of rebalancing. */
export const rebalancePrinter: Printer<RebalanceProgressInfo> = {
  json: RebalanceProgressInfo.toJSON,
  view: ({ state, total, done, moving, failed, reasons }) => [
    { columns: PROGRESS_COLUMNS, rows: [[state, total, done, moving, failed]] },
    { details: reasons.map((reason) => [['-'], reason]) },
    ...(state === 'idle' ? ['', 'To check the balance, run "ipfs-cluster-ctl rebalance --dry-run".'] : [])
  ]
}
