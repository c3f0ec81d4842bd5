import type { GivenFactors, PeerId, Pin, PinChanges, PinOptions, Time } from '@ipfs-cluster/api'
import { cidToText, ClusterError, hasFactors, replicationFailure, shardedRefusal } from '@ipfs-cluster/api'
import { isBefore } from '../../state/index.ts'

/** Replication factors of pins that do not specify them. */
export interface ReplicationDefaults {
  replicationFactorMin: number
  replicationFactorMax: number
}

/**
 * Replaces each factor that is 0 by its default.
 *
 * @throws ClusterError `ERR_BAD_REPLICATION_FACTOR` if the resulting factors are not a valid pair
 */
export function withReplicationFactors<T extends ReplicationDefaults>(pin: T, defaults: ReplicationDefaults): T {
  const min = pin.replicationFactorMin === 0 ? defaults.replicationFactorMin : pin.replicationFactorMin
  const max = pin.replicationFactorMax === 0 ? defaults.replicationFactorMax : pin.replicationFactorMax
  checkPair(min, max)
  return { ...pin, replicationFactorMin: min, replicationFactorMax: max }
}

/** @throws ClusterError `ERR_BAD_REPLICATION_FACTOR` if a request gives both factors, and they are not a valid pair */
export function checkFactors({ replicationFactorMin: min = 0, replicationFactorMax: max = 0 }: GivenFactors): void {
  if (min !== 0 && max !== 0) checkPair(min, max)
}

function checkPair(min: number, max: number): void {
  const failure = replicationFailure(min, max)
  if (failure !== undefined) throw new ClusterError('ERR_BAD_REPLICATION_FACTOR', failure)
}

/** @throws ClusterError `ERR_EXPIRED` if the pin has already expired */
export function checkExpiry(pin: PinOptions, now: Time): void {
  if (!pin.expireAt.isZero && isBefore(pin.expireAt, now)) {
    throw new ClusterError('ERR_EXPIRED', 'pin.ExpireAt set before current time')
  }
}

/**
 * Checks that the new pin may replace the stored one.
 *
 * @throws ClusterError `ERR_PIN_CONFLICT` if the type differs, or a recursive pin would lose that mode
 */
export function checkRepin(pin: Pin, existing: Pin): void {
  if (existing.type === 'bad-type') return
  if (existing.type !== pin.type) {
    throw new ClusterError(
      'ERR_PIN_CONFLICT',
      `cannot repin CID with different tracking method, clear state with pin rm to proceed. New: ${pin.type}. Was: ${existing.type}`
    )
  }
  if (existing.mode === 'recursive' && pin.mode !== 'recursive') {
    throw new ClusterError(
      'ERR_PIN_CONFLICT',
      `cannot repin a CID which is already pinned in recursive mode (new pin is pinned as ${pin.mode}). Unpin it first.`
    )
  }
}

/**
 * Checks that a repin of erasure-coded content requests nothing that the code does not provide.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the pin has replication options or is not recursive
 */
export function checkCodedRepin(desired: Pin, rootPin: Pin): void {
  if (desired.mode !== 'recursive' || hasFactors(desired) || (desired.userAllocations ?? []).length > 0)
    throw new ClusterError('ERR_BAD_REQUEST', shardedRefusal(rootPin, desired))
}

type Preference = Pick<PinChanges, 'userAllocations'>

const PREFERENCE_RULE = 'they must be available, and apply only to replicas that you add or keep'

/** True if a pin is on as many preferred peers as it can be. The allocator uses them only for missing replicas. */
function isPreferenceApplied({ allocations }: Pick<Pin, 'allocations'>, { userAllocations }: Preference): boolean {
  const preferred = new Set(userAllocations)
  const allocated = new Set(allocations)
  if (preferred.size === 0) return true
  return allocated.size > 0 && (preferred.isSubsetOf(allocated) || allocated.isSubsetOf(preferred))
}

/**
 * Checks that a changed pin is on its preferred peers.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the preferred peers would be ignored
 */
