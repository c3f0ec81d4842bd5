/** The steps of a scenario. Peers and pins are numbered from 0. */
import { z } from 'zod'
import { duration, erasureCode, policy, replicationFactor } from './values.ts'

const index = z.int().min(0)

/** `at` is the time since the cluster was ready. */
const step = { at: duration(), peer: index.default(0) }
const change = { ...step, pin: index }
const factors = { rmin: replicationFactor.optional(), rmax: replicationFactor.optional() }
const placement = { ...factors, policy: z.string().optional(), target: index.optional() }

/** Without `for`, a fault lasts until the end of the scenario's duration. */
const fault = { ...step, for: duration().optional() }

/** A client request. If the peer is down, the client uses the next peer that is up. */
const REQUEST = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('pin'), ...change, ...placement }),
  z.strictObject({ do: z.literal(['add', 'add-sharded']), ...change, ...placement, local: z.boolean().optional() }),
  z.strictObject({ do: z.literal('set-replicas'), ...change, ...factors }),
  z.strictObject({ do: z.literal('add-coded'), ...change, code: erasureCode }),
  z.strictObject({ do: z.literal(['unpin', 'rename']), ...change }),
  z.strictObject({ do: z.literal('move'), ...change, target: index }),
  z.strictObject({ do: z.literal('replace'), ...change, from: index }),
  z.strictObject({ do: z.literal('convert'), ...change, to: z.enum(['standard', 'none']) })
])

/** Faults of the disk that stores the blocks of an IPFS node, which keeps running. The worst comes first. */
export const DISK_FAULTS = ['ipfs-disk-dead', 'ipfs-disk-read-only'] as const
export type DiskFault = (typeof DISK_FAULTS)[number]

/** A failure, or an operator's change to a machine. */
const FAULT = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('partition'), ...fault, with: z.array(index).default([]) }),
  z.strictObject({ do: z.literal('one-way-cut'), ...fault, target: index }),
  z.strictObject({ do: z.literal(['delay', 'ipfs-slow']), ...fault, by: duration('0s', '1h') }),
  z.strictObject({ do: z.literal('clock-skew'), ...fault, by: duration('-365d') }),
  z.strictObject({ do: z.literal(['stop', 'kill', 'power-loss', 'silent-power-loss', 'disk-loss']), ...fault }),
  z.strictObject({ do: z.literal(['disk-full', 'ipfs-full', 'ipfs-down', 'drain']), ...fault }),
  z.strictObject({ do: z.literal(DISK_FAULTS), ...fault }),
  z.strictObject({ do: z.literal(['ipfs-empty', 'ipfs-gc', 'destroy', 'join', 'rebalance', 'random-moves']), ...step })
])

/** Faults in which the pin commands of an IPFS node fail or hang, while its other commands work. */
export const SICK_NODE_FAULTS = ['pins-hang', 'pins-locked', 'pins-fail'] as const
export type SickNodeFault = (typeof SICK_NODE_FAULTS)[number]

/** Faults that leave a peer with outdated or false information. They are random only if `faultKinds` names them. */
const STALE_FAULT = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('late-network'), ...fault, by: duration('-365d').prefault('0s') }),
  z.strictObject({ do: z.literal(['disk-rollback', 'block-loss', 'last-copy-rot']), ...fault }),
  z.strictObject({ do: z.literal(SICK_NODE_FAULTS), ...fault }),
  z.strictObject({ do: z.literal('fetches-fail'), ...fault }),
  z.strictObject({ do: z.literal('shared-outage'), ...fault, of: z.enum(['disks', 'nodes']).default('disks') }),
  z.strictObject({ do: z.literal('block-rot'), ...step })
])

/** Random steps of the following kinds come only from `policyChanges`. */
const POLICY_REQUEST = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('select-policy'), ...change, policy: z.string() }),
  z.strictObject({ do: z.literal('update'), ...change, from: index })
])
const POLICY_FAULT = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('set-policy'), ...step, to: policy }),
  z.strictObject({ do: z.literal('random-plan'), ...step })
])

export const STEP = z.discriminatedUnion('do', [
  ...REQUEST.options,
  ...POLICY_REQUEST.options,
  ...FAULT.options,
  ...STALE_FAULT.options,
  ...POLICY_FAULT.options
])

export type Request = z.output<typeof REQUEST | typeof POLICY_REQUEST>
export type Fault = z.output<typeof FAULT | typeof STALE_FAULT | typeof POLICY_FAULT>
export type Step = Request | Fault

export const REQUEST_KINDS = REQUEST.options.flatMap(({ shape }) => [...shape.do.values])
export const FAULT_KINDS = FAULT.options.flatMap(({ shape }) => [...shape.do.values])
export const STALE_FAULT_KINDS = STALE_FAULT.options.flatMap(({ shape }) => [...shape.do.values])

export function isRequest(each: Step): each is Request {
  return 'pin' in each
}
