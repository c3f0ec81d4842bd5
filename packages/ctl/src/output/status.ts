import {
  cidToText,
  compareText,
  escapeControls,
  GlobalPinInfo,
  isHeld,
  PinCountsInfo,
  plainReason,
  replicasOf,
  UNCOUNTED,
  verdictOf
} from '@ipfs-cluster/api'
import type { CountedPinInfo, PinInfoShort, TrackerStatus } from '@ipfs-cluster/api'
import { byId } from '../peer-names.ts'
import type { NameOf } from '../peer-names.ts'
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

/** Summary statuses in order of precedence. A row shows the first summary whose statuses any peer reports. */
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

/** Peers that a response covers: all of them, only the peers with certain statuses, or only the contacted peer. */
export type StatusScope = 'all' | 'filtered' | 'local'

const NOT_COUNTED = 'not counted'

/** Replacements for the statuses that would hide an allocated peer that has no status, or does not count. */
const INCOMPLETE: Readonly<Record<string, string>> = { pinned: 'partial', remote: 'unknown' }

/** Prints the status of a pin: in text with a line for each peer, and in a table as one row. */
export function statusPrinter(
  nameOf: NameOf = byId,
  scope: StatusScope = 'all',
  peerRoles?: CountedPinInfo['peerRoles']
): FullPrinter<GlobalPinInfo> {
  return {
    text: statusText,
    json: GlobalPinInfo.toJSON,
    view: (info) => [{ columns: COLUMNS, rows: [statusRow({ peerRoles, ...info }, nameOf, scope)] }],
    reasons: failureReasons
  }
}

/** Allocated peers without a status, such as peers that are down or do not trust the contacted peer. */
export function missingPeers({ allocations, peerMap }: GlobalPinInfo): string[] {
  return (allocations ?? []).filter((peer) => !Object.hasOwn(peerMap, peer))
}

function failureReasons({ peerMap }: GlobalPinInfo): string[] {
  const reasons: string[] = []
  for (const [peer, { peername, error }] of Object.entries(peerMap)) {
    const reason = plainReason(error)
    if (reason !== error) reasons.push(`${peername || peer}: ${reason}`)
  }
  return reasons
}

/** Prints the number of pins by status. */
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
  // The CID has no style, because scripts cut it out of a terminal's output too.
  return `${cidToText(info.cid)}${name}:\n${lines.join('')}`
}

/** Status of a pin on one peer, as a table shows it. */
interface PeerStatus {
  readonly name: string
  readonly status: string
  readonly error: string
}

function statusRow(info: CountedPinInfo, nameOf: NameOf, scope: StatusScope): Cell[] {
  const entries = reportedStatuses(info, nameOf)
  const [reported = 'unknown'] =
    SUMMARIES.find((statuses) =>
      entries.some(({ status }) => statuses.includes(status === NOT_COUNTED ? 'pinned' : status))
    ) ?? []
  const missing = scope === 'local' || reported === 'sharded' ? [] : missingPeers(info)
  const isComplete = missing.length === 0 && entries.every(({ status }) => status !== NOT_COUNTED)
  const summary = isComplete ? reported : (INCOMPLETE[reported] ?? reported)
  const absence = scope === 'filtered' ? 'no status (filtered out or down)' : 'no status (the peer may be down)'
  const holders = entries
    .filter(({ status }) => status !== 'remote')
    .concat(missing.map((peer) => ({ name: nameOf(peer), status: absence, error: '' })))
    .sort((a, b) => compareNames(a.name, b.name))
  const others = holders.filter((each) => !isHeld(each))
  const isUniform =
    !['error', 'partial'].includes(summary) &&
    holders.every(({ status }) => status === holders[0]?.status && status !== absence)
  const pinned = holders.length - others.length
  // A filter may have hidden the peers that store the content, so a count of 0 is shown as `?`.
  const count = `${scope === 'filtered' && missing.length > 0 && pinned === 0 ? '?' : pinned}/${holders.length}`
  return [
    cidToText(info.cid),
    { text: summary, tone: toneOf(summary) },
    summary === 'sharded' ? '' : { text: count, ifOmitted: isUniform ? '' : `${count} pinned` },
    peerList(holders.map(({ name }) => name)),
    info.name,
    isUniform
      ? (holders.find(({ status }) => status === 'pinned')?.error ?? '')
      : {
          text: notesOf(others),
          ifRepeated: notesOf(others.map((each) => ({ ...each, error: each.error && 'as above' })))
        }
  ]
}

/** The reasons why complete replicas do not count, by peer. A pin for every peer needs no particular number. */
function uncountedOf(info: CountedPinInfo): Map<string, string | undefined> {
  const { count, replicas } = verdictOf({ replicationFactorMin: 1 }, info.allocations?.length ? replicasOf(info) : [])
  const uncounted = replicas.filter(({ standing, evidence }) =>
    standing === 'claimed' ? count === 0 : standing === 'shared' && evidence === 'held'
  )
  return new Map(uncounted.map(({ peer, standing }) => [peer, UNCOUNTED[standing]]))
}

function reportedStatuses(info: CountedPinInfo, nameOf: NameOf): PeerStatus[] {
  const { peerMap, allocations } = info
  const uncounted = uncountedOf(info)
  const all = Object.entries(peerMap)
  // A peer that is down reports an error for every pin, even for pins that are allocated elsewhere, so such errors are
  // hidden.
  const allocated = all.filter(
    ([peer, { status }]) => status !== 'cluster_error' || allocations?.includes(peer) === true || !allocations?.length
  )
  return (allocated.length > 0 ? allocated : all).map(([peer, { peername, status, error }]) => {
    const name = peername === '' || peername === peer ? nameOf(peer) : peername
    const reason = uncounted.get(peer)
    if (reason !== undefined) return { name, status: NOT_COUNTED, error: reason }
    return { name, status, error: plainReason(error).replaceAll(peer, () => name) }
  })
}

function notesOf(statuses: readonly PeerStatus[]): string {
  const notes = Map.groupBy(statuses, ({ status, error }) => status + (error && ` (${error})`))
  return [...notes].map(([note, peers]) => `${peers.map(({ name }) => name).join(',')}: ${note}`).join('; ')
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
  if (status.endsWith('error') || ['unexpectedly_unpinned', 'partial', 'unknown'].includes(status)) return 'bad'
  return status.includes('ing') || status.includes('queued') ? 'busy' : 'strong'
}
