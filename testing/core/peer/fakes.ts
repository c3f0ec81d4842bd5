import { openGate } from '../controllers.ts'
import { FOLLOWER, testPeerTable, testRecipients, WRITER } from '../members.ts'
import { isDeepStrictEqual } from 'node:util'
import { ClusterError } from '@ipfs-cluster/api'
import type { IpfsId, IpfsRepoGc, IpfsRepoStat, PeerId, Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, startAll, stopAll, WorkerRegistry } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { memoryLogger } from '../../memory-logger.ts'
import { metricsAllocator } from '../../../packages/core/src/allocation/allocator/index.ts'
import { informersOf } from '../../../packages/core/src/allocation/informer/informers.ts'
import { monitor } from '../../../packages/core/src/allocation/monitor/index.ts'
import { Freshness, PinWriter } from '../../../packages/core/src/consensus/index.ts'
import type { PutOptions } from '../../../packages/core/src/consensus/index.ts'
import type { Consensus, ConsensusHooks, UnpinOptions } from '../../../packages/core/src/consensus/interface.ts'
import { Records } from '../../../packages/core/src/consensus/records/index.ts'
import type { Adder, AdderComponents } from '../../../packages/core/src/content/import/interface.ts'
import { AcceptedLosses, DamageRecord } from '../../../packages/core/src/content/verify/index.ts'
import { ProvisionalPins } from '../../../packages/core/src/controllers/retention/provisional-pins.ts'
import type { Block, IpfsConnector } from '../../../packages/core/src/ipfs/interface.ts'
import { NodeWatch } from '../../../packages/core/src/ipfs/index.ts'
import { IpfsIdentity } from '../../../packages/core/src/members/ipfs-identity.ts'
import { formatPing } from '../../../packages/core/src/members/metrics.ts'
import type { PeerTable } from '../../../packages/core/src/members/peer-table.ts'
import { SchedulingStates } from '../../../packages/core/src/members/scheduling-states.ts'
import { clusterFor } from '../../../packages/core/src/peer/cluster.ts'
import { NO_NETWORK } from '../../../packages/core/src/peer/index.ts'
import type {
  Cluster,
  ClusterEvents,
  ClusterInit,
  ClusterMetrics,
  ClusterNetwork
} from '../../../packages/core/src/peer/index.ts'
import { Lifecycle } from '../../../packages/core/src/peer/lifecycle.ts'
import { createUseCases } from '../../../packages/core/src/peer/use-cases.ts'
import type { UseCases } from '../../../packages/core/src/peer/use-cases.ts'
import { isSamePin } from '../../../packages/core/src/state/codec/pin.ts'
import { pinTracker } from '../../../packages/core/src/tracker/index.ts'
import type { PinTracker, PinTrackerInit } from '../../../packages/core/src/tracker/index.ts'
import { LocalTrash } from '../../../packages/core/src/tracker/trash/local-trash.ts'
import { FakeIpfs, FakeState, IPFS_ID, PEER } from '../tracker/fakes.ts'
import { Facts } from '../../../packages/core/src/members/trust/facts.ts'

/** A consensus without other peers, whose changes take effect at once. */
export class FakeConsensus implements Consensus {
  readonly state = new FakeState()
  hooks: ConsensusHooks = { onPut: () => {}, onDelete: () => {} }
  members: PeerId[] = [PEER]
  /** Peer that runs the tasks for all peers. */
  leader: PeerId | undefined
  isReady: Promise<void> = Promise.resolve()
  isClean = false
  isRemovedFromCluster = false

  ready(): Promise<void> {
    return this.isReady
  }

  /** Normalizes the pin like its encoding does. */
  async logPin(pin: Pin, _options?: PutOptions): Promise<void> {
    const { metadata, origins, timestamp, expireAt } = pin
    const stored: Pin = {
      ...pin,
      mode: pin.maxDepth === 0 ? 'direct' : 'recursive',
      userAllocations: null,
      metadata: metadata === null || Object.keys(metadata).length === 0 ? null : metadata,
      origins: origins ?? [],
      allocations: pin.allocations ?? [],
      timestamp: timestamp.truncate(),
      expireAt: expireAt.isZero ? expireAt : expireAt.truncate()
    }
    this.state.put(stored)
    this.hooks.onPut(stored)
  }

  async swapPin(before: Pin | undefined, pin: Pin): Promise<boolean> {
    if (!isDeepStrictEqual(this.state.now(pin.cid), before)) return false
    await this.logPin(pin)
    return true
  }

