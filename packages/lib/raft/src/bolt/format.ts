/**
 * The file format of BoltDB: pages of one size, in the byte order of the machine, which is little-endian wherever Go
 * peers run ([bbolt](https://github.com/etcd-io/bbolt/blob/main/page.go)).
 */
export const MAGIC = 0xed0cdaed
export const VERSION = 2
export const PAGE_HEADER = 16
/** Size of an element header in a branch or leaf page. */
export const ELEMENT = 16
/** Size of a bucket header, which is the start of its value: root page and sequence number. */
export const BUCKET = 16
/** Size of a meta page after the page header. Its last eight bytes are the checksum. */
export const META = 64

export const PageType = { branch: 1, leaf: 2, meta: 4, freelist: 16 } as const

/** Flag of a leaf element whose value is a bucket. */
export const IS_BUCKET = 1

const FNV_OFFSET = 0xcbf29ce484222325n
const FNV_PRIME = 0x100000001b3n

/** 64-bit FNV-1a, the checksum of meta pages. */
export function checksum(bytes: Uint8Array): bigint {
  let hash = FNV_OFFSET
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * FNV_PRIME)
  return hash
}
