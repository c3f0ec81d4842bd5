import { cidToText, compareText, escapeControls, GlobalPinInfo, PinCountsInfo, plainReason } from '@ipfs-cluster/api'
import type { PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { padEnd } from './text/columns.ts'
import { PLAIN } from './text/paint.ts'
import type { Paint, Tone } from './text/paint.ts'
import { compareNames, peerList } from './peer-list.ts'
import type { Cell, Columns, FullPrinter, Printer } from './printer.ts'

const COLUMNS: Columns = {
  CID: 'id',
  STATUS: 'fixed',
  PINNED: 'optional',
  PEERS: 'text',
  NAME: 'optional-text',
  NOTES: 'note'
}

/** Statuses of a row. It shows the first one that any peer reports. */
const SUMMARIES: readonly (readonly [summary: string, ...statuses: TrackerStatus[]])[] = [
  ['error', 'cluster_error', 'pin_error', 'unpin_error', 'unexpectedly_unpinned', 'undefined'],
  ['pinning', 'pinning'],
  ['unpinning', 'unpinning'],
  ['queued', 'pin_queued', 'unpin_queued'],
  ['pinned', 'pinned'],
  ['sharded', 'sharded'],
  ['unpinned', 'unpinned'],
  ['remote', 'remote']
]

/** Prints the status of a pin: in text with a line for each peer, and in a table as one row. */
export const statusPrinter: FullPrinter<GlobalPinInfo> = {
  text: statusText,
  json: GlobalPinInfo.toJSON,
  view: (info) => [{ columns: COLUMNS, rows: [statusRow(info)] }],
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
  json: PinCountsInfo.toJSON,
  view: ({ statuses }) => [
    {
      columns: { STATUS: 'fixed', PINS: 'fixed' },
      rows: Object.entries(statuses).sort(([a], [b]) => compareText(a, b))
    }
  ]
}

function statusText(info: GlobalPinInfo, paint: Paint = PLAIN): string {
  const name = info.name === '' ? '' : ` | ${escapeControls(info.name)}`
  const lines = peersOf(info).map(([peer, entry]) => peerLine(peer, entry, paint))
  return `${paint.strong(cidToText(info.cid))}${name}:\n${lines.join('')}`
}

function statusRow({ cid, name, peerMap, allocations }: GlobalPinInfo): Cell[] {
  const all = Object.entries(peerMap).map(([peer, { peername, status, error }]) => ({
    peer,
    peername: peername || peer,
    status,
    error
  }))
  // A peer that is down reports an error for every pin, even for pins that are allocated elsewhere.
  const allocated = all.filter(
    ({ peer, status }) => status !== 'cluster_error' || allocations?.includes(peer) === true || !allocations?.length
  )
  const entries = allocated.length > 0 ? allocated : all
  const [summary = 'unknown'] =
    SUMMARIES.find((statuses) => entries.some(({ status }) => statuses.includes(status))) ?? []
  const holders = entries
    .filter(({ status }) => status !== 'remote')
    .sort((a, b) => compareNames(a.peername, b.peername))
  const others = holders.filter(({ status }) => status !== 'pinned')
  const isUniform = summary !== 'error' && holders.every(({ status }) => status === holders[0]?.status)
  const notes = Map.groupBy(
    isUniform ? [] : others,
    ({ status, error }) => status + (error && ` (${plainReason(error)})`)
  )
  return [
    cidToText(cid),
    { text: summary, tone: toneOf(summary) },
    summary === 'sharded' ? '' : `${holders.length - others.length}/${holders.length}`,
    peerList(holders.map(({ peername }) => peername)),
    name,
    [...notes].map(([note, peers]) => `${peers.map(({ peername }) => peername).join(',')}: ${note}`).join('; ')
  ]
}

function peersOf(info: GlobalPinInfo): [peer: string, entry: PinInfoShort][] {
  return Object.entries(info.peerMap).sort(([a], [b]) => compareText(a, b))
}

function peerLine(peer: string, entry: PinInfoShort, paint: Paint): string {
  const name = padEnd(escapeControls(entry.peername || peer), 20)
  const error = entry.error === '' ? '' : `: ${escapeControls(entry.error)}`
  const attempts = `Attempts: ${entry.attemptCount} | Priority: ${entry.priorityPin}`
  const status = paint[toneOf(entry.status)](`${entry.status.toUpperCase()}${error}`)
  return `    > ${name} : ${status} | ${entry.timestamp.toString()} | ${attempts}\n`
}

/** Color of a status. */
export function toneOf(status: string): Tone {
  if (status === 'pinned') return 'good'
  if (status.endsWith('error') || status === 'unexpectedly_unpinned') return 'bad'
  return status.includes('ing') || status.includes('queued') ? 'busy' : 'strong'
}
