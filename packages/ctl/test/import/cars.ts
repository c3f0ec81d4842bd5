import { encodeCarHeader, encodeSectionHeader, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'

let leaves = 0

/** A block that no other call returns. */
export function newLeaf(): Block {
  return rawBlock(Buffer.from(`leaf ${leaves++}`))
}

export function carOf(root: CID, blocks: readonly Block[]): Buffer {
  const sections = blocks.flatMap(({ cid, data }) => [encodeSectionHeader(cid.bytes, data.length), data])
  return Buffer.concat([encodeCarHeader([root]), ...sections])
}
