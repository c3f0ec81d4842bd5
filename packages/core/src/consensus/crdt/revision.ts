import { hash } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { controlOf, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { ProtobufReader, ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { decodePin, encodePin } from '../../state/codec/index.ts'
import { moveOf, withLabels } from '../../state/index.ts'

/**
 * Position of a value in the history of a pin (docs/dev/decisions/0015-conflict-resolution.md).
 *
 * A pin as a user created it is an original. Every later change of it is a revision: the changed pin with this record
 * in an additional protobuf field. The counters show which of two concurrent revisions has the newer placement, and
 * which has the newer name and metadata.
 */
export interface Revision {
  /** Short hash of the original, in hex. */
  readonly original: string
  /** Number of changes of the placement by clients: conversions, and new replication factors. */
  readonly placements: number
  /** Number of reallocations since the last change that `placements` counts. */
  readonly moves: number
  /** Number of changes of the name, the metadata or the origins. */
  readonly edits: number
  /** True if a user asked to keep the pin, so that it survives a concurrent unpin. Set for every original. */
  readonly survivesUnpin: boolean
  /** True if the pin has a pending replacement. */
  readonly isReplaced: boolean
  /** True if this change has set or canceled the replacement. That changes no counter, so it undoes no other change. */
  readonly setsReplacement: boolean
}

/**
 * Protobuf field number of the revision. The Go release never writes this field. It stores and forwards the field, and
 * ignores it otherwise.
 */
const REVISION_FIELD = 1000

/** Bytes of SHA2-256 that identify an original: enough to distinguish the few values that one pin ever had. */
const HASH_SIZE = 8
/** Bytes of a revision record: the hash, three counters of 32 bits, and a byte of flags. */
const RECORD_SIZE = HASH_SIZE + 13
const Flags = { survivesUnpin: 1, isReplaced: 2, setsReplacement: 4 }
const MAX_COUNT = 2 ** 32 - 1

/** Tag and length of the field, which is the last one of a value. */
const FIELD_START = fieldOf(new Uint8Array(RECORD_SIZE)).slice(0, -RECORD_SIZE)

/** False for an original. */
export function isRevision(value: Uint8Array): boolean {
  return readRecord(value) !== undefined
}

export function revisionOf(value: Uint8Array): Revision {
  const record = readRecord(value)
  if (record === undefined) {
    const original = hash('sha256', value, 'buffer').toString('hex', 0, HASH_SIZE)
    return {
      original,
      placements: 0,
      moves: 0,
      edits: 0,
      survivesUnpin: true,
      isReplaced: false,
      setsReplacement: false
    }
  }
  const flags = record.readUInt8(HASH_SIZE + 12)
  return {
    original: record.toString('hex', 0, HASH_SIZE),
    placements: record.readUInt32BE(HASH_SIZE),
    moves: record.readUInt32BE(HASH_SIZE + 4),
    edits: record.readUInt32BE(HASH_SIZE + 8),
    survivesUnpin: (flags & Flags.survivesUnpin) !== 0,
    isReplaced: (flags & Flags.isReplaced) !== 0,
    setsReplacement: (flags & Flags.setsReplacement) !== 0
  }
}

/** @param pin - an encoded pin without a revision */
export function withRevision(pin: Uint8Array, revision: Revision): Uint8Array {
  const { original, placements, moves, edits } = revision
  const record = Buffer.alloc(RECORD_SIZE)
  record.write(original, 'hex')
  for (const [i, count] of [placements, moves, edits].entries()) {
    record.writeUInt32BE(Math.min(count, MAX_COUNT), HASH_SIZE + 4 * i)
  }
  const flags = Object.keys(Flags) as (keyof typeof Flags)[]
  record[HASH_SIZE + 12] = flags.reduce((byte, flag) => (revision[flag] ? byte | Flags[flag] : byte), 0)
  return Buffer.concat([pin, fieldOf(record)])
}

/** Returns a revision that stays in the pinset without its original. */
export function asKept(revision: Uint8Array): Uint8Array {
  return withRevision(withoutRevision(revision), { ...revisionOf(revision), survivesUnpin: true })
}

/** True if `value` includes all changes of `other`, or concurrent changes that are as recent. */
export function covers(value: Uint8Array, other: Uint8Array): boolean {
  const a = revisionOf(value)
  const b = revisionOf(other)
  if (a.original !== b.original || a.isReplaced !== b.isReplaced) return false
  if (a.isReplaced && successorIn(value) !== successorIn(other)) return false
  return comparePlacements(a, b) >= 0 && a.edits >= b.edits
}

function successorIn(value: Uint8Array): string | undefined {
  try {
    return controlOf(decodePin(value)).replacedBy?.cid.toString()
  } catch {
    // Another peer may have written a value that is not a pin.
    return undefined
  }
}

/** True if two pins are stored in the same way on the same peers. */
export function haveSamePlacement(a: Pin, b: Pin): boolean {
  const placementOf = ({ type, maxDepth, reference, replicationFactorMin, replicationFactorMax, allocations }: Pin) =>
    [type, maxDepth, reference, replicationFactorMin, replicationFactorMax, allocations?.toSorted()].join()
  return placementOf(a) === placementOf(b) && isDeepStrictEqual(moveOf(a), moveOf(b))
}

/** True if two pins have the same name, metadata and origins. */
export function haveSameLabels(a: Pin, b: Pin): boolean {
  const labelsOf = (pin: Pin): Uint8Array =>
    encodePin(withControl({ ...withLabels(a, pin), expireAt: a.expireAt }, { claimedUntil: undefined }))
  return Buffer.compare(labelsOf(a), labelsOf(b)) === 0
}

export function withoutRevision(value: Uint8Array): Uint8Array {
  return isRevision(value) ? value.subarray(0, -FIELD_START.length - RECORD_SIZE) : value
}

export function comparePlacements(a: Revision, b: Revision): number {
  return a.placements - b.placements || a.moves - b.moves
}

function fieldOf(record: Uint8Array): Uint8Array {
  return new ProtobufWriter().alwaysBytes(REVISION_FIELD, record).finish()
}

function readRecord(value: Uint8Array): Buffer | undefined {
  const start = value.length - FIELD_START.length - RECORD_SIZE
  // This fast path excludes nearly every original without parsing it.
  if (FIELD_START.some((byte, i) => value[start + i] !== byte)) return undefined
  try {
    const reader = new ProtobufReader(value)
    while (reader.next()) {
      if (reader.field !== REVISION_FIELD) reader.skip()
      else {
        const record = Buffer.from(reader.bytes())
        return record.length === RECORD_SIZE ? record : undefined
      }
    }
  } catch {
    // A malformed value is not a revision.
  }
  return undefined
}
