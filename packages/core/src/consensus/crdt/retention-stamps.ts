/**
 * Merges the retention of a pin like a multi-value register, so that keeping wins between concurrent writes, and a
 * later write can still shorten an expiry (docs/dev/decisions/0015-conflict-resolution.md).
 *
 * A write that sets the retention has a *stamp*: a random ID, and the IDs of the writes that it has seen. The writes
 * that no other has seen compete, and the longest retention applies. A new permanent pin needs no stamp, and its hash
 * is its ID. Any other original without a stamp comes from a Go peer or an import, and overrides all earlier writes.
 */
import { hash, randomBytes } from 'node:crypto'
import type { Pin } from '@ipfs-cluster/api'
import { decodePin, encodePin } from '../../state/codec/index.ts'
import { ProtobufReader, ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { isSameRetention, keepsAllOf, longest, PERMANENT, retentionOf } from '../../state/retention.ts'
import type { Retention } from '../../state/retention.ts'
import { isRevision, revisionOf, withoutRevision } from './revision.ts'

/** Protobuf field numbers of a stamp. The Go release stores and forwards these fields, and ignores them otherwise. */
const Fields = { seen: 1002, id: 1001 }
const ID_SIZE = 8

/**
 * Maximum number of IDs that a stamp lists. Further writes still compete, so the pin is kept until the change is
 * repeated.
 */
const MAX_SEEN = 4096

/** Tag and length of the ID, which is the last field before the revision. */
const ID_START = new ProtobufWriter().alwaysBytes(Fields.id, new Uint8Array(ID_SIZE)).finish().slice(0, -ID_SIZE)

/** The ID of a write, and the IDs of the writes that it overrides. IDs are in hex. */
export interface Stamp {
  readonly id: string
  readonly seen: readonly string[]
}

/** A write that no other write has overridden. */
export interface Contender {
  readonly id: string
  readonly value: Uint8Array
  readonly retention: Retention
}

export function newStamp(seen: readonly string[]): Stamp {
  return { id: randomBytes(ID_SIZE).toString('hex'), seen }
}

export function encodeStamped(pin: Pin, { id, seen }: Stamp): Uint8Array {
  const others = [...new Set(seen)].filter((each) => each !== id).slice(0, MAX_SEEN)
  const fields = new ProtobufWriter()
    .bytes(Fields.seen, Buffer.from(others.join(''), 'hex'))
    .alwaysBytes(Fields.id, Buffer.from(id, 'hex'))
  return Buffer.concat([encodePin(pin), fields.finish()])
}

export function stampOf(value: Uint8Array): Stamp | undefined {
  const bytes = withoutRevision(value)
  const start = bytes.length - ID_START.length - ID_SIZE
  if (ID_START.some((byte, i) => bytes[start + i] !== byte)) return undefined
  try {
    const reader = new ProtobufReader(bytes)
    const hex = (): string => Buffer.from(reader.bytes()).toString('hex')
    let seen: string[] = []
    while (reader.next()) {
      if (reader.field === Fields.id) return { id: hex(), seen }
      if (reader.field === Fields.seen) seen = hex().match(/.{16}/g) ?? []
      else reader.skip()
    }
  } catch {
    // A malformed value has no stamp.
  }
  return undefined
}

/** False for a value that wins by its height alone, as in the Go release. */
export function isMergeable(value: Uint8Array): boolean {
  return isRevision(value) || stampOf(value) !== undefined
}

/**
 * Records in a stamped value that it replaces `current`. If `current` was never committed, the value inherits its
 * stamp.
 */
export function stampedAfter(value: Uint8Array, current: Uint8Array | undefined, isCommitted: boolean): Uint8Array {
  if (current === undefined) return value
  const inherited = isCommitted ? undefined : stampOf(current)
  const stamp = stampOf(value) ?? inherited
  if (stamp === undefined) return value
  return encodeStamped(decodePin(value), { ...stamp, seen: [...(inherited?.seen ?? [idOf(current)]), ...stamp.seen] })
}

/** False if the other value certainly cannot change the retention of the winner. */
export function contestsRetention(winner: Uint8Array, other: Uint8Array): boolean {
  const a = retentionIn(winner)
  const b = retentionIn(other)
  if (a === undefined || b === undefined) return false
  return !(stampOf(winner) === undefined ? isSameRetention(a, b) : keepsAllOf(a, b))
}

/**
 * Returns the writes that compete for the retention of a pin.
 *
 * @param ranked - the values of a pin that no removal has revoked, the highest first
 */
export function contendersAmong(ranked: readonly Uint8Array[]): Contender[] {
  const versions: Contender[] = []
  for (const value of ranked) {
    const retention = retentionIn(value)
    if (retention === undefined) continue
    versions.push({ id: idOf(value), value, retention })
    if (!isMergeable(value) && !keepsAllOf(retention, PERMANENT)) break
  }
  const { writes = [], copies = [] } = Object.groupBy(versions, ({ value }) =>
    isRevision(value) && stampOf(value) === undefined ? 'copies' : 'writes'
  )
  // A revision without a stamp only copies a retention. It stands in for its write if that write was lost, but not if
  // it was unpinned.
  const kept = new Set(ranked.map(revisionOf).flatMap(({ original, survivesUnpin }) => (survivesUnpin ? original : [])))
  const known = writes.length === 0 ? undefined : writes.map(({ retention }) => retention).reduce(longest)
  const orphans = copies.filter(
    ({ value, retention }) => kept.has(revisionOf(value).original) && !(known && keepsAllOf(known, retention))
  )
  const seen = new Set(writes.flatMap(({ value }) => stampOf(value)?.seen ?? []))
  return [...writes, ...orphans].filter(({ id }) => !seen.has(id))
}

/** Returns the retention of an encoded pin, or undefined if the value is not a pin. */
export function retentionIn(value: Uint8Array): Retention | undefined {
  try {
    return retentionOf(decodePin(value))
  } catch {
    return undefined
  }
}

function idOf(value: Uint8Array): string {
  return stampOf(value)?.id ?? hash('sha256', value, 'buffer').toString('hex', 0, ID_SIZE)
}
