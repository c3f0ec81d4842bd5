import type { Machine } from '../cluster/machine.ts'

export const OPERATOR = 'operator'

/** A client's change to one owner of a CID. Times are in virtual milliseconds. */
export interface Write {
  /** {@link OPERATOR}, or the name of the write that created the pin request or alias version. */
  readonly owner: string
  /**
   * A `prune` permits the removal of an alias version or a replaced request. A `restore` brings back any of the earlier
   * owners.
   */
  readonly kind: 'create' | 'edit' | 'remove' | 'prune' | 'restore'
  /** A unique name. The client gives it to the pin or pin request, which shows where the write has arrived. */
  readonly name: string
  readonly origin: Machine
  readonly startedAt: number
  /** The expiry, or the time of a removal. */
  readonly until: number
  /** The writes of the same owner that had certainly reached the origin. */
  readonly overrides: readonly Write[]
  /** The time at which the write was first observed on each machine. */
  readonly seenAt: Map<Machine, number>
  /** The writes of the same owner that a partition has kept from the origin. */
  unseen?: readonly Write[]
  /** The time at which the write ended. Absent while it can still take effect. */
  endedAt?: number
  isAcknowledged?: boolean
  /** True if no remaining disk is known to store the write. */
  isLost?: boolean
}

/** True if a client can rely on the write. */
export function isBinding({ isAcknowledged, isLost }: Write): boolean {
  return isAcknowledged === true && isLost !== true
}

/**
 * The time until which a write keeps its content, whatever the order of concurrent writes and the effect of failed
 * ones.
 */
export function keptUntil(write: Write, all: readonly Write[]): number {
  if (isRemoval(write) || !isBinding(write)) return -Infinity
  const creation = write.kind === 'create' ? write : write.overrides.findLast(({ kind }) => kind === 'create')
  const precedes = (other: Write, later?: Write): boolean => (other.endedAt ?? Infinity) < (later?.startedAt ?? 0)
  const survives = (other: Write): boolean => {
    if (write.kind === 'restore') return other.until < write.startedAt && precedes(other, write)
    if (other.owner !== write.owner) return true
    // A removal defeats concurrent edits.
    if (isRemoval(other)) return precedes(other, creation)
    if (write.overrides.includes(other)) return true
    // Among concurrent versions of a pin, the later expiry wins.
    return write.owner === OPERATOR && (precedes(other, write) || other.unseen?.includes(write) === true)
  }
  return Math.min(write.until, ...all.filter((other) => !survives(other)).map(({ until }) => until))
}

/** The writes that may keep their content forever. */
export function lastingWrites(all: readonly Write[]): Write[] {
  const ends = (other: Write, write: Write): boolean => other.overrides.includes(write) && isFinal(other, all)
  return all.filter((write) => write.until === Infinity && !all.some((other) => ends(other, write)))
}

/** True if a write certainly replaces the versions of its owner that had reached its peer. */
export function isFinal(write: Write, all: readonly Write[]): boolean {
  // A new request rewrites the pin, which preserves the claim of the operator against a concurrent unpin or expiry.
  const isContested =
    write.owner === OPERATOR &&
    all.some((each) => each.owner !== OPERATOR && !isRemoval(each) && !hadSeen(each, write) && !hadSeen(write, each))
  return write.kind !== 'prune' && isBinding(write) && !isContested
}

function hadSeen({ origin, startedAt }: Write, { seenAt }: Write): boolean {
  return (seenAt.get(origin) ?? Infinity) <= startedAt
}

export function isRemoval({ kind }: Write): boolean {
  return kind === 'remove' || kind === 'prune'
}
