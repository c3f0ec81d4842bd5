import { cidToText, compareText, GlobalPinInfo, PinCountsInfo, plainReason } from '@ipfs-cluster/api'
import type { PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { padEnd } from './text/columns.ts'
import { oneLine } from './text/sanitize.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint } from './text/paint.ts'
import type { Printer } from './printer.ts'

/** Prints the status of an item, with a line for each peer. */
export const statusPrinter: Printer<GlobalPinInfo> = {
  text: statusText,
  json: GlobalPinInfo.toJSON,
  table: {
    head: ['CID', 'NAME', 'PEER', 'STATUS', 'SINCE', 'ATTEMPTS', 'ERROR'],
    wideOnly: ['SINCE', 'ATTEMPTS'],
    ids: ['CID'],
    rows: statusRows
  },
  reasons: failureReasons
}

function* failureReasons({ peerMap }: GlobalPinInfo): Generator<string, void, undefined> {
  for (const [peer, { peername, error }] of Object.entries(peerMap)) {
    const reason = plainReason(error)
    if (reason !== error) yield `${peername || peer}: ${reason}`
  }
}

/** Prints the number of items by status. */
export const countsPrinter: Printer<PinCountsInfo> = {
  text: ({ statuses }) =>
    countRows(statuses)
      .map(([status = '', count]) => `${padEnd(status, 21)} : ${count}\n`)
      .join(''),
  json: PinCountsInfo.toJSON,
  table: { head: ['STATUS', 'ITEMS'], rows: ({ statuses }) => countRows(statuses) }
}

function countRows(statuses: PinCountsInfo['statuses']): string[][] {
  return Object.entries(statuses)
    .sort(([a], [b]) => compareText(a, b))
    .map(([status, count]) => [status.toUpperCase(), String(count)])
}

function statusText(info: GlobalPinInfo, paint: Paint = PLAIN): string {
  const name = info.name === '' ? '' : ` | ${oneLine(info.name)}`
  const lines = peersOf(info).map(([peer, entry]) => peerLine(peer, entry, paint))
  return `${paint.strong(cidToText(info.cid))}${name}:\n${lines.join('')}`
}

function statusRows(info: GlobalPinInfo): string[][] {
  const cid = cidToText(info.cid)
  return peersOf(info).map(([peer, { peername, status, timestamp, attemptCount, error }]) => {
    const reason = plainReason(error)
    return [cid, info.name, peername || peer, status.toUpperCase(), timestamp.toString(), String(attemptCount), reason]
  })
}

function peersOf(info: GlobalPinInfo): [peer: string, entry: PinInfoShort][] {
  return Object.entries(info.peerMap).sort(([a], [b]) => compareText(a, b))
}

function peerLine(peer: string, entry: PinInfoShort, paint: Paint): string {
  const name = padEnd(oneLine(entry.peername) || peer, 20)
  const error = entry.error === '' ? '' : `: ${entry.error}`
  const attempts = `Attempts: ${entry.attemptCount} | Priority: ${entry.priorityPin}`
  const status = paint[tone(entry.status)](`${entry.status.toUpperCase()}${error}`)
  return `    > ${name} : ${status} | ${entry.timestamp.toString()} | ${attempts}\n`
}

function tone(status: TrackerStatus): keyof Paint {
  if (status === 'pinned') return 'good'
  if (status.endsWith('error') || status === 'unexpectedly_unpinned') return 'bad'
  return status.includes('ing') || status.includes('queued') ? 'busy' : 'strong'
}
