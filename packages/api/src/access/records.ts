import { AliasRules, AliasTag } from '../content/alias.ts'
import { absentable, list, record, text, unsigned } from '../json/codec.ts'
import { cid, multiaddr, time } from '../json/kinds.ts'
import { field, optional, storedStruct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import type { PinOptions } from '../pins/pin.ts'
import { Placement } from '../policies/placement.ts'

/** Bytes of memory for a metadata entry or an origin, in addition to its text. */
const LABEL_OVERHEAD = 64

/** The request of a user to keep a CID pinned. The content stays pinned until its last request is removed. */
export interface PinRequest extends Infer<typeof PinRequest> {}
export const PinRequest = storedStruct('PinRequest', {
  /** Identifier, which is the `requestid` of the Pinning Service API. */
  id: field('id', text),
  /** Name of the user, or `_cluster` for a version of an alias that belongs to no user. */
  owner: field('owner', text),
  /** CID of the content. */
  cid: field('cid', cid),
  /** Time when the request was created. */
  created: field('created', time),
  /** Name that the user gave to the content. */
  name: optional('name', text),
  /** Metadata of the user. */
  metadata: optional('metadata', record(text)),
  /** Addresses of IPFS nodes that store the content. Peers dial only public IP addresses. */
  origins: optional('origins', list(multiaddr)),
  /** Time when the request expires. Omitted if it does not expire. */
  expireAt: optional('expire_at', time),
  /** CID that replaces this one. The request is removed when that CID has its minimum number of replicas. */
  replacedBy: optional('replaced_by', absentable(cid)),
  /** The redundancy that the owner needs. Omitted once an operator has replaced a default with `pin set`. */
  placement: optional('placement', absentable(Placement)),
  /** Set if the request is a version of an alias. */
  alias: optional('alias', absentable(AliasTag)),
  /** Reason why the request has failed permanently. A failed request does not keep the content pinned. */
  failure: optional('failure', text)
})

/** A record of an event, such as the revocation of a token. */
export interface EventRecord extends Infer<typeof EventRecord> {}
export const EventRecord = storedStruct('EventRecord', {
  /** Time of the event. */
  at: field('at', time)
})

/** A record of the removal of the last owners of a CID. */
export interface ReleaseRecord extends Infer<typeof ReleaseRecord> {}
export const ReleaseRecord = storedStruct('ReleaseRecord', {
  ...EventRecord.fields,
  /**
   * The requests that a restore recreates. A request with a `failure` was ended by an operator, and omits its labels.
   */
  requests: optional('requests', absentable(list(PinRequest))),
  /** The denied CID, if the pin was taken down. Such a pin bypasses the trash. */
  takedown: optional('takedown', absentable(cid))
})

/** An alias version that its owner has removed, in the form that the trash stores. */
export interface RemovedVersion extends Infer<typeof RemovedVersion> {}
export const RemovedVersion = storedStruct('RemovedVersion', {
  /** Time of the removal, which all versions of a removed alias share. */
  at: field('at', time),
  version: field('version', PinRequest),
  /** The rules of the alias, if it was removed as a whole. */
  rules: optional('rules', absentable(AliasRules))
})

/** A record with one number. */
export interface NumberRecord extends Infer<typeof NumberRecord> {}
export const NumberRecord = storedStruct('NumberRecord', {
  /** The number. */
  value: field('value', unsigned)
})

/** The size of pinned content. */
export interface SizeRecord extends Infer<typeof SizeRecord> {}
export const SizeRecord = storedStruct('SizeRecord', {
  /** Total size of the distinct blocks, in bytes. */
  bytes: field('bytes', unsigned),
  /**
   * Maximum error of the size in bytes, if the size was derived from an earlier version. Omitted if the size is exact.
   */
  margin: optional('margin', absentable(unsigned))
})

/** Approximate bytes that the name, metadata and origins of a pin request take, on disk and in memory. */
export function labelsSize({
  name,
  metadata,
  origins
}: Partial<Pick<PinOptions, 'name' | 'metadata' | 'origins'>>): number {
  const entries = Object.keys(metadata ?? {}).length + (origins?.length ?? 0)
  return new TextEncoder().encode(JSON.stringify([name, metadata, origins])).length + LABEL_OVERHEAD * entries
}