export function checkPreferenceApplied(pin: Pin, preference: Preference): void {
  if (isPreferenceApplied(pin, preference)) return
  throw new ClusterError(
    'ERR_BAD_REQUEST',
    `the preferred peers would be ignored: ${PREFERENCE_RULE}. Also change --replication, or move the pin with --policy`
  )
}

/** Like {@link checkPreferenceApplied}, for a CID that was pinned again, which the Go release does not refuse. */
export function preferenceWarning(pin: Pin, preference: Preference): string | undefined {
  if (isPreferenceApplied(pin, preference)) return undefined
  return (
    `the preferred peers were ignored for the existing pin: ${PREFERENCE_RULE}. ` +
    `Use "ipfs-cluster-ctl pin set --replication N --allocations PEERS ${cidToText(pin.cid)}", or a policy`
  )
}

/** Warns if new content lacks a preferred peer. The Go release skips such a peer in silence. */
export function skippedPeersWarning(
  { allocations }: Pick<Pin, 'allocations'>,
  preference: Preference,
  nameOf: (peer: PeerId) => string
): string | undefined {
  if (!allocations?.length || isPreferenceApplied({ allocations }, preference)) return undefined
  const skipped = new Set(preference.userAllocations).difference(new Set(allocations))
  return (
    `other peers were chosen in place of preferred peers that are unavailable: ${Array.from(skipped, nameOf).join(', ')}. ` +
    'Check them with "ipfs-cluster-ctl overview"'
  )
}

/**
 * Checks that these options can be changed without adding the content again.
 *
 * @throws ClusterError `ERR_BAD_REQUEST` if the type of the pin does not allow the changes
 */
export function checkChange(pin: Pin, changes: PinChanges): void {
  const { type } = pin
  if (type === 'shard-pin' || type === 'clusterdag-pin') {
    throw new ClusterError(
      'ERR_BAD_REQUEST',
      'this pin belongs to sharded content. Change the pin of the root CID instead'
    )
  }
  const { replicationFactorMin: min, replicationFactorMax: max, userAllocations } = changes
  if (type === 'meta-pin' && ((min ?? max) !== undefined || (userAllocations ?? []).length > 0))
    throw new ClusterError('ERR_BAD_REQUEST', shardedRefusal(pin, changes))
}

/**
 * Checks the fields of a pin that depend on its type (docs/dev/spec/wire.md#33-pin-types-and-sharding).
 *
 * @throws ClusterError `ERR_BAD_PIN` if a field does not fit the type
 */
export function checkPinType(pin: Pin): void {
  const error = findTypeError(pin)
  if (error !== undefined) throw new ClusterError('ERR_BAD_PIN', error)
}

function findTypeError(pin: Pin): string | undefined {
  switch (pin.type) {
    case 'pin':
      return pin.reference === null ? undefined : 'data pins should not reference other pins'
    case 'shard-pin':
      return pin.maxDepth === 1 ? undefined : 'must pin shards go depth 1'
    case 'clusterdag-pin':
      if (pin.maxDepth !== 0) return 'must pin roots directly'
      return pin.reference === null ? 'clusterDAG pins should reference a Meta pin' : undefined
    case 'meta-pin':
      if ((pin.allocations ?? []).length > 0) return 'meta pin should not specify allocations'
      return pin.reference === null ? 'metaPins should reference a ClusterDAG' : undefined
    case 'bad-type':
    case 'all':
      return 'unrecognized pin type'
  }
}

/** @throws ClusterError if the pin is part of a sharded pin */
export function checkUnpin({ type }: Pin): void {
  switch (type) {
    case 'pin':
    case 'meta-pin':
    // An undecodable pin must be removable.
    case 'bad-type':
      return
    case 'shard-pin':
      throw new ClusterError('ERR_SHARD_PIN', 'cannot unpin a shard directly. Unpin content root CID instead')
    case 'clusterdag-pin':
      throw new ClusterError('ERR_SHARD_PIN', 'cannot unpin a Cluster DAG directly. Unpin content root CID instead')
    case 'all':
      throw new ClusterError('ERR_BAD_PIN', 'unrecognized pin type')
  }
}
