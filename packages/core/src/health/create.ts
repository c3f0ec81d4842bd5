import type { PeerId, Time } from '@ipfs-cluster/api'
import type { AccessParts } from '../access/create.ts'
import { EVERYBODY } from '../consensus/crdt/index.ts'
import { lacksChanges } from '../consensus/index.ts'
import type { Consensus } from '../consensus/index.ts'
import type { Records } from '../consensus/records/index.ts'
import type { ContentParts } from '../content/create.ts'
import type { ControllersParts } from '../controllers/create.ts'
import type { NodeWatch } from '../ipfs/index.ts'
import type { MembersParts } from '../members/create.ts'
import type { Disk } from '../members/disk-usage.ts'
import type { IpfsSwarm } from '../members/ipfs-swarm.ts'
import type { ClusterNetwork } from '../members/member.ts'
import type { Facts } from '../members/trust/facts.ts'
import type { PinTracker } from '../tracker/index.ts'
import { deadlinesCheck } from './deadlines.ts'
import * as checks from './peer-checks.ts'
import { HealthRegistry } from './registry.ts'

/** Milliseconds after which a queued pin counts as stuck. */
const MAX_WAIT = 6 * 3_600_000

/** Free bytes below which a datastore cannot be written reliably. */
const FULL_DISK = 1024 * 1024

export interface HealthDependencies {
  peerId: PeerId
  disk: Disk
  network: Pick<ClusterNetwork, 'isIsolated' | 'duplicates'>
  consensus: Consensus
  records: Records
  facts: Pick<Facts, 'unsupported'>
  tracker: PinTracker
  nodeWatch: Pick<NodeWatch, 'collections'>
  swarm: Pick<IpfsSwarm, 'hasUnconnectedMembers'>
}

/**
 * Registers the checks that a peer makes of itself. The checks of the whole cluster are listed in `cluster-checks.ts`.
 */
export function createHealth(
  { peerId, disk, network, consensus, records, facts, tracker, swarm, nodeWatch }: HealthDependencies,
  parts: { access: AccessParts; content: ContentParts; members: MembersParts; controllers: ControllersParts }
): HealthRegistry {
  const { access, content, controllers } = parts
  const { removalGate } = parts.members
  const hasNoUsers = (): boolean => !records.hasUsers
  const health = new HealthRegistry()
  health.register(checks.ipfs)
  health.register(checks.pinning)
  health.register({
    ...checks.slowGc,
    isFailing: ({ pinning }) => pinning === 'collecting' || nodeWatch.collections.isOverdue
  })
  health.register({ ...checks.consensus, isFailing: () => consensus.stalled?.includes(peerId) === true })
  health.register(checks.disk)
  health.register({
    ...checks.commits,
    isFailing: ({ diskFree = Infinity }) =>
      diskFree < FULL_DISK || consensus.cannotMerge === true || consensus.fault !== undefined
  })
  health.register({ ...checks.features, isFailing: () => facts.unsupported !== undefined })
  health.register({ ...checks.loss, isFailing: async () => (await consensus.hasLoss?.()) === true })
  health.register({ ...checks.checksums, isFailing: () => disk.hasUnverifiedTables() })
  health.register({ ...checks.datastore, isFailing: () => disk.isDamaged() })
  health.register(checks.capacity)
  health.register(checks.powerCut)
  health.register(checks.bucket)
  health.register(checks.gc)
  health.register(checks.gcBlocked)
  health.register({
    ...checks.scrub,
    isFailing: ({ ipfsNetwork }) => ipfsNetwork?.scrub !== undefined || controllers.scrub.isOverdue
  })
  health.register(checks.swarmKey)
  health.register({ ...checks.swarm, isFailing: () => swarm.hasUnconnectedMembers })
  health.register(checks.network)
  health.register(checks.reachable)
  health.register(checks.address)
  health.register(checks.announce)
  health.register(checks.gateway)
  health.register(checks.sites)
  health.register({ ...checks.sync, isFailing: () => lacksChanges(consensus) })
  health.register({ ...checks.joined, isFailing: async () => (await removalGate.whyNeverSynced()) !== undefined })
  health.register({
    ...checks.identity,
    isFailing: () => network.duplicates?.().some((peer) => consensus.isTrusted(peer)) === true
  })
  health.register({ ...checks.history, isDisabled: () => !records.deletesHistory })
  health.register(checks.removals)
  health.register({
    ...checks.pins,
    isFailing: async () => (await content.neverStoredFailures()) < tracker.operationTotals().failed
  })
  health.register({ ...checks.blocks, isFailing: async () => (await content.replicas.damaged()).length > 0 })
  health.register({ ...checks.queue, isFailing: () => isStuck(tracker.queuedSince()) })
  health.register({ ...checks.discovery, isFailing: () => network.isIsolated?.() === true })
  health.register({
    ...checks.webhooks,
    isDisabled: () => controllers.webhooks.local.length === 0,
    isFailing: () => controllers.webhooks.hasProblems
  })
  health.register(deadlinesCheck)
  health.register(checks.api)
  health.register({
    ...checks.denylist,
    isDisabled: () => access.denials.fileRules === 0,
    isFailing: () => access.denials.hasProblem
  })
  health.register({
    ...checks.wildcard,
    isDisabled: hasNoUsers,
    isFailing: () => records.hasUsers && consensus.quorum === undefined && consensus.isTrusted(EVERYBODY)
  })
  health.register({
    ...checks.records,
    isDisabled: hasNoUsers,
    isFailing: () => records.isStalled || records.hasLoss()
  })
  return health
}

function isStuck(queuedSince: Time | undefined): boolean {
  return queuedSince !== undefined && Date.now() - queuedSince.toMilliseconds() > MAX_WAIT
}
