import type { CID } from 'multiformats/cid'
import type { Multiaddr, PeerId } from '../identifiers/peer.ts'
import type { TrackerStatus } from './status.ts'
import type { Time } from '../time.ts'

/**
 * Why a pin has its status, and what it waits for. Only pins with a queued, running or failed operation have it. Go
 * peers ignore the key.
 */
export interface PinDetail {
  /** Human-readable. */
  reason: string
  /** Position in the queue, from 1; 0 if it is not queued, or the position was not requested. */
  queuePlace: number
  /** Number of queued operations. */
  queueLength: number
  /** Blocks that the IPFS node has fetched or found locally so far. */
  blocks: number
  /** Time of the last block; zero if there is none yet. */
  lastProgress: Time
  /** Error of the last failed attempt; empty if none failed. */
  lastError: string
  /** Time of the next automatic retry; zero if none is scheduled. */
  nextTry: Time
}

/** Status of a pin on one peer, without the fields that are the same on all peers. */
export interface PinInfoShort {
  peername: string
  /** The peer's IPFS node, empty when unknown. */
  ipfsPeerId: PeerId
  ipfsPeerAddresses: Multiaddr[]
  status: TrackerStatus
  /** When the status was reached; for a pinned item the time of the pin. */
  timestamp: Time
  error: string
  /** Number of attempts that were started. */
  attemptCount: number
  /** True if the pin is in the priority queue. */
  priorityPin: boolean
  detail?: PinDetail | undefined
}

/** Status of a pin on one peer. */
export interface PinInfo extends PinInfoShort {
  cid: CID
  name: string
  peer: PeerId
  allocations: PeerId[] | null
  origins: Multiaddr[] | null
  created: Time
  metadata: Record<string, string> | null
}

/** Status of a pin on all peers. */
export interface GlobalPinInfo {
  cid: CID
  name: string
  allocations: PeerId[] | null
  origins: Multiaddr[] | null
  created: Time
  metadata: Record<string, string> | null
  peerMap: Record<PeerId, PinInfoShort>
}
