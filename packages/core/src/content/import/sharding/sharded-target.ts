import { ClusterError } from '@ipfs-cluster/api'
import { MAX_SHARDS } from '../defaults.ts'
import { ShardedPins } from './sharded-pins.ts'
import { linkNodes } from './link-nodes.ts'
import { Shard } from './shard.ts'
import type { AddedOutput, AddParams, PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Block } from '../../../ipfs/interface.ts'
import type { AdderComponents, AddTarget, PinAddedOptions } from '../interface.ts'

/**
 * Spreads one DAG over several peers. Its blocks fill one shard after the other, in order. Each shard is allocated
 * separately, and pinned when it is full.
 */
export class ShardedTarget implements AddTarget {
  readonly #components: Pick<AdderComponents, 'openSink'>
  readonly #params: AddParams
  readonly #signal: AbortSignal
  readonly #failed = new AbortController()
  readonly #pins: ShardedPins
  readonly #load = new Map<PeerId, number>()
  #current: Shard | undefined

  constructor(components: Pick<AdderComponents, 'openSink' | 'shards'>, params: AddParams, signal: AbortSignal) {
    this.#components = components
    this.#params = params
    this.#signal = signal
    this.#pins = new ShardedPins(components.shards, params)
  }

  /** Peers of the current shard. */
  get allocations(): readonly PeerId[] {
    return this.#current?.allocations ?? []
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  put(block: Block): Promise<void> | undefined {
    return this.#current?.fits(block) === true ? this.#current.put(block) : this.#putInNext(block)
  }

  /** Has no effect: IPFS nodes pin shards, not roots. */
  markRoot(): void {}

  takeOutputs(): AddedOutput[] {
    return this.#pins.takeOutputs()
  }

  async complete(roots: readonly CID[], options: PinAddedOptions): Promise<void> {
    await this.#closeShard()
    const [clusterDag] = linkNodes(this.#pins.shards, MAX_SHARDS)
    await this.#pins.complete(clusterDag, roots, options)
  }

  async abort(reason: unknown): Promise<void> {
    this.#current?.abort(reason)
    this.#failed.abort(reason)
    await this.#pins.revert()
  }

  async #putInNext(block: Block): Promise<void> {
    await this.#closeShard()
    if (this.#pins.shards.length >= MAX_SHARDS) {
      throw new ClusterError('ERR_ADD_OPTION', `more than ${MAX_SHARDS} shards: shard size too small?`)
    }
    const options = { signal: this.#signal, load: this.#load }
    const sink = await this.#components.openSink(this.#params, options)
    sink.failed.addEventListener('abort', () => this.#failed.abort(sink.failed.reason), { once: true })
    this.#current = new Shard(sink, this.#params.shardSize)
    if (!this.#current.fits(block)) {
      throw new ClusterError('ERR_ADD_OPTION', "block doesn't fit in empty shard: shard size too small?")
    }
    await this.#current.put(block)
  }

  async #closeShard(): Promise<void> {
    if (this.#current === undefined) return
    const { size, allocations } = this.#current
    const cid = await this.#current.close({ signal: this.#signal, pin: !this.#params.noPin })
    this.#current = undefined
    await this.#pins.addShard({ cid, size, allocations }, { signal: this.#signal })
    for (const peer of allocations) this.#load.set(peer, (this.#load.get(peer) ?? 0) + 1)
  }
}
