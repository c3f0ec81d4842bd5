import { hash, randomBytes } from 'node:crypto'
import { encodeCarHeader, encodeSectionHeader, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'

export const randomBlock = (bytes: number): Block => rawBlock(randomBytes(bytes))

/** A root that claims this many bytes for each of its links. */
export function falseRoot(children: readonly { cid: CID }[], bytes = 1): Block {
  const data = dagPb.encode({ Links: children.map(({ cid }) => ({ Hash: cid, Tsize: bytes })) })
  return { cid: CID.createV1(dagPb.code, Digest.create(0x12, hash('sha256', data, 'buffer'))), data }
}

/** The first block is the root. */
export function carOf(...blocks: Block[]): Buffer<ArrayBuffer> {
  const sections = blocks.flatMap(({ cid, data }) => [encodeSectionHeader(cid.bytes, data.length), data])
  return Buffer.concat([encodeCarHeader([blocks[0]!.cid]), ...sections])
}
