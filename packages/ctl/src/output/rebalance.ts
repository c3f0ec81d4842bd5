import { cidToText, RebalancePlanInfo, RebalanceProgressInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { humanSize } from './text/humanize.ts'
import type { Printer } from './printer.ts'

/** Prints the moves, the used space of the peers before and after them, and the next step. */
export function planPrinter(nameOf: NameOf): Printer<RebalancePlanInfo> {
  return {
    text: (plan) => {
      const moves = plan.moves.map(({ cid, from, to }) => `${cidToText(cid)}: ${nameOf(from)} -> ${nameOf(to)}`)
      return `${[...moves, `Moves: ${moves.length}`, ...peerLines(plan, nameOf), ...nextSteps(plan)].join('\n')}\n`
    },
    json: RebalancePlanInfo.toJSON,
    table: {
      head: ['CID', 'FROM', 'TO'],
      ids: ['CID'],
      rows: ({ moves }) => moves.map(({ cid, from, to }) => [cidToText(cid), nameOf(from), nameOf(to)])
    }
  }
}

function peerLines({ before, after, capacity = {} }: RebalancePlanInfo, nameOf: NameOf): string[] {
  return Object.keys(before)
    .map((peer) => {
      const fill = (bytes: number | undefined): string => fillOf(bytes ?? 0, capacity[peer])
      return `  > ${nameOf(peer)} : ${fill(before[peer])} -> ${fill(after[peer])}`
    })
    .sort()
}

/** Used space, `1.2 GB (12 %)`; without the percentage if the capacity is unknown. */
function fillOf(bytes: number, capacity: number | undefined): string {
  const size = humanSize(BigInt(Math.round(bytes)))
  return capacity === undefined || capacity === 0 ? size : `${size} (${Math.round((100 * bytes) / capacity)} %)`
}

function nextSteps({ moves, before, isComplete }: RebalancePlanInfo): string[] {
  if (moves.length === 0) {
    const reason =
      Object.keys(before).length < 2 ? 'there is no other peer to move pins to' : 'the peers are equally full'
    return [`Nothing to do: ${reason}.`]
  }
  const more = isComplete ? [] : ['There are more moves than one plan holds: plan again when these are done.']
  return [...more, 'Next: ipfs-cluster-ctl rebalance --apply']
}

/** Prints the progress of a rebalance. */
export const rebalancePrinter: Printer<RebalanceProgressInfo> = {
  text: (progress) => {
    const { state, total, done, moving, failed, reasons } = progress
    const line = `${state} | Done: ${done} of ${total} | Moving: ${moving} | Failed: ${failed}`
    return `${[line, ...reasons.map((reason) => `  > ${reason}`), ...nextStep(progress)].join('\n')}\n`
  },
  json: RebalanceProgressInfo.toJSON,
  table: {
    head: ['STATE', 'TOTAL', 'DONE', 'MOVING', 'FAILED'],
    rows: ({ state, total, done, moving, failed }) => [[state, ...[total, done, moving, failed].map(String)]]
  }
}

function nextStep({ state }: RebalanceProgressInfo): string[] {
  return state === 'idle' ? ['Next: ipfs-cluster-ctl rebalance --plan shows whether there is anything to move'] : []
}
