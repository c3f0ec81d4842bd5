import type { Policy } from '@ipfs-cluster/api'
import type { Random } from '../platform/random.ts'
import type { Scenario } from './scenario.ts'
import { isRequest } from './steps.ts'
import type { Step } from './steps.ts'

/**
 * Returns a random step for each time. Together, they cover every way in which a pin with a policy gets its peers.
 *
 * @param others - the other steps, whose pins these steps leave alone
 */
export function policySteps(
  scenario: Scenario,
  times: readonly number[],
  others: readonly Step[],
  random: Random
): Step[] {
  const { peers, policies } = scenario
  const first = others.filter(isRequest).reduce((next, { pin }) => Math.max(next, pin + 1), 0)
  let next = first
  const uploads: number[] = []
  const newUpload = (): number => {
    uploads.push(next)
    return next++
  }
  return times.map((at, i) => {
    const step = { at, peer: random.below(peers) }
    const pin = first + random.below(next - first)
    const target = random.below(peers)
    const policy = random.pick(policies).name
    const creations: (() => Step)[] = [
      () => ({ do: 'pin', ...step, pin: next++, policy }),
      () => ({ do: 'pin', ...step, pin: next++, ...random.pick([{ rmin: -1 }, { target }]) }),
      () => ({ do: 'add', ...step, pin: newUpload(), policy, local: random.chance(0.5) }),
      () => ({ do: 'add', ...step, pin: newUpload(), local: true }),
      () => ({ do: 'add-sharded', ...step, pin: newUpload(), policy })
    ]
    const select = (): Step => ({ do: 'select-policy', ...step, pin, policy })
    const edit = (): Step => ({ do: 'set-policy', ...step, to: editedPolicy(scenario, random) })
    const changes: (() => Step)[] = [
      select,
      select,
      edit,
      edit,
      () => ({ do: 'pin', ...step, pin }),
      () => ({ do: 'pin', ...step, pin, ...random.pick([{ policy }, { policy }, { target }, { rmin: -1 }]) }),
      () => ({ do: 'add', ...step, pin: uploads.at(-1) ?? newUpload(), ...(random.chance(0.5) && { policy }) }),
      () => ({ do: random.pick(['update', 'replace', 'replace']), ...step, pin: next++, from: pin }),
      () => (random.chance(0.5) ? { do: 'move', ...step, pin, target } : { do: 'rename', ...step, pin }),
      () => ({ do: random.pick(['rebalance', 'random-plan']), ...step })
    ]
    return random.pick(i < times.length / 6 || random.chance(0.1) ? creations : changes)()
  })
}

/** Returns one of the policies with new random constraints, which the peers may be unable to satisfy. */
function editedPolicy({ policies, tags }: Scenario, random: Random): Policy {
  const { name, redundancy, after, changesPerHour } = random.pick(policies)
  const min = random.pick([1, 2, 2, 3])
  const replicas = { min, max: min + random.below(2) }
  const policy: Policy = {
    name,
    after,
    changesPerHour,
    ...(redundancy && random.chance(0.7) ? { redundancy } : { replicas })
  }
  if (Object.keys(tags).length === 0) return policy
  const [tag, values] = random.pick(Object.entries(tags))
  return {
    ...policy,
    ...(random.chance(0.5)
      ? { forbid: { [tag]: [random.pick(values)] } }
      : { require: { [tag]: [random.pick(values), random.pick(values)] } }),
    ...(policy.replicas &&
      replicas.max > 1 &&
      random.chance(0.4) && { spread: { tag: random.pick(Object.keys(tags)), atLeast: 2 } })
  }
}
