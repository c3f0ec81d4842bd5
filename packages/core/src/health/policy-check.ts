import { quote } from '@ipfs-cluster/api'
import type { ClusterCheck } from './interface.ts'
import { counted, namesOf } from './names.ts'

export const policyCheck: ClusterCheck = {
  name: 'policies',
  severity: 'warning',
  ok: 'every pin complies with its placement policy',
  isDisabled: ({ policies }) => policies.policies.length === 0,
  find({ policies: report, peers }) {
    const { policies, unknown } = report
    if (unknown !== undefined && unknown.violations > 0) {
      return {
        state: 'warning',
        text: `${counted(unknown.violations, 'pin')} cannot be repaired or moved without the policy`,
        detail: unknown.examples[0] ?? '',
        advice: 'create the policy, or select another with "ipfs-cluster-ctl pin set --policy NAME CID"'
      }
    }
    // A policy for peers that have not joined yet is harmless while nothing uses it.
    const used = policies.filter(({ usage, isDefault }) => isDefault || (usage?.pins ?? 0) > 0)
    const failing = policies.find(
      (each) =>
        each.problems.length > 0 &&
        (used.includes(each) || used.some(({ policy }) => policy.after?.policy === each.policy.name))
    )
    if (failing !== undefined) {
      return {
        state: 'warning',
        text: `the policy ${quote(failing.policy.name)} cannot be satisfied: ${failing.problems.join('; ')}`,
        advice: `add eligible peers, or change the policy, which "ipfs-cluster-ctl policy show ${failing.policy.name}" prints`
      }
    }
    const usages = policies.flatMap(({ usage }) => usage ?? [])
    const violations = usages.reduce((sum, usage) => sum + usage.violations, 0)
    if (violations === 0)
      return unknown === undefined || usages.some(({ unchecked }) => unchecked > 0) ? 'unknown' : undefined
    const lost = peers.filter(({ state, allocated }) => state !== 'up' && allocated > 0)
    const absent = lost.filter(({ trust }) => trust !== 'revoked')
    const restore = absent.length === 0 ? '' : `return ${namesOf(absent)} to service, or `
    const move =
      'move the pins with "ipfs-cluster-ctl rebalance". If a move is stuck, run "ipfs-cluster-ctl status --why CID"'
    return {
      state: 'warning',
      text: `${counted(violations, 'pin')} ${violations === 1 ? 'violates its' : 'violate their'} placement policy`,
      detail: usages.flatMap(({ examples }) => examples)[0] ?? '',
      advice: lost.length === 0 ? move : `${restore}add a peer that the policy allows`
    }
  }
}
