import { absentable, boolean, emptyMeans, list, nullable, text, unsigned } from '../json/codec.ts'
import { cid, peerId } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { LIMITS } from '../limits.ts'
import type { AliasTarget } from './alias.ts'
import type { ImportOptions } from './import-options.ts'
import type { PinOptions } from '../pins/pin.ts'
import type { PeerId } from '../identifiers/peer.ts'

/** A file, directory or block that was added. An object whose `cid` is null reports progress. */
export interface AddedOutput extends Infer<typeof AddedOutput> {}
export const AddedOutput = struct('AddedOutput', {
  /** Path of the file or directory. */
  name: field('name', text),
  /** CID of the entry, or null in a progress update. */
  cid: field('cid', nullable(cid)),
  /** Number of bytes read so far. Omitted if 0. */
  bytes: optional('bytes', unsigned),
  /** Cumulative size of the DAG in bytes. Omitted if 0. */
  size: optional('size', unsigned),
  /** Peers that store the blocks. Omitted if empty. */
  allocations: optional('allocations', list(peerId)),
  /**
   * Human-readable description of the peer failures that the content tolerates. If the request sets `redundancy`, this
   * field appears in the last object of the response. If the request specifies shard counts, the field also appears in
   * the first object.
   */
  redundancy: optional('redundancy', absentable(text)),
  /** Set near the end of the response if the result differs from the request, or shortens the expiry of a pin. */
  warning: optional('warning', absentable(text))
})

/** Whether the IPFS nodes of a cluster would publish new content. */
export interface Privacy extends Infer<typeof Privacy> {}
export const Privacy = struct('Privacy', {
  /**
   * True if each member that can get content is up, and has an IPFS node with a swarm key or with the profile `private`,
   * `loopback` or `offline`.
   */
  isPrivate: field('private', boolean),
  /** Why the cluster counts as public. Omitted if it is private. */
  reason: optional('reason', absentable(text))
})

/** Maximum number of CIDs in one {@link BlockQuery}. */
export const MAX_QUERIED_BLOCKS: number = LIMITS.queriedBlocks

/** Blocks that a client is about to upload. */
export interface BlockQuery extends Infer<typeof BlockQuery> {}
export const BlockQuery = struct('BlockQuery', {
  /** CIDs of up to 1000 blocks. Without `holders`, send a sample of the content. */
  cids: field('cids', emptyMeans(list(cid), 'No blocks are looked up')),
  /** Counts a block as missing unless one holder also stores all blocks below it. Requires `holders`. */
  recursive: optional('recursive', absentable(boolean))
})

/** The result of a {@link BlockQuery}. */
export interface MissingBlocks extends Infer<typeof MissingBlocks> {}
export const MissingBlocks = struct('MissingBlocks', {
  /** Positions in `cids` of the blocks that no holder stores. */
  missing: field('missing', list(unsigned)),
  /** Peers that have responded, best first. If there are none, send a regular upload. */
  holders: field('holders', list(peerId)),
  /** All peers that the content would be allocated to. Omitted if the request names the holders. */
  allocations: optional('allocations', list(peerId))
})

/**
 * Number of peers that may fail without loss of content: any two with `standard`, three with `strong`, four with `max`.
 * With `none`, the replication factors give the number of replicas.
 */
export const REDUNDANCIES = ['none', 'standard', 'strong', 'max'] as const
export type Redundancy = (typeof REDUNDANCIES)[number]

/** An erasure code: any `data` of the `data + parity` shards are enough to rebuild the others. */
export interface ErasureCode {
  readonly data: number
  readonly parity: number
}

/** Erasure code of each level, if there are enough peers for all of its shards. */
export const REDUNDANCY_CODES = {
  standard: { data: 4, parity: 2 },
  strong: { data: 6, parity: 3 },
  max: { data: 10, parity: 4 }
} as const satisfies Record<Exclude<Redundancy, 'none'>, ErasureCode>

/** Parameters of an add: how content becomes blocks, and where they go (docs/dev/spec/rest.md#6-post-add). */
export interface AddParams extends PinOptions, ImportOptions {
  /** Stores blocks on the contacted peer only, which becomes an allocation. */
  local: boolean
  recursive: boolean
  hidden: boolean
  wrap: boolean
  shard: boolean
  /**
   * Stores content erasure-coded, or small content as replicas. Overrides the replication factors and `shard`. An
   * explicit code is used even if there are too few peers for all the losses that it could tolerate.
   */
  redundancy: Redundancy | ErasureCode
  /** If true, results are streamed. If false, they are sent as one array at the end. */
  streamChannels: boolean
  /**
   * Format of the upload. `blocks` is a DAG that the client has built, without the blocks that its holders already
   * store (docs/dev/spec/rest.md#incremental-uploads).
   */
  format: 'unixfs' | 'car' | 'blocks'
  /**
   * Trusted peers that store blocks of the content. The allocator prefers them if they are eligible. Go peers ignore
   * this parameter.
   *
   * @default none
   */
  holders?: readonly PeerId[] | undefined
  noPin: boolean
  layout: 'balanced' | 'trickle'
  /** `size-N`, `rabin...` or `buzhash`. */
  chunker: string
  rawLeaves: boolean
  progress: boolean
  cidVersion: number
  /** Name of a multihash function, e.g. `sha2-256`. */
  hash: string
  noCopy: boolean
  /**
   * Expected size of the content in bytes. The peer rejects the add at its start if that size does not fit. Quotas and
   * Go peers ignore the hint.
   *
   * @default unknown
   */
  sizeHint?: number | undefined
  /**
   * Makes the root a new version of an alias. Go peers ignore this parameter.
   *
   * @default none
   */
  alias?: AliasTarget | undefined
}
