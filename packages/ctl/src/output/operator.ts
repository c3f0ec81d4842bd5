import { BatchResult, SchedulingStateInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { pinPrinter } from './pin.ts'
import type { Printer } from './printer.ts'

/** Prints the mark of a peer. */
export function schedulingPrinter(nameOf: NameOf): Printer<SchedulingStateInfo> {
  return {
    text: (schedulingState) => {
      const { peer, kind, at } = schedulingState
      return `${nameOf(peer)} | ${kind} | Since: ${at.toString()} | Until: ${untilOf(schedulingState)}\n`
    },
    json: SchedulingStateInfo.toJSON,
    table: {
      head: ['PEER', 'STATE', 'SINCE', 'UNTIL'],
      rows: (schedulingState) => [
        [nameOf(schedulingState.peer), schedulingState.kind, schedulingState.at.toString(), untilOf(schedulingState)]
      ]
    }
  }
}

function untilOf({ kind, until }: SchedulingStateInfo): string {
  if (!until.isZero) return until.toString()
  return kind === 'drain' ? 'an hour after its daemon was stopped' : 'it is ended'
}

/** Prints the result of a change in a batch. In text that is the pin; errors are printed separately. */
export const batchPrinter: Printer<BatchResult> = {
  text: ({ pin }) => (pin === undefined ? '' : pinPrinter.text(pin)),
  json: BatchResult.toJSON,
  table: {
    head: pinPrinter.table.head,
    rows: ({ pin }) => (pin === undefined ? [] : pinPrinter.table.rows(pin))
  }
}
