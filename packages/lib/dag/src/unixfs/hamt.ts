import { ClusterError, nameToBytes } from '@ipfs-cluster/api'
import { murmur3128 } from '@multiformats/murmur3'
import { withoutData } from './nodes.ts'
import type { BuiltNode, NamedNode, NodeBuilder } from './nodes.ts'

/** Multicodec of the hash function, murmur3-x64-64. */
const HASH_CODE = 0x22

/** Length of a hash. Each level of a HAMT consumes some bits to select a slot. */
const HASH_BITS = 64

interface HashedNode {
  hash: bigint
  node: NamedNode
}

/**
 * Builds a large directory as a [HAMT](https://specs.ipfs.tech/unixfs/#dag-pb-hamtdirectory), a tree in which children
 * are placed by the hashes of their names. Its shape does not depend on the order of the children.
 *
 * @param fanout - slots of a node, a power of two
 * @param depth - level of the root, if it is a part of a larger HAMT
 * @returns the root, which is not yielded
 * @throws ClusterError `ERR_BAD_REQUEST` if two names have the same hash
 */
export function* hamtBlocks(
  nodes: NodeBuilder,
  children: readonly NamedNode[],
  fanout: number,
  depth = 0
): Generator<BuiltNode, BuiltNode, undefined> {
  const hashed = children.map((node): HashedNode => ({ hash: hashOf(node.name), node }))
  return yield* shardBlocks(nodes, hashed, fanout, depth)
}

function* shardBlocks(
  nodes: NodeBuilder,
  children: readonly HashedNode[],
  fanout: number,
  depth: number
): Generator<BuiltNode, BuiltNode, undefined> {
  const links: NamedNode[] = []
  for (const [slot, bucket] of Map.groupBy(children, ({ hash }) => slotOf(hash, fanout, depth))) {
    const prefix = slotName(slot, fanout)
    const [only] = bucket
    if (bucket.length === 1 && only !== undefined) links.push({ ...only.node, name: prefix + only.node.name })
    else {
      const child = yield* shardBlocks(nodes, bucket, fanout, depth + 1)
      yield child
      links.push({ ...withoutData(child), name: prefix })
    }
  }
  return shardNode(nodes, links, fanout)
}

/** One node of a HAMT. @param links - in any order. Their names start with their {@link slotName} */
export function shardNode(nodes: NodeBuilder, links: readonly NamedNode[], fanout: number): BuiltNode {
  const bits = new Uint8Array(fanout / 8)
  const digits = slotName(0, fanout).length
  for (const { name } of links) {
    const slot = Number.parseInt(name.slice(0, digits), 16)
    // The field is a big-endian number: slot 0 is the lowest bit of the last byte.
    const index = bits.length - 1 - (slot >> 3)
    bits[index] = (bits[index] ?? 0) | (1 << (slot & 7))
  }
  const sorted = links.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  return nodes.shard(sorted, withoutLeadingZeros(bits), fanout, HASH_CODE)
}

/** The slot of a hash at a level. @throws ClusterError `ERR_BAD_REQUEST` if all bits of the hash are used up */
export function slotOf(hash: bigint, fanout: number, depth: number): number {
  const shift = BigInt(HASH_BITS - (depth + 1) * Math.log2(fanout))
  if (shift < 0n) throw new ClusterError('ERR_BAD_REQUEST', 'sharded directory too deep')
  return Number((hash >> shift) % BigInt(fanout))
}

/** Start of the link names of a slot. */
export function slotName(slot: number, fanout: number): string {
  const digits = (fanout - 1).toString(16).length
  return slot.toString(16).toUpperCase().padStart(digits, '0')
}

/** Hash that determines the slots of a name. */
export function hashOf(name: string): bigint {
  return Buffer.from(murmur3128.encode(nameToBytes(name)) as Uint8Array).readBigUInt64BE()
}

function withoutLeadingZeros(bytes: Uint8Array): Uint8Array {
  return bytes.subarray(bytes.findIndex((byte) => byte !== 0))
}
