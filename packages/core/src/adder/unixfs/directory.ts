import { HAMT_THRESHOLD } from '../defaults.ts'
import { hamtBlocks } from './hamt.ts'
import { withoutData } from './nodes.ts'
import type { DagBlocks, DagNode, NamedNode, NodeBuilder } from './nodes.ts'

/**
 * Builds a folder, as a HAMT if the names and CIDs of its children take too many bytes. Same rule as in Kubo.
 */
export function* directoryBlocks(nodes: NodeBuilder, children: ReadonlyMap<string, DagNode>): DagBlocks {
  const links = Array.from(children, ([name, { cid, size, fileSize }]): NamedNode => ({ name, cid, size, fileSize }))
  if (estimatedSize(links) > HAMT_THRESHOLD) return yield* hamtBlocks(nodes, links)
  const node = nodes.directory(sortByName(links, ({ name }) => name))
  yield node
  return withoutData(node)
}

/** Sorts items by the UTF-8 bytes of their names, like the links of a node. */
export function sortByName<T>(items: T[], nameOf: (item: T) => string): T[] {
  // Up to U+D7FF, UTF-16 code units sort like UTF-8. Only names with other characters are encoded.
  const compare = items.some((item) => ABOVE_D7FF.test(nameOf(item))) ? compareBytes : compareUnits
  return items.sort((a, b) => compare(nameOf(a), nameOf(b)))
}

const ABOVE_D7FF = /[\ud800-\uffff]/

function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

function compareUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

function estimatedSize(links: readonly NamedNode[]): number {
  return links.reduce((sum, { name, cid }) => sum + Buffer.byteLength(name) + cid.byteLength, 0)
}
