import type { CID } from 'multiformats/cid'

/** An encoded node of a DAG. */
export interface Block {
  cid: CID
  readonly data: Uint8Array
  /** The same bytes in several buffers. Prefer it to `data`, which may have to be concatenated first. */
  readonly parts?: readonly Uint8Array[]
}

/**
 * A block in several buffers. V8 would keep the getter of an object literal, and with it the buffers, until it collects
 * the whole heap; those of a class are freed with the young objects.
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
