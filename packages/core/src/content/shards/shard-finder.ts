import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { ErrorCode, PeerId, Pin } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, WaitOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { ErasureCode, GetBlock, GroupIndex, GroupLayout, ShardState } from '@ipfs-cluster/erasure'
import { verifyBlock } from '@ipfs-cluster/dag'
import { GroupCache } from './group-cache.ts'
import type { AskOptions, ShardsComponents } from './interface.ts'

/** Milliseconds for which `areAvailable` reuses the allocations of a pin. It always asks the peers. */
const ALLOCATIONS_TTL = 30_000

/** Maximum number of shard pins that `areAvailable` caches. */
const MAX_SAMPLES = 10_000

/** The peers of a shard. */
export interface ShardLocation {
  readonly state: ShardState
  /** Peers that respond. Peers that have pinned the shard come first. */
  readonly holders: readonly PeerId[]
  /** Peers that are down or do not respond. */
  readonly unreachable: readonly PeerId[]
}

/** The index shard of a group, and a function that reads its blocks from the peers that store it. */
export interface FoundGroup extends GroupIndex {
  readonly getNode: GetBlock
  /** @throws like `readLists` */
  layout(options: AbortOptions): Promise<GroupLayout>
}

/** The other shards of the group of a shard. */
export interface ShardNeighbours {
  /** Number of shards from which the others can be rebuilt. */
  readonly needed: number
  /** Allocations of each of the other shards. */
  readonly holders: readonly (readonly PeerId[])[]
}

/** Locates the shards of erasure-coded pins by their pins. */
export class ShardFinder {
  readonly cache: GroupCache
  /** One shard for each distinct list of allocations of a pin, by the key of its manifest. */
  readonly #samples = new LRUCache<string, readonly Pin[]>({ maxSize: MAX_SAMPLES, ttl: ALLOCATIONS_TTL })
  readonly #components: Omit<ShardsComponents, 'ipfs'>
  readonly #log: Logger

  constructor(components: Omit<ShardsComponents, 'ipfs'>, cache: GroupCache = new GroupCache()) {
    this.cache = cache
    this.#components = components
    this.#log = components.logger.forComponent('shards')
  }

  /** Returns the group of a data or parity shard; undefined for other pins, or if the index shard cannot be read. */
  async groupOf({ cid, type, reference }: Pin, options: AbortOptions): Promise<FoundGroup | undefined> {
    if (type !== 'shard-pin' || reference === null) return undefined
    try {
      const group = await this.group(reference, options)
      return group.shards.some((shard) => shard.equals(cid)) ? group : undefined
    } catch (err) {
      options.signal?.throwIfAborted()
      // Shards without an erasure code refer to each other instead of an index shard, so a failure here is normal.
      this.#log.debug(`found no readable group of shard ${cidToText(cid)}: ${messageOf(err)}`)
      return undefined
    }
  }

  /**
   * @throws ClusterError `ERR_SHARDS_LOST` if no peer stores the index shard, `ERR_BAD_ENCODING` if the CID is not an
   *   index shard
   */
  async group(indexShard: CID, { timeout, ...options }: AskOptions): Promise<FoundGroup> {
    const { holders, unreachable } = await this.locate(indexShard, { ...options, timeout })
    if (holders.length === 0) {
      const reason = `all peers with index shard ${cidToText(indexShard)} are down`
      throw new ClusterError('ERR_SHARDS_LOST', `${reason}: ${this.#adviceFor(1, unreachable)}`)
    }
    const getNode: GetBlock = (cid, each) => this.read(holders, cid, each)
    const layout: FoundGroup['layout'] = (each) => this.cache.layout(indexShard, getNode, each)
    return { ...(await this.cache.index(indexShard, getNode, options)), getNode, layout }
  }

  /** Asks the peers of a shard whether they have pinned it. */
  async locate(shard: CID, options: AskOptions): Promise<ShardLocation> {
    const { state, livePeers, hasContent } = this.#components
    const up = livePeers()
    const allocations = (await state.get(shard, options))?.allocations ?? []
    const listed = allocations.filter((peer) => up.includes(peer))
    const answers = await Promise.all(listed.map((peer) => hasContent(peer, shard, options)))
    const answering = (answer: boolean | undefined): PeerId[] => listed.filter((_, i) => answers[i] === answer)
    const retaining = this.#components.retainersOf(shard).filter((peer) => up.includes(peer) && !listed.includes(peer))
    const pinned = [...answering(true), ...retaining]
    const unpinnedState = listed.length > 0 ? 'suspect' : 'lost'
    const shardState = pinned.length > 0 ? 'healthy' : unpinnedState
    const holders = [...pinned, ...answering(false)]
    return { state: shardState, holders, unreachable: allocations.filter((peer) => !holders.includes(peer)) }
  }

