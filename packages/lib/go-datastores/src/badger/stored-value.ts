import { ByteReader } from '@ipfs-cluster/leveldb-verify/format'
import { splitKey } from './version.ts'
import type { Version } from './version.ts'

/** Decodes a value in a table: 1 byte meta, 1 byte user meta, a varint with the expiry, the content. */
export function versionOf(key: Buffer, stored: Buffer): Version {
  const reader = new ByteReader(stored)
  const meta = reader.byte()
  reader.byte()
  const expiresAt = reader.varint()
  return { ...splitKey(key), meta, expiresAt, content: () => stored.subarray(reader.at) }
}
