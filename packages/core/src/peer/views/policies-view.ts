import { quote } from '@ipfs-cluster/api'
import type { Policy, PolicyInfo } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Gate } from '../../access/admission/gate.ts'
import type { ClusterPolicies } from '../interface.ts'
import type { UseCases } from '../use-cases.ts'
import { whyFragile } from '../../allocation/policies/rules.ts'

/** The placement policies as one caller sees them. */
export function policiesView(
  { policies, policySurvey, repair, users, peers }: UseCases,
  { caller, call }: Gate
): ClusterPolicies {
  async function findUse(name: string, options?: AbortOptions): Promise<string | undefined> {
    for await (const user of users.list(options)) {
      if (user.policy === name || user.allowedPolicies?.includes(name) === true)
        return `the user ${quote(user.name)} has it. Change that with "ipfs-cluster-ctl user set --policy NAME ${user.name}"`
    }
    const { pins } = await policySurvey.usageOf(policies.get(name), options)
    if (pins === 0) return undefined
    return `${pins === 1 ? '1 pin uses' : `${pins} pins use`} it. Select another policy with "ipfs-cluster-ctl pin set --policy NAME CID"`
  }

  function describeChange(policy: Policy): PolicyInfo {
    const info = policies.describe({ policy, removed: false })
    const unavailable = repair.drains.schedulingStates().map(({ peer }) => peer)
    const warning = whyFragile(policy, policies.peers(), { unavailable, nameOf: peers.nameOf })
    return warning === undefined ? info : { ...info, warnings: [...info.warnings, warning] }
  }

  return {
    list: async (options) => (await policySurvey.report(options)).policies,
    async get(name) {
      if (caller.role === 'user') policies.selectFor(await users.get(caller.user ?? ''), name)
      const { policy, version } = policies.describe({ policy: policies.get(name), removed: false })
      return { policy, version, isDefault: name === policies.defaultName }
    },
    set: (policy, options) =>
      call({ kind: 'set-policy', policy: policy.name }, options, async () => {
        await policies.set(policy, options)
        const listed = (await policySurvey.report()).policies.find((each) => each.policy.name === policy.name)
        return { ...describeChange(policy), usage: listed?.usage }
      }),
    async dryRun(policy, { ifVersion, ...options } = {}) {
      policies.check(policy, { ifVersion })
      const usage = await policySurvey.usageOf(policy, options)
      const plan = await repair.planRebalance({ ...options, policy })
      return { ...describeChange(policy), usage, plan }
    },
    remove: (name, { ifVersion, ...options } = {}) =>
      call({ kind: 'remove-policy', policy: name }, options, () =>
        policies.remove(name, () => findUse(name, options), { ifVersion })
      ),
    setDefault: (name, options) =>
      call({ kind: 'set-default-policy', policy: name }, options, () => policies.setDefault(name))
  }
}
