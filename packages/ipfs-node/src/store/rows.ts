import { crc32 } from 'node:zlib'
import type { CID } from 'multiformats/cid'

/** Location of a block on disk. */
export interface Location {
  /** Id of the segment. */
  segment: number
  /** Position of the first byte of the block in the segment. */
  offset: number
  /** Size of the block, in bytes. */
  length: number
  /** True if the block is a dag-pb leaf, so that a walk need not read it. */
  isLeaf: boolean
  /** See {@link checksumOf}. Absent for a block that was indexed from the manifest of a bucket. */
  checksum?: number | undefined
}

/** CRC-32 of a multihash and its verified block. With the multihash, the row of another block does not match. */
export function checksumOf(multihash: Uint8Array, bytes: Uint8Array): number {
  return crc32(bytes, crc32(multihash))
}

/** Progress of the scrubber. */
export interface ScrubRow {
  /** Start of the current round, in milliseconds since 1970. */
  startedAt: number
  /** ID of the last segment that was read; undefined after the end of a round. */
  after: number | undefined
}

export function isSameLocation(one: Location, other: Location | undefined): boolean {
  return one.segment === other?.segment && one.offset === other.offset && one.length === other.length
}

/** Totals of a segment. */
export interface SegmentRow {
  /** End of the last indexed section, in bytes. */
  size: number
  /** Size of the indexed blocks, in bytes. */
  live: number
  /** Number of indexed blocks. */
  count: number
  /** See `Segment.needsRescan`. */
  needsRescan?: boolean
}

const BLOCK = 'b'.charCodeAt(0)
const SEGMENT = 's'.charCodeAt(0)
const LOST = 'l'.charCodeAt(0)
const CODED = Buffer.from('c')

/** Key prefix of locations, by multihash. */
export const BLOCK_PREFIX: Buffer = Buffer.of(BLOCK)
/** Key prefix of segment totals. */
export const SEGMENT_PREFIX: Buffer = Buffer.of(SEGMENT)
/** Key prefix of blocks that are lost or unreadable, and neither fetched again nor reported yet. */
export const LOST_PREFIX: Buffer = Buffer.of(LOST)
/** Key prefix of lost blocks without links, which garbage collection can therefore do without. */
export const LOST_LEAF_PREFIX: Buffer = Buffer.from('f')
/** Key prefix of indexed blocks whose last read has failed, by multihash. */
export const UNREADABLE_PREFIX: Buffer = Buffer.from('u')
/** Key prefix of blocks whose loss is accepted, by multihash. */
export const ACCEPTED_LOSS_PREFIX: Buffer = Buffer.from('x')
/** Key, with an empty multihash, that stands for an unknown number of lost blocks. */
export const UNKNOWN_LOST_KEY: Buffer = LOST_PREFIX

/** Key prefix of all pins. */
export const PIN_PREFIX: Buffer = Buffer.from('p')

/** Key prefixes of pins, by mode. */
export const PIN_PREFIXES = { recursive: Buffer.from('pr'), direct: Buffer.from('pd') } as const

/** Mode of a stored pin. Blocks below a recursive pin are pinned indirectly, which is not stored. */
export type PinMode = keyof typeof PIN_PREFIXES

/** Key of the progress of the scrubber. */
export const SCRUB_KEY: Buffer = Buffer.from('v')

/** Key prefixes of provider records that wait, by queue; and of new pins whose blocks are not queued yet. */
export const ANNOUNCE_PREFIXES = {
  roots: Buffer.from('a0'),
  blocks: Buffer.from('a1'),
  renewal: Buffer.from('a2'),
  pins: Buffer.from('ap')
} as const

/** Key of the progress of the renewal of provider records. */
export const RENEWAL_KEY: Buffer = Buffer.from('ar')

/** Key of the addresses of DHT servers that serve as further bootstrap peers. */
export const BACKUP_PEERS_KEY: Buffer = Buffer.from('n')

