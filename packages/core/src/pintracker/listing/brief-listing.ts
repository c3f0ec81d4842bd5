import { decodeBase32, matchesFilter, peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { cidTextOfKey, decodePin, pinKeyToCid, readPinPlacement } from '../../codec/index.ts'
import type { PinPlacement } from '../../codec/index.ts'
import type { PinState, StoredPin } from '../../state/interface.ts'
import { keyOfBytes } from '../cid-key.ts'
import type { ListPinsOptions } from '../interface.ts'
import type { IpfsPinset, IpfsPinsetSnapshot, PinDemand } from '../ipfs-pinset.ts'
import type { PeerPin } from './listed-pin.ts'
import { detailedPin, settledStatuses } from './listed-pin.ts'
import type { Operation } from '../queue/operation.ts'
import type { Operations } from '../queue/operations.ts'
import { isRemoteDemand } from '../placement.ts'
import type { StatusSource } from '../status.ts'
import { IPFS_STATUSES, pinInfo } from '../status.ts'

/** Components that a brief listing uses. */
export interface BriefListingComponents {
  peerId: PeerId
  state: Pick<PinState, 'listStored'>
  ipfsPinset: Pick<IpfsPinset, 'openSnapshot'>
  operations: Pick<Operations, 'size' | 'get'>
  /** This peer as it is now. */
  source(): StatusSource
  /** Status of a pin with an operation. */
  infoOf(operation: Operation, cid: CID, pin: Pin): PinInfo
}

/**
 * Lists some pins, or a small pinset, for another peer that has the pins itself: in one batch, from the stored pins.
 * Lines of pins would have to be made for it, since only large pinsets have stored ones, which took half of the time.
 *
 * @throws ClusterError `ERR_IPFS_UNAVAILABLE`
 */
export async function listBriefly(
  components: BriefListingComponents,
  filter: StatusFilter,
  options: Pick<ListPinsOptions, 'keys' | 'signal'>
): Promise<readonly PeerPin[]> {
  using held = components.ipfsPinset.openSnapshot()
  const peer = peerIdToBytes(components.peerId)
  const asksIpfs = filter === 0 || (filter & IPFS_STATUSES) !== 0
  const [batches] = await Promise.all([
    Array.fromAsync(components.state.listStored(options)),
    asksIpfs && options.keys === undefined && held.load(options, ['recursive'])
  ])
  const pins = skipUnreadable(batches.flat(), (pin) => placePin(pin, peer))
  if (asksIpfs) {
    const demandOf = (pin: PlacedPin): PinDemand | undefined =>
      operationOf(pin, components) === undefined ? pin.demand : undefined
    if (options.keys !== undefined) {
      const demands = pins.flatMap((pin) => demandOf(pin) ?? [])
      await held.find(demands, options)
    } else if (pins.some((pin) => demandOf(pin)?.maxDepth === 0)) {
      // Few pinsets have direct pins, and a small list takes as long as the call for them.
      await held.load(options, ['direct'])
    }
  }
  const settled = settledStatuses(components.source())
  const listed = skipUnreadable(pins, (pin): PeerPin => {
    const status = statusOf(pin, held, components)
    if (typeof status !== 'string') return detailedPin(pin.key, status)
    return { key: pin.key, value: undefined, peers: settled(status), pinnedAt: pin.placement.timestamp.seconds }
  })
  return listed.filter(({ peers }) => matchesFilter((peers[0].info ?? peers[0]).status, filter))
}

interface PlacedPin extends StoredPin {
  readonly placement: PinPlacement
  /** What the IPFS node of this peer should have; undefined if the pin is only on other peers. */
  readonly demand: PinDemand | undefined
}

/** Maps pins, without those that cannot be decoded: the other peer reports them itself. */
function skipUnreadable<T, U>(pins: readonly T[], map: (pin: T) => U): U[] {
  const mapped: U[] = []
  for (const pin of pins) {
    try {
      mapped.push(map(pin))
    } catch {
      continue
    }
  }
  return mapped
}

/** @param peer - binary ID of this peer */
function placePin(pin: StoredPin, peer: Uint8Array): PlacedPin {
  const placement = readPinPlacement(pin.value)
  const isHere = placement.type !== 'meta-pin' && !isRemoteDemand(placement, peer)
  const demand = isHere ? { cid: cidTextOfKey(pin.key), maxDepth: placement.maxDepth } : undefined
  return { key: pin.key, value: pin.value, placement, demand }
}

/** Status of a pin: a word if it has no details. */
function statusOf(
  pin: PlacedPin,
  held: IpfsPinsetSnapshot,
  components: BriefListingComponents
): TrackerStatus | PinInfo {
  const { key, value, placement, demand } = pin
  const operation = operationOf(pin, components)
  if (operation !== undefined) {
    const cid = pinKeyToCid(key)
    return components.infoOf(operation, cid, decodePin(value, cid))
  }
  if (demand === undefined) return placement.type === 'meta-pin' ? 'sharded' : 'remote'
  if (held.has(demand)) return 'pinned'
  if (held.error === undefined) return 'unexpectedly_unpinned'
  const info = pinInfo(decodePin(value, pinKeyToCid(key)), components.source(), 'cluster_error')
  return { ...info, error: held.error }
}

function operationOf({ key }: StoredPin, { operations }: BriefListingComponents): Operation | undefined {
  return operations.size === 0 ? undefined : operations.get(keyOfBytes(decodeBase32(key)))
}
