import { integer, text } from './json/codec.ts'
import { cid, peerId, trackerStatus } from './json/kinds.ts'
import { field, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'
import { CodedItemInfo } from './pins/erasure.ts'

/** A pin was removed from the pinset. */
export interface PinDeleteEvent extends Infer<typeof PinDeleteEvent> {}
export const PinDeleteEvent = struct('PinDeleteEvent', {
  cid: field('cid', cid)
})

/** The status of a pin on the contacted peer has changed. */
export interface PinStatusEvent extends Infer<typeof PinStatusEvent> {}
export const PinStatusEvent = struct('PinStatusEvent', {
  cid: field('cid', cid),
  status: field('status', trackerStatus),
  error: field('error', text),
  attemptCount: field('attempt_count', integer)
})

/** The first metric of a peer arrived, or its metrics expired. */
export interface PeerEvent extends Infer<typeof PeerEvent> {}
export const PeerEvent = struct('PeerEvent', {
  peer: field('peer', peerId),
  peername: field('peername', text)
})

/** An erasure-coded item has lost its last spare shard, or has all of its shards again. */
export interface CodedItemEvent extends Infer<typeof CodedItemEvent> {}
export const CodedItemEvent = struct('CodedItemEvent', {
  cid: field('cid', cid),
  margin: field('margin', integer),
  state: CodedItemInfo.fields.state
})

/** Events were missed: reload any state that you keep. */
export interface ResetEvent extends Infer<typeof ResetEvent> {}
export const ResetEvent = struct('ResetEvent', {
  reason: field('reason', text)
})
