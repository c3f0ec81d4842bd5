import { isDown, ROLES, VERSION } from '@ipfs-cluster/api'
import type { PeerId, Safety } from '@ipfs-cluster/api'
import type { Metrics } from '@ipfs-cluster/runtime'
import type { CalculateMetric } from '@libp2p/interface'
import type { PinTracker, StatusCounts } from '../tracker/index.ts'
import { coverageOf, reportedShares } from '../tracker/volunteer/index.ts'
import { aliasProblem } from '../health/alias-check.ts'
import { findHistoryFaults, HISTORY_FAULTS } from '../health/index.ts'
import { readHistories } from '../consensus/histories.ts'
import type { UseCases } from './use-cases.ts'

export interface GaugesComponents {
  useCases: UseCases
  tracker: Pick<PinTracker, 'lastCounts' | 'operationTotals'>
  isIpfsUp: () => boolean
}

/** Metrics that the disk informer publishes: the first is the default, only one of them exists. */
const DISK_METRICS = ['freespace', 'reposize']

/**
 * Registers all metrics that need no counting, and are therefore calculated only when they are read. None of them
 * queries another peer or the IPFS node. Only the policy metrics scan the pinset, and they share a cached scan.
 */
export function registerGauges(metrics: Metrics, components: GaugesComponents): void {
  const { useCases, tracker, isIpfsUp } = components
  const { peerId, peername, consensus, repair } = useCases
  const gauge = (name: string, calculate: CalculateMetric): void =>
    metrics.registerMetric(`ipfscluster_${name}`, { calculate })
  const gauges = (name: string, calculate: CalculateMetric<Record<string, number>>): void =>
    metrics.registerMetricGroup(`ipfscluster_${name}`, { calculate })
  const counters = (name: string, calculate: CalculateMetric<Record<string, number>>): void =>
    metrics.registerCounterGroup(`ipfscluster_${name}`, { calculate })

  const isRaft = consensus.quorum !== undefined
  const build = [VERSION, process.versions.node, isRaft ? 'raft' : 'crdt', peerId, peername]
  gauges('build_info', () => ({ [build.join(' ')]: 1 }))
  gauge('ready', () => Number(useCases.readiness.waitingFor === undefined))

  gauge('pins', () => consensus.state.count())
  gauge('trash_pins', () => useCases.localTrash.usage.pins)
  gauge('trash_bytes', () => useCases.localTrash.usage.bytes)
  const counts = async (toleratesLoss = false): Promise<StatusCounts> =>
    useCases.damageReports.counts(await tracker.lastCounts(), { toleratesLoss })
  // An accepted loss must not raise the alert for failed pins.
  for (const status of ['pin_queued', 'pinning', 'pin_error'] as const) {
    gauge(`pins_${status}`, async () => (await counts(true)).statuses[status] ?? 0)
  }
  gauges('pins_by_status', async () => {
    const { statuses, comparedAt } = await counts()
    return comparedAt.isZero ? {} : statuses
  })
  gauge('pins_compared_timestamp_seconds', async () => {
    const { comparedAt } = await tracker.lastCounts()
    return comparedAt.isZero ? 0 : comparedAt.toMilliseconds() / 1000
  })
  let counting: Promise<Safety> | undefined
  /** Counts once for all gauges of a scrape. */
  const safety = (): Promise<Safety> => {
    counting ??= useCases.members.safety({ isCached: true }).finally(() => {
      counting = undefined
    })
    return counting
  }
  gauge('pins_unavailable', async () => (await safety()).unavailable)
  gauge('pins_never_stored', async () => (await safety()).pins.neverStored)
  gauge('pins_never_stored_errors', () => useCases.neverStoredFailures())
  gauge('pins_under_replicated', async () => (await safety()).underReplicated)
  gauge('pins_accepted_loss', async () => (await safety()).pins.acceptedLoss ?? 0)
  gauge('pins_uncertain', async () => (await safety()).pins.uncertain)
  gauge('pins_untrusted_only', async () => (await safety()).pins.untrusted.only)
  gauge('replicas_untrusted', async () => (await safety()).pins.untrusted.replicas)
  gauge('volunteers', () => reportedShares(useCases.metrics).size)
  gauge('volunteer_replicas', () => coverageOf(reportedShares(useCases.metrics)).replicas)
  gauge('volunteer_coverage_ratio', () => coverageOf(reportedShares(useCases.metrics)).coverage)
  gauge('pins_bytes', async () => (await useCases.sizes.recorded()).bytes)
  gauge('pins_sized', async () => (await useCases.sizes.recorded()).count)
  const { storage } = useCases.members
  gauge('storage_used_bytes', () => storage.storedBytes ?? NaN)
  gauge('storage_usable_bytes', () => storage.latest?.usableBytes ?? NaN)
  gauge('storage_growth_bytes', () => storage.latest?.growthBytes ?? NaN)
  gauge(
    'storage_days_until_full',
    () => storage.latest?.daysUntilFull ?? (storage.latest?.state === 'steady' ? Infinity : NaN)
  )
  gauge('pins_retained', () => tracker.operationTotals().retained)
  gauge('denylist_file_rules', () => useCases.denials.fileRules)
  metrics.registerCounter('ipfscluster_denylist_refusals_total', { calculate: () => useCases.denials.refusals })
  gauge('pins_damaged', async () => (await useCases.replicas.damaged()).length)
  counters('verified_blocks_total', () => ({ ...useCases.replicas.counts }))
  gauge('pins_replacing', () => useCases.replacements.list().length)
  gauges('erasure_pins', async () => {
    const { total = 0, ...atRisk } = (await safety()).erasure ?? {}
    if (Object.keys(atRisk).length === 0) return {}
    return { healthy: Object.values<number>(atRisk).reduce((left, count) => left - count, total), ...atRisk }
  })
  gauge('pins_oldest_queued_timestamp_seconds', () => (useCases.local.queuedSince()?.toMilliseconds() ?? 0) / 1000)
  gauges('repair_pins', () => {
    const { waiting, failed } = repair.progress()
    return { waiting, failed }
  })
  gauge('repair_moving_bytes', () => repair.movingBytes ?? 0)
  counters('repair_moves_total', () => {
    const { placed, trimmed } = repair.progress()
    return { placed, trimmed }
  })

  registerHealthMetrics(metrics, useCases)
  registerPolicyMetrics(metrics, useCases)
  registerWebhookMetrics(metrics, useCases)
  registerAliasMetrics(metrics, useCases)
  registerHistoryMetrics(metrics, useCases)
  gauge('records', () => useCases.records.size)
  gauge('records_incomplete', async () => Number(useCases.records.isStalled || (await useCases.records.hasLoss())))
  gauges('users', async () => {
    const counts = Object.fromEntries(ROLES.map((role) => [role, 0]))
    for await (const { role } of useCases.users.list()) counts[role] = (counts[role] ?? 0) + 1
    return counts
  })

  gauges('peers', () => membersByState(useCases))
  gauges('peer_last_seen_timestamp_seconds', () => {
    const seen = useCases.members.rows().filter(({ lastSeen }) => !lastSeen.isZero)
    return Object.fromEntries(seen.map((row) => [`${row.id} ${row.peername}`, row.lastSeen.toMilliseconds() / 1000]))
  })
  counters('network_bytes_total', () => {
    const protocols = Object.entries(useCases.local.bandwidthByProtocol())
    return Object.fromEntries(
      protocols.flatMap(([protocol, { totalIn, totalOut }]) => [
        [`in ${protocol}`, Number(totalIn)],
        [`out ${protocol}`, Number(totalOut)]
      ])
    )
  })

  if (!isRaft) {
    gauge('crdt_height', () => consensus.progress?.height ?? 0)
    gauge('crdt_highest_height', () => consensus.progress?.highestHeight ?? 0)
    gauges('crdt_peer_height', async () => {
      const heights = [...((await consensus.announcedHeights?.()) ?? [])]
      return Object.fromEntries(heights.map(([peer, height]) => [`${peer} ${useCases.peers.peername(peer)}`, height]))
    })
    gauge('crdt_missing', () => consensus.progress?.missing ?? 0)
  }

  gauge('informer_disk', () => {
    const readings = DISK_METRICS.flatMap((name) => useCases.metrics.latest(name))
    return Number(readings.find(({ peer }) => peer === peerId)?.weight ?? 0)
  })
  gauge('ipfs_up', () => Number(isIpfsUp()))
  gauge('ipfs_can_pin', () => Number(useCases.local.canPin()))
  gauge('ipfs_full', () => Number(useCases.local.isFull()))
  gauge('datastore_size_bytes', async () => (await useCases.local.diskUsage())?.datastore ?? NaN)
  gauge('datastore_free_bytes', async () => (await useCases.local.diskUsage())?.free ?? NaN)
}

