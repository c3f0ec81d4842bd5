import { bigInteger, boolean, text } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** A value that a peer publishes about itself. */
export interface Metric extends Infer<typeof Metric> {}
export const Metric = struct('Metric', {
  /** Name of the metric. */
  name: field('name', text),
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Value of the metric. */
  value: field('value', text),
  /** Expiration time in Unix nanoseconds, according to the clock of the sender. */
  expire: field('expire', bigInteger),
  /** False if the value must not be used, for example because the measurement failed. */
  valid: field('valid', boolean),
  /** Value by which the allocator ranks peers. Peers with a higher weight are preferred. */
  weight: field('weight', bigInteger),
  /** True if the allocator groups peers by this metric, as with tags. False if it only ranks them. */
  partitionable: field('partitionable', boolean),
  /** Time when the metric was received, in Unix nanoseconds. */
  receivedAt: field('received_at', bigInteger)
})

/** An alert about a peer, usually because one of its metrics expired without being renewed. */
export interface Alert extends Infer<typeof Alert> {}
export const Alert = struct('Alert', {
  ...Metric.fields,
  /** Time when the alert was raised. */
  triggeredAt: field('triggered_at', time)
})
