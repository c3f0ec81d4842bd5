import { nameToBytes } from '@ipfs-cluster/api'
import { varint } from 'multiformats'
import { hamtBlocks } from './hamt.ts'
import { withoutData } from './nodes.ts'
import type { ImportProfile } from '../profile.ts'
import type { DagBlocks, NamedNode, NodeBuilder } from './nodes.ts'

/**
 * Builds a directory, as a HAMT if it has too many children or they take too many bytes. Same rules as in Kubo.
 *
 * @param links - in the order of {@link sortByName}
 */
export function* directoryBlocks(
  nodes: NodeBuilder,
  links: NamedNode[],
  profile: ImportProfile,
  metadata: readonly number[]
): DagBlocks {
  const root = needsHamt(links, profile, metadata.length)
    ? yield* hamtBlocks(nodes, links, profile.maxHamtFanout)
    : nodes.directory(links)
  const node = nodes.withMetadata(root, metadata)
  yield node
  return withoutData(node)
}

/** Sorts items by the bytes of their names, like the links of a node. */
export function sortByName<T>(items: T[], nameOf: (item: T) => string): T[] {
  // Up to U+D7FF, UTF-16 code units sort like UTF-8. Only names with other characters are encoded.
  const compare = items.some((item) => ABOVE_D7FF.test(nameOf(item))) ? compareBytes : compareUnits
  return items.sort((a, b) => compare(nameOf(a), nameOf(b)))
}

const ABOVE_D7FF = /[\ud800-\uffff]/

function compareBytes(a: string, b: string): number {
  return Buffer.compare(nameToBytes(a), nameToBytes(b))
}

function compareUnits(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}

/** True if a directory has too many children for one block, or they take too many bytes. */
export function needsHamt(links: readonly NamedNode[], profile: ImportProfile, metadataBytes: number): boolean {
  const { maxDirectoryLinks, hamtSizeEstimation, hamtThreshold } = profile
  if (hamtThreshold === 0 || links.length === 0) return false
  if (maxDirectoryLinks > 0 && links.length > maxDirectoryLinks) return true
  if (hamtSizeEstimation === 'disabled') return false
  return (hamtSizeEstimation === 'block' ? blockSize(links, metadataBytes) : linksSize(links)) > hamtThreshold
}

function linksSize(links: readonly NamedNode[]): number {
  return links.reduce((sum, { name, cid }) => sum + nameToBytes(name).length + cid.byteLength, 0)
}

/** Size of a directory as one dag-pb block. Encoding a large one only to measure it would block the event loop. */
function blockSize(links: readonly NamedNode[], metadataBytes: number): number {
  const integer = (value: number): number => 1 + varint.encodingLength(value)
  const bytes = (length: number): number => integer(length) + length
  const link = ({ name, cid, size }: NamedNode): number =>
    bytes(bytes(cid.byteLength) + bytes(nameToBytes(name).length) + integer(size))
  return links.reduce((sum, each) => sum + link(each), bytes(integer(1) + metadataBytes))
}