/** Key of the location of the bucket whose objects are indexed. */
export const BUCKET_KEY: Buffer = Buffer.from('ou')

/** Key of the values that the stamp beside the segments may contain. */
export const STAMP_KEY: Buffer = Buffer.from('t')

export function blockKey(multihash: Uint8Array): Buffer {
  return Buffer.concat([BLOCK_PREFIX, multihash])
}

export function lostKey(multihash: Uint8Array): Buffer {
  return Buffer.concat([LOST_PREFIX, multihash])
}

export function lostLeafKey(multihash: Uint8Array): Buffer {
  return Buffer.concat([LOST_LEAF_PREFIX, multihash])
}

export function unreadableKey(multihash: Uint8Array): Buffer {
  return Buffer.concat([UNREADABLE_PREFIX, multihash])
}

export function acceptedLossKey(multihash: Uint8Array): Buffer {
  return Buffer.concat([ACCEPTED_LOSS_PREFIX, multihash])
}

/** Multihash in a key with a one-byte prefix, such as {@link BLOCK_PREFIX}. */
export function multihashOfKey(key: Buffer): Uint8Array {
  return key.subarray(1)
}

export function pinKey({ bytes }: CID, mode: PinMode): Buffer {
  return Buffer.concat([PIN_PREFIXES[mode], bytes])
}

/** Key prefix of a block of erasure-coded pins. There is one key for each group that contains the block. */
export function codedPrefix(multihash: Uint8Array): Buffer {
  return Buffer.concat([CODED, multihash])
}

export function codedKey(multihash: Uint8Array, indexShard: CID): Buffer {
  return Buffer.concat([codedPrefix(multihash), indexShard.bytes])
}

export function segmentKey(id: number): Buffer {
  const key = Buffer.allocUnsafe(5)
  key[0] = SEGMENT
  key.writeUInt32BE(id, 1)
  return key
}

export function segmentOfKey(key: Buffer): number {
  return key.readUInt32BE(1)
}

export function encodeLocation(location: Location): Buffer {
  const row = Buffer.allocUnsafe(location.checksum === undefined ? 13 : 17)
  row.writeUInt32BE(location.segment, 0)
  row.writeUInt32BE(location.offset, 4)
  row.writeUInt32BE(location.length, 8)
  row.writeUInt8(location.isLeaf ? 1 : 0, 12)
  if (location.checksum !== undefined) row.writeUInt32BE(location.checksum, 13)
  return row
}

export function decodeLocation(row: Buffer): Location {
  return {
    segment: row.readUInt32BE(0),
    offset: row.readUInt32BE(4),
    length: row.readUInt32BE(8),
    isLeaf: row[12] === 1,
    checksum: row.length > 13 ? row.readUInt32BE(13) : undefined
  }
}

export function encodeSegmentRow(segment: SegmentRow): Buffer {
  const row = Buffer.allocUnsafe(13)
  row.writeUInt32BE(segment.size, 0)
  row.writeUInt32BE(segment.live, 4)
  row.writeUInt32BE(segment.count, 8)
  row.writeUInt8(segment.needsRescan === true ? 1 : 0, 12)
  return row
}

export function decodeSegmentRow(row: Buffer): SegmentRow {
  return {
    size: row.readUInt32BE(0),
    live: row.readUInt32BE(4),
    count: row.readUInt32BE(8),
    needsRescan: row[12] === 1
  }
}

const TIME_SIZE = 6

export function encodeScrubRow({ startedAt, after }: ScrubRow): Buffer {
  const row = Buffer.allocUnsafe(TIME_SIZE + (after === undefined ? 0 : 4))
  row.writeUIntBE(startedAt, 0, TIME_SIZE)
  if (after !== undefined) row.writeUInt32BE(after, TIME_SIZE)
  return row
}

export function decodeScrubRow(row: Buffer): ScrubRow {
  return {
    startedAt: row.readUIntBE(0, TIME_SIZE),
    after: row.length > TIME_SIZE ? row.readUInt32BE(TIME_SIZE) : undefined
  }
}
