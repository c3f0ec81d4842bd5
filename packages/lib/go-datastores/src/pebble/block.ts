import { crc32c, mask } from '@ipfs-cluster/leveldb-verify/format'
import type { ByteReader } from '@ipfs-cluster/leveldb-verify/format'
import type { DataFile } from '../data-file.ts'
import { decompressSnappy, decompressZstd } from '../decompress.ts'
import { damaged, unsupported } from '../errors.ts'

/** Bytes after each block: 1 compression type, 4 masked checksum of the block and the type. */
const TRAILER_SIZE = 5

const Compression = { NONE: 0, SNAPPY: 1, ZSTD: 7, MINLZ: 8 } as const

/** Position of a block, without its trailer. */
export interface Handle {
  readonly offset: number
  readonly length: number
}

export function readHandle(reader: ByteReader): Handle {
  return { offset: reader.varint(), length: reader.varint() }
}

/** Reads a block and decompresses it (docs/dev/spec/datastores.md#44-tables). */
export function readBlock(file: DataFile, { offset, length }: Handle): Buffer {
  const bytes = file.read(offset, length + TRAILER_SIZE)
  if (mask(crc32c(bytes, 0, length + 1)) !== bytes.readUInt32LE(length + 1)) {
    damaged(file.name, `the block at ${offset} does not match its checksum`)
  }
  const content = bytes.subarray(0, length)
  switch (bytes[length]) {
    case Compression.NONE:
      return content
    case Compression.SNAPPY:
      return bufferOf(decompressSnappy(content, file.name))
    case Compression.ZSTD:
      return bufferOf(decompressZstd(content.subarray(varintLength(content)), file.name))
    case Compression.MINLZ:
      return unsupported(file.name, 'a block compressed with MinLZ')
    default:
      return unsupported(file.name, `a block with the unknown compression ${bytes[length]}`)
  }
}

/** A zstd frame is preceded by its uncompressed length as a varint. */
function varintLength(bytes: Buffer): number {
  return bytes.findIndex((byte) => byte < 128) + 1
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length)
}
