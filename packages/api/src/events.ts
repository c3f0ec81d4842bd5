import { absentable, integer, list, record, text } from './json/codec.ts'
import { cid, peerId, time, trackerStatus } from './json/kinds.ts'
import { field, optional, struct } from './json/struct.ts'
import type { Infer } from './json/struct.ts'
import { CodedPinInfo } from './pins/erasure.ts'
import { HealthCheck } from './peers/health-check.ts'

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

/** A new pin has reached its minimum number of replicas, or has failed to. */
export interface PinResultEvent extends Infer<typeof PinResultEvent> {}
export const PinResultEvent = struct('PinResultEvent', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Name of the pin. */
  name: optional('name', text),
  /** Metadata of the pin. */
  metadata: optional('metadata', record(text)),
  /** Time when the CID was pinned. */
  created: field('created', time),
  /** Users who have requested the CID. Only webhooks receive this field. */
  owners: optional('owners', absentable(list(text))),
  /** Reason why the pin has failed. */
  error: optional('error', text)
})

/** A health check has changed its state. */
export interface CheckEvent extends Infer<typeof CheckEvent> {}
export const CheckEvent = struct('CheckEvent', {
  ...HealthCheck.fields,
  /** State that the peer last reported, or `ok` if it has reported none. */
  previous: field('previous', text),
  /** Peer that ran the check. */
  peer: field('peer', peerId)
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
export interface CodedPinEvent extends Infer<typeof CodedPinEvent> {}
export const CodedPinEvent = struct('CodedPinEvent', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Number of additional shards that the pin can lose. */
  margin: field('margin', integer),
  state: CodedPinInfo.fields.state
})

/** The client missed events and must reload any state that it has cached. */
export interface ResetEvent extends Infer<typeof ResetEvent> {}
export const ResetEvent = struct('ResetEvent', {
  /** Reason why events were missed. */
  reason: field('reason', text)
})