  async logUnpin(pin: Pin, { ifUnchanged = false }: UnpinOptions = {}): Promise<boolean> {
    if (ifUnchanged && !isSamePin(this.state.now(pin.cid), pin)) return false
    this.state.delete(pin.cid)
    this.hooks.onDelete(pin.cid)
    return true
  }

  async peers(): Promise<PeerId[]> {
    return this.members
  }

  isTrusted(): boolean {
    return true
  }

  async isRemoved(): Promise<boolean> {
    return this.isRemovedFromCluster
  }

  async addPeer(): Promise<void> {}

  async removePeer(): Promise<void> {
    throw new ClusterError('ERR_INTERNAL', 'crdt consensus component cannot remove peers')
  }

  async clean(): Promise<void> {
    this.isClean = true
  }
}

/** A {@link FakeConsensus} that reports its progress. Set `progress.missing` to simulate unmerged changes. */
export class SyncingConsensus extends FakeConsensus {
  progress = {
    state: 'syncing' as const,
    height: 0,
    reached: 0,
    highestHeight: 0,
    merged: 0,
    missing: 0,
    unavailable: 0,
    rate: 0
  }
}

/** An IPFS node in memory. */
export class FakeIpfsNode extends FakeIpfs implements IpfsConnector {
  readonly blocks = new Map<string, Uint8Array>()
  readonly paths = new Map<string, CID>()
  addresses: string[] | null = ['/ip4/127.0.0.1/tcp/4001/p2p/' + IPFS_ID, '/ip4/10.1.2.3/tcp/4001/p2p/' + IPFS_ID]
  readonly #up = Promise.withResolvers<void>()
  #isUp = false

  override async id(): Promise<IpfsId> {
    this.#throwIfDown()
    return { id: IPFS_ID, addresses: this.addresses, error: '' }
  }

  /** Makes the node ready. */
  up(): void {
    this.#isUp = true
    this.#up.resolve()
  }

  override async ready({ signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted()
    if (this.#isUp) return super.ready(signal && { signal })
    await Promise.race([
      this.#up.promise,
      new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error)))
    ])
  }

  async putBlocks(blocks: AsyncIterable<Block> | Iterable<Block>): Promise<void> {
    this.#throwIfDown()
    for await (const { cid, data } of blocks) this.blocks.set(cid.toString(), data)
  }

  override async getBlock(cid: CID): Promise<Uint8Array> {
    const block = this.blocks.get(cid.toString())
    if (block === undefined) throw new ClusterError('ERR_IPFS', 'block was not found locally')
    return block
  }

  async removeBlocks(cids: readonly CID[]): Promise<void> {
    for (const cid of cids) this.blocks.delete(cid.toString())
  }

  async repoStat(): Promise<IpfsRepoStat> {
    this.#throwIfDown()
    return { repoSize: 1000n, storageMax: 5000n }
  }

  async *repoGc(): AsyncIterable<IpfsRepoGc> {
    this.#throwIfDown()
    for (const cid of this.blocks.keys()) yield { key: CID.parse(cid), error: '' }
    this.blocks.clear()
  }

  async resolve(path: string): Promise<CID> {
    const cid = this.paths.get(path)
    if (cid === undefined)
      throw new ClusterError('ERR_BAD_REQUEST', `invalid path ${JSON.stringify(path)}: invalid cid`)
    return cid
  }

  async swarmPeers(): Promise<PeerId[]> {
    return ['QmNeighbour']
  }

  async swarmConnect(): Promise<void> {}

  #throwIfDown(): void {
    if (this.down !== undefined) throw new ClusterError('ERR_IPFS_UNAVAILABLE', this.down)
  }
}

/** Replacements for the default components. */
export interface TestPeerOptions {
  init?: Partial<ClusterInit>
  tracker?: PinTrackerInit
  network?: Partial<ClusterNetwork>
  metrics?: ClusterMetrics
  adder?: (components: AdderComponents) => Adder
  peerTable?: Partial<PeerTable>
}

/** A peer with a simulated consensus and IPFS node. Its other components are real. */
export class TestPeer {
  readonly consensus = new FakeConsensus()
  readonly ipfs = new FakeIpfsNode()
  readonly events = new EventBus<ClusterEvents>()
  readonly lines: string[]
  readonly cluster: Cluster
  readonly useCases: UseCases
  readonly lifecycle: Lifecycle
  readonly tracker: PinTracker
  readonly facts: Facts
  readonly #components: Startable[]

