/** Runs a history on a cluster, and checks after each deletion of blocks that no content is lost. */
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, defaultAddParams, defaultPinOptions, REDUNDANCY_CODES } from '@ipfs-cluster/api'
import type { AddParams, PeerId, Pin, PinOptions } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { dagBlocks } from '../../packages/core/src/adder/dag-blocks.ts'
import type { AddEntry, Cluster } from '../../packages/core/src/peer/index.ts'
import { blockKey, cborBlock, rawBlock } from '@ipfs-cluster/dag'
import { seededRandom } from '../../packages/raft/test/core/simulated-network.ts'
import { removeDirectory, temporaryDirectory } from '../../packages/runtime/test/helpers/temp-directory.ts'
import { poll } from '../../packages/runtime/test/helpers/until.ts'
import { MemoryNode } from './durability-nodes.shared.ts'
import { Oracle } from './durability-oracle.shared.ts'
import type { Machine } from './durability-peers.shared.ts'
import { Machines } from './durability-peers.shared.ts'
import type { Action, History } from './durability-steps.shared.ts'

/** An item has just enough bytes for a code with two parity shards and a shard on each peer. */
const BLOCK_BYTES = 128 * 1024
const BLOCKS_PER_DATA_SHARD = 2

/** Milliseconds. Only a failing history waits for the timeout. */
const TIMEOUT = 60_000
const MAX_LATENCY = 100

/**
 * Milliseconds after a partition until IPFS nodes fetch from one another again. The pinsets merge sooner, as they do
 * when content takes longer to transfer than its pin.
 */
const RECONNECT_DELAY = 3000

/** Milliseconds without a change after which a cluster counts as settled, and after which the wait for that ends. */
const QUIET_TIME = 2000
const MAX_SETTLE_TIME = 10_000

/** The property is violated. Other errors are failures of the cluster to start, stop or converge. */
export class ContentLost extends Error {
  override readonly name = 'ContentLost'
}

interface Item {
  readonly name: string
  readonly root: CID
  /** Keys of the blocks of its DAG. */
  readonly blocks: readonly string[]
  /** Lost disks that the weakest of its forms and replication factors tolerates. */
  tolerance: number
  /** Disks lost since it was fully stored; undefined before. */
  losses: number | undefined
  /** True from the request on, since an unpin takes effect before it is acknowledged. */
  isUnpinned: boolean
  /** True if it was pinned again, which wins over a concurrent unpin, although that may have removed the content. */
  isRepinned: boolean
}

/**
 * @throws ContentLost if the property is violated. Every error has the seed, the steps and the events in its message
 */
export async function runHistory(history: History): Promise<void> {
  const directory = await temporaryDirectory()
  const run = new Run(history, directory)
  try {
    await run.run().finally(() => run.stop())
  } catch (cause) {
    const message = `seed ${history.seed}: ${messageOf(cause)}\n\n${run.events.join('\n')}`
    throw cause instanceof ContentLost ? new ContentLost(message) : new Error(message, { cause })
  } finally {
    await removeDirectory(directory)
  }
}

class Run {
  /** Steps, results of requests, changes of pinsets and of IPFS nodes, and warnings of the peers. */
  readonly events: string[] = []
  readonly #history: History
  readonly #machines: Machines
  readonly #random: () => number
  readonly #oracle = new Oracle()
  readonly #items = new Map<number, Item>()
  /** Blocks that a node outside the cluster provides until their item is fully stored. */
  readonly #provided = new Map<string, Uint8Array>()
  /** The item of each cluster DAG, by the key of its block. */
  readonly #clusterDags = new Map<string, CID>()
  readonly #requests: Promise<void>[] = []
  readonly #warnings = new Set<string>()
  readonly #startedAt = performance.now()
  #changedAt = 0
  #reconnectsAt = 0
  #violation: ContentLost | undefined

  constructor(history: History, directory: string) {
    this.#history = history
    this.#random = seededRandom(history.seed)
    this.#machines = new Machines({
      directory,
      createNode: (name, id) => this.#createNode(name, id),
      log: (line) => this.#log(line),
      onCreated: (name, { events }) => {
        events.on('pin:put', ({ pin }) => this.#onPut(name, pin))
        events.on('pin:delete', ({ cid }) => this.#changed(`${name} pinset: removed ${this.#label(cid)}`))
      }
    })
  }

