/** The rule of the removal gate, without I/O. */

/** A member that can write, as one round has found it. */
export interface Vote {
  /** The name of the member, for messages. */
  readonly name: string
  readonly isGoPeer: boolean
  /** The member's clock in Unix milliseconds. Undefined unless this peer has merged the member's heads. */
  readonly time?: number | undefined
  /** True if the member has also merged the heads of this peer. */
  readonly hasMerged?: boolean
}

/** The result of one exchange of heads and clocks. */
export interface Round {
  /** The votes of all members, including this peer. */
  readonly votes: readonly Vote[]
  readonly usesRecords: boolean
  /** Why this peer cannot rely on its own stores, or on its list of members. */
  readonly fault: string | undefined
}

/** The conditions of a removal besides a majority. */
export interface Requirement {
  /** Unix milliseconds that must have passed. @default none */
  readonly deadline?: number | undefined
  /** Set if a late change could not undo the removal, so that every member must be in sync. @default false */
  readonly needsAll?: boolean | undefined
}

const MAX_NAMES = 3

/** The latest time that a majority has reached; undefined if no majority is in sync. */
export function majorityTime(votes: readonly Vote[]): number | undefined {
  return votes.flatMap(({ time }) => time ?? []).sort((a, b) => b - a)[Math.floor(votes.length / 2)]
}

/** Returns the reason why a removal has to wait, or undefined if it can proceed. */
export function findObstacle(
  round: Round,
  { deadline = -Infinity, needsAll = false }: Requirement
): string | undefined {
  const { votes, usesRecords, fault } = round
  if (fault !== undefined) return fault
  for (const voters of usesRecords ? [votes, votes.filter(({ isGoPeer }) => !isGoPeer)] : [votes]) {
    const now = majorityTime(voters)
    if (now === undefined)
      return `no majority is in sync without ${namesOf(voters.filter(({ time }) => time === undefined))}`
    if (now < deadline) return 'an expiry has passed on this clock, but not on those of a majority'
  }
  const late = needsAll ? votes.filter(({ time, hasMerged }) => time === undefined || hasMerged !== true) : []
  return late.length === 0 ? undefined : `unused shards are kept until the next sync with ${namesOf(late)}`
}

function namesOf(votes: readonly Vote[]): string {
  const names = votes.slice(0, MAX_NAMES).map(({ name }) => name)
  return names.join(', ') + (votes.length > MAX_NAMES ? ` and ${votes.length - MAX_NAMES} more` : '')
}
