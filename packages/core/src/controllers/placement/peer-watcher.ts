import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import pMap from 'p-map'
import { isPinKey, pinKey } from '../../state/codec/index.ts'
import type { Queue } from '../runtime/index.ts'
import { MAX_PARALLEL_PINS } from './defaults.ts'
import type { Drains } from './drains.ts'
import type { FailedReplicas } from './failed-replicas.ts'
import type { RepairComponents, RepairProgress } from './interface.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import type { PlacementRules } from './placement-rules.ts'
import type { Reallocator } from './reallocator.ts'
import type { ShardSurvey } from './shard-survey.ts'

/** Milliseconds between two checks of a pin that a blocked peer still lacks. */
const OVERLOAD_RECHECK = 8000

/** Maximum number of peers in a log line. */
const MAX_LOGGED_PEERS = 5

/** The placement controllers, and their shared state. */
export interface Placement {
  states: PeerStates
  rules: PlacementRules
  finder: PeerFinder
  reallocator: Reallocator
  survey: ShardSurvey
  failedReplicas: FailedReplicas
  drains: Drains
  queues: Record<'repair' | 'moves' | 'supplements' | 'shards' | 'failed', Queue>
  progress: () => RepairProgress
}

/** Follows the peer table and the holdings of the peers, and queues the pins that a change affects. */
export class PeerWatcher {
  readonly #components: RepairComponents
  readonly #placement: Placement
  readonly #states: PeerStates
  readonly #log: Logger
  readonly #nodeTimeout: number
  #down: readonly PeerId[] = []
  #downForShards: readonly PeerId[] = []
  /** Pins that each blocked peer lacked at the last check. */
  #overload = new Map<PeerId, ReadonlySet<string>>()
  /** The pins with damaged or failed replicas, and the peers with dead disks, at the last check. */
  #failed = { keys: new Set<string>(), peers: new Set<PeerId>() }
  /** Peers that could not merge changes at the last check. */
  #failingMerges = new Set<PeerId>()
  /** Metrics and their peers at the last check, to detect peers that can be allocated pins now. */
  #metrics = new Map<string, ReadonlySet<PeerId>>()
  /** Peers that have come back online, and are still online. */
  #returned = new Set<PeerId>()
  /** The candidates for coordinator and the leader at the last check. */
  #candidates = ''
  #updating: Promise<void> | undefined
  /** Counts of the last summary in the log, and at the last check. */
  #logged = { placed: 0, failed: 0 }
  #counted = this.#logged

  /** @param nodeTimeout - milliseconds for which an IPFS node may be down before its peer counts as offline */
  constructor(components: RepairComponents, placement: Placement, nodeTimeout: number) {
    this.#components = components
    this.#placement = placement
    this.#states = placement.states
    this.#log = components.logger.forComponent('repair')
    this.#nodeTimeout = nodeTimeout
    components.facts.events.on('change', () => {
      this.#states.reread()
      this.#resync()
    })
  }

