import type { Multiaddr, PeerId, Pin, PinInfo, StatusFilter, TrackerStatus } from '@ipfs-cluster/api'
import { Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { IpfsPinStatus } from '../ipfs/interface.ts'
import { isPinnedAs } from '../ipfs/pin-status.ts'
import { settledDetail } from './explain.ts'
import type { Operation } from './queue/operation.ts'
import type { OperationView } from './queue/operations.ts'

/** Statuses that depend on the IPFS node's pinset, which has to be listed for them. */
export const IPFS_STATUSES: StatusFilter = TrackerStatusBits.pinned | TrackerStatusBits.unexpectedly_unpinned
/** Statuses that a pin can have without an operation. */
const SETTLED_STATUSES: StatusFilter = IPFS_STATUSES | TrackerStatusBits.sharded | TrackerStatusBits.remote

/** True if a listing with that filter covers the pinset, not only the operations. */
export function listsPinset(filter: StatusFilter): boolean {
  return filter === 0 || (filter & SETTLED_STATUSES) !== 0
}

/** The peer that reports a status, and its IPFS node. */
export interface StatusSource {
  peerId: PeerId
  peername: string
  /** The ID of the IPFS node. Empty until the node has responded. */
  ipfsPeerId: PeerId
  ipfsPeerAddresses: Multiaddr[]
  /** True if the status came over the network, where all times are in UTC. */
  isRemote?: boolean
}

/** Same text as in the Go release, which clients may match. */
export const NOT_PINNED_IN_IPFS = 'the item should be pinned but it is not'

/** Status of a pin without an operation that is allocated to this peer. */
export function ipfsInfo(pin: Pin, source: StatusSource, held: IpfsPinStatus): PinInfo {
  return settledInfo(pin, source, isPinnedAs(held, pin.maxDepth) ? 'pinned' : 'unexpectedly_unpinned')
}

/** Status of a pin without an operation. */
export function settledInfo(pin: Pin, source: StatusSource, status: TrackerStatus): PinInfo {
  const info = pinInfo(pin, source, status)
  if (status === 'unexpectedly_unpinned') info.error = NOT_PINNED_IN_IPFS
  return info
}

const REFUSED = 'the IPFS node of this peer works, but refuses this CID'

/** Status of a pin without an operation whose CID the IPFS node refuses. */
export function refusedInfo(pin: Pin, source: StatusSource, error: string): PinInfo {
  const detail = { ...settledDetail('cluster_error', error), reason: REFUSED }
  return { ...pinInfo(pin, source, 'cluster_error'), error, detail }
}

/** True for a result of {@link refusedInfo}. */
export function isRefusedInfo({ detail }: PinInfo): boolean {
  return detail?.reason === REFUSED
}

/** Adapts a filter for a peer that reports missing pins as queued. */
export function withMissingQueued(filter: StatusFilter): StatusFilter {
  if (filter === 0) return 0
  const { pin_queued: queued, unexpectedly_unpinned: lacking } = TrackerStatusBits
  return (filter & queued) === 0 ? filter & ~lacking : filter | lacking
}

/** Builds a status with the fields and the timestamp of a pin. */
export function pinInfo(pin: Pin, source: StatusSource, status: TrackerStatus): PinInfo {
  return {
    cid: pin.cid,
    name: pin.name,
    peer: source.peerId,
    allocations: pin.allocations,
    origins: pin.origins,
    created: pin.timestamp,
    metadata: pin.metadata,
    peername: source.peername,
    ipfsPeerId: source.ipfsPeerId,
    ipfsPeerAddresses: source.ipfsPeerAddresses,
    status,
    timestamp: pin.timestamp,
    error: '',
    attemptCount: 0,
    priorityPin: false
  }
}

/** Status of a CID that is not in the pinset. */
export function unpinnedInfo(cid: CID, source: StatusSource, now: Time): PinInfo {
  return {
    cid,
    name: '',
    peer: source.peerId,
    allocations: null,
    origins: null,
    created: Time.ZERO,
    metadata: null,
    peername: source.peername,
    ipfsPeerId: source.ipfsPeerId,
    ipfsPeerAddresses: source.ipfsPeerAddresses,
    status: 'unpinned',
    timestamp: now,
    error: '',
    attemptCount: 0,
    priorityPin: false
  }
}

/**
 * Status of a CID with an operation.
 *
 * @param pin - the pin of the pinset; undefined while it is being unpinned
 */
export function operationInfo(
  cid: CID,
  pin: Pin | undefined,
  source: StatusSource,
  operation: Operation,
  view: OperationView
): PinInfo {
  const common =
    pin === undefined
      ? { ...unpinnedInfo(cid, source, view.since), allocations: [], created: view.since }
      : pinInfo(pin, source, 'undefined')
  return {
    ...common,
    status: view.status,
    timestamp: view.since,
    error: view.error,
    attemptCount: operation.attempts,
    priorityPin: operation.priority
  }
}
