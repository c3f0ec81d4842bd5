/** The rules for replication factors, and the advice if a request for them fails. */
import { REDUNDANCY_CODES } from '../content/add.ts'
import { cidToText } from '../identifiers/cid-text.ts'
import type { Pin } from '../pins/pin.ts'
import { POLICY_KEY } from './policy.ts'
import type { Policy } from './policy.ts'

export type Factors = Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'>

/** The factors of a request. A factor that is omitted or 0 is left to the pin or to the cluster. */
export type GivenFactors = { readonly [K in keyof Factors]?: number | undefined }

/** The flags or fields in which a user has entered the factors. They are equal if one value sets both. */
export type FactorNames = Readonly<Record<'min' | 'max', string>>

/** The counts in the message of the Go release, which omits the peers that the pin has already. */
const SHORTAGE =
  /Needed at least: (\d+)\. Wanted at most: (\d+)\. Available candidates: (\d+)\. See logs for more info\.$/

/**
 * Returns the replication factors of a policy. With `redundancy`, content that is not erasure-coded gets enough
 * replicas to tolerate the same losses.
 */
export function factorsOf({ replicas, redundancy = 'standard' }: Policy): Factors {
  const count = REDUNDANCY_CODES[redundancy].parity + 1
  return { replicationFactorMin: replicas?.min ?? count, replicationFactorMax: replicas?.max ?? count }
}

export function hasFactors({ replicationFactorMin = 0, replicationFactorMax = 0 }: GivenFactors): boolean {
  return replicationFactorMin !== 0 || replicationFactorMax !== 0
}

/** True if a request gives a factor that is not among the `actual` ones. */
export function differsFrom(given: GivenFactors, actual: Factors): boolean {
  const { replicationFactorMin: min = 0, replicationFactorMax: max = 0 } = given
  return (min !== 0 && min !== actual.replicationFactorMin) || (max !== 0 && max !== actual.replicationFactorMax)
}

/** Validates a pair of replication factors. The messages and the order of the checks match the Go release. */
export function replicationFailure(min: number, max: number): string | undefined {
  if (min === 0 || max === 0) return 'cluster.replication_factor_min and max must be set'
  if (min > max) return 'cluster.replication_factor_min is larger than max'
  if (min < -1) return 'cluster.replication_factor_min is wrong'
  if ((min === -1) !== (max === -1)) return 'cluster.replication_factor_min and max must be -1 when one of them is'
  return undefined
}

/**
 * Explains an error with the numbers that a user has entered. The message itself is that of the Go release, which names
 * a setting of the peer, or counts only the replicas that are missing.
 *
 * @returns undefined if the given factors have not caused the error
 */
export function explainFactors(
  { code, message }: { readonly code: string | undefined; readonly message: string },
  { replicationFactorMin: min = 0, replicationFactorMax: max = 0 }: GivenFactors,
  names: FactorNames
): string | undefined {
  if (code === 'ERR_BAD_REPLICATION_FACTOR') return explainPair(min, max, names)
  if (code !== 'ERR_NOT_ENOUGH_PEERS' || min <= 0) return undefined
  const [needed = NaN, wanted = NaN, candidates = NaN] = SHORTAGE.exec(message)?.slice(1).map(Number) ?? []
  const current = min - needed
  // The counts fit other factors if another owner needs more replicas, or if the content is erasure-coded.
  const isCounted = current >= 0 && (max === 0 || max - wanted === current)
  const total = current + candidates
  const peers = isCounted ? `only ${total} ${total === 1 ? 'peer' : 'peers'}` : 'too few peers'
  return `${names.min} is ${min}, but ${peers} can store the pin. Lower it, or start more peers.`
}

function explainPair(min: number, max: number, names: FactorNames): string | undefined {
  const [name, value] = min !== 0 && max >= -1 ? [names.min, min] : [names.max, max]
  if (value === 0) return undefined
  if (value < -1) return `${name} is ${value}. Use 1 or more, or -1 for every peer.`
  if (min === 0 || max === 0) {
    const other = min === 0 ? names.min : names.max
    return `${name} is ${value}, which does not fit the current or default value of ${other}. Also set ${other} to ${value}.`
  }
  const rule =
    min === -1 || max === -1 ? 'To pin on every peer, set both to -1.' : 'The minimum must not exceed the maximum.'
  return `${names.min} is ${min}, but ${names.max} is ${max}. ${rule}`
}

/**
 * Returns the command line that frees a pin from its policy and its shards, and gives it the requested factors, if
 * there are any.
 */
export function replicationCommand(pin: Pin, given: GivenFactors): string {
  const set = (flags: string): string => ['ipfs-cluster-ctl pin set', flags.trim(), cidToText(pin.cid)].join(' ')
  const policy = pin.metadata?.[POLICY_KEY] === undefined ? '' : "--policy ''"
  const factors = hasFactors(given) ? factorFlags(pin, given) : ''
  if (pin.type !== 'meta-pin') return set(`${policy} ${factors}`)
  const convert = `ipfs-cluster-ctl ec convert --redundancy none ${cidToText(pin.cid)}`
  return [policy && set(policy), convert, factors && set(factors)].filter(Boolean).join(' && ')
}

/** The reason why a sharded pin, with or without an erasure code, cannot get the requested replicas. */
export function shardedRefusal(pin: Pin, given: GivenFactors): string {
  const kind = pin.maxDepth === 0 ? 'sharded' : 'erasure-coded'
  return `this CID is ${kind}, so replication options do not apply. Omit them, or convert it to replicas with "${replicationCommand(pin, given)}"`
}

/** Completes a single factor with that of the pin, as far as they are a valid pair. */
function factorFlags(
  pin: Factors,
  { replicationFactorMin: min = 0, replicationFactorMax: max = 0 }: GivenFactors
): string {
  const pair = [min || pin.replicationFactorMin, max || pin.replicationFactorMax] as const
  const [first, second] = replicationFailure(...pair) === undefined ? pair : [min || max, max || min]
  return `--rmin ${first} --rmax ${second}`
}
