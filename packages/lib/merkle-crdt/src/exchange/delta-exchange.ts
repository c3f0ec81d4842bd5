import { setTimeout as delay } from 'node:timers/promises'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { ByteStream, ProtocolPeers } from '@ipfs-cluster/p2p'
import type { CID } from 'multiformats/cid'
import type { BlockId } from '../blocks/block-id.ts'
import type { BlockReader } from '../blocks/blockstore.ts'
import { readBlock } from '../blocks/delta-block.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import type {
  BaseChunk,
  BaseRequest,
  DeltaListener,
  HistoryReport,
  RangeRequest,
  ReceivedBlock
} from '../sync/interface.ts'
import { Bitswap } from './bitswap/bitswap.ts'
import { requestBase, requestHeads, requestHistory, requestRange, subscribe } from './client.ts'
import {
  DELTAS_PROTOCOL,
  MAX_STREAMS_PER_PEER,
  RESUBSCRIBE_DELAY,
  STALL_TIMEOUT,
  TRUST_CHECK_INTERVAL
} from './defaults.ts'
import type { DeltaExchange, DeltaExchangeComponents, DeltaExchangeInit } from './interface.ts'
import { getBlockByRange } from './range-block.ts'
import { DeltaServer } from './server.ts'
import { Subscribers } from './subscribers.ts'

