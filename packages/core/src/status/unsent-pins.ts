import type { PeerId, PinInfo } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { pinKeyToCid, splitPinLines } from '../codec/index.ts'
import type { ListedPin, PeerPin, PeerStatus, SettledStatus } from '../pintracker/index.ts'
import { infoOf, secondsOf } from '../pintracker/index.ts'
import type { PinLines } from '../state/interface.ts'

/** Status of a pin that a peer has not sent, and that the listing of this peer lacks or has with another time. */
export class UnsentPin {
  readonly settled: SettledStatus
  /** Time of the pin on that peer in Unix seconds. */
  readonly pinnedAt: number

  constructor(settled: SettledStatus, pinnedAt: number) {
    this.settled = settled
    this.pinnedAt = pinnedAt
  }
}

/** A {@link ListedPin} that may have to be completed. */
export interface MergedPin extends Omit<ListedPin, 'peers'> {
  readonly peers: readonly (PeerStatus | UnsentPin)[]
}

/** Sources of pins that are missing in a listing. */
export interface UnsentPinsInit {
  /** Pins in the pinset of this peer, whose listing may lack them because of its filter. */
  ownPins: (keys: readonly string[]) => AsyncIterable<PinLines>
  /** Pins as a member has them, with all details. */
  details: (peer: PeerId, keys: readonly string[]) => AsyncIterable<readonly PeerPin[]>
  /** Status of a pin on a peer whose listing failed. */
  failure: (cid: CID, peer: PeerId, err: unknown) => PinInfo
}

/** Completes the pins of a batch: from the pinset of this peer, or, right after it has joined, from other peers. */
export async function completePins(batch: readonly MergedPin[], init: UnsentPinsInit): Promise<readonly ListedPin[]> {
  if (batch.every(isComplete)) return batch
  const known = await withOwnPins(batch, init)
  if (known.every(isComplete)) return known
  const details = await requestDetails(known, init)
  const complete = known.map(({ peers, ...pin }) => {
    // A pin that is gone by now is left out.
    const statuses = peers.flatMap((status) =>
      status instanceof UnsentPin ? (details.get(detailKey(status, pin.key)) ?? []) : status
    )
    return { ...pin, peers: statuses }
  })
  return complete.filter(({ peers }) => peers.length > 0)
}

function isComplete(pin: MergedPin): pin is ListedPin {
  return !pin.peers.some((status) => status instanceof UnsentPin)
}

async function withOwnPins(batch: readonly MergedPin[], { ownPins }: UnsentPinsInit): Promise<readonly MergedPin[]> {
  const keys = batch.filter((pin) => pin.value === undefined && !isComplete(pin)).map(({ key }) => key)
  const own = new Map<string, ListedPin['value']>()
  for await (const { bytes } of ownPins(keys)) for (const line of splitPinLines(bytes)) own.set(line.key(), line)
  return batch.map((pin) => {
    const value = pin.value ?? own.get(pin.key)
    const seconds = value && secondsOf(value)
    const peers = pin.peers.map((status) =>
      status instanceof UnsentPin && status.pinnedAt === seconds ? status.settled : status
    )
    return { ...pin, value, peers }
  })
}

/** Requests what is still missing, once from each peer. */
async function requestDetails(
  batch: readonly MergedPin[],
  { details, failure }: UnsentPinsInit
): Promise<ReadonlyMap<string, PeerStatus>> {
  const missing = batch.flatMap(({ key, peers }) =>
    peers.flatMap((status) => (status instanceof UnsentPin ? { key, peer: status.settled.source.peerId } : []))
  )
  const found = new Map<string, PeerStatus>()
  const requests = [...Map.groupBy(missing, ({ peer }) => peer)].map(async ([peer, pins]) => {
    const keys = pins.map(({ key }) => key)
    try {
      for await (const received of details(peer, keys)) {
        for (const pin of received) found.set(peer + pin.key, { info: infoOf(pin) })
      }
    } catch (err) {
      for (const key of keys) found.set(peer + key, { info: failure(pinKeyToCid(key), peer, err) })
    }
  })
  await Promise.all(requests)
  return found
}

function detailKey({ settled }: UnsentPin, key: string): string {
  return settled.source.peerId + key
}