  async check(options: AbortOptions): Promise<void> {
    const { holdings, schedulingStates } = this.#components
    const allocatable = this.#peersWithNewMetrics()
    // A peer reports its free space only while its IPFS node is up, so holdings that show it as down are outdated.
    if (allocatable.some((peer) => holdings.nodeDownFor(peer) > 0)) await holdings.refresh(options)
    await this.refresh()
    // The resync at the return of a peer may have come before its metrics, so it is repeated when they arrive. Restored
    // and failed pins wait for any peer.
    const needsAny =
      this.#placement.queues.repair.failing > 0 || schedulingStates.list().some(({ kind }) => kind === 'lost')
    const addsReplicas = (peer: PeerId): boolean =>
      this.#placement.rules.isRepinning && this.#components.isTrustedToStore(peer)
    if (allocatable.some((peer) => needsAny || this.#returned.has(peer) || addsReplicas(peer))) this.#resync()
    if (allocatable.some((peer) => this.#components.isSupplementary(peer))) this.#placement.queues.supplements.resync()
    this.#checkBlockedPeers()
    this.#checkFailedReplicas()
    this.#logSummary()
    await this.#checkDownPeers(options)
  }

  async #checkDownPeers(options: AbortOptions): Promise<void> {
    const down = this.#states.down(performance.now())
    const newlyDown = down.filter((peer) => !this.#down.includes(peer))
    const recovered = this.#down.filter((peer) => this.#states.isOnline(peer))
    this.#down = down
    const lost = newlyDown.filter((peer) => this.#components.schedulingStates.kindOf(peer) === 'lost')
    for (const peer of newlyDown) {
      const subject = this.#components.holdings.nodeDownFor(peer) > 0 ? `the IPFS node of ${peer}` : peer
      const consequence = this.#placement.rules.isRepinning
        ? 'reallocating its under-replicated pins'
        : `repinning is disabled, so its pins are not reallocated. If it does not return, run "ipfs-cluster-ctl peers drain ${peer}"`
      // Only a trusted peer causes a warning. Followers come and go, and a revoked peer was removed on purpose.
      const level = this.#components.isTrustedToStore(peer) ? 'warn' : 'debug'
      if (!lost.includes(peer)) this.#log[level](`${subject} is down: ${consequence}`)
    }
    if (lost.length > 0) await this.#logRestore(lost, options)
    for (const peer of recovered) this.#log.info(`${peer} is back online, and its replicas are counted again`)
    const downForShards = this.#states.down(performance.now(), true)
    const newlyDownForShards = downForShards.filter((peer) => !this.#downForShards.includes(peer))
    const hasLostShards = (await this.#concernPins(newlyDownForShards)).length > 0
    this.#downForShards = downForShards
    if (hasLostShards || (await this.#concernPins(newlyDown)).length > 0) this.#resync()
    const endangered = hasLostShards ? await this.#placement.survey.endangered(options) : []
    // Failures are ignored here, because the resync also finds the endangered shards, and reports their failures.
    const repairNow = (cid: CID): Promise<unknown> =>
      this.#placement.reallocator.reconcile(pinKey(cid), { ...options, isUrgent: true }).catch(() => {})
    await pMap(endangered, repairNow, { ...options, concurrency: MAX_PARALLEL_PINS })
  }

  /** Queues the pins that blocked peers lack. A peer that cannot merge, or has space again, can affect any pin. */
  #checkBlockedPeers(): void {
    const { holdings } = this.#components
    const before = this.#overload
    const failingMerges = this.#failingMerges
    this.#overload = new Map(this.#placement.rules.blockedPeers().map((peer) => [peer, holdings.lastMissing(peer)]))
    this.#failingMerges = new Set(holdings.fullPeers().filter((peer) => holdings.mergeFailedAt(peer) !== undefined))
    for (const [peer, keys] of this.#overload)
      for (const key of keys)
        if (isPinKey(key))
          this.#placement.queues.repair.add(key, before.get(peer)?.has(key) === true ? OVERLOAD_RECHECK : 0)
    if (!this.#failingMerges.isSubsetOf(failingMerges) || before.keys().some((peer) => !this.#overload.has(peer)))
      this.#resync()
  }

  /** Queues the pins whose replicas have failed since the last check. A dead disk can affect any pin. */
  #checkFailedReplicas(): void {
    const { failedReplicas, queues } = this.#placement
    const before = this.#failed
    const peers = this.#components.holdings.peersThatAre('failing').filter((peer) => failedReplicas.hasDeadDisk(peer))
    this.#failed = { keys: failedReplicas.reportedKeys(), peers: new Set(peers) }
    for (const key of this.#failed.keys.difference(before.keys)) queues.failed.add(key)
    if (!this.#failed.peers.isSubsetOf(before.peers)) queues.failed.resync()
  }

  /** Omits the followers without allocations. They come and go all day, which must not cause scans of the pinset. */
  async #concernPins(peers: readonly PeerId[]): Promise<readonly PeerId[]> {
    const { consensus, isTrustedToStore } = this.#components
    // A revoked peer can store erasure-coded shards, which the counts omit.
    const isMember = (peer: PeerId): boolean =>
      consensus.isTrusted(peer) || isTrustedToStore(peer) || consensus.isRevoked?.(peer) === true
    if (peers.every((peer) => isMember(peer))) return peers
    const counts = await consensus.state.pinsPerPeer()
    return peers.filter((peer) => isMember(peer) || (counts.get(peer) ?? 0) > 0)
  }

  #resync(): void {
    for (const queue of Object.values(this.#placement.queues)) queue.resync()
  }

  /** Logs the result of a burst of repairs, once it has paused. */
  #logSummary(): void {
    const { placed, waiting, failed } = this.#placement.progress()
    const isPaused = placed === this.#counted.placed && failed === this.#counted.failed
    this.#counted = { placed, failed }
    if (!isPaused) return
    if (placed > this.#logged.placed || failed > this.#logged.failed)
      this.#log.info(
        `reallocated ${placed - this.#logged.placed} pins; ${waiting} are waiting for their content, ${failed} are still under-replicated`
      )
    this.#logged = this.#counted
  }

  /** Logs once that the pins of an import are being reallocated, if there are any. */
  async #logRestore(lost: readonly PeerId[], options: AbortOptions): Promise<void> {
    const counts = await this.#components.consensus.state.pinsPerPeer(options)
    const holders = lost.filter((peer) => (counts.get(peer) ?? 0) > 0)
    if (holders.length === 0) return
    const names = holders.slice(0, MAX_LOGGED_PEERS).join(', ') + (holders.length > MAX_LOGGED_PEERS ? ', ...' : '')
    this.#log.warn(
      `restoring an imported pinset: reallocating the pins of ${holders.length} peers that have not come online: ${names}`
    )
  }

  /** Returns the peers with metrics that they did not have at the last call. They can be allocated pins now. */
  #peersWithNewMetrics(): PeerId[] {
    const components = this.#components
    const before = this.#metrics
    const peersWith = (name: string): Set<PeerId> => new Set(components.latest(name).map(({ peer }) => peer))
    this.#metrics = new Map(components.names().map((name) => [name, peersWith(name)]))
    return [...this.#metrics].flatMap(([name, peers]) => [...peers.difference(before.get(name) ?? new Set())])
  }

  /** Concurrent callers share one update of the states. */
  refresh(): Promise<void> {
    return (this.#updating ??= this.#updateStates().finally(() => (this.#updating = undefined)))
  }

  async #updateStates(): Promise<void> {
    const { peerId, consensus, schedulingStates, holdings, coordination } = this.#components
    const hasNode = (peer: PeerId): boolean => holdings.nodeDownFor(peer) < this.#nodeTimeout
    const members = (await this.#components.livePeers()).filter(hasNode)
    const now = performance.now()
    const returned = this.#states.update(peerId, members, now, hasNode(peerId))
    const candidates = [consensus.leader, ...coordination.candidates()].join()
    const concerned = await this.#concernPins(returned)
    if (concerned.length > 0 || candidates !== this.#candidates) this.#resync()
    this.#candidates = candidates
    for (const peer of returned) this.#placement.finder.onReturn(peer)
    this.#returned = new Set([...this.#returned, ...concerned].filter((peer) => this.#states.isOnline(peer)))
    for (const { peer, kind } of schedulingStates.list()) {
      if (kind !== 'lost') continue
      if (this.#states.isKnown(peer)) await this.#placement.drains.uncordon(peer)
      // This call starts the time until the peer counts as down.
      else this.#states.get(peer, now)
    }
  }
}
