import { absentable, list, text, unsigned } from '../json/codec.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { Pin } from './pin.ts'
import { PinOwner } from './removal.ts'

/** An entry in the pinset, with the size and the owners of its content. */
export interface SizedPin extends Infer<typeof SizedPin> {}
export const SizedPin = struct('SizedPin', {
  ...Pin.fields,
  /** Total size of the distinct blocks in bytes. Omitted if the size is unknown or was not requested. */
  size: optional('size', absentable(unsigned)),
  /** Up to 100 users and aliases that keep the CID pinned. Omitted if there are none, or they were not requested. */
  owners: optional('owners', absentable(list(PinOwner)))
})

/** Size of the pinset. */
export interface PinsetCount extends Infer<typeof PinsetCount> {}
export const PinsetCount = struct('PinsetCount', {
  /** Number of pins of all types. */
  count: field('count', unsigned)
})

/** Total size of a set of pins. Replicas do not count, but a block counts once for each pin that contains it. */
export interface SizeTotal extends Infer<typeof SizeTotal> {}
export const SizeTotal = struct('SizeTotal', {
  /** Sum of the known sizes in bytes. */
  bytes: field('bytes', unsigned),
  /** Number of pins of unknown size, which are not included in `bytes`. */
  unknown: field('unknown', unsigned)
})

/** Sums over a set of pins. A block counts once for each pin that contains it. */
export interface PinTotal extends Infer<typeof PinTotal> {}
export const PinTotal = struct('PinTotal', {
  /** Number of pins. Sharded content counts as one. */
  pins: field('pins', unsigned),
  ...SizeTotal.fields,
  /** Like `bytes`, with the replicas that are allocated, or the parity shards. Followers do not count for pins on every peer. */
  storedBytes: field('stored_bytes', unsigned)
})

/** Sums over the pins that have one owner, policy or metadata value. */
export interface PinGroup extends Infer<typeof PinGroup> {}
export const PinGroup = struct('PinGroup', {
  /** The name of the owner or the policy, or the metadata value. Empty for the operator, and for pins without a value. */
  value: field('value', text),
  ...PinTotal.fields
})

/** Sums over the selected pins. */
export interface PinTotals extends Infer<typeof PinTotals> {}
export const PinTotals = struct('PinTotals', {
  /** All selected pins, each counted once. */
  total: field('total', PinTotal),
  /** The groups, the largest first. A pin with several owners counts for each. */
  groups: field('groups', list(PinGroup))
})
