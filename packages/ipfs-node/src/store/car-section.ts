import { encodeCarHeader, encodeSectionHeader as encodeWithCid } from '@ipfs-cluster/dag'
import { varint } from 'multiformats'

/** Start of every segment: the [header](https://ipld.io/specs/transport/car/carv1/#header) of a CARv1 without roots. */
export const CAR_HEADER: Uint8Array = encodeCarHeader([])

/** CIDs in segments are version 1 with the codec `raw`, as blocks are stored by multihash. */
export const CID_PREFIX: Uint8Array = Uint8Array.of(0x01, 0x55)

/** Size of the longest section header, in bytes: a varint, the CID prefix and a multihash. */
export const MAX_SECTION_HEADER = 9 + CID_PREFIX.length + 160

/** Encodes the section header that precedes a block in a segment. */
export function encodeSectionHeader(multihash: Uint8Array, blockSize: number): Uint8Array {
  return encodeWithCid(Buffer.concat([CID_PREFIX, multihash]), blockSize)
}

export interface SectionHeader {
  multihash: Uint8Array
  /** Size of the header itself, in bytes. */
  headerSize: number
  /** Size of the block that follows, in bytes. */
  blockSize: number
}

/** Decodes the section header at `offset`. @returns undefined if the header is missing or incomplete */
export function decodeSectionHeader(bytes: Uint8Array, offset: number): SectionHeader | undefined {
  try {
    const [sectionSize, lengthSize] = varint.decode(bytes, offset)
    const cidStart = offset + lengthSize
    const start = cidStart + CID_PREFIX.length
    if (!CID_PREFIX.every((byte, i) => bytes[cidStart + i] === byte)) return undefined
    const [, codeSize] = varint.decode(bytes, start)
    const [digestSize, digestLengthSize] = varint.decode(bytes, start + codeSize)
    const end = start + codeSize + digestLengthSize + digestSize
    if (end > bytes.length) return undefined
    const multihash = bytes.slice(start, end)
    const blockSize = sectionSize - CID_PREFIX.length - multihash.length
    return blockSize < 0 ? undefined : { multihash, headerSize: end - offset, blockSize }
  } catch {
    return undefined
  }
}
