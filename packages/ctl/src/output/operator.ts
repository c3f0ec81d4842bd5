import { BatchResult, SchedulingStateInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { pinPrinter } from './pin.ts'
import type { Columns, Printer } from './printer.ts'
import { shortTime } from './text/humanize.ts'

const COLUMNS: Columns = { PEER: 'text', STATE: 'fixed', SINCE: 'optional', UNTIL: 'text' }

/** Prints the scheduling state of a peer. */
export function schedulingPrinter(nameOf: NameOf): Printer<SchedulingStateInfo> {
  return {
    json: SchedulingStateInfo.toJSON,
    view: ({ peer, kind, at, until }) => [
      { columns: COLUMNS, rows: [[nameOf(peer), kind, shortTime(at), shortTime(until)]] }
    ]
  }
}

/** Prints the result of a change in a batch. Only JSON includes errors; the caller reports them. */
export function batchPrinter(nameOf: NameOf): Printer<BatchResult> {
  const printer = pinPrinter(nameOf)
  return {
    text: ({ pin }) => (pin === undefined ? '' : printer.text(pin)),
    json: BatchResult.toJSON,
    view: ({ pin }) => (pin === undefined ? [] : printer.view(pin))
  }
}