/** Bitswap, and our own protocol with peers that support it. */
export class PeerDeltaExchange implements DeltaExchange {
  readonly #components: DeltaExchangeComponents
  readonly #log: Logger
  /** Absent for a private set. */
  readonly #bitswap: Bitswap | undefined
  /** Absent if only bitswap is used. */
  readonly #peers: ProtocolPeers | undefined
  readonly #subscribers = new Subscribers()
  readonly #listeners = new Set<DeltaListener>()
  /** Connected, trusted peers whose heads were requested, with the signal that ends the subscription to their blocks. */
  readonly #subscriptions = new Map<PeerId, AbortController>()
  #abort: AbortController | undefined
  readonly #trustChecks = new RepeatingTask({
    name: 'delta-subscriptions',
    interval: TRUST_CHECK_INTERVAL,
    delay: TRUST_CHECK_INTERVAL,
    run: async () => this.#subscribeToAll(),
    onError: (err) => this.#log.error(`could not subscribe to the changes of trusted peers: ${messageOf(err)}`)
  })

  constructor(components: DeltaExchangeComponents, init: DeltaExchangeInit = {}) {
    const { network, dag, logger } = components
    this.#components = components
    this.#log = logger.forComponent('deltas')
    const blocks: BlockReader = {
      get: (cid, options) => dag().blocks.get(cid, options),
      has: (cid, options) => dag().blocks.has(cid, options)
    }
    const usesOtherProtocol = (peer: PeerId): boolean => this.#peers?.has(peer) === true
    const isTrusted = (peer: PeerId): boolean => this.isTrusted(peer)
    const isPrivate = init.privateProtocol !== undefined
    if (!isPrivate) this.#bitswap = new Bitswap({ network, logger, blocks, usesOtherProtocol, isTrusted })
    if (init.useDeltasProtocol === false) return
    const server = new DeltaServer({
      blocks,
      heads: () => dag().heads,
      history: () => dag().history,
      isTrusted,
      subscribers: this.#subscribers,
      log: this.#log
    })
    const protocol = init.privateProtocol ?? DELTAS_PROTOCOL
    this.#peers = network.protocolPeers({
      protocols: [init.scope === undefined ? protocol : `${protocol}/${encodeURIComponent(init.scope)}`],
      maxStreams: MAX_STREAMS_PER_PEER,
      onStream: (stream, peer) => {
        if (isPrivate && !isTrusted(peer)) stream.abort(new Error('the peer is not trusted'))
        else void server.serve(stream, peer)
      },
      onConnect: (peer) => this.#subscribeTo(peer),
      onConnectionChange: (peer) => this.#unsubscribeFrom(peer),
      onDisconnect: (peer) => this.#unsubscribeFrom(peer)
    })
  }

  get isPrivate(): boolean {
    return this.#bitswap === undefined
  }

  async start(): Promise<void> {
    if (this.#abort !== undefined) return
    this.#abort = new AbortController()
    this.#trustChecks.start()
    await this.#bitswap?.start()
    await this.#peers?.start()
  }

  async stop(): Promise<void> {
    this.#abort?.abort()
    this.#abort = undefined
    await this.#trustChecks.stop()
    await this.#peers?.stop()
    await this.#bitswap?.stop()
  }

  getBlock(id: BlockId, options: { signal: AbortSignal }): Promise<ReceivedBlock> {
    return this.#bitswap?.want(id, options) ?? getBlockByRange(this, id, options.signal)
  }

  isTrusted(peer: PeerId): boolean {
    return this.#components.dag().isTrusted(peer)
  }

  rangeProviders(): readonly PeerId[] {
    const peers = this.#peers?.all() ?? []
    return this.isPrivate ? peers.filter((peer) => this.isTrusted(peer)) : peers
  }

  async *getRange(
    peer: PeerId,
    request: RangeRequest,
    options: { signal: AbortSignal }
  ): AsyncGenerator<readonly DeltaBlock[], void, undefined> {
    const stream = await this.#open(peer, options.signal)
    for await (const views of requestRange(stream, request, options)) yield views.map(readView)
  }

  async getHistory(peer: PeerId, blocks: readonly CID[], options: { signal: AbortSignal }): Promise<HistoryReport> {
    return requestHistory(await this.#open(peer, options.signal), blocks, options)
  }

  async *getBase(peer: PeerId, request: BaseRequest, options: { signal: AbortSignal }): AsyncGenerator<BaseChunk> {
    yield* requestBase(await this.#open(peer, options.signal), request, options)
  }

  push(blocks: readonly Uint8Array[]): readonly PeerId[] {
    return this.#subscribers.push(blocks)
  }

  onStored(ids: readonly BlockId[]): void {
    this.#bitswap?.onStored(ids)
  }

  subscribe(listener: DeltaListener): () => void {
    this.#listeners.add(listener)
    this.#subscribeToAll()
    return () => this.#listeners.delete(listener)
  }

  async #open(peer: PeerId, signal: AbortSignal): Promise<ByteStream> {
    if (this.#peers === undefined) throw new Error('the delta exchange protocol is disabled')
    const { stream } = await this.#peers.open(peer, { signal: withTimeout(STALL_TIMEOUT, signal) })
    return stream
  }

  #subscribeToAll(): void {
    for (const peer of this.#peers?.all() ?? []) this.#subscribeTo(peer)
  }

  /** Requests the heads of a peer once per connection, and again when it has become trusted. */
  #subscribeTo(peer: PeerId): void {
    if (!this.isTrusted(peer)) return this.#unsubscribeFrom(peer)
    if (this.#listeners.size === 0 || this.#subscriptions.has(peer) || this.#abort === undefined) return
    const end = new AbortController()
    const signal = AbortSignal.any([this.#abort.signal, end.signal])
    this.#subscriptions.set(peer, end)
    // The subscription starts first, so that the heads cover all blocks before it.
    void this.#receivePushed(peer, signal)
    void this.#requestHeads(peer, signal)
  }

  #unsubscribeFrom(peer: PeerId): void {
    this.#subscriptions.get(peer)?.abort()
    this.#subscriptions.delete(peer)
  }

  async #requestHeads(peer: PeerId, signal: AbortSignal): Promise<void> {
    try {
      const heads = await requestHeads(await this.#open(peer, signal), { signal })
      for (const listener of this.#listeners) listener.onHeads(heads, peer)
    } catch (err) {
      // The peer will broadcast its heads, so the failure is only logged.
      this.#log.debug(`could not get the heads of ${peer}: ${messageOf(err)}`)
    }
  }

  /** Receives the new blocks of a peer for as long as it is connected. */
  async #receivePushed(peer: PeerId, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const views of subscribe(await this.#open(peer, signal), { signal })) {
          const blocks = views.map(readView)
          for (const listener of this.#listeners) listener.onBlocks(blocks, peer)
        }
      } catch (err) {
        // The peer may have too many subscribers. Its new heads then arrive by broadcast.
        this.#log.debug(`could not subscribe to the blocks of ${peer}: ${messageOf(err)}`)
      }
      await delay(RESUBSCRIBE_DELAY, undefined, { signal, ref: false }).catch(() => {})
    }
  }
}

/** Copies and decodes a block, so that a buffered block does not keep the whole message in memory. */
function readView(view: Uint8Array): DeltaBlock {
  return readBlock(new Uint8Array(view))
}
