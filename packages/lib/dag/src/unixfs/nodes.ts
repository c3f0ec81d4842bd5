import { ClusterError, nameToBytes } from '@ipfs-cluster/api'
import { code as DAG_PB, decode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { encode as varintOf } from 'uint8-varint'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { identity } from 'multiformats/hashes/identity'
import { MAX_BLOCK_BYTES, SMALL_LEAF_BYTES } from '../defaults.ts'
import { blockOfParts, lengthOf } from '../block.ts'
import type { Block } from '../block.ts'
import type { ImportProfile } from '../profile.ts'

/** Link to a node of a DAG. */
export interface DagNode {
  cid: CID
  /** Bytes of the node and all its descendants. */
  size: number
  /** Bytes of the file content below the node. */
  fileSize: number
}

/** A node with its encoded data. */
export interface BuiltNode extends DagNode, Block {}

/** Returns the link to a node, so that its data can be freed. */
export function withoutData({ cid, size, fileSize }: DagNode): DagNode {
  return { cid, size, fileSize }
}

/** Yields the blocks of a DAG, and returns its root. */
export type DagBlocks = Generator<BuiltNode, DagNode, undefined>

/** Encodes the nodes of UnixFS DAGs. Pure. */
export class NodeBuilder {
  readonly #profile: ImportProfile

  constructor(profile: ImportProfile) {
    this.#profile = profile
  }

  /**
   * A leaf of a file.
   *
   * @param chunk - its content in one or more pieces
   * @param type - UnixFS type if it is not a raw block; layouts use different ones
   */
  leaf(chunk: readonly Uint8Array[], type: 'file' | 'raw'): BuiltNode {
    const fileSize = lengthOf(chunk)
    const framed = this.#profile.rawLeaves ? chunk : frameLeaf(chunk, fileSize, type)
    const size = lengthOf(framed)
    const parts = size > SMALL_LEAF_BYTES || framed.length === 1 ? framed : [Buffer.concat(framed, size)]
    const cid = this.#cid(this.#profile.rawLeaves ? raw.code : DAG_PB, parts)
    const [only] = parts
    const block = only !== undefined && parts.length === 1 ? { cid, data: only } : blockOfParts(cid, parts)
    // The block is extended in place, because spreading it would lose the data of several pieces.
    return Object.assign(block, { size, fileSize })
  }

  /** An inner node of a file. `ipfs-unixfs` would corrupt sizes from 2 to 4 GiB (docs/upstream/README.md). */
  inner(children: readonly DagNode[]): BuiltNode {
    const total = children.reduce((sum, { fileSize }) => sum + fileSize, 0)
    const blockSizes = children.flatMap(({ fileSize }) => [0x20, ...varintOf(fileSize)])
    const unixfs = Uint8Array.from([0x08, LEAF_TYPES.file, 0x18, ...varintOf(total)].concat(blockSizes))
    return this.#node(unixfs, children)
  }

  /** A directory in a single node. The links must be sorted by the bytes of their names. */
  directory(links: readonly NamedNode[]): BuiltNode {
    return this.#node(new UnixFS({ type: 'directory' }).marshal(), links)
  }

  /** A node of a HAMT, a directory in several nodes. */
  shard(links: readonly NamedNode[], bitfield: Uint8Array, fanout: number, hashCode: number): BuiltNode {
    const options = { data: new Uint8Array(bitfield), fanout: BigInt(fanout), hashType: BigInt(hashCode) }
    return this.#node(new UnixFS({ type: 'hamt-sharded-directory', ...options }).marshal(), links)
  }

  symlink(target: Uint8Array): BuiltNode {
    return this.#node(new UnixFS({ type: 'symlink', data: new Uint8Array(target) }).marshal(), [])
  }

  /** Returns a dag-pb node with metadata from `encodeMetadata`. */
  withMetadata(node: BuiltNode, metadata: readonly number[]): BuiltNode {
    if (metadata.length === 0) return node
    const { Data: unixfs = new Uint8Array() } = decode(node.data)
    const links = node.data.subarray(0, node.data.length - lengthOf(field(PB_TAGS.data, [unixfs])))
    const data = Buffer.concat([links, ...field(PB_TAGS.data, [unixfs, Uint8Array.from(metadata)])])
    const size = node.size - node.data.length + data.length
    return { cid: this.#cid(DAG_PB, [data]), data, size, fileSize: node.fileSize }
  }

  #node(unixfs: Uint8Array, children: readonly (DagNode & { name?: string })[]): BuiltNode {
    const data = Buffer.concat([...children.flatMap(encodeLink), ...field(PB_TAGS.data, [unixfs])])
    if (data.length > MAX_BLOCK_BYTES) {
      const problem = `a node with ${children.length} links exceeds the block size limit of 2 MiB`
      throw new ClusterError('ERR_ADD_OPTION', `${problem}: lower max-file-links or max-directory-links`)
    }
    const size = children.reduce((sum, child) => sum + child.size, data.length)
    const fileSize = children.reduce((sum, child) => sum + child.fileSize, 0)
    return { cid: this.#cid(DAG_PB, [data]), data, size, fileSize }
  }

  #cid(codec: number, parts: readonly Uint8Array[]): CID {
    const { cidVersion, inline, inlineLimit } = this.#profile
    if (inline && lengthOf(parts) <= inlineLimit) return CID.createV1(codec, identity.digest(Buffer.concat(parts)))
    return CID.create(codec === DAG_PB ? cidVersion : 1, codec, this.#digest(parts))
  }

  #digest(parts: readonly Uint8Array[]): Digest.Digest<number, number> {
    const { hasher } = this.#profile
    const [only] = parts
    const isOne = only !== undefined && parts.length === 1
    return Digest.create(hasher.code, isOne ? hasher.digest(only) : hasher.digestOf(parts))
  }
}

/** A child of a directory. */
export interface NamedNode extends DagNode {
  name: string
}

/** Protobuf tags of a node and of its links, see https://ipld.io/specs/codecs/dag-pb/spec/#serial-format */
const PB_TAGS = { data: 0x0a, link: 0x12, hash: 0x0a, name: 0x12, size: 0x18 }

/** Encodes a dag-pb link by hand, because `@ipld/dag-pb` can encode only names in UTF-8. */
function encodeLink({ cid, name = '', size }: DagNode & { name?: string }): Uint8Array[] {
  const sizeField = Uint8Array.of(PB_TAGS.size, ...varintOf(size))
  return field(PB_TAGS.link, [
    ...field(PB_TAGS.hash, [cid.bytes]),
    ...field(PB_TAGS.name, [nameToBytes(name)]),
    sizeField
  ])
}

function field(tag: number, parts: readonly Uint8Array[]): Uint8Array[] {
  return [Uint8Array.of(tag, ...varintOf(lengthOf(parts))), ...parts]
}

/** UnixFS types of leaves. */
const LEAF_TYPES = { raw: 0, file: 2 } as const

/**
 * Encodes a leaf: a dag-pb node that contains a UnixFS node that contains the chunk, each with its length in front. The
 * codecs would copy the chunk three times, which takes as long as hashing it.
 */
function frameLeaf(chunk: readonly Uint8Array[], length: number, type: 'file' | 'raw'): Uint8Array[] {
  const head = [0x08, LEAF_TYPES[type], ...(length > 0 ? [0x12, ...varintOf(length)] : [])]
  const tail = [0x18, ...varintOf(length)]
  const prefix = [0x0a, ...varintOf(head.length + length + tail.length), ...head]
  return [Uint8Array.from(prefix), ...chunk, Uint8Array.from(tail)]
}