  constructor(options: TestPeerOptions = {}) {
    const { logger, lines } = memoryLogger()
    this.lines = lines
    const { consensus, ipfs, events } = this
    const identity = new IpfsIdentity(ipfs)
    const peername = 'peer0'
    const tracker = pinTracker(options.tracker)({
      logger,
      peerId: PEER,
      peername,
      state: consensus.state,
      ipfs,
      ipfsIdentity: () => identity.last,
      checkRelease: (pin, given) => this.useCases.checkRelease(pin, given),
      events
    })
    this.tracker = tracker
    const local = monitor()({
      logger,
      peerId: PEER,
      ping: async (signal) => {
        await identity.refresh(signal).catch(() => {})
        return formatPing({
          peername,
          ipfsId: identity.last.id,
          ipfsAddresses: identity.last.addresses,
          isDurable: true
        })
      },
      informers: informersOf({ disk: {}, tags: { tags: { group: 'default' } }, pinqueue: {} }, { ipfs, tracker })
    })
    const metrics = options.metrics ?? local
    consensus.hooks = { onPut: (pin) => tracker.track(pin), onDelete: (cid) => tracker.untrack(cid) }
    const adder =
      options.adder ?? ((): Adder => ({ add: () => ({ [Symbol.asyncIterator]: () => [].values() as never }) }))
    const init = { peername, ...options.init }
    const datastore = memoryDatastore()
    const records = new Records({ datastore, logger })
    const freshness = new Freshness({ consensus, records })
    const shared = { peerId: PEER, datastore, events, consensus: consensus as Consensus, freshness, ipfs }
    const localTrash = new LocalTrash(
      { ...shared, state: consensus.state, records, isProvisional: () => false, track: () => {}, untrack: () => {} },
      0
    )
    const blockWriter = new ProvisionalPins({
      localTrash,
      ...shared,
      log: logger.forComponent('adder'),
      state: consensus.state,
      isDown: () => false,
      release: (pin) => tracker.track(pin, true)
    })
    const facts = new Facts(
      { ...shared, log: logger.forComponent('cluster'), connections: undefined, remembers: () => false },
      { trustedPeers: [], interval: 1000, isFollower: init.followerMode === true }
    )
    this.facts = facts
    const peerTable = testPeerTable(
      () => metrics.latest('ping'),
      { facts, isTrusted: (peer) => peer === PEER || shared.consensus.isTrusted(peer) },
      init.followerMode === true ? FOLLOWER : WRITER
    )
    const recipients = testRecipients((name) => metrics.latest(name), { peerId: PEER, facts })
    const components = {
      ...shared,
      records,
      recipients,
      facts,
      logger,
      writer: new PinWriter(consensus),
      swarm: { hasUnconnectedMembers: false },
      nodeWatch: new NodeWatch({ log: logger.forComponent('ipfshttp'), ipfs, isFull: () => false, onChange: () => {} }),
      capacity: { fullReason: undefined, isLimited: false, reclaimsTrash: false, withoutTrash: (size: bigint) => size },
      localTrash,
      configuredPeers: async () => [],
      clocks: () => new Map(),
      disk: { usage: async () => undefined, hasUnverifiedTables: () => false, isDamaged: () => false },
      extensionRpc: undefined,
      tracker,
      allocator: metricsAllocator()({ metrics }),
      adder,
      blockWriter,
      losses: new AcceptedLosses(records),
      damaged: new DamageRecord({ logger, peerId: PEER, state: consensus.state, ipfs, datastore }),
      workers: new WorkerRegistry(),
      peerTable: Object.assign(peerTable, options.peerTable),
      schedulingStates: new SchedulingStates(facts),
      metrics,
      network: { ...NO_NETWORK, ...options.network }
    }
    this.useCases = createUseCases(components, init)
    // The other members of these tests are only metrics, which cannot sync.
    Object.assign(this.useCases.removalGate, openGate())
    Object.defineProperty(this.useCases.removalGate, 'whyNoMajority', { value: undefined })
    this.lifecycle = new Lifecycle(this.useCases, init)
    this.cluster = clusterFor(this.useCases, { checks: [] }, { api: 'library' })
    this.#components = [datastore, records, local, tracker, blockWriter, this.lifecycle]
  }

  /** Emits an event for each change of the pinset, as a real peer does. */
  emitChanges(): this {
    const { consensus, events, tracker } = this
    consensus.hooks = {
      onPut: (pin) => {
        tracker.track(pin)
        events.emit('pin:put', { pin })
      },
      onDelete: (cid) => {
        tracker.untrack(cid)
        events.emit('pin:delete', { cid })
      }
    }
    return this
  }

  async start(): Promise<this> {
    await startAll(this.#components)
    return this
  }

  async stop(): Promise<void> {
    await stopAll(this.#components)
  }
}
