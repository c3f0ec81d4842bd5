import type { GlobalPinInfo, Pin, PinInfo, PinInfoShort } from '@ipfs-cluster/api'
import { ClusterError, Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import type { StatusEntry, SettledStatus } from '../../tracker/listing/status-entry.ts'
import { settledInfo } from '../../tracker/status.ts'

/** Status of a CID that no peer has reported yet. */
export function emptyGlobalPinInfo(cid: CID, name: string = ''): GlobalPinInfo {
  return { cid, name, allocations: null, origins: null, created: Time.ZERO, metadata: null, peerMap: {} }
}

/**
 * Adds the status on one peer. The fields that all peers have in common come from the last peer without
 * `cluster_error` (docs/dev/spec/wire.md#26-semantics-of-remote-methods).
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

/** Converts the status on one peer to the status of the whole cluster. */
export function globalPinInfoOf(info: PinInfo): GlobalPinInfo {
  const { cid, name, allocations, origins, created, metadata } = info
  return { cid, name, allocations, origins, created, metadata, peerMap: { [info.peer]: shortPinInfo(info) } }
}

/**
 * Decodes an entry of a listing.
 *
 * @throws ClusterError, SyntaxError if a stored pin is malformed
 */
export function decodeStatusEntry({ key, pin: view, peers }: StatusEntry): GlobalPinInfo {
  const [first] = peers
  const cid = first?.info?.cid ?? pinKeyToCid(key)
  const pin = view?.decode()
  const global = first?.info === undefined ? emptyGlobalPinInfo(cid) : globalPinInfoOf(first.info)
  for (const peer of peers) addPinInfo(global, peer.info === undefined ? decodeSettled(peer, pin) : peer.info)
  if (pin === undefined) return global
  const { name, allocations, origins, timestamp, metadata } = pin
  return { ...global, name, allocations, origins, created: timestamp, metadata }
}

/** The reverse of {@link decodeStatusEntry}, without encoding the pin. */
export function statusEntryOf({ peerMap, ...common }: GlobalPinInfo): StatusEntry {
  const peers = Object.entries(peerMap).map(([peer, short]) => ({ info: { ...common, peer, ...short } }))
  return { key: pinKey(common.cid), pin: undefined, peers }
}

function decodeSettled({ source, status }: SettledStatus, pin: Pin | undefined): PinInfo {
  if (pin === undefined) throw new ClusterError('ERR_INTERNAL', 'a status entry is missing the pin that it describes')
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
    ...(info.acceptedLoss !== undefined && { acceptedLoss: info.acceptedLoss }),
    ...(info.detail !== undefined && { detail: info.detail })
  }
}
