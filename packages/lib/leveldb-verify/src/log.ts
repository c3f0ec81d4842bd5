import { crc32c, mask } from './crc32c.ts'

/** Fragments do not cross block boundaries; a remainder shorter than a header is padding. */
const BLOCK_SIZE = 32 * 1024

/** 4 bytes checksum, 2 length, 1 kind. */
const HEADER_SIZE = 7

/** UNKNOWN is not part of the format: a damaged range of unknown structure. */
const Kind = { UNKNOWN: 0, FULL: 1, FIRST: 2, MIDDLE: 3, LAST: 4 } as const

/** Unit in which a power failure loses unsynced data. */
const PAGE_SIZE = 4096

interface Fragment {
  readonly kind: number
  readonly payload: Uint8Array
  readonly end: number
  readonly isIntact: boolean
}

/** Decoded log. */
export interface LogContent {
  /** Records that match their checksums. */
  readonly records: Uint8Array[]
  /** Records with a damaged fragment: any byte may be wrong. */
  readonly doubtful: Uint8Array[]
  /** Number of damaged bytes, without a torn write at the end. */
  readonly damaged: number
}

/** Decodes a log, resuming after damaged fragments (https://github.com/google/leveldb/blob/main/doc/log_format.md). */
export function readLog(bytes: Uint8Array): LogContent {
  const records: Uint8Array[] = []
  const doubtful: Uint8Array[] = []
  let damaged = 0
  /** Fragments of the current record. */
  let begun: Fragment[] = []
  const end = (isComplete: boolean): void => {
    if (begun.length > 0) {
      const isIntact = isComplete && begun.every((fragment) => fragment.isIntact)
      ;(isIntact ? records : doubtful).push(Buffer.concat(begun.map(({ payload }) => payload)))
    }
    begun = []
  }
  for (const fragment of fragmentsOf(bytes)) {
    const { kind, payload, isIntact } = fragment
    if (!isIntact) damaged += payload.length
    const isFirst = kind === Kind.FULL || kind === Kind.FIRST
    if (isFirst) end(false)
    if (isFirst || begun.length > 0) begun.push(fragment)
    if (kind === Kind.FULL || kind === Kind.LAST) end(true)
  }
  end(false)
  return { records, doubtful, damaged }
}

/** Fragments in order, up to the end or a torn write. */
function* fragmentsOf(bytes: Uint8Array): Generator<Fragment> {
  for (let at = 0; at < bytes.length;) {
    const fragment = readFragment(bytes, at)
    if (fragment?.isIntact === true) {
      yield fragment
      at = skipPadding(fragment.end)
      continue
    }
    const next = nextFragment(bytes, at)
    if (next === undefined && isTornEnd(bytes, at)) return
    const end = next ?? bytes.length
    // The length of the fragment is intact if another fragment, or the end of the log, follows.
    const isKnown = fragment !== undefined && skipPadding(fragment.end) === end
    yield isKnown ? fragment : { kind: Kind.UNKNOWN, payload: bytes.subarray(at, end), end, isIntact: false }
    at = end
  }
}

/** Encodes records as a log. */
export function makeLog(records: Iterable<Uint8Array>): Uint8Array {
  return Buffer.concat([...encodedFragments(records)])
}

function* encodedFragments(records: Iterable<Uint8Array>): Generator<Uint8Array> {
  let at = 0
  for (const record of records) {
    let rest = record
    for (let isFirst = true; isFirst || rest.length > 0; isFirst = false) {
      const place = skipPadding(at)
      if (place > at) yield new Uint8Array(place - at)
      const payload = rest.subarray(0, BLOCK_SIZE - (place % BLOCK_SIZE) - HEADER_SIZE)
      rest = rest.subarray(payload.length)
      yield makeFragment(kindOf(isFirst, rest.length === 0), payload)
      at = place + HEADER_SIZE + payload.length
    }
  }
}

/** Offset of the next fragment, after the padding at the end of a block. */
function skipPadding(at: number): number {
  const left = BLOCK_SIZE - (at % BLOCK_SIZE)
  return left < HEADER_SIZE ? at + left : at
}

function kindOf(isFirst: boolean, isLast: boolean): number {
  if (isFirst) return isLast ? Kind.FULL : Kind.FIRST
  return isLast ? Kind.LAST : Kind.MIDDLE
}

function makeFragment(kind: number, payload: Uint8Array): Uint8Array {
  const fragment = Buffer.alloc(HEADER_SIZE + payload.length)
  fragment.writeUInt16LE(payload.length, 4)
  fragment.writeUInt8(kind, 6)
  fragment.set(payload, HEADER_SIZE)
  fragment.writeUInt32LE(mask(crc32c(fragment, 6)), 0)
  return fragment
}

function isIntactAt(bytes: Uint8Array, at: number): boolean {
  return readFragment(bytes, at)?.isIntact === true
}

/** Decodes the fragment at an offset; undefined if its header is malformed. */
function readFragment(bytes: Uint8Array, at: number): Fragment | undefined {
  const end = endAt(bytes, at)
  const kind = bytes[at + 6] ?? 0
  if (end === undefined || end > bytes.length || kind < Kind.FULL || kind > Kind.LAST) return undefined
  const stored = new DataView(bytes.buffer, bytes.byteOffset + at, 4).getUint32(0, true)
  const isIntact = mask(crc32c(bytes, at + 6, end)) === stored
  return { kind, payload: bytes.subarray(at + HEADER_SIZE, end), end, isIntact }
}

/** End of a fragment by the length in its header; undefined if that crosses a block boundary. */
function endAt(bytes: Uint8Array, at: number): number | undefined {
  const end = at + HEADER_SIZE + (bytes[at + 4] ?? 0) + 256 * (bytes[at + 5] ?? 0)
  return end <= at - (at % BLOCK_SIZE) + BLOCK_SIZE ? end : undefined
}

/** Offset of the next intact fragment: at the end of the damaged one, or found by search if its length is damaged too. */
function nextFragment(bytes: Uint8Array, damaged: number): number | undefined {
  const end = endAt(bytes, damaged)
  if (end !== undefined && isIntactAt(bytes, skipPadding(end))) return skipPadding(end)
  for (let at = skipPadding(damaged + 1); at + HEADER_SIZE <= bytes.length; at = skipPadding(at + 1)) {
    if (isIntactAt(bytes, at)) return at
  }
  return undefined
}

/** True if the log ends in a partial record, as after a kill, or in a page of zeros, as after a power failure. */
function isTornEnd(bytes: Uint8Array, at: number): boolean {
  const end = endAt(bytes, at)
  if (at + HEADER_SIZE > bytes.length || (end !== undefined && end > bytes.length)) return true
  const last = bytes.length - 1
  return bytes.subarray(Math.max(at, last - (last % PAGE_SIZE))).every((byte) => byte === 0)
}
