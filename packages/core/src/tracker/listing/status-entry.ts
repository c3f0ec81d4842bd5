import { ClusterError } from '@ipfs-cluster/api'
import type { PinInfo, ReportedPin, TrackerStatus } from '@ipfs-cluster/api'
import type { PinView } from '../../state/index.ts'
import type { StatusSource } from '../status.ts'
import { settledInfo } from '../status.ts'

/**
 * An entry of a status listing: the status of one pin on each peer that reported it.
 *
 * This is the lazy form of `GlobalPinInfo`. A listing may have millions of pins, and most have no operation: their
 * status is one word, and all other fields follow from the pin.
 */
export interface StatusEntry {
  /** Key of the pin in the pinset. May be an accessor, which spreading does not copy. */
  readonly key: string
  /** The pin in the pinset of this peer. Needed to decode a {@link SettledStatus}. */
  readonly pin: PinView | undefined
  /** The status on each peer, sorted by peer ID. */
  readonly peers: readonly PeerStatus[]
}

/** An entry of the listing of one member. */
export interface MemberEntry extends StatusEntry {
  readonly peers: readonly [PeerStatus]
  /** Timestamp of the pin in Unix seconds, which other members send in place of a settled pin. */
  readonly pinnedAt?: number
}

/** Status of a pin on one peer. */
export type PeerStatus = SettledStatus | DetailedStatus

/**
 * The status of a pin without an operation. All other fields follow from the pin, so the pins of a listing share these
 * objects.
 */
export interface SettledStatus {
  readonly source: StatusSource
  /** `cluster_error` means that the pin cannot be decoded. */
  readonly status: TrackerStatus
  /** Set only during a merge: the entry of that member, while no pin of this peer matches its `pinnedAt`. */
  readonly unmatched?: MemberEntry
  readonly info?: undefined
}

/** Status with details of its own, usually from an operation. */
export interface DetailedStatus {
  readonly info: PinInfo
}

/** Returns the settled statuses of a peer, always the same object for the same status. */
export function settledStatuses(source: StatusSource): (status: TrackerStatus) => readonly [SettledStatus] {
  const known = new Map<TrackerStatus, readonly [SettledStatus]>()
  return (status) => {
    let peers = known.get(status)
    if (peers === undefined) {
      peers = [{ source, status }]
      known.set(status, peers)
    }
    return peers
  }
}

/** Creates an entry with a {@link DetailedStatus}. */
export function detailedEntry(key: string, info: PinInfo): MemberEntry {
  return { key, pin: undefined, peers: [{ info }] }
}

/**
 * Decodes the status of a pin on the peer that listed it.
 *
 * @throws ClusterError if the pin is malformed, or was not sent
 */
export function infoOf({ pin, peers: [peer] }: MemberEntry): PinInfo {
  if (peer.info !== undefined) return peer.info
  if (pin === undefined) throw new ClusterError('ERR_INTERNAL', 'a pin was listed without its details')
  return settledInfo(pin.decode(), peer.source, peer.status)
}

/** The statuses of an entry by peer, as far as `replicasOf` needs them. */
export function peerMapOf({ peers }: StatusEntry): ReportedPin['peerMap'] {
  const infos = peers.map((each) => each.info ?? { ...each.source, peer: each.source.peerId, status: each.status })
  return Object.fromEntries(infos.map((info) => [info.peer, info]))
}

/** Caches the queued form of each status, so that the pins of a listing still share one status and need no decoding. */
const queuedStatuses = new WeakMap<SettledStatus, readonly [SettledStatus]>()

/** Reports a pin that the IPFS node lacks as queued, if the peer is about to pin it. */
export function missingAsQueued(entry: MemberEntry): MemberEntry {
  const [peer] = entry.peers
  if (entry.pin === undefined || peer.info !== undefined || peer.status !== 'unexpectedly_unpinned') return entry
  let peers = queuedStatuses.get(peer)
  if (peers === undefined) {
    peers = [{ source: peer.source, status: 'pin_queued' }]
    queuedStatuses.set(peer, peers)
  }
  return { key: entry.key, pin: entry.pin, peers }
}

/** Merges batches of sorted pins with other sorted pins. If both contain a pin, the entry from the batches is used. */
export async function* mergeSorted<T extends { readonly key: string }>(
  batches: AsyncIterable<readonly T[]>,
  others: AsyncIterable<T>
): AsyncGenerator<readonly T[], void, undefined> {
  const iterator = others[Symbol.asyncIterator]()
  let isBegun = false
  let other: T | undefined
  const advance = async (): Promise<void> => {
    isBegun = true
    const next = await iterator.next()
    other = next.done === true ? undefined : next.value
  }
  try {
    for await (const batch of batches) {
      if (!isBegun) await advance()
      if (other === undefined) {
        yield batch
        continue
      }
      const pins: T[] = []
      for (const pin of batch) {
        while (other !== undefined && other.key <= pin.key) {
          if (other.key !== pin.key) pins.push(other)
          await advance()
        }
        pins.push(pin)
      }
      yield pins
    }
    if (!isBegun) await advance()
    while (other !== undefined) {
      yield [other]
      await advance()
    }
  } finally {
    await iterator.return?.()
  }
}
