import { bigInteger, boolean, text } from '../json/codec.ts'
import { peerId, time } from '../json/kinds.ts'
import { field, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'

/** A value that a peer publishes about itself. */
export interface Metric extends Infer<typeof Metric> {}
export const Metric = struct('Metric', {
  name: field('name', text),
  peer: field('peer', peerId),
  value: field('value', text),
  /** Unix nanoseconds on the sender's clock. */
  expire: field('expire', bigInteger),
  valid: field('valid', boolean),
  /** Ranks peers: larger is better. */
  weight: field('weight', bigInteger),
  /** True if equal values form a group (tags), false if values rank peers. */
  partitionable: field('partitionable', boolean),
  /** Unix nanoseconds, set by the receiver. */
  receivedAt: field('received_at', bigInteger)
})

/** A metric that expired without a successor. */
export interface Alert extends Infer<typeof Alert> {}
export const Alert = struct('Alert', {
  ...Metric.fields,
  triggeredAt: field('triggered_at', time)
})
