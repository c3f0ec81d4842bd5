import { zstdDecompressSync } from 'node:zlib'
import { ByteReader, unsnappy } from '@ipfs-cluster/leveldb-verify/format'
import { damaged } from './errors.ts'

/** Largest block after decompression. */
const MAX_OUTPUT = 64 * 1024 * 1024

/** Decompresses a snappy block. */
export function decompressSnappy(bytes: Uint8Array, file: string): Uint8Array {
  const expectedLength = new ByteReader(bytes).varint()
  const content = unsnappy(bytes)
  if (content.length !== expectedLength) damaged(file, 'a block cannot be decompressed')
  return content
}

/** Decompresses a zstd frame. */
export function decompressZstd(bytes: Uint8Array, file: string): Uint8Array {
  try {
    return zstdDecompressSync(bytes, { maxOutputLength: MAX_OUTPUT })
  } catch {
    return damaged(file, 'a block cannot be decompressed')
  }
}