function registerHealthMetrics(metrics: Metrics, { members, deadlines }: UseCases): void {
  metrics.registerMetricGroup('ipfscluster_health_check', {
    calculate: () => Object.fromEntries(members.failingChecks.map(([check, state]) => [`${check} ${state}`, 1]))
  })
  for (const [name, field] of [
    ['deadline', 'at'],
    ['deadline_warning', 'warnAt']
  ] as const) {
    metrics.registerMetricGroup(`ipfscluster_${name}_timestamp_seconds`, {
      calculate: async () =>
        Object.fromEntries(
          (await deadlines.list()).map((each) => [`${each.kind} ${each.name}`, each[field].toMilliseconds() / 1000])
        )
    })
  }
}

function registerPolicyMetrics(metrics: Metrics, { policySurvey, transitions }: UseCases): void {
  metrics.registerCounterGroup('ipfscluster_policy_transitions_total', { calculate: () => ({ ...transitions.counts }) })
  for (const [name, key] of [
    ['pins', 'pins'],
    ['violations', 'violations'],
    ['pins_unchecked', 'unchecked'],
    ['pins_due', 'due']
  ] as const) {
    metrics.registerMetricGroup(`ipfscluster_policy_${name}`, {
      async calculate() {
        const { policies, unknown } = await policySurvey.report()
        const counts = Object.fromEntries(policies.map(({ policy, usage }) => [policy.name, usage?.[key] ?? NaN]))
        // No policy can be named `_unknown`, so that key cannot collide with a policy.
        return unknown?.violations ? { ...counts, _unknown: unknown[key] } : counts
      }
    })
  }
}

