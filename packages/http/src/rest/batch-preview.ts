/**
 * Dry runs of the lines of a batch. They check the options, the policy and the denylist, but allocate nothing. A real
 * run can therefore still lack peers, disk space or quota.
 */
import {
  cidToText,
  ClusterError,
  emptyPin,
  hasFactors,
  pinWithOptions,
  POLICY_KEY,
  replicationFailure,
  Time,
  withPinChanges
} from '@ipfs-cluster/api'
import type { BatchResult, Pin, PinChanges } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { isExpired, notPinned, policyNameOf, withPolicyName } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

export type PreviewCluster = Pick<Cluster, 'state' | 'policies' | 'denylist'>

type Preview = Pick<BatchResult, 'pin' | 'replaced'>

/** Previews a pin that replaces all options of an existing one, except for its policy. */
export async function previewPin(cluster: PreviewCluster, given: Pin, options: AbortOptions): Promise<Preview> {
  const replaced = await cluster.state.get(given.cid, options)
  await check(cluster, given, replaced)
  const pin = pinWithOptions(given.cid, given)
  const keepsPolicy = !hasFactors(given) && policyNameOf(given) === undefined
  return { pin: keepsPolicy ? withPolicyName(pin, policyNameOf(replaced)) : pin, replaced }
}

/** Previews changes of some options. @param options - with `create`, the pin need not exist */
export async function previewChange(
  cluster: PreviewCluster,
  cid: CID,
  changes: PinChanges,
  { create = false, ...options }: AbortOptions & { create?: boolean }
): Promise<Preview> {
  const replaced = await cluster.state.get(cid, options)
  if (replaced === undefined && !create) throw notPinned()
  const pin = withPinChanges(replaced ?? emptyPin(cid), changes)
  await check(cluster, pin, replaced)
  return { pin, replaced }
}

async function check({ policies, denylist }: PreviewCluster, pin: Pin, existing: Pin | undefined): Promise<void> {
  const { replicationFactorMin: min, replicationFactorMax: max, metadata } = pin
  const failure = hasFactors(pin) ? replicationFailure(min || max, max || min) : undefined
  if (failure !== undefined) throw new ClusterError('ERR_BAD_REPLICATION_FACTOR', failure)
  if (isExpired(pin, Time.now())) throw new ClusterError('ERR_EXPIRED', 'the expiry is in the past')
  const policy = metadata?.[POLICY_KEY]
  if (policy && policy !== policyNameOf(existing)) await policies.get(policy)
  if (existing === undefined) await denylist.checkPath(`/ipfs/${cidToText(pin.cid)}`)
}
