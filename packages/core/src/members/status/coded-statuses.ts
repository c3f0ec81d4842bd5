import { cidToText, compareText, DEGRADED, matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PinInfo, StatusFilter } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { StatusEntry } from '../../tracker/index.ts'
import { mergeSorted } from '../../tracker/listing/status-entry.ts'
import type { Assessment } from '../../content/shards/index.ts'
import { pinKeyToCid } from '../../state/codec/index.ts'

/** Statuses that an erasure-coded pin can have. */
const CODED_STATUSES = TrackerStatusBits.pinned | TrackerStatusBits.pin_error | TrackerStatusBits.cluster_error

export type CodedStatus = Pick<PinInfo, 'status' | 'error'>

/**
 * The status of an erasure-coded pin, which is the same on all peers. In RPC between peers, the status stays `sharded`,
 * as in the Go release: `pinned` would confirm a replica.
 */
export function codedStatusOf(cid: CID, { state, margin, toleratedPeers }: Assessment): CodedStatus {
  const advice = `Run "ipfs-cluster-ctl ec show ${cidToText(cid)}"`
  if (state === 'healthy') return { status: 'pinned', error: '' }
  if (state === 'lost') return { status: 'pin_error', error: `unreadable: too many shards are lost. ${advice}` }
  if (margin < 0)
    return { status: 'cluster_error', error: `cannot determine whether enough shards are available. ${advice}` }
  const peers = toleratedPeers === 1 ? '1 peer' : `${toleratedPeers} peers`
  return { status: 'pinned', error: `${DEGRADED}tolerates the loss of ${peers}. ${advice}` }
}

/** True if a listing with this filter has to include or leave out erasure-coded pins by their status. */
export function concernsCodedPins(filter: StatusFilter): boolean {
  return filter === 0 || (filter & (CODED_STATUSES | TrackerStatusBits.sharded)) !== 0
}

/**
 * Replaces the erasure-coded pins in a listing by entries with their own status.
 *
 * @param codedPins - by their keys in the pinset
 * @param entryOf - returns undefined if the pin is no longer pinned
 */
export function withCodedPins(
  listing: AsyncIterable<readonly StatusEntry[]>,
  codedPins: ReadonlyMap<string, Assessment>,
  filter: StatusFilter,
  entryOf: (key: string, status: CodedStatus) => Promise<StatusEntry | undefined>
): AsyncIterable<readonly StatusEntry[]> {
  async function* others(): AsyncGenerator<readonly StatusEntry[], void, undefined> {
    for await (const entries of listing) {
      const kept = entries.filter(({ key }) => !codedPins.has(key))
      if (kept.length > 0) yield kept
    }
  }
  async function* coded(): AsyncGenerator<StatusEntry, void, undefined> {
    for (const [key, assessment] of [...codedPins].sort(([a], [b]) => compareText(a, b))) {
      const status = codedStatusOf(pinKeyToCid(key), assessment)
      if (!matchesFilter(status.status, filter)) continue
      const entry = await entryOf(key, status)
      if (entry !== undefined) yield entry
    }
  }
  return mergeSorted(others(), coded())
}
