/**
 * Decides when an IPNS name needs a new record, and with which sequence number. Pure. Times are in Unix milliseconds.
 */
import { Time } from '@ipfs-cluster/api'
import type { IpnsName, SignedName, StoredIpnsKey } from '@ipfs-cluster/api'
import { compareRuns } from '../version.ts'
import type { Version } from '../version.ts'

/** Milliseconds for which a record is valid, as in Kubo. */
export const DEFAULT_IPNS_LIFETIME = 48 * 60 * 60_000

/** Renewals within the lifetime of a record. The DHT servers that are responsible for a name change within hours. */
const RENEWALS = 12

/** Milliseconds after which a change that is still unpublished counts as a problem. */
const STUCK_AFTER = 10 * 60_000

const MAX_SEQUENCE = 2n ** 64n - 1n

export const SUPERSEDED = 'the name has a newer record than the current version, as after a restore of an older backup'

/** An IPNS key without its secret. */
export type KeyState = Omit<StoredIpnsKey, 'key'>

/** The content that a name should point to. */
export type Target = Pick<SignedName, 'name' | 'alias' | 'cid' | 'order' | 'changedAt'>

export function isActive({ isCanceled, removedAt }: KeyState): boolean {
  return !isCanceled && removedAt.isZero
}

/** Derives the target of a key from the current version. A restore changes none of the times in `changedAt`. */
export function targetOf({ name, alias, since }: KeyState, { cid, alias: tag }: Version): Target {
  const times = [since, tag.readyAt, tag.succeededAt].map((time) => time.toMilliseconds())
  return { name, alias, cid, order: tag.order, changedAt: Math.max(...times) }
}

/** True if a target is later than a record. The order of the runs covers clock skew, and both sides of a partition. */
export function isChange(target: Target, signed: SignedName | undefined): boolean {
  if (signed === undefined || target.changedAt > signed.changedAt || target.alias !== signed.alias) return true
  return !target.cid.equals(signed.cid) && compareRuns(target.order, signed.order) >= 0
}

/**
 * Returns the time to sign the next record, or undefined if the last one is for a later version, which the alias has
 * lost.
 */
export function signingTime(target: Target, signed: SignedName | undefined): number | undefined {
  if (signed === undefined || isChange(target, signed)) return 0
  if (!target.cid.equals(signed.cid)) return undefined
  // DHT servers keep a record for the default lifetime at most.
  return signed.signedAt.toMilliseconds() + Math.min(lifetimeOf(signed), DEFAULT_IPNS_LIFETIME) / RENEWALS
}

/**
 * Returns the sequence number for a change. It is at least the time of that change, so a peer that signs the change
 * late cannot overtake a later one.
 */
export function nextSequence({ changedAt }: Pick<Target, 'changedAt'>, previous: SignedName | undefined): bigint {
  const next = successor(previous?.sequence ?? 0n)
  return next > changedAt ? next : BigInt(changedAt)
}

/**
 * Returns the sequence number with which a record can be published while the network stores a record with other content
 * or another number.
 *
 * @returns undefined if the record must not replace the record of the network
 */
export function sequenceAgainst({ sequence, isFinal }: SignedName, network: bigint, now: number): bigint | undefined {
  if (network < sequence) return sequence
  const isTimeOfLaterChange = network > sequence && network <= now
  return isFinal || isTimeOfLaterChange ? undefined : successor(network)
}

/** @param target - undefined if the alias has no current version */
export function describeName(
  name: string,
  target: Target | undefined,
  signed: SignedName | undefined,
  now: number
): IpnsName {
  const unpublished = { name, expires: Time.ZERO, isLocal: false, error: '' }
  if (target === undefined)
    return { ...unpublished, error: signed === undefined ? '' : 'the alias has no current version' }
  if (signingTime(target, signed) === undefined) return { ...unpublished, error: SUPERSEDED }
  const own = isChange(target, signed) ? undefined : signed
  if (own === undefined || own.publishedUntil.isZero) {
    const isStuck = now - target.changedAt > STUCK_AFTER
    return { ...unpublished, error: own?.error || (isStuck ? 'no peer has published the current version' : '') }
  }
  const isLate = own.publishedUntil.toMilliseconds() - now < lifetimeOf(own) / 2
  const error = own.error || (isLate ? 'no peer has renewed the record' : '')
  return { name, expires: own.publishedUntil, isLocal: own.isLocal, error }
}

function lifetimeOf({ signedAt, expires }: SignedName): number {
  return expires.toMilliseconds() - signedAt.toMilliseconds()
}

function successor(sequence: bigint): bigint {
  return sequence < MAX_SEQUENCE ? sequence + 1n : MAX_SEQUENCE
}