function registerHistoryMetrics(metrics: Metrics, useCases: UseCases): void {
  for (const [name, key] of [
    ['pruned', 'pruned'],
    ['base_changes', 'baseChanges'],
    ['base_bytes', 'baseBytes']
  ] as const) {
    metrics.registerMetricGroup(`ipfscluster_history_${name}`, {
      async calculate() {
        const { pinset, records } = (await readHistories(useCases)) ?? {}
        return { ...(pinset && { pinset: Number(pinset[key]) }), ...(records && { records: Number(records[key]) }) }
      }
    })
  }
  metrics.registerMetricGroup('ipfscluster_history_fault', {
    async calculate() {
      const faults = findHistoryFaults(await readHistories(useCases))
      return Object.fromEntries(HISTORY_FAULTS.map((fault) => [fault, Number(faults.includes(fault))]))
    }
  })
}

function registerWebhookMetrics(metrics: Metrics, { webhooks }: UseCases): void {
  const results = ['delivered', 'failed', 'dropped'] as const
  metrics.registerMetricGroup('ipfscluster_webhook_pending', {
    calculate: () => Object.fromEntries(webhooks.local.map(([id, { pending }]) => [id, pending]))
  })
  metrics.registerCounterGroup('ipfscluster_webhook_deliveries_total', {
    calculate: () =>
      Object.fromEntries(
        webhooks.local.flatMap(([id, counts]) => results.map((result) => [`${id} ${result}`, counts[result]]))
      )
  })
}

/** Number of members by scheduling state. Members without one are counted as up, down or unknown. */
function membersByState({ members, repair }: UseCases): Record<string, number> {
  const schedulingStates = new Map<PeerId, string>(
    repair.drains.schedulingStates().map(({ peer, kind }) => [peer, kind])
  )
  const counts: Record<string, number> = { up: 0, down: 0 }
  for (const row of members.rows()) {
    const shown = schedulingStates.get(row.id) ?? (isDown(row) ? 'down' : row.liveness)
    counts[shown] = (counts[shown] ?? 0) + 1
  }
  return counts
}

function registerAliasMetrics(metrics: Metrics, { aliasTable }: UseCases): void {
  metrics.registerMetricGroup('ipfscluster_aliases', {
    calculate: async () => {
      const counts = { current: 0, updating: 0, outdated: 0 }
      for (const alias of await aliasTable.describe()) {
        if (aliasProblem(alias) !== undefined) counts.outdated++
        else if (alias.versions[0]?.state === 'current') counts.current++
        else counts.updating++
      }
      return counts
    }
  })
}
