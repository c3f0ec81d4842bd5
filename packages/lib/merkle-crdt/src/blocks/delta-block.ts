import { ClusterError } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import * as dagPb from '@ipld/dag-pb'
import type { CID } from 'multiformats/cid'
import { MAX_LINKS } from '../defaults.ts'
import { blockIdOf, cidOfBytes, isDeltaBlockCid } from './block-id.ts'
import type { BlockId } from './block-id.ts'
import { decodeDelta, encodeDelta, readPriority } from './delta.ts'
import type { Delta } from './delta.ts'

/** A block, identified by the hash of its bytes. */
export interface HashedBlock {
  readonly id: BlockId
  readonly cid: CID
  readonly bytes: Uint8Array
}

/** A delta in the DAG: a dag-pb block that links the heads at the time of its creation. */
export interface DeltaBlock extends HashedBlock {
  readonly delta: Delta
  /** The heads at the time when the block was created. */
  readonly links: readonly BlockId[]
}

/** Position of a delta block in the DAG. */
export interface DagPosition {
  /** The blocks that this block links. */
  readonly links: readonly BlockId[]
  /** The height of the block, which is greater than the height of every block below it. */
  readonly height: number
}

/**
 * Builds a block (docs/dev/spec/wire.md#43-delta-blocks). The links are sorted by their bytes, each with an empty name
 * and size 0, since all of that is hashed.
 */
export function makeBlock(delta: Delta, heads: readonly CID[]): DeltaBlock {
  const sorted = [...heads].sort((a, b) => Buffer.compare(a.bytes, b.bytes))
  return { ...encodeBlock(encodeDelta(delta), sorted), delta, links: sorted.map(blockIdOf) }
}

/** Builds a block from an encoded delta and sorted links. */
export function encodeBlock(delta: Uint8Array, links: readonly CID[]): HashedBlock {
  return hashBlock(dagPb.encode({ Data: delta, Links: links.map((cid) => ({ Hash: cid, Name: '', Tsize: 0 })) }))
}

export function hashBlock(bytes: Uint8Array): HashedBlock {
  const cid = cidOfBytes(bytes)
  return { id: blockIdOf(cid), cid, bytes }
}

/**
 * Decodes a block.
 *
 * @throws ClusterError `ERR_BAD_ENCODING` if the bytes are not a delta block
 */
export function decodeBlock(block: HashedBlock): DeltaBlock {
  const { data, links } = decodeNode(block.bytes)
  return { ...block, links, delta: decodeDelta(data) }
}

/** Hashes and decodes a block; see `decodeBlock`. */
export function readBlock(bytes: Uint8Array): DeltaBlock {
  return decodeBlock(hashBlock(bytes))
}

/** Decodes the delta of a block whose hash was verified; see {@link decodeBlock}. */
export function readDelta(bytes: Uint8Array): Delta {
  return decodeDelta(decodeNode(bytes).data)
}

/** Decodes the position of a block, and skips its changes, which may be thousands; see {@link decodeBlock}. */
export function readPosition(bytes: Uint8Array): DagPosition {
  const { data, links } = decodeNode(bytes)
  return { links, height: readPriority(data) }
}

/**
 * Decodes a block from a disk that may be damaged.
 *
 * @returns undefined if the block does not match its ID
 */
export function readIntactBlock(id: BlockId, bytes: Uint8Array): DeltaBlock | undefined {
  try {
    const block = readBlock(bytes)
    return block.id === id ? block : undefined
  } catch {
    return undefined
  }
}

function decodeNode(bytes: Uint8Array): { data: Uint8Array; links: BlockId[] } {
  const { Data: data = new Uint8Array(0), Links: links } = decodeDagPb(bytes)
  if (links.length > MAX_LINKS) throw malformed(`${links.length} links`)
  // Peers refuse a whole message of wants if one of its CIDs is invalid.
  if (!links.every(({ Hash }) => isDeltaBlockCid(Hash))) throw malformed('a link with a hash other than sha2-256')
  return { data, links: links.map(({ Hash }) => blockIdOf(Hash)) }
}

function decodeDagPb(bytes: Uint8Array): dagPb.PBNode {
  try {
    return dagPb.decode(bytes)
  } catch (cause) {
    throw malformed(messageOf(cause), cause)
  }
}

function malformed(reason: string, cause?: unknown): ClusterError {
  return new ClusterError('ERR_BAD_ENCODING', `malformed delta block: ${reason}`, { cause })
}
