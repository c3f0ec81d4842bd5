import { absentable, boolean, integer, list, nullable, record, text } from '../json/codec.ts'
import { cid, multiaddr, peerId, time, trackerStatus } from '../json/kinds.ts'
import { field, optional, readOnly, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/**
 * Why a pin has its status, and what it waits for. Only pins with a queued, running or failed operation have it. Go
 * peers ignore the key.
 */
export interface PinDetail extends Infer<typeof PinDetail> {}
export const PinDetail = struct('PinDetail', {
  /** Human-readable. */
  reason: field('reason', text),
  /** Position in the queue, from 1; 0 if it is not queued, or the position was not requested. */
  queuePlace: optional('queue_place', integer),
  /** Number of queued operations. */
  queueLength: optional('queue_length', integer),
  /** Blocks that the IPFS node has fetched or found locally so far. */
  blocks: optional('blocks', integer),
  /** Time of the last block; zero if there is none yet. */
  lastProgress: optional('last_progress', time),
  /** Error of the last failed attempt; empty if none failed. */
  lastError: optional('last_error', text),
  /** Time of the next automatic retry; zero if none is scheduled. */
  nextTry: optional('next_try', time)
})

/** Status of a pin on one peer, without the fields that are the same on all peers. */
export interface PinInfoShort extends Infer<typeof PinInfoShort> {}
export const PinInfoShort = struct('PinInfo', {
  peername: field('peername', text),
  /** The peer's IPFS node, empty when unknown. */
  ipfsPeerId: optional('ipfs_peer_id', peerId),
  ipfsPeerAddresses: optional('ipfs_peer_addresses', list(multiaddr)),
  status: field('status', trackerStatus),
  /** When the status was reached; for a pinned item the time of the pin. */
  timestamp: field('timestamp', time),
  error: field('error', text),
  /** Number of attempts that were started. */
  attemptCount: field('attempt_count', integer),
  /** True if the pin is in the priority queue. */
  priorityPin: field('priority_pin', boolean),
  // Written only where a client asks for it: others get the keys of the Go release.
  detail: readOnly('detail', absentable(PinDetail))
})

/** Status of a pin on one peer. */
export interface PinInfo extends Infer<typeof PinInfo> {}
export const PinInfo = struct('LocalPinInfo', {
  cid: field('cid', cid),
  name: field('name', text),
  peer: field('peer', peerId),
  allocations: field('allocations', nullable(list(peerId))),
  origins: field('origins', nullable(list(multiaddr))),
  created: field('created', time),
  metadata: field('metadata', nullable(record(text))),
  ...PinInfoShort.fields
})

/** Status of a pin on all peers. */
export interface GlobalPinInfo extends Infer<typeof GlobalPinInfo> {}
export const GlobalPinInfo = struct('GlobalPinInfo', {
  cid: field('cid', cid),
  name: field('name', text),
  allocations: field('allocations', nullable(list(peerId))),
  origins: field('origins', nullable(list(multiaddr))),
  created: field('created', time),
  metadata: field('metadata', nullable(record(text))),
  peerMap: field('peer_map', record(PinInfoShort))
})

/** Status of a pin on one peer, with the reason for it. */
export interface ExplainedPinInfoShort extends Infer<typeof ExplainedPinInfoShort> {}
export const ExplainedPinInfoShort = struct('ExplainedPeerPinInfo', {
  ...PinInfoShort.fields,
  detail: optional('detail', absentable(PinDetail))
})
