import type { AddedOutput, AddParams, PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { ErasureEncoder, survivableLosses } from '@ipfs-cluster/erasure'
import { sizeOf, withPin } from '@ipfs-cluster/dag'
import { ShardedPins } from '../sharding/sharded-pins.ts'
import type { ErasureCode, CodedBlock, RedundancyPlan } from '@ipfs-cluster/erasure'
import type { Block } from '../../../ipfs/interface.ts'
import type { AddTarget, BlockSink, PinAddedOptions, ShardComponents } from '../interface.ts'

/** A shard of the group that is being filled. */
interface OpenShard {
  readonly sink: BlockSink
  size: number
  /** The CID of the shard. Set when its last block is stored. */
  cid?: CID
}

/**
 * Stores one DAG in an erasure code. Blocks fill the shards of one group after the other, each shard on its own peer,
 * together with parity. The shards of a full group are pinned.
 *
 * As many peers may fail as a group has parity shards: their shards are allocated to other peers, which rebuild them.
 */
export class ErasureTarget implements AddTarget {
  readonly #code: ErasureCode
  readonly #components: ShardComponents
  readonly #params: AddParams
  readonly #signal: AbortSignal
  readonly #failed = new AbortController()
  readonly #encoder: ErasureEncoder
  readonly #pins: ShardedPins
  readonly #load = new Map<PeerId, number>()
  /** Error messages of peers that accept no more blocks. */
  readonly #failedPeers = new Map<PeerId, string>()
  #open: readonly OpenShard[] = []
  #groups = 0
  #relocated = 0
  /** Number of peers that may be lost: by the plan, and by the placement of the worst group. */
  readonly #tolerance: { readonly planned: number; placed: number }
  /** The latest block, held back until it is known whether it is a root. */
  #last: { readonly block: Block; isRoot: boolean } | undefined
  /** Peers of the latest group. */
  allocations: readonly PeerId[] = []

  constructor(
    { code, tolerates }: Pick<RedundancyPlan, 'code' | 'tolerates'>,
    components: ShardComponents,
    params: AddParams,
    signal: AbortSignal
  ) {
    this.#code = code
    this.#components = components
    this.#params = params
    this.#signal = signal
    this.#tolerance = { planned: tolerates.peers, placed: tolerates.peers }
    this.#encoder = new ErasureEncoder({ code, ...(params.shardSize > 0 && { shardSize: params.shardSize }) })
    this.#pins = new ShardedPins(components, params, { toleratedPeers: tolerates.peers })
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  get details(): string | undefined {
    const details = [this.#relocation, this.#shortfall].filter((text) => text !== undefined)
    return details.length === 0 ? undefined : details.join('; ')
  }

  get #shortfall(): string | undefined {
    const { planned, placed } = this.#tolerance
    if (placed === planned) return undefined
    return `but only ${placed} of these losses can currently be tolerated, because peers became unavailable during the add`
  }

  get #relocation(): string | undefined {
    if (this.#relocated === 0) return undefined
    const shards = this.#relocated === 1 ? '1 shard is' : `${this.#relocated} shards are`
    const { nameOf = String } = this.#components
    const reasons = Array.from(
      this.#failedPeers,
      ([peer, reason]) => `${nameOf(peer)} stopped accepting blocks (${reason})`
    )
    return `${shards} being rebuilt on other peers because ${reasons.join(', ')}. The tolerance is lower until "ec show" reports the pin as healthy`
  }

  put(block: Block): Promise<void> | undefined {
    const before = this.#last
    this.#last = { block, isRoot: false }
    return before === undefined ? undefined : this.#store(this.#encoder.put(before.block, before.isRoot))
  }

  markRoot(cid: CID): void {
    if (this.#last?.block.cid.equals(cid) === true) this.#last.isRoot = true
  }

  /** Returns no outputs: shards are hidden from users, because they move when they are repaired. */
  takeOutputs(): AddedOutput[] {
    this.#pins.takeOutputs()
    return []
  }

  async complete(roots: readonly CID[], options: PinAddedOptions): Promise<void> {
    if (this.#last !== undefined) await this.#store(this.#encoder.put(this.#last.block, this.#last.isRoot))
    await this.#store(this.#encoder.finish())
    await this.#pins.complete(this.#encoder.manifest(), roots, options)
  }

  async abort(reason: unknown): Promise<void> {
    for (const { sink } of this.#open) sink.abort(reason)
    this.#failed.abort(reason)
    await this.#pins.revert()
  }

  async #store(blocks: Iterable<CodedBlock>): Promise<void> {
    for (const { group, shard, block } of blocks) {
      if (this.#open.length === 0) await this.#openGroup(group)
      const open = this.#open[shard]
      if (open === undefined) throw new RangeError(`shard ${shard} is not open`)
      if (block.pin === true) open.cid = block.cid
      else open.size += sizeOf(block)
      await this.#put(open.sink, block.pin === true && this.#params.noPin ? withPin(block, false) : block)
      if (this.#open.every(({ cid }) => cid !== undefined)) await this.#closeGroup()
      // Listing a shard of many small blocks takes some milliseconds, so yield to the event loop.
      if (block.pin === true) await new Promise(setImmediate)
    }
  }

  /** Stores a block, unless the peer has failed: its shard is rebuilt later. */
  async #put(sink: BlockSink, block: Block): Promise<void> {
    if (sink.failed.aborted) return
    try {
      await sink.put(block)
    } catch (err) {
      if (!sink.failed.aborted) throw err
    }
    this.#failed.signal.throwIfAborted()
  }

  async #openGroup(group: number): Promise<void> {
    const exclude = [...this.#failedPeers.keys()]
    const options = { signal: this.#signal, load: this.#load, exclude, code: this.#code, group }
    const sinks = await this.#components.openGroup(this.#params, options)
    this.allocations = [...new Set(sinks.flatMap((sink) => sink.allocations))]
    const byPeer = Map.groupBy(sinks.slice(0, -1), ({ allocations }) => allocations[0])
    const counts = Array.from(byPeer.values(), ({ length }) => length)
    this.#tolerance.placed = Math.min(this.#tolerance.placed, survivableLosses(counts, this.#code.parity))
    this.#open = sinks.map((sink) => ({ sink, size: 0 }))
    for (const sink of sinks) sink.failed.addEventListener('abort', () => this.#onFailure(sink), { once: true })
  }

  /** Aborts the add if the lost shards could not be rebuilt, or would not be since they are not pinned. */
  #onFailure({ allocations, failed: { reason } }: BlockSink): void {
    for (const peer of allocations) this.#failedPeers.set(peer, messageOf(reason))
    const index = this.#open.at(-1)
    const lost = this.#open.filter(({ sink }) => sink.failed.aborted).length
    if (this.#params.noPin || index?.sink.failed.aborted === true || lost > this.#code.parity)
      this.#failed.abort(reason)
  }

  async #closeGroup(): Promise<void> {
    const options = { signal: this.#signal }
    await Promise.allSettled(this.#open.map(({ sink }) => sink.close(options)))
    this.#signal.throwIfAborted()
    this.#failed.signal.throwIfAborted()
    const group = this.#open
    this.#open = []
    await this.#pinGroup(group)
    for (const peer of group.flatMap(({ sink }) => sink.allocations)) {
      this.#load.set(peer, (this.#load.get(peer) ?? 0) + 1)
    }
  }

  /**
   * Pins the index shard first, because it locates the other shards. Pins lost shards last, because they are rebuilt
   * from the others.
   */
  async #pinGroup(group: readonly OpenShard[]): Promise<void> {
    const options = { signal: this.#signal }
    const first = this.#groups * group.length
    this.#groups++
    const shards = group.map(({ sink, size, cid }, i) => {
      if (cid === undefined) throw new RangeError(`shard ${i} is not complete`)
      return { index: first + i, cid, size, sink }
    })
    const index = shards.pop()
    if (index === undefined) return
    const holders = new Set(group.flatMap(({ sink }) => sink.allocations))
    for (const peer of this.#failedPeers.keys()) holders.delete(peer)
    const replicas = index.sink.allocations.length
    const allocations = [...new Set(index.sink.allocations).intersection(holders).union(holders)].slice(0, replicas)
    await this.#pins.pinShard({ ...index, allocations, replicas, reference: null }, { ...options, isIndexPin: true })
    const reference = index.cid
    const lost = shards.filter(({ sink }) => sink.failed.aborted)
    for (const shard of shards) {
      if (lost.includes(shard)) continue
      await this.#pins.pinShard({ ...shard, allocations: shard.sink.allocations, replicas: 1, reference }, options)
    }
    for (const shard of lost) {
      const exclude = [...this.#failedPeers.keys()]
      const peers = await this.#components.relocate(this.#params, { ...options, exclude, held: [...holders] })
      for (const peer of peers) holders.add(peer)
      // If no other peer is available, the shard stays allocated to the failed peer until that peer recovers.
      const allocations = peers.length > 0 ? peers : shard.sink.allocations
      await this.#pins.pinShard({ ...shard, allocations, replicas: 1, reference }, options)
    }
    this.#relocated += lost.length
  }
}