  /**
   * True if all shards are on peers that are up. Each peer is asked for one of its shards only.
   *
   * @param key - identifies the shards
   */
  async areAvailable(key: string, shards: Iterable<CID>, options: AskOptions): Promise<boolean> {
    const { livePeers, hasContent } = this.#components
    const samples = this.#samples.get(key) ?? (await this.#sample(key, shards, options))
    if (samples === undefined) return false
    const up = new Set(livePeers())
    const asked = new Map<PeerId, CID>()
    for (const { cid, allocations } of samples) {
      const holder = allocations?.find((peer) => up.has(peer))
      if (holder === undefined) return false
      if (!asked.has(holder)) asked.set(holder, cid)
    }
    const answers = await Promise.all(Array.from(asked, ([peer, shard]) => hasContent(peer, shard, options)))
    return answers.every((answer) => answer === true)
  }

  /** @returns undefined if the pinset lacks a shard */
  async #sample(key: string, shards: Iterable<CID>, options: AbortOptions): Promise<Pin[] | undefined> {
    const distinct = new Map<string, Pin>()
    for (const shard of shards) {
      const pin = await this.#components.state.get(shard, options)
      if (pin === undefined) return undefined
      distinct.set(String(pin.allocations?.toSorted()), pin)
    }
    const samples = [...distinct.values()]
    this.#samples.set(key, samples, { size: samples.length })
    return samples
  }

  /**
   * Checks that enough shards of a group can be read.
   *
   * @throws ClusterError `ERR_SHARDS_LOST` if too few shards can be read, with the names of the peers to start
   */
  checkEnough({ data }: ErasureCode, locations: readonly ShardLocation[], options?: ErrorOptions): void {
    const unreachable = locations.filter(({ holders }) => holders.length === 0)
    const readable = locations.length - unreachable.length
    if (readable >= data) return
    const counts = `${readable} of ${locations.length} shards can be read, and ${data} are needed`
    const peers = unreachable.flatMap((location) => location.unreachable)
    throw new ClusterError('ERR_SHARDS_LOST', `${counts}: ${this.#adviceFor(data - readable, peers)}`, options)
  }

  #adviceFor(missing: number, unreachable: readonly PeerId[]): string {
    const peers = [...new Set(unreachable)].map((peer) => this.#components.label(peer)).join(', ')
    return `restart ${missing === 1 ? 'one' : missing} of these peers: ${peers}`
  }

  /**
   * Reads and verifies a block from the first peer that stores it.
   *
   * @throws ClusterError `ERR_SHARDS_LOST` if no peer returns the block
   */
  async read(
    holders: readonly PeerId[],
    cid: CID,
    {
      onUnreachable,
      ...options
    }: WaitOptions & { /** Called for peers that do not respond. */ onUnreachable?: (peer: PeerId) => void }
  ): Promise<Uint8Array> {
    const reasons: string[] = []
    for (const peer of holders) {
      try {
        const data = await this.#components.readBlock(peer, cid, options)
        verifyBlock({ cid, data })
        return data
      } catch (err) {
        options.signal?.throwIfAborted()
        if (!isResponse(err)) onUnreachable?.(peer)
        reasons.push(`${peer}: ${messageOf(err)}`)
      }
    }
    throw new ClusterError('ERR_SHARDS_LOST', `no peer has block ${cidToText(cid)}: ${reasons.join('; ')}`)
  }

  /** Returns the allocations of the other shards of a group; undefined as for {@link groupOf}. */
  async neighbours(pin: Pin, options: AbortOptions): Promise<ShardNeighbours | undefined> {
    const group = await this.groupOf(pin, options)
    if (group === undefined) return undefined
    const others = group.shards.filter((shard) => !shard.equals(pin.cid))
    const pins = await Promise.all(others.map((shard) => this.#components.state.get(shard, options)))
    // Allocations beyond the maximum replication factor are peers that are being replaced, so they are omitted.
    const holders = pins.map((each) => (each?.allocations ?? []).slice(0, each?.replicationFactorMax))
    return { needed: group.code.data, holders }
  }
}

/** Errors of peers that respond, but do not return the block. */
const RESPONSES: ReadonlySet<string> = new Set<ErrorCode>([
  'ERR_BAD_CAR',
  'ERR_IPFS',
  'ERR_IPFS_UNAVAILABLE',
  'ERR_NOT_TRUSTED',
  'ERR_RPC_REMOTE'
])

function isResponse(err: unknown): boolean {
  return err instanceof ClusterError && RESPONSES.has(err.code)
}
