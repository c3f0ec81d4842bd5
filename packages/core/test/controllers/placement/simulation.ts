import { ClusterError, Time, withControl } from '@ipfs-cluster/api'
import type { ControlState, Id, Metric, Pin, PinInfo } from '@ipfs-cluster/api'
import { EventBus, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { ComponentLogger } from '@ipfs-cluster/runtime'
import { testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { declaredPing, testFacts, testPeerTable, WRITER } from '@ipfs-cluster/testing/core/members'
import { FakeState, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import type { CID } from 'multiformats/cid'
import { PinWriter } from '../../../src/consensus/index.ts'
import type { HolderState, LastReport } from '../../../src/content/replicas/index.ts'
import { Holders } from '../../../src/content/replicas/index.ts'
import { Repair } from '../../../src/controllers/placement/index.ts'
import type { RepairComponents, RepairInit } from '../../../src/controllers/placement/index.ts'
import type { RepairTimes } from '../../../src/controllers/placement/repair.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import type { Coordination } from '../../../src/members/coordination.ts'
import type { PeerTable } from '../../../src/members/peer-table.ts'
import { SchedulingStates } from '../../../src/members/scheduling-states.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { isSamePin } from '../../../src/state/codec/pin.ts'
import { testSizes } from '../../allocation/allocator/pin-sizes.ts'
import { NO_POLICIES } from '../../allocation/policies/no-policies.ts'
import { FreeSpace } from '../../../src/allocation/allocator/free-space.ts'

/** Peer IDs in the order in which the allocator selects them. */
export const PEERS = [
  '12D3KooWMAWNNLgRRsWu5Ah4hd6ecnoWGg78kCGpHaY7UAAJiLrF',
  '12D3KooWG7cNSH8CAfiCZ619K5XxHCrEMcZggvhF9M96EEBeVDo6',
  '12D3KooWG5GFPyrHAH2MziL7Ud8sD6vLJkg2qyV8nbT4BSQuZsi9',
  '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg',
  '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
] as const

/** Peers with one pinset, each with its own repair. Changes reach all of them at once. */
export class Simulation {
  /** What the peers report when they are polled. */
  readonly holderStates = new Map<string, HolderState>()
  /** By default, a peer has reported that it retains nothing. */
  readonly lastReports = new Map<string, LastReport>()
  readonly state = new FakeState()
  readonly online = new Set<string>(PEERS)
  readonly repairs = new Map<string, Repair>()
  readonly lines: string[] = []
  readonly #content = new Map<string, Set<string>>()
  /** CIDs of all pins by their keys. */
  readonly #cids = new Map<string, CID>()
  /** Times at which IPFS nodes were stopped. */
  readonly #stoppedNodes = new Map<string, number>()
  /** Pins that peers lacked when they, or their IPFS nodes, were stopped. */
  readonly #lastMissing = new Map<string, ReadonlySet<string>>()
  /** Peers that retain content, by the key of its pin. */
  readonly #retainers = new Map<string, string[]>()
  readonly #runtimes = new Map<string, TestRuntime>()
  readonly #events = new EventBus<ClusterEvents>()
  readonly #facts = testFacts(false, this.#logger)
  readonly #schedulingStates = new SchedulingStates(this.#facts)
  readonly #init: RepairInit & RepairTimes
  /** Smallest number of online replicas that any pin has had. */
  fewestReplicas = Infinity
  /** The reason why the pinset may lack changes. */
  whyOutdated: string | undefined
  /** Peers that were queried for the content of a pin, in order. */
  readonly queried: string[] = []
  /** Peers fetch the content of their pins at once. Otherwise, see {@link addContent}. */
  isFast = true
  /** Peers that do not trust the others, and so refuse queries. */
  readonly refusing = new Set<string>()
  /** Peers that the others do not trust. They have to be among the {@link tags}. */
  readonly untrusted = new Set<string>()
  /** Peers whose disk is full, so that they fetch no more content. */
  readonly full = new Set<string>()
  /** Milliseconds for which the IPFS node of a peer has been unable to change pins. */
  readonly failingFor = new Map<string, number>()
  /** If true, full peers report that, and the allocator skips them. Otherwise, only their pins fail. */
  reportsFull = false
  /** Go peers, which cannot rebuild shards. */
  readonly goPeers = new Set<string>()
  /** Peers whose metrics have not arrived, so that the allocator skips them. */
  readonly withoutMetrics = new Set<string>()
  /** Peers that do not report their storage. */
  readonly withoutStorage = new Set<string>()
  /** Recorded sizes, by CID. */
  readonly sizes = new Map<string, number>()
  /** Regions of peers. */
  tags: Record<string, string> = {}
  /** Free bytes of peers. */
  freeSpace: Record<string, number> = {}
  /** Number of shards of a group that suffice to rebuild the others. */
  dataShards = 2
  /** If false, changes of the pinset fail, as during an election. */
  isWritable = true
  writes = 0
  /** Called before each write, to change the pinset concurrently. */
  beforeWrite: (pin: Pin) => void = () => {}
  readonly #scanInterval: number

  /** @param scanInterval - milliseconds between two scheduled scans */
  constructor(init: RepairInit & RepairTimes = {}, scanInterval = 20) {
    this.#scanInterval = scanInterval
    this.#init = { disableRepinning: false, monitorPingInterval: 10, peerWatchInterval: 5, ...init }
  }

  /** Stores pins whose peers have the content. */
  pin(count: number, allocations: readonly string[], fields: Partial<Pin> = {}, control: ControlState = {}): CID[] {
    const cids = Array.from({ length: count }, (_, n) => testCid(this.#content.size + n))
    for (const cid of cids) {
      const factors = { replicationFactorMin: 2, replicationFactorMax: 3 }
      const pin = withControl(
        testPin(cid, { ...factors, allocations: [...allocations], timestamp: Time.now(), ...fields }),
        control
      )
      this.state.put(pin)
      this.#cids.set(pinKey(cid), cid)
      this.#events.emit('pin:put', { pin })
      this.#content.set(cid.toString(), new Set(allocations))
    }
    return cids
  }

  /** Stores the shards of an erasure-coded group, each on a peer, and its index shard on two. */
  shards(...holders: readonly string[]): CID[] {
    const factors = { replicationFactorMin: 1, replicationFactorMax: 1 }
    const fields = { type: 'shard-pin', maxDepth: 1, ...factors } as const
    const replicas = [...new Set(holders)].slice(0, 2)
    const [index = testCid(0)] = this.pin(
      1,
      replicas,
      { ...fields, replicationFactorMin: 2, replicationFactorMax: 2 },
      { tolerance: 1 }
    )
    return holders.flatMap((holder) => this.pin(1, [holder], { ...fields, reference: index }, { tolerance: 1 }))
  }

  async start(peers: readonly string[] = PEERS): Promise<void> {
    for (const peer of peers) await this.startOne(peer)
  }

  /** Marks peers like an import of pins that are allocated to them. */
  async markLost(...peers: string[]): Promise<void> {
    for (const peer of peers) await this.#schedulingStates.set({ peer, kind: 'lost', until: 0, toMinimum: false })
  }

  /** Stores a change by a client. */
  put(pin: Pin): void {
    this.#events.emit('pin:put', { pin: this.state.put(pin) })
  }

  /** Starts or restarts a peer. */
  async startOne(peer: string, overrides: Partial<RepairComponents> = {}): Promise<void> {
    this.online.add(peer)
    const components = { ...this.componentsOf(peer), ...overrides }
    const runtime = new TestRuntime(
      {
        log: this.#logger.forComponent(''),
        state: this.state,
        events: this.#events,
        coordination: this.#coordinationOf(peer)
      },
      { interval: this.#scanInterval }
    )
    const repair = new Repair({ ...components, runtime }, this.#init)
    this.repairs.set(peer, repair)
    this.#runtimes.set(peer, runtime)
    await startAll([repair])
    runtime.run()
  }

  /** Stops peers without notice. */
  async kill(...peers: string[]): Promise<void> {
    for (const peer of peers) {
      this.#lastMissing.set(peer, this.#missingOn(peer))
      this.online.delete(peer)
    }
    await Promise.all(peers.map(async (peer) => this.#stopOne(peer)))
  }

  /** Stops the IPFS node of a peer, which stays online. */
  stopNode(peer: string): void {
    this.#lastMissing.set(peer, this.#missingOn(peer))
    this.#stoppedNodes.set(peer, performance.now())
  }

  startNode(peer: string): void {
    this.#stoppedNodes.delete(peer)
  }

  async stop(): Promise<void> {
    await Promise.all([...this.repairs.keys()].map(async (peer) => this.#stopOne(peer)))
  }

  /** Scans the pinset on all running peers. */
  async scanAll(): Promise<void> {
    await Promise.all(this.#runtimes.values().map((runtime) => runtime.resync()))
  }

  of(peer: string): Repair {
    const repair = this.repairs.get(peer)
    if (repair === undefined) throw new Error(`${peer} is not running`)
    return repair
  }

  async allocations(cid: CID): Promise<string[]> {
    return (await this.state.get(cid))?.allocations ?? []
  }

  holders(cid: CID): string[] {
    return [...(this.#content.get(cid.toString()) ?? [])].filter((peer) => this.#isUp(peer))
  }

  /** Adds the content of a pin to a peer. */
  addContent(peer: string, cid: CID): void {
    this.#content.get(cid.toString())?.add(peer)
    this.#countReplicas(cid)
  }

  /** Removes the content of a pin from a peer, as if it had never fetched it. */
  removeContent(peer: string, cid: CID): void {
    this.#content.get(cid.toString())?.delete(peer)
  }

  /** Adds the content of a pin to a peer that it is not allocated to, and that reports it as retained. */
  retain(peer: string, cid: CID): void {
    this.addContent(peer, cid)
    this.#retainers.set(pinKey(cid), [...(this.#retainers.get(pinKey(cid)) ?? []), peer])
  }

  /** True if each pin is allocated to that many peers, all of which are online and have its content. */
  async isSettled(cids: readonly CID[], replicas: number): Promise<boolean> {
    for (const cid of cids) {
      const listed = await this.allocations(cid)
      if (listed.length !== replicas || listed.some((peer) => !this.holders(cid).includes(peer))) return false
    }
    return true
  }

  async #stopOne(peer: string): Promise<void> {
    const repair = this.repairs.get(peer)
    const runtime = this.#runtimes.get(peer)
    this.repairs.delete(peer)
    this.#runtimes.delete(peer)
    if (repair !== undefined && runtime !== undefined) await stopAll([runtime, repair])
  }

  /** True if a peer and its IPFS node are running. */
  #isUp(peer: string): boolean {
    return this.online.has(peer) && !this.#stoppedNodes.has(peer)
  }

  #fullPeers(): string[] {
    return this.reportsFull ? [...this.full].filter((peer) => this.#isUp(peer)) : []
  }

  /** Keys of the pins that a peer lacked when it was last up. */
  #missingOn(peer: string): ReadonlySet<string> {
    if (!this.#isUp(peer)) return this.#lastMissing.get(peer) ?? new Set()
    const isMissing = (cid: CID): boolean =>
      this.state.now(cid)?.allocations?.includes(peer) === true && !this.holders(cid).includes(peer)
    return new Set([...this.#cids].flatMap(([key, cid]) => (isMissing(cid) ? key : [])))
  }

  async #write(pin: Pin, replaces: Pin | undefined): Promise<boolean> {
    if (!this.isWritable) throw new Error('no leader')
    this.beforeWrite(pin)
    if (replaces === undefined || !isSamePin(this.state.now(pin.cid), replaces)) return false
    this.writes++
    this.put(pin)
    this.#onPin(pin)
    return true
  }

  /** Simulates the pin trackers. */
  #onPin(pin: Pin): void {
    const content = this.#content.get(pin.cid.toString())
    const listed = pin.allocations ?? []
    for (const peer of this.online) if (!listed.includes(peer)) content?.delete(peer)
    const hasSource = this.holders(pin.cid).length > 0
    const gets = (peer: string): boolean =>
      this.#isUp(peer) && !this.full.has(peer) && (hasSource || (pin.reference !== null && !this.goPeers.has(peer)))
    if (this.isFast) for (const peer of listed) if (gets(peer)) content?.add(peer)
    this.#countReplicas(pin.cid)
  }

  /** Pins whose content a peer could not fetch. */
  async *#failedPins(peer: string): AsyncGenerator<CID> {
    for await (const { cid, allocations } of this.state.list()) {
      if (this.isFast && allocations?.includes(peer) === true && !this.holders(cid).includes(peer)) yield cid
    }
  }

  #countReplicas(cid: CID): void {
    this.fewestReplicas = Math.min(this.fewestReplicas, this.holders(cid).length)
  }

  async *#ids(): AsyncGenerator<Id> {
    for (const id of this.online) {
      yield { id, distrusts: this.refusing.has(id) ? PEERS.filter((peer) => peer !== id) : [] } as unknown as Id
    }
  }

  get #logger(): ComponentLogger {
    const keep = (line: string): void => void this.lines.push(line)
    return { forComponent: () => ({ error: keep, warn: keep, info: keep, debug: () => {} }) }
  }

  #nodeDownFor(peer: string): number {
    const since = this.#stoppedNodes.get(peer)
    return since === undefined ? 0 : Math.max(1, performance.now() - since)
  }

  #tableOf(peerId: string): PeerTable {
    const pings = (): Metric[] =>
      Array.from(this.online, (peer) => declaredPing(peer, this.goPeers.has(peer) ? undefined : WRITER))
    return testPeerTable(pings, { peerId, facts: this.#facts, isTrusted: (peer) => !this.untrusted.has(peer) })
  }

  #coordinationOf(peerId: string): Coordination {
    return testCoordination(peerId, undefined, {
      peerTable: this.#tableOf(peerId),
      holdings: { mergeFailedAt: () => undefined, nodeDownFor: (peer) => this.#nodeDownFor(peer) }
    })
  }

  componentsOf(peerId: string): Omit<RepairComponents, 'runtime'> {
    return {
      policies: NO_POLICIES,
      withFactors: (pin) => pin,
      peerId,
      isTrustedToStore: (peer) => !this.untrusted.has(peer),
      logger: this.#logger,
      schedulingStates: this.#schedulingStates,
      removalGate: { whyOutdated: async () => this.whyOutdated },
      consensus: {
        state: this.state,
        peers: async () => [...this.online],
        isTrusted: (peer) => !this.untrusted.has(peer)
      },
      writer: new PinWriter({
        state: this.state,
        swapPin: (before, pin) => this.#write(pin, before),
        logPin: unexpected,
        logUnpin: unexpected
      }),
      coordination: this.#coordinationOf(peerId),
      livePeers: async () => [...this.online],
      facts: this.#facts,
      peerTable: this.#tableOf(peerId),
      sizes: testSizes(this.sizes),
      space: {
        reserve: async () => {},
        free: new FreeSpace({ metrics: { latest: () => [] }, isMissing: () => false })
      },
      isSupplementary: () => false,
      volunteers: () => [],
      groupsOf: () => [],
      allocator: {
        allocate: async ({ pin, exclude = [] }) => {
          const skipped = [...exclude, ...this.#fullPeers(), ...this.withoutMetrics]
          const ranked = new Set([...(pin.userAllocations ?? []), ...PEERS])
          const able = [...ranked].filter((peer) => this.#isUp(peer) && !skipped.includes(peer))
          if (able.length < pin.replicationFactorMin) throw new ClusterError('ERR_NOT_ENOUGH_PEERS', 'not enough peers')
          return able.slice(0, pin.replicationFactorMax)
        }
      },
      isSettling: () => false,
      hasContent: async (peer, cid) => {
        this.queried.push(peer)
        // Other tasks run until the reply arrives.
        await new Promise(setImmediate)
        if (this.refusing.has(peer)) throw new ClusterError('ERR_NOT_TRUSTED', 'client does not have permissions')
        return this.holders(cid).includes(peer)
      },
      statusOn: async (peer, cid) => {
        const isPinned = this.holders(cid).includes(peer)
        const error = !isPinned && this.full.has(peer) ? 'no space left on device' : ''
        return { status: isPinned ? 'pinned' : error === '' ? 'pinning' : 'pin_error', error } as PinInfo
      },
      holdings: {
        mergeFailedAt: () => undefined,
        fullPeers: () => this.#fullPeers(),
        peersThatAre: (pinning) => (pinning === 'failing' ? [...this.failingFor.keys()] : []),
        failingFor: (peer) => this.failingFor.get(peer) ?? 0,
        latest: () => new Holders({ peers: this.holderStates, everywhere: [...this.holderStates.keys()] }),
        lastFailed: () => new Set(),
        lastMissing: (peer) => this.#missingOn(peer),
        lastReport: (peer) => this.lastReports.get(peer) ?? { missing: this.#missingOn(peer), retained: new Set() },
        nodeDownFor: (peer) => this.#nodeDownFor(peer),
        refresh: async () => new Holders({ peers: this.holderStates, everywhere: [...this.holderStates.keys()] }),
        retainersOf: (key) => this.#retainers.get(key) ?? []
      },
      canRebuild: (peer) => !this.goPeers.has(peer),
      neighbours: async ({ cid, reference }) => {
        const all = reference === null ? [] : await Array.fromAsync(this.state.list())
        const others = all.filter((pin) => pin.reference?.equals(reference!) === true && !pin.cid.equals(cid))
        const holders = others.map((pin) => (pin.allocations ?? []).slice(0, pin.replicationFactorMax))
        return others.length === 0 ? undefined : { needed: this.dataShards, holders }
      },
      failedPins: (peer) => this.#failedPins(peer),
      refusing: () => [...this.refusing],
      label: (peer) => peer,
      ids: () => this.#ids(),
      repoStat: async (peer) => {
        if (this.withoutStorage.has(peer)) throw new Error('no reply')
        const pins = [...this.#content.values()].filter((holders) => holders.has(peer))
        return { repoSize: BigInt(10 * pins.length), storageMax: 1000n }
      },
      latest: (name) => {
        const values = name === 'freespace' ? this.freeSpace : this.tags
        return Object.entries(values)
          .filter(([each]) => !this.withoutMetrics.has(each))
          .map(([each, value]) => ({ name, peer: each, value: String(value) }) as Metric)
      },
      names: () => ['tag:region']
    }
  }
}

function unexpected(): never {
  throw new Error('placement may only swap pins')
}
