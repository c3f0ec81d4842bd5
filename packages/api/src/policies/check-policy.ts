import { ClusterError } from '../errors.ts'
import { asObject, join } from '../json/codec.ts'
import type { JsonFields } from '../json/struct.ts'
import { quote } from '../json/value.ts'
import { LIMITS } from '../limits.ts'
import { Policy, PolicyReplicas, PolicySpread, PolicyTransition } from './policy.ts'

/** The form of the name of a policy. */
export const POLICY_NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/

const MAX_REPLICAS = 1000

/** Minimum age for a transition, in milliseconds. Pins store their timestamp in seconds. */
const MIN_AGE = 1000

/**
 * Reads a policy that a user has written. Unlike `Policy.fromJSON`, it rejects unknown keys, because a misspelled
 * constraint must not be ignored.
 *
 * @throws ClusterError `ERR_BAD_POLICY` if a key is unknown or a setting is invalid, `ERR_BAD_JSON` if a value has the
 *   wrong type
 */
export function parsePolicy(json: unknown): Policy {
  checkKeys(json, Policy, '')
  const { replicas, spread, after } = asObject(json, '')
  checkKeys(replicas, PolicyReplicas, 'replicas')
  checkKeys(spread, PolicySpread, 'spread')
  checkKeys(after, PolicyTransition, 'after')
  const policy = Policy.fromJSON(json)
  checkPolicy(policy)
  return policy
}

/** @throws ClusterError `ERR_BAD_POLICY` if {@link findPolicyError} finds an error */
export function checkPolicy(policy: Policy): void {
  const error = findPolicyError(policy)
  if (error !== undefined) throw badPolicy(error)
}

/** Returns the reason why no cluster can use a policy, or undefined if it is valid. */
export function findPolicyError(policy: Policy): string | undefined {
  const { name, after, changesPerHour = 1 } = policy
  if (!POLICY_NAME.test(name))
    return 'name: use up to 63 lowercase letters, digits and characters of "._-", and start with a letter or a digit'
  if (Policy.toText(policy).length > LIMITS.policy) return `it exceeds ${LIMITS.policy} characters`
  if (after !== undefined && after.age < MIN_AGE) return 'after.age: use a duration of at least 1s, such as 90d'
  if (after !== undefined && !POLICY_NAME.test(after.policy)) return 'after.policy: specify the name of a policy'
  if (changesPerHour < 1) return 'changes_per_hour: use a positive number'
  return findReplicationError(policy) ?? findTagError(policy)
}

/** Error for an invalid policy. @param reason - begins with the setting that is wrong */
export function badPolicy(reason: string): ClusterError {
  return new ClusterError('ERR_BAD_POLICY', `invalid policy: ${reason}`)
}

function findReplicationError({ replicas, redundancy, spread }: Policy): string | undefined {
  if ((replicas === undefined) === (redundancy === undefined)) return 'specify either replicas or redundancy'
  if (replicas === undefined) return spread && 'spread: remove it, because shards are always spread across all tags'
  const { min, max } = replicas
  if (min < 1)
    return `replicas.min: use at least 1. For a replica on every eligible peer, set replicas.max to ${MAX_REPLICAS}`
  if (max < min || max > MAX_REPLICAS) return `replicas.max: use a number from replicas.min (${min}) to ${MAX_REPLICAS}`
  if (spread === undefined) return undefined
  if (spread.tag === '') return 'spread.tag: specify the name of a tag'
  return spread.atLeast < 1 || spread.atLeast > max
    ? `spread.at_least: use a number from 1 to replicas.max (${max})`
    : undefined
}

function findTagError(policy: Policy): string | undefined {
  for (const setting of ['require', 'forbid'] as const) {
    for (const [tag, values] of Object.entries(policy[setting] ?? {})) {
      if (tag === '' || tag.startsWith('tag:'))
        return `${setting}: use the name of a tag as in informer.tags, such as "region"`
      if (values.length === 0) return `${setting}: list at least one value for ${quote(tag)}`
    }
  }
  return undefined
}

function checkKeys(json: unknown, { fields }: { fields: JsonFields }, path: string): void {
  const known = Object.values(fields).map(({ key }) => key)
  const unknown = Object.keys(asObject(json ?? {}, path)).find((key) => !known.includes(key))
  if (unknown !== undefined)
    throw badPolicy(`unknown key ${quote(join(path, unknown))}. Use one of: ${known.join(', ')}`)
}
