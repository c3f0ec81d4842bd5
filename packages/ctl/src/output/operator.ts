import { BatchResult, PeerMarkInfo } from '@ipfs-cluster/api'
import type { NameOf } from '../peer-names.ts'
import { pinPrinter } from './pin.ts'
import type { Printer } from './printer.ts'

/** Prints the mark of a peer. */
export function markPrinter(nameOf: NameOf): Printer<PeerMarkInfo> {
  return {
    text: (mark) => {
      const { peer, kind, at } = mark
      return `${nameOf(peer)} | ${kind} | Since: ${at.toString()} | Until: ${untilOf(mark)}\n`
    },
    json: PeerMarkInfo.toJSON,
    table: {
      head: ['PEER', 'MARK', 'SINCE', 'UNTIL'],
      rows: (mark) => [[nameOf(mark.peer), mark.kind, mark.at.toString(), untilOf(mark)]]
    }
  }
}

function untilOf({ kind, until }: PeerMarkInfo): string {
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
