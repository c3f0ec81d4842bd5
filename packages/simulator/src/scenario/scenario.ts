import { z } from 'zod'
import { FAULT_KINDS, REQUEST_KINDS, STALE_FAULT_KINDS, STEP } from './steps.ts'
import { duration, erasureCode, history, policy, replicationFactor, size } from './values.ts'

const count = z.int().min(0).max(10_000_000)
const jsonObject = z.record(z.string(), z.unknown())
const userChange = z.enum([
  'claim',
  'unpin',
  'request',
  'remove-request',
  'replace-request',
  'set-expiry',
  'deploy',
  'restore'
])

/** The settings of one run. Parsed durations are in milliseconds, and sizes are in bytes. */
export const SCENARIO = z.strictObject({
  seed: z.int().min(0).default(1).describe('Seed of all random choices.'),
  peers: z.int().min(1).max(1000).default(5).describe('Number of peers at the start.'),
  followers: z
    .int()
    .min(0)
    .max(1000)
    .default(0)
    .describe('Number of additional, untrusted peers in follower mode. They are numbered after the other peers.'),
  consensus: z.enum(['crdt', 'raft']).default('crdt').describe('Consensus component.'),
  history: z
    .array(history)
    .min(1)
    .optional()
    .describe('How long peers keep old CRDT changes, assigned in turn: durations, or "all" for an archive.'),
  network: z.enum(['model', 'libp2p']).default('model').describe('Real libp2p over virtual TCP, or a faster model.'),
  duration: duration().prefault('10m').describe('Virtual time during which requests and faults occur.'),
  warmup: duration().prefault('0s').describe('Idle time before the first request, which is not measured.'),
  latency: duration('0s', '400ms').prefault('10ms').describe('One-way delay between two peers.'),
  bandwidth: size('10kB').prefault('100MB').describe('Bytes per second of each connection and of each IPFS node.'),
  storage: z.array(size()).min(1).prefault(['1TB']).describe('Capacities of the IPFS nodes, assigned in turn.'),
  groups: z.int().min(1).default(1).describe('Number of values of the "group" tag, assigned in turn.'),
  tags: z
    .record(z.string(), z.array(z.string()).min(1))
    .default({})
    .describe('A list of values for each other tag, assigned in turn.'),
  policies: z.array(policy).default([]).describe('Placement policies, which are created in this order.'),
  defaultPolicy: z.string().optional().describe('Name of the default policy of the cluster.'),

  pins: count.default(100).describe('Number of pins that clients create.'),
  unavailablePins: count
    .default(0)
    .describe('Number of additional pins whose content nobody provides. They are removed when all faults end.'),
  pinWindow: duration().optional().describe('Time within which the pins are created. Default: half of the duration.'),
  pinSize: size().prefault('10MB').describe('Size of content that is pinned by CID.'),
  rmin: replicationFactor.default(2).describe('Minimum replication factor.'),
  rmax: replicationFactor.default(3).describe('Maximum replication factor.'),
  erasure: erasureCode.optional().describe('Upload the pins with this code, such as 4+2, at 256 KiB per data shard.'),
  changes: count.default(0).describe('Number of additional random requests.'),
  changeKinds: z.array(z.enum(REQUEST_KINDS)).min(1).default(REQUEST_KINDS).describe('Kinds of random requests.'),
  userChanges: count
    .default(0)
    .describe('Number of random changes to the owners of six shared CIDs: the operator, three users and two aliases.'),
  userChangeKinds: z.array(userChange).min(1).default(userChange.options).describe('Kinds of those changes.'),
  snapshots: count
    .default(0)
    .describe('Number of random steps of two backup jobs: snapshots, pending ones, removals and their undoing.'),
  backups: count
    .default(0)
    .describe('Number of backups at random times. After each, a random earlier one is restored.'),
  policyChanges: count.default(0).describe('Number of random steps that use or edit the policies.'),
  readInterval: duration('1ms').optional().describe('Pause between reads of all uploads. Default: no reads.'),

  churn: z
    .number()
    .min(0)
    .max(100)
    .default(0)
    .describe('Outages per peer and hour. With 0.05, 5% of peers fail per hour.'),
  downtime: duration().prefault('15m').describe('Mean length of an outage from churn.'),
  permanent: z
    .number()
    .min(0)
    .max(1)
    .default(0)
    .describe('Share of outages in which a new peer replaces the failed one.'),
  faults: count.default(0).describe('Number of random faults.'),
  faultKinds: z
    .array(z.enum([...FAULT_KINDS, ...STALE_FAULT_KINDS]))
    .min(1)
    .default(FAULT_KINDS)
    .describe('Kinds of random faults.'),
  baseFaults: z
    .number()
    .min(0)
    .max(1)
    .default(0)
    .describe('Share of the joins of a history base during which the peer crashes, is cut off or has a full disk.'),
  steps: z.array(STEP).default([]).describe('Requests and faults at fixed times.'),

  repairAfter: duration().prefault('10m').describe('Grace period before the pins of a failed peer are reallocated.'),
  trashRetention: duration().prefault('0s').describe('Time for which peers keep the content of removed pins.'),
  allocator: z.string().min(1).optional().describe('Path of an allocator plugin.'),
  config: z.record(z.string(), jsonObject).default({}).describe('Changes to the service.json of every peer.'),
  recovery: duration()
    .prefault('20m')
    .describe('Time within which the cluster must recover after the faults end, in addition to the grace period.'),
  uploadCleanup: z
    .enum(['await', 'skip'])
    .default('await')
    .describe('Whether recovery includes the cleanup of failed uploads, which takes 10 minutes.'),
  log: z.enum(['warn', 'info', 'debug']).default('warn').describe('Lowest level of peer logs in the timeline.')
})

export type Scenario = z.output<typeof SCENARIO>

/** True if the peer with this number is a follower. Peers that join later are not. */
export function isFollower({ peers, followers }: Scenario, peer: number): boolean {
  return peer >= peers && peer < peers + followers
}

/** The tags of the peer with this number. */
export function tagsOf({ groups, tags }: Scenario, peer: number): Record<string, string | undefined> {
  return {
    ...(groups > 1 && { group: `group${peer % groups}` }),
    ...Object.fromEntries(Object.entries(tags).map(([tag, values]) => [tag, values[peer % values.length]]))
  }
}
