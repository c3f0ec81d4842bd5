import { integer, text } from './json/codec.ts'
import { cid, peerId, trackerStatus } from './json/kinds.ts'
import { field, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'
import { CodedItemInfo } from './pins/erasure.ts'

/** A pin was removed from the pinset. */
export interface PinDeleteEvent extends Infer<typeof PinDeleteEvent> {}
export const PinDeleteEvent = struct('PinDeleteEvent', {
  /** CID of the pin. */
  cid: field('cid', cid)
})

/** The status of a pin on the contacted peer has changed. */
export interface PinStatusEvent extends Infer<typeof PinStatusEvent> {}
export const PinStatusEvent = struct('PinStatusEvent', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Status of the pin on the peer. */
  status: field('status', trackerStatus),
  /** Error message if the operation failed. */
  error: field('error', text),
  /** Number of attempts that were started. */
  attemptCount: field('attempt_count', integer)
})

/** A peer joined or left. A peer joins when its first metric arrives, and leaves when its metrics expire. */
export interface PeerEvent extends Infer<typeof PeerEvent> {}
export const PeerEvent = struct('PeerEvent', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Name of the peer. */
  peername: field('peername', text)
})

/** An erasure-coded pin lost its last redundant shard, or became healthy again. */
export interface CodedItemEvent extends Infer<typeof CodedItemEvent> {}
export const CodedItemEvent = struct('CodedItemEvent', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Number of additional shards that the pin can lose. */
  margin: field('margin', integer),
  state: CodedItemInfo.fields.state
})

/** The client missed events and must reload any state that it has cached. */
export interface ResetEvent extends Infer<typeof ResetEvent> {}
export const ResetEvent = struct('ResetEvent', {
  /** Reason why events were missed. */
  reason: field('reason', text)
})
