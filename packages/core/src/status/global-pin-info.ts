import type { GlobalPinInfo, Pin, PinInfo, PinInfoShort } from '@ipfs-cluster/api'
import { ClusterError, Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from '../codec/index.ts'
import type { ListedPin, SettledStatus } from '../pintracker/listing/listed-pin.ts'
import { decodeAnyPin } from '../pintracker/listing/encoded-pin.ts'
import { settledInfo } from '../pintracker/status.ts'

/** Status of a CID that no peer has reported yet. */
export function emptyGlobalPinInfo(cid: CID, name: string = ''): GlobalPinInfo {
  return { cid, name, allocations: null, origins: null, created: Time.ZERO, metadata: null, peerMap: {} }
}

/**
 * Adds the status on one peer. The fields that all peers have in common are those of the last peer without
 * `cluster_error` (docs/spec/wire.md#26-semantics-of-remote-methods).
 */
export function addPinInfo(global: GlobalPinInfo, info: PinInfo): void {
  if (info.status !== 'cluster_error') {
    global.name = info.name
    global.allocations = info.allocations
    global.origins = info.origins
    global.created = info.created
    global.metadata = info.metadata
  }
  global.peerMap[info.peer] = shortPinInfo(info)
}

/** The status on one peer as that of the whole cluster. */
export function globalPinInfoOf(info: PinInfo): GlobalPinInfo {
  const { cid, name, allocations, origins, created, metadata } = info
  return { cid, name, allocations, origins, created, metadata, peerMap: { [info.peer]: shortPinInfo(info) } }
}

/**
 * Decodes a pin of a listing.
 *
 * @throws ClusterError, SyntaxError if a stored pin is malformed
 */
export function decodeListedPin({ key, value, peers }: ListedPin): GlobalPinInfo {
  const [first] = peers
  const cid = first?.info?.cid ?? pinKeyToCid(key)
  const pin = value && decodeAnyPin(value, cid)
  const global = first?.info === undefined ? emptyGlobalPinInfo(cid) : globalPinInfoOf(first.info)
  for (const peer of peers) {
    if (peer.info !== undefined) addPinInfo(global, peer.info)
    else addPinInfo(global, decodeSettled(peer, peer.value === undefined ? pin : decodeAnyPin(peer.value, cid)))
  }
  if (pin === undefined) return global
  const { name, allocations, origins, timestamp, metadata } = pin
  return { ...global, name, allocations, origins, created: timestamp, metadata }
}

/** The reverse of {@link decodeListedPin}, without encoding the pin. */
export function listedPinOf({ peerMap, ...common }: GlobalPinInfo): ListedPin {
  const peers = Object.entries(peerMap).map(([peer, short]) => ({ info: { ...common, peer, ...short } }))
  return { key: pinKey(common.cid), value: undefined, peers }
}

function decodeSettled({ source, status }: SettledStatus, pin: Pin | undefined): PinInfo {
  if (pin === undefined) throw new ClusterError('ERR_INTERNAL', 'a settled pin was listed without the pin')
  const { seconds, nanoseconds } = pin.timestamp
  const isUtc = source.isRemote === true && !pin.timestamp.isZero
  return settledInfo({ ...pin, timestamp: isUtc ? new Time(seconds, nanoseconds, 0) : pin.timestamp }, source, status)
}

function shortPinInfo(info: PinInfo): PinInfoShort {
  return {
    peername: info.peername,
    ipfsPeerId: info.ipfsPeerId,
    ipfsPeerAddresses: info.ipfsPeerAddresses,
    status: info.status,
    timestamp: info.timestamp,
    error: info.error,
    attemptCount: info.attemptCount,
    priorityPin: info.priorityPin,
    ...(info.detail !== undefined && { detail: info.detail })
  }
}