  async run(): Promise<void> {
    const { setup, steps, collectsAtOnce } = this.#history
    this.#log(
      `${this.#history.peers} peers, garbage collection ${collectsAtOnce ? 'after each unpin' : 'only in steps'}`
    )
    await this.#machines.create(this.#history.peers)
    await this.#recover()
    for (const action of setup) await this.#perform(action)
    await Promise.all(this.#requests)
    await this.#until('an item is fully stored', () => this.#items.values().some(isWithinTolerance))
    await this.#until('the first pins have reached all peers', () => this.#isConverged())
    for (const { pause, ...action } of steps) {
      await this.#perform(action)
      await sleep(pause)
      this.#throwIfViolated()
    }
    this.#log('STEP heal, and start all peers')
    await this.#recover()
    await this.#settle()
    for (const node of this.#nodes) node.collectGarbage()
    await this.#readAll()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#machines.all.map((machine) => this.#machines.stop(machine)))
    await Promise.all(this.#requests)
    this.#throwIfViolated()
  }

  get #nodes(): MemoryNode[] {
    return this.#machines.all.map(({ node }) => node)
  }

  get #clusters(): Cluster[] {
    return this.#machines.all.flatMap(({ running }) => running?.peer.cluster ?? [])
  }

  #createNode(name: string, id: PeerId): MemoryNode {
    const node = new MemoryNode(id, {
      find: (key) => {
        if (performance.now() < this.#reconnectsAt) return this.#provided.get(key)
        const others = this.#machines.reachableFrom(this.#machines.all.find((each) => each.node === node)!)
        return others.find((each) => each.node.blocks.has(key))?.node.blocks.get(key) ?? this.#provided.get(key)
      },
      latency: () => this.#random() * MAX_LATENCY,
      onStored: (block) => this.#oracle.learn(block),
      onPinned: (cid) => {
        this.#changed(`${name} IPFS: pinned ${this.#label(cid)}`)
        this.#findStored()
      },
      onUnpinned: (cid) => {
        this.#changed(`${name} IPFS: unpinned ${this.#label(cid)}`)
        if (this.#history.collectsAtOnce) node.collectGarbage()
      },
      onCollected: () => this.#check(`a garbage collection of ${name}`)
    })
    return node
  }

  async #perform(action: Action): Promise<void> {
    const machines = this.#machines
    const machine = machines.all[action.peer]!
    this.#log(`STEP ${JSON.stringify(action)}`)
    if (action.kind === 'stop' || action.kind === 'restart') await machines.stop(machine)
    if (action.kind === 'start' || action.kind === 'restart') await machines.start(machine)
    else if (action.kind === 'partition') await this.#partition(action.separated.map((i) => machines.all[i]!))
    else if (action.kind === 'heal') await this.#partition([])
    else if (action.kind === 'gc') for (const node of this.#nodes) node.collectGarbage()
    else if (action.kind === 'lose-disk') this.#loseDisk(machine)
    else if (machine.running !== undefined) {
      const { peer, stopping } = machine.running
      // A request may fail, for example in a partition. It must not lose content then either.
      const request = this.#request(peer.cluster, action, { signal: stopping.signal }).then(
        () => this.#log(`done: ${JSON.stringify(action)}`),
        (err: unknown) => this.#log(`failed: ${JSON.stringify(action)}: ${messageOf(err)}`)
      )
      this.#requests.push(request)
    }
  }

  async #partition(separated: readonly Machine[]): Promise<void> {
    if (this.#machines.all.some(({ side }) => side !== 0)) this.#reconnectsAt = performance.now() + RECONNECT_DELAY
    await this.#machines.partition(separated)
  }

