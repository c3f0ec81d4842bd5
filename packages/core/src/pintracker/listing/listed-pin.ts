import { ClusterError } from '@ipfs-cluster/api'
import type { PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { pinKeyToCid } from '../../codec/index.ts'
import type { PinLine } from '../../codec/index.ts'
import type { EncodedPin } from './encoded-pin.ts'
import { decodeAnyPin } from './encoded-pin.ts'
import type { StatusSource } from '../status.ts'
import { settledInfo } from '../status.ts'

/**
 * A pin in a listing, with its status on each peer that reported it.
 *
 * The API has the types of the Go release for the status of a pin: `PinInfo` on one peer, `GlobalPinInfo` on all peers,
 * and in that a `PinInfoShort` for each peer. A listing may have millions of pins, most of which have no operation:
 * their status is one word, and everything else follows from the stored pin. So listings consist of encoded pins with a
 * `PeerStatus` for each peer, and are decoded to a `GlobalPinInfo` only where that is needed.
 */
export interface ListedPin {
  /** Key of the pin in the pinset. May be an accessor, which spreading does not copy. */
  readonly key: string
  /** The encoded pin; undefined if every peer reported details of its own. */
  readonly value: EncodedPin | undefined
  /** Sorted by peer ID. */
  readonly peers: readonly PeerStatus[]
}

/** A {@link ListedPin} as one peer lists it. */
export type PeerPin =
  | { readonly key: string; readonly value: EncodedPin; readonly peers: readonly [SettledStatus] }
  | { readonly key: string; readonly value: undefined; readonly peers: readonly [DetailedStatus] }
  | BriefPin

/** A settled pin as a line. Its key is made on demand: a list of one peer needs none, and that of a CIDv0 takes long. */
export class SettledLine {
  readonly value: PinLine
  readonly peers: readonly [SettledStatus]

  constructor(value: PinLine, peers: readonly [SettledStatus]) {
    this.value = value
    this.peers = peers
  }

  get key(): string {
    return this.value.key()
  }
}

/** A settled pin that another peer has not sent, since this peer most likely has the same one. */
export interface BriefPin {
  readonly key: string
  readonly value: undefined
  readonly peers: readonly [SettledStatus]
  /** Time of the pin in Unix seconds. If it differs here, the details have to be requested. */
  readonly pinnedAt: number
}

/** Status of a pin on one peer. */
export type PeerStatus = SettledStatus | DetailedStatus

/** Status without an operation. Everything else follows from the pin, so pins of a listing share these objects. */
export interface SettledStatus {
  readonly source: StatusSource
  /** `cluster_error` means that the pin cannot be decoded. */
  readonly status: TrackerStatus
  /** The pin as stored by that peer, if it differs from that of the {@link ListedPin}. */
  readonly value?: EncodedPin | undefined
  readonly info?: undefined
}

/** Status with details of its own, usually those of an operation. */
export interface DetailedStatus {
  readonly info: PinInfo
}

/** Returns the settled statuses of a peer, always the same object for the same status. */
export function settledStatuses(source: StatusSource): (status: TrackerStatus) => readonly [SettledStatus] {
  const known = new Map<TrackerStatus, readonly [SettledStatus]>()
  return (status) => {
    let peers = known.get(status)
    if (peers === undefined) known.set(status, (peers = [{ source, status }]))
    return peers
  }
}

/** A pin that one peer reported with details. */
export function detailedPin(key: string, info: PinInfo): PeerPin {
  return { key, value: undefined, peers: [{ info }] }
}

/**
 * Decodes the status of a pin on the peer that listed it.
 *
 * @throws ClusterError if the pin is malformed, or was not sent
 */
export function infoOf(pin: PeerPin): PinInfo {
  if (pin.value !== undefined) {
    const [{ source, status }] = pin.peers
    return settledInfo(decodeAnyPin(pin.value, pinKeyToCid(pin.key)), source, status)
  }
  const [{ info }] = pin.peers
  if (info === undefined) throw new ClusterError('ERR_INTERNAL', 'a pin was listed without its details')
  return info
}

/** Reports a pin that the IPFS node lacks as queued, if the peer is about to pin it. */
export function missingAsQueued(pin: PeerPin): PeerPin {
  if (pin.value === undefined || pin.peers[0].status !== 'unexpectedly_unpinned') return pin
  const [{ source }] = pin.peers
  return detailedPin(pin.key, infoOf({ key: pin.key, value: pin.value, peers: [{ source, status: 'pin_queued' }] }))
}

/** Merges batches of sorted pins with other sorted pins. If both contain a pin, that of the batches is used. */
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
        for (; other !== undefined && other.key <= pin.key; await advance()) {
          if (other.key !== pin.key) pins.push(other)
        }
        pins.push(pin)
      }
      yield pins
    }
    if (!isBegun) await advance()
    for (; other !== undefined; await advance()) yield [other]
  } finally {
    await iterator.return?.()
  }
}
