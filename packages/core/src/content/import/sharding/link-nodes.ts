import type { CID } from 'multiformats/cid'
import { cborBlock } from '@ipfs-cluster/dag'
import type { Block } from '../../../ipfs/interface.ts'

/**
 * Lists links in a dag-cbor node, a map with the keys `"0"`, `"1"` ...
 * (docs/dev/spec/wire.md#33-pin-types-and-sharding). Too many links for one node are spread over nodes of a second
 * level.
 *
 * @returns the root node, then the nodes of the second level
 */
export function linkNodes(links: readonly CID[], maxLinks: number): [Block, ...Block[]] {
  if (links.length <= maxLinks) return [linkNode(links)]
  const leaves: Block[] = []
  for (let i = 0; i < links.length; i += maxLinks) leaves.push(linkNode(links.slice(i, i + maxLinks)))
  return [linkNode(leaves.map(({ cid }) => cid)), ...leaves]
}

function linkNode(links: readonly CID[]): Block {
  return cborBlock(Object.fromEntries(links.map((link, i) => [String(i), link])))
}
