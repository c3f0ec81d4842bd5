import { defaultPinOptions, quote } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, plainLine } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Policies } from '../allocation/policies/index.ts'
import type { Exclusion } from '../members/trust/exclusion.ts'
import type { ClusterAdder } from '../operations/add/cluster-adder.ts'
import { withPolicyName } from '../state/index.ts'
import type { ClusterCheck, WriteFailure } from './interface.ts'
import { namesOf } from './names.ts'

/** Maximum number of failures in the text of the check. */
const MAX_NAMED = 3

export interface WriteTrialComponents {
  adder: Pick<ClusterAdder, 'allocateStored'>
  policies: Pick<Policies, 'all' | 'defaultName'>
  exclusion: Pick<Exclusion, 'reason'>
}

export interface WriteTrialOptions extends AbortOptions {
  /** Peers to count as offline. @default none */
  without?: readonly PeerId[] | undefined
}

/** Tries the allocation of an add, with the defaults and with each policy. Reserves and changes nothing. */
export async function findWriteFailures(
  { adder, policies, exclusion }: WriteTrialComponents,
  { without: exclude = [], signal }: WriteTrialOptions = {}
): Promise<WriteFailure[]> {
  const excluded = await exclusion.reason({ signal })
  if (excluded !== undefined)
    return [{ isDefault: true, isLocal: true, reason: `this peer refuses changes: ${excluded}` }]
  const named = policies.all().flatMap(({ policy: { name }, removed }) => (removed ? [] : name))
  const failures: WriteFailure[] = []
  for (const name of [undefined, ...named.filter((each) => each !== policies.defaultName)]) {
    try {
      await adder.allocateStored(withPolicyName(defaultPinOptions(), name), { exclude, isTrial: true, signal })
    } catch (err) {
      signal?.throwIfAborted()
      const subject = name === undefined ? 'default settings' : `policy ${quote(name)}`
      const reason = plainLine(messageOf(err).replace('. See logs for more info', '')).replace(/\.$/, '')
      failures.push({ isDefault: name === undefined, reason: `pins with the ${subject} are refused: ${reason}` })
    }
  }
  return failures
}

export const writesCheck: ClusterCheck = {
  name: 'writes',
  severity: 'critical',
  ok: 'the cluster can allocate new pins',
  find({ writeFailures: failures, peers }) {
    if (failures.length === 0) return undefined
    const isLocal = failures.some((failure) => failure.isLocal)
    const absent = peers.filter(
      ({ state, trust, schedulingState }) =>
        trust !== 'revoked' && schedulingState !== 'drain' && (state !== 'up' || Boolean(schedulingState))
    )
    return {
      state: failures.some(({ isDefault }) => isDefault) ? 'critical' : 'warning',
      text: failures
        .slice(0, MAX_NAMED)
        .map(({ reason }) => reason)
        .join('; '),
      isCertain: isLocal,
      advice: isLocal
        ? 'until then, send changes to another peer'
        : `return ${namesOf(absent) || 'peers'} to service, add peers, or lower the minimum number of replicas`
    }
  }
}
