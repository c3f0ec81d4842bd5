import { ClusterError, decodeBase32 } from '@ipfs-cluster/api'
import type { Entry } from '@ipfs-cluster/datastore'
import { decode, encode, encodingLength } from 'uint8-varint'
import type { BlockId } from '../blocks/block-id.ts'
import type { Tombstone } from '../blocks/delta.ts'
import { MAX_HEIGHT } from '../defaults.ts'

/** An entry of a base. Its key starts with a {@link RowKind}. */
export type Row = Entry

/** Prefixes of the keys of rows. */
export const RowKind = {
  /** `<key>/<block ID>`: the height as a varint, then the value. */
  ADDITION: 'a/',
  /** `<block ID>`: a block outside the base that a block in the base links. */
  GAP: 'g/',
  /** `<block ID>`: the height of a block that no block in the base links. */
  HEAD: 'h/',
  /** `<short ID>`: a block that is not in a bucket yet. */
  LOOSE_ID: 'l/',
  /** `<first digits of the short IDs>`: the sorted short IDs, in binary. */
  BUCKET: 'p/',
  /** `<key>/<block ID>`: revokes an addition by a block outside the base. */
  TOMBSTONE: 't/'
} as const
export type RowKind = (typeof RowKind)[keyof typeof RowKind]

/** The start of the hash of a block, in hex. Among 100 million blocks, the chance of a collision is below 10^-13. */
export type ShortId = string

/** Bytes of a short ID. */
export const SHORT_ID_SIZE = 12

/** The value of rows that have only a key. */
export const NO_VALUE: Uint8Array = new Uint8Array(0)

/**
 * Hex digits of a short ID that select its bucket, which gives 4,096 buckets. Per block, a bucket takes half the disk
 * space of a row.
 */
const BUCKET_DIGITS = 3
const MULTIHASH_PREFIX_SIZE = 2

/** Base32 digits that contain the prefix and the short ID, and end on a byte boundary. */
const SHORT_ID_DIGITS = 24

/** A sha2-256 multihash in canonical base32. */
const ID = 'CIQ[A-P][A-Z2-7]{50}[AIQY]'
const BLOCK_ID = new RegExp(`^${ID}$`)
const ROW_KEY = new RegExp(`^(?:[at]/.*/${ID}|[gh]/${ID}|l/[0-9a-f]{24}|p/[0-9a-f]{3})$`, 's')

/** The value that one block added for a key. */
export interface Addition extends Tombstone {
  readonly value: Uint8Array
  /** Height of the block. */
  readonly priority: number
}

/** False for a text that identifies no block. A tombstone of another replica can contain any text. */
export function isBlockId(text: string): boolean {
  return BLOCK_ID.test(text)
}

export function shortIdOf(id: BlockId): ShortId {
  return Buffer.from(decodeBase32(id.slice(0, SHORT_ID_DIGITS))).toString(
    'hex',
    MULTIHASH_PREFIX_SIZE,
    MULTIHASH_PREFIX_SIZE + SHORT_ID_SIZE
  )
}

export function bucketKey(id: ShortId): string {
  return RowKind.BUCKET + id.slice(0, BUCKET_DIGITS)
}

export function encodeBucket(ids: readonly ShortId[]): Uint8Array {
  return Buffer.from(ids.toSorted().join(''), 'hex')
}

export function decodeBucket(bucket: Uint8Array): ShortId[] {
  const bytes = asBuffer(bucket)
  return Array.from({ length: bytes.length / SHORT_ID_SIZE }, (_, i) => idAt(bytes, i))
}

export function bucketHas(bucket: Uint8Array, id: ShortId): boolean {
  const bytes = asBuffer(bucket)
  let low = 0
  let high = bytes.length / SHORT_ID_SIZE
  while (low < high) {
    const middle = (low + high) >>> 1
    const found = idAt(bytes, middle)
    if (found === id) return true
    if (found < id) low = middle + 1
    else high = middle
  }
  return false
}

/** The key of a row without its kind. */
export function nameOf({ key }: Row): string {
  return key.slice(RowKind.ADDITION.length)
}

export function additionKey({ key, id }: Tombstone): string {
  return `${RowKind.ADDITION}${key}/${id}`
}

export function tombstoneKey({ key, id }: Tombstone): string {
  return `${RowKind.TOMBSTONE}${key}/${id}`
}

/** Splits `<key>/<block ID>`. */
export function parseAdditionName(name: string): Tombstone {
  const slash = name.lastIndexOf('/')
  return { key: name.slice(0, slash), id: name.slice(slash + 1) }
}

export function encodeAddition(addition: Addition): Row {
  return { key: additionKey(addition), value: Buffer.concat([encode(addition.priority), addition.value]) }
}

export function decodeAddition(row: Row): Addition {
  const { key, id } = parseAdditionName(nameOf(row))
  const priority = heightOf(row)
  return { key, id, priority, value: row.value.subarray(encodingLength(priority)) }
}

export function encodeHead(id: BlockId, height: number): Row {
  return { key: RowKind.HEAD + id, value: encode(height) }
}

/** @throws ClusterError `ERR_DATASTORE_CORRUPT` if the value does not start with a height */
export function heightOf(row: Row): number {
  const height = readHeight(row.value)
  if (height === undefined) throw new ClusterError('ERR_DATASTORE_CORRUPT', 'a row of the history base has no height')
  return height
}

/** Checks a row from another peer or from a damaged store. */
export function isWellFormed({ key, value }: Row): boolean {
  if (!ROW_KEY.test(key)) return false
  if (key.startsWith(RowKind.ADDITION) || key.startsWith(RowKind.HEAD)) return readHeight(value) !== undefined
  return key.startsWith(RowKind.BUCKET) ? value.length % SHORT_ID_SIZE === 0 : value.length === 0
}

function readHeight(bytes: Uint8Array): number | undefined {
  try {
    const height = decode(bytes)
    return height <= MAX_HEIGHT && bytes.length >= encodingLength(height) ? height : undefined
  } catch {
    return undefined
  }
}

function idAt(bucket: Buffer, index: number): ShortId {
  return bucket.toString('hex', index * SHORT_ID_SIZE, (index + 1) * SHORT_ID_SIZE)
}

function asBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length)
}
