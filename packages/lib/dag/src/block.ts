import { hash } from 'node:crypto'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { SHA2_256 } from './multicodec.ts'

/** An encoded node of a DAG. */
export interface Block {
  cid: CID
  readonly data: Uint8Array
  /** The bytes of `data` in several buffers. Prefer it to `data`, which may have to be concatenated first. */
  readonly parts?: readonly Uint8Array[]
  /** If true, the IPFS node that stores this block pins it recursively once it stores all blocks of the same upload. */
  pin?: boolean
}

/**
 * A block in several buffers. V8 would keep the getter of an object literal, and with it the buffers, until it collects
 * the whole heap; the buffers of a class instance are freed with the young objects.
 */
class BlockOfParts implements Block {
  readonly cid: CID
  readonly parts: readonly Uint8Array[]
  #data: Uint8Array | undefined

  constructor(cid: CID, parts: readonly Uint8Array[]) {
    this.cid = cid
    this.parts = parts
  }

  get data(): Uint8Array {
    return (this.#data ??= Buffer.concat(this.parts))
  }
}

/** Creates a block from several buffers, which are concatenated only if `data` is read. */
export function blockOfParts(cid: CID, parts: readonly Uint8Array[]): Block {
  return new BlockOfParts(cid, parts)
}

/** Size of a block in bytes. */
export function sizeOf(block: Block): number {
  return block.parts === undefined ? block.data.length : lengthOf(block.parts)
}

/** Total size in bytes. */
export function lengthOf(parts: readonly Uint8Array[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}

/** Returns a copy of a block with another `pin`. Spreading a block would lose the data of {@link blockOfParts}. */
export function withPin(block: Block, pin: boolean): Block {
  const { cid, parts } = block
  return Object.assign(parts === undefined ? { cid, data: block.data } : blockOfParts(cid, parts), { pin })
}

/** The bytes of a block, without concatenating them. */
export function partsOf(block: Block): readonly Uint8Array[] {
  return block.parts ?? [block.data]
}

/** Key for maps: the multihash as text, since all CIDs with the same multihash name the same block. */
export function blockKey({ multihash: { bytes } }: CID): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

/** Encodes a value as a dag-cbor block with a SHA-256 CID. */
export function cborBlock(value: unknown): Block {
  return blockOfBytes(dagCbor.code, dagCbor.encode(value))
}

/** Creates a raw block with a SHA-256 CID. */
export function rawBlock(data: Uint8Array): Block {
  return blockOfBytes(raw.code, data)
}

/**
 * Returns a CID of the same block with the raw codec, so that IPFS nodes do not follow the block's links: a pin of a
 * parent that links to it by this CID keeps this block, but none below it.
 */
export function rawAlias({ multihash }: CID): CID {
  return CID.createV1(raw.code, multihash)
}

function blockOfBytes(codec: number, data: Uint8Array): Block {
  return { cid: CID.createV1(codec, Digest.create(SHA2_256, hash('sha256', data, 'buffer'))), data }
}