  async #request(cluster: Cluster, action: Action, options: AbortOptions): Promise<void> {
    const { repair } = cluster
    if (action.kind === 'drain' || action.kind === 'undrain') {
      const { id } = this.#machines.all[action.target]!.identity
      await (action.kind === 'drain' ? repair.drain(id, options) : repair.uncordon(id, options))
    } else if (action.kind === 'rebalance') {
      await repair.startRebalance(await repair.planRebalance(options))
    } else if (action.kind === 'add-coded') {
      const root = await this.#add(cluster, action.item, { redundancy: action.code }, options)
      await this.#register(action.item, root, action.code.parity)
    } else if (action.kind === 'add' || action.kind === 'add-sharded') {
      const sharding = { shard: action.kind === 'add-sharded', shardSize: 3.5 * BLOCK_BYTES }
      const root = await this.#add(cluster, action.item, { ...factorsOf(action), ...sharding }, options)
      await this.#register(action.item, root, toleranceOf(action.min))
    } else if (action.kind === 'pin') {
      const root = this.#provide(action.item)
      await this.#register(action.item, root, toleranceOf(action.min))
      await cluster.pin(root, { ...defaultPinOptions(), ...factorsOf(action) }, options)
    } else if ('item' in action) {
      const item = this.#items.get(action.item)
      if (item === undefined) throw new Error('the item has not been added')
      await this.#change(cluster, item, action, options)
    }
  }

  async #change(cluster: Cluster, item: Item, action: Action, options: AbortOptions): Promise<void> {
    const name = `name ${this.events.length}`
    if (action.kind === 'rename') {
      await cluster.changePin(item.root, { name }, options)
    } else if (action.kind === 'set-factor') {
      await cluster.changePin(item.root, factorsOf(action), options)
    } else if (action.kind === 'move') {
      const userAllocations = [this.#machines.all[action.target]!.identity.id]
      await cluster.changePin(item.root, { userAllocations }, options)
    } else if (action.kind === 'repin') {
      item.isRepinned = true
      await cluster.pin(item.root, { ...defaultPinOptions(), name }, options)
    } else if (action.kind === 'unpin') {
      item.isUnpinned = true
      await cluster.unpin(item.root, options)
    } else if (action.kind === 'convert') {
      if (action.to !== 'none') item.tolerance = Math.min(item.tolerance, REDUNDANCY_CODES[action.to].parity)
      await Array.fromAsync(cluster.convert(item.root, action.to, options))
    }
  }

  #contentOf(item: number): Uint8Array[] {
    return Array.from({ length: (this.#history.peers - 2) * BLOCKS_PER_DATA_SHARD }, (_, i) =>
      createHash('shake128', { outputLength: BLOCK_BYTES }).update([this.#history.seed, item, i].join()).digest()
    )
  }

  async #add(cluster: Cluster, item: number, params: Partial<AddParams>, options: AbortOptions): Promise<CID> {
    const file: AddEntry = { kind: 'file', path: 'file', content: streamOf(this.#contentOf(item)) }
    const all = { ...defaultAddParams(), chunker: `size-${BLOCK_BYTES}`, rawLeaves: true, ...params }
    const outputs = await Array.fromAsync(cluster.add(streamOf([file]), all, options))
    return outputs.findLast(({ name }) => name === file.path)!.cid!
  }

  #provide(item: number): CID {
    const leaves = this.#contentOf(item).map(rawBlock)
    const root = cborBlock(leaves.map(({ cid }) => cid))
    for (const block of [...leaves, root]) {
      this.#oracle.learn(block)
      this.#provided.set(blockKey(block.cid), block.data)
    }
    return root.cid
  }

  async #register(index: number, root: CID, tolerance: number): Promise<void> {
    const [name, blocks] = [`item${index}`, await this.#oracle.blocksOf(root)]
    this.#items.set(index, { name, root, blocks, tolerance, losses: undefined, isUnpinned: false, isRepinned: false })
    this.#log(`${name} is ${shortText(root)}`)
    this.#findStored()
  }

  #onPut(name: string, { cid, type, reference, allocations, replicationFactorMin: min }: Pin): void {
    if (type === 'clusterdag-pin' && reference !== null) this.#clusterDags.set(blockKey(cid), reference)
    const item = this.#itemOf(cid)
    if (item !== undefined && type === 'pin') item.tolerance = Math.min(item.tolerance, toleranceOf(min))
    const peers = this.#machines.all.filter(({ identity }) => allocations?.includes(identity.id))
    const details = [type, `min ${min}`, ...peers.map((peer) => peer.name), reference && `-> ${this.#label(reference)}`]
    this.#changed(`${name} pinset: ${this.#label(cid)} ${details.join(' ')}`)
  }

  #findStored(): void {
    for (const item of this.#items.values()) {
      if (item.losses !== undefined || !this.#oracle.tolerates(item.blocks, this.#nodes, item.tolerance)) continue
      item.losses = 0
      for (const key of item.blocks) this.#provided.delete(key)
      this.#log(`${item.name} is fully stored`)
    }
  }

  #loseDisk({ name, node }: Machine): void {
    for (const item of this.#items.values()) {
      if (item.losses !== undefined) item.losses += this.#oracle.lossesOf(item.blocks, node)
    }
    for (const [key, root] of this.#clusterDags) {
      const item = this.#itemOf(root)
      // An item is not fully stored until other peers have fetched the list of its shards.
      if (item !== undefined && this.#nodes.every((each) => each.blocks.has(key) === (each === node)))
        item.losses = Infinity
    }
    node.loseDisk()
    this.#check(`the loss of the disk of ${name}`)
  }

  /** The property. */
  #check(cause: string): void {
    for (const item of this.#items.values()) {
      if (item.isUnpinned || !isWithinTolerance(item) || this.#oracle.isReadable(item.blocks, this.#nodes)) continue
      if (this.#violation === undefined) this.#log(`LOST ${item.name}`)
      this.#violation ??= new ContentLost(`${item.name} is unreadable after ${cause}`)
    }
  }

  #throwIfViolated(): void {
    if (this.#violation !== undefined) throw this.#violation
  }

  /** Starts and connects all peers, and waits until each has the metrics of all. */
  async #recover(): Promise<void> {
    await this.#partition([])
    for (const machine of this.#machines.all) await this.#machines.start(machine)
    await this.#until('the peers are connected', async () => {
      await this.#machines.connectAll()
      return this.#clusters.every(({ metrics }) => metrics.latest('freespace').length === this.#history.peers)
    })
  }

  /** Leaves time for the releases that follow the merge. Repairs of content beyond its tolerance may never end. */
  async #settle(): Promise<void> {
    const since = performance.now()
    let isIdle = false
    void Promise.all(this.#requests).then(() => (isIdle = true))
    await this.#until('the pinsets have converged', async () => {
      const isQuiet = isIdle && performance.now() - Math.max(since, this.#changedAt, this.#reconnectsAt) > QUIET_TIME
      return (isQuiet || performance.now() - since > MAX_SETTLE_TIME) && this.#isConverged()
    })
  }

  /** True if all peers have the same pins in the same forms. */
  async #isConverged(): Promise<boolean> {
    const pinsets = await Promise.all(this.#clusters.map(({ state }) => Array.fromAsync(state.list())))
    return new Set(pinsets.map((pins) => pins.map(({ cid, reference }) => [cid, reference]).join())).size === 1
  }

  /** Reads each item through a peer, which shows that the pinset also leads to the blocks. */
  async #readAll(): Promise<void> {
    const cluster = this.#clusters[this.#history.seed % this.#history.peers]!
    const read = async (item: Item): Promise<void> => {
      const isPinned = await cluster.state.has(item.root)
      if (!isWithinTolerance(item) || (item.isUnpinned && (!isPinned || item.isRepinned))) return
      if (!isPinned) throw new ContentLost(`${item.name} has left the pinset without an unpin`)
      let failure = ''
      const isRead = async (): Promise<boolean> => {
        const content = cluster.content.open(item.root)
        const blocks = Array.fromAsync(dagBlocks(item.root, (cid) => content.getBlock(cid)))
        failure = await blocks.then(() => '', messageOf)
        return failure === ''
      }
      await poll(isRead, { timeout: TIMEOUT, describe: () => failure }).catch(() => {
        throw new ContentLost(`${item.name} is in the pinset, but cannot be read: ${failure}`)
      })
      this.#log(`read ${item.name}`)
    }
    await Promise.all(this.#items.values().map(read))
  }

  async #until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    await poll(() => this.#violation !== undefined || condition(), { timeout: TIMEOUT, describe: () => what })
    this.#throwIfViolated()
  }

  #itemOf(cid: CID): Item | undefined {
    return this.#items.values().find(({ root }) => root.equals(cid))
  }

  #label(cid: CID): string {
    return this.#itemOf(cid)?.name ?? shortText(cid)
  }

  #changed(line: string): void {
    this.#changedAt = performance.now()
    this.#log(line)
  }

  #log(line: string): void {
    const named = this.#machines.all.reduce((text, { name, identity }) => text.replaceAll(identity.id, name), line)
    // Periodic tasks repeat their warnings.
    if (this.#warnings.has(line)) return
    if (line.includes(' logs: ')) this.#warnings.add(line)
    this.events.push(`${(performance.now() - this.#startedAt).toFixed(0).padStart(6)} ms  ${named}`)
  }
}

function isWithinTolerance({ losses, tolerance }: Item): boolean {
  return losses !== undefined && losses <= tolerance
}

/** One replica on a trusted peer is the minimum of a pin for every peer. */
function toleranceOf(replicationFactorMin: number): number {
  return Math.max(0, replicationFactorMin - 1)
}

function factorsOf({
  min,
  max
}: Record<'min' | 'max', number>): Pick<PinOptions, 'replicationFactorMin' | 'replicationFactorMax'> {
  return { replicationFactorMin: min, replicationFactorMax: max }
}

function shortText(cid: CID): string {
  return cidToText(cid).slice(-6)
}

async function* streamOf<T>(values: readonly T[]): AsyncGenerator<T, void, undefined> {
  yield* values
}
