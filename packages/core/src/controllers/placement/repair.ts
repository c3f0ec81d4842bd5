import { PinTypeBits, Time } from '@ipfs-cluster/api'
import type { PeerId, Policy } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, stopAll } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { GroupsOf } from '../../allocation/allocator/index.ts'
import { DEFAULT_PING_INTERVAL, pingTtl } from '../../allocation/monitor/index.ts'
import { DEFAULT_REBUILD_AFTER, RECHECK_INTERVAL, REMOVED_AFTER } from './defaults.ts'
import { Drains } from './drains.ts'
import { FailedReplicas } from './failed-replicas.ts'
import type { RebalanceProgress, RepairComponents, RepairInit, RepairProgress } from './interface.ts'
import { Moves } from './moves.ts'
import { PeerFinder } from './peer-finder.ts'
import { pinnedLoads, readStorage } from './peer-loads.ts'
import { PeerStates } from './peer-states.ts'
import { PeerWatcher } from './peer-watcher.ts'
import type { Placement } from './peer-watcher.ts'
import { PlacementRules } from './placement-rules.ts'
import { planPolicyMoves } from './policy-moves.ts'
import type { PolicyPlanInput } from './policy-moves.ts'
import { Reallocator } from './reallocator.ts'
import { whyNothing } from './rebalance-planner.ts'
import type { RebalancePlan } from './rebalance-planner.ts'
import { Rebalancer } from './rebalancer.ts'
import { ShardSurvey } from './shard-survey.ts'
import { planSpreadMoves } from './spread-moves.ts'
import { Transfers } from './transfers.ts'
import { supplementController } from './supplements.ts'

/** Times in milliseconds. */
export interface RepairTimes {
  /**
   * Time between two checks for peers that have gone offline or online.
   *
   * @default 2000, which is also the maximum
   */
  peerWatchInterval?: number
  /**
   * Time until a drained peer that is offline counts as removed.
   *
   * @default 3,600,000
   */
  removedAfter?: number
}

/** Missed pings until a peer that has not been seen since the start counts as down. */
const UNSEEN_PINGS = 4
/** Missed pings until a peer that is marked as lost counts as down. */
const LOST_PINGS = 2

/** Creates the placement controllers, which pass keys to each other. See `ClusterRepair` for the methods. */
export class Repair {
  readonly drains: Drains
  readonly #components: RepairComponents
  readonly #log: Logger
  readonly #states: PeerStates
  readonly #reallocator: Reallocator
  readonly #moves: Moves
  readonly #queues: Placement['queues']
  readonly #rebalancer: Rebalancer
  readonly #transfers: Transfers
  readonly #tasks: readonly RepeatingTask[]

  constructor(components: RepairComponents, init: RepairInit & RepairTimes = {}) {
    const { logger, peerTable, runtime } = components
    const ping = init.monitorPingInterval ?? DEFAULT_PING_INTERVAL
    this.#components = components
    this.#log = logger.forComponent('repair')
    const { after, rebuildShardsAfter: shardsAfter = after ?? DEFAULT_REBUILD_AFTER } = init.repair ?? {}
    const states = new PeerStates(
      { after: after ?? 0, shardsAfter, unseenAfter: UNSEEN_PINGS * ping, lostAfter: LOST_PINGS * ping },
      (peer) => peerTable.get(peer),
      (peer) => components.isTrustedToStore(peer)
    )
    this.#states = states
    const interval = Math.min(RECHECK_INTERVAL, ping)
    const withStates = { ...components, states }
    const finder = new PeerFinder(withStates)
    const rules = new PlacementRules(withStates, init)
    const transfers = new Transfers(components, init.repair?.maxBytes, init.repair?.concurrency)
    this.#transfers = transfers
    const finish = (key: string): void => queues.moves.add(key, interval / 2)
    const repair = (key: string): void => queues.repair.add(key, interval)
    const refresh = (): Promise<void> => watcher.refresh()
    const reallocator = new Reallocator({ ...withStates, rules, finder, transfers, finish, refresh }, interval)
    this.#reallocator = reallocator
    this.#moves = new Moves({ ...withStates, rules, transfers, repair }, interval / 2)
    const survey = new ShardSurvey({ ...withStates, reallocator }, finder, this.#log)
    this.#rebalancer = new Rebalancer({ ...withStates, finder, transfers, moves: this.#moves }, this.#log)
    const failedReplicas = new FailedReplicas({ ...components, rules, reallocator, survey })
    const queues: Placement['queues'] = {
      supplements: runtime.add(supplementController({ ...withStates, rules }, interval)),
      repair: runtime.add(reallocator),
      moves: runtime.add(this.#moves),
      shards: runtime.add(survey),
      failed: runtime.add(failedReplicas)
    }
    this.#queues = queues
    this.drains = new Drains({ ...withStates, repairs: queues.repair }, init.removedAfter ?? REMOVED_AFTER)
    runtime.add(this.drains)
    const placement = { states, rules, finder, reallocator, survey, failedReplicas, queues, drains: this.drains }
    const watcher: PeerWatcher = new PeerWatcher(
      components,
      { ...placement, progress: () => this.progress() },
      pingTtl(ping)
    )
    const onError = (err: unknown): void => this.#log.error(messageOf(err))
    const watchInterval = Math.min(init.peerWatchInterval ?? interval, interval)
    this.#tasks = [
      new RepeatingTask({
        name: 'peer-states',
        interval: watchInterval,
        run: (signal) => watcher.check({ signal }),
        onError
      }),
      new RepeatingTask({ name: 'transfers', interval, run: (signal) => transfers.recheck({ signal }), onError })
    ]
  }

  start(): void {
    for (const task of this.#tasks) task.start()
  }

  async stop(): Promise<void> {
    await this.#rebalancer.close()
    await stopAll(this.#tasks)
  }

  /** See {@link Reallocator.reallocateLost}. */
  async reallocateLost(...args: Parameters<Reallocator['reallocateLost']>): Promise<PeerId[]> {
    return this.#reallocator.reallocateLost(...args)
  }

  progress(): RepairProgress {
    const { repair, moves, shards, failed } = this.#queues
    const starts = this.#states
      .remainingGrace(performance.now())
      .map(([peer, remaining]) => [peer, Time.fromDate(new Date(Date.now() + remaining)).truncate()] as const)
    return {
      down: this.#states.down(performance.now()),
      ...(starts.length > 0 && { startsAt: Object.fromEntries(starts) }),
      placed: this.#reallocator.placed,
      trimmed: this.#moves.trimmed,
      waiting: moves.size,
      failed: repair.failing + moves.failing + shards.failing + failed.failing,
      reasons: [
        ...Object.values(this.#queues).flatMap((queue) => queue.failures()),
        ...(moves.size > 0 ? this.#moves.refusals() : [])
      ]
    }
  }

  /** See {@link Transfers.bytes}. */
  get movingBytes(): number | undefined {
    return this.#transfers.bytes
  }

  /** @param options - with `policy`, plans only the corrections that this version of a policy would require */
  async planRebalance({ policy, ...options }: AbortOptions & { policy?: Policy } = {}): Promise<RebalancePlan> {
    const { consensus, allocator, sizes, policies, isTrustedToStore } = this.#components
    const { storage, omitted, excluded } = await readStorage(this.#components, this.#log, options)
    const pins = {
      all: () => sizes.attachAll(consensus.state.list(options), options),
      shards: () => consensus.state.list({ ...options, types: PinTypeBits['shard-pin'] })
    }
    const { loads, pinSize } = await pinnedLoads(storage, pins.all())
    // The groups are read once, so that the whole plan uses the same ones.
    const groups = new Map<PeerId, readonly string[]>()
    const groupsOf: GroupsOf = (peer) => {
      // A plugin, which gives no explanations, may keep a pin in one group on purpose.
      if (allocator.explain === undefined) return []
      if (!groups.has(peer)) groups.set(peer, this.#components.groupsOf(peer))
      return groups.get(peer) ?? []
    }
    const input = { loads, pins, pinSize, groupsOf, isTrustedToStore }
    const isLost = (peer: PeerId): boolean => ['down', 'leaving'].includes(this.#states.get(peer, performance.now()))
    const omissions = excluded.length > 0 && { excluded }
    const correct = (find: PolicyPlanInput['find'], balances: boolean): Promise<RebalancePlan> =>
      planPolicyMoves({ ...input, isLost, peers: policies.peers(), find, balances })
    if (policy !== undefined)
      return { ...(await correct((name) => (name === policy.name ? policy : undefined), false)), ...omissions }
    const plan = await (policies.isEnabled ? correct((name) => policies.find(name), true) : planSpreadMoves(input))
    return { ...plan, ...omissions, getsNothing: new Map([...omitted, ...whyNothing(loads, plan)]) }
  }

  startRebalance(plan: RebalancePlan): void {
    this.#rebalancer.start(plan)
  }

  rebalanceProgress(): RebalanceProgress {
    return this.#rebalancer.progress
  }

  async stopRebalance(options: AbortOptions = {}): Promise<void> {
    await this.#rebalancer.stop(options)
  }
}
