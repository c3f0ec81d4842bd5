import { expectBulk } from '@ipfs-cluster/p2p/muxer'
import type { Libp2p, PeerId, Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { isKnownHash } from '../../store/hashes.ts'
import type { Audience } from '../../network/audience.ts'
import type { LimitLog } from '../../network/limit-log.ts'
import { Rank } from '../../network/members.ts'
import { HEDGE_DELAY } from '../../network/hedging.ts'
import type { Reputation } from '../../network/reputation.ts'
import { StreamMemory } from '../../network/stream-memory.ts'
import type { BandwidthLimiter } from '../bandwidth-limiter.ts'
import { BlockRequest } from './block-request.ts'
import { BlockServer } from './block-server.ts'
import type { ServedStore } from './block-server.ts'
import {
  BLOCKS_PROTOCOL,
  MAX_DIGEST_SIZE,
  MAX_STREAMS_PER_PEER,
  MAX_UNREAD,
  STEP_TIMEOUT,
  TRIAL_INTERVAL
} from './defaults.ts'
import { Source } from './source.ts'

export interface DirectComponents {
  libp2p: Pick<Libp2p, 'handle' | 'unhandle' | 'register' | 'unregister' | 'dialProtocol'>
  store: ServedStore
  /** Blocks for the nodes of trusted peers. @default store */
  trustedStore?: ServedStore | undefined
  /** The nodes that may fetch blocks. If absent, all nodes may. */
  audience?: Pick<Audience, 'includes'> | undefined
  reputation: Reputation
  log: LimitLog
  /** Limits the rate at which blocks are served. If absent, the rate is unlimited. */
  upload?: BandwidthLimiter | undefined
}

export interface DirectInit {
  /**
   * Milliseconds after which a further source is asked for a block.
   *
   * @default 100
   */
  hedgeDelay?: number
}

/** Fetches blocks from connected embedded nodes, and serves them. */
export class DirectExchange {
  readonly #libp2p: DirectComponents['libp2p']
  readonly #reputation: Reputation
  readonly #hedgeDelay: number
  readonly #server: BlockServer
  readonly #unread: StreamMemory
  /** Sources by peer ID, ordered by the time of their last trial, oldest first. */
  readonly #sources = new Map<string, Source>()
  /** Unproven source that is asked like a preferred one, so that it can prove itself. */
  #trial: { source: Source; endsAt: number } | undefined
  #topology: string | undefined

  constructor(
    { libp2p, store, trustedStore, audience, reputation, log, upload }: DirectComponents,
    init: DirectInit = {}
  ) {
    this.#libp2p = libp2p
    this.#reputation = reputation
    this.#hedgeDelay = init.hedgeDelay ?? HEDGE_DELAY
    this.#server = new BlockServer({ store, trustedStore, audience, members: reputation, log, upload })
    this.#unread = new StreamMemory(MAX_UNREAD, { members: reputation, log })
  }

  async start(): Promise<void> {
    await this.#libp2p.handle(
      BLOCKS_PROTOCOL,
      (stream, { remotePeer }) => void this.#server.serve(stream, remotePeer.toString()),
      { maxInboundStreams: MAX_STREAMS_PER_PEER, maxOutboundStreams: MAX_STREAMS_PER_PEER }
    )
    this.#topology = await this.#libp2p.register(BLOCKS_PROTOCOL, {
      onConnect: (peer) => this.#add(peer),
      onDisconnect: (peer) => this.#remove(peer)
    })
  }

  async stop(): Promise<void> {
    if (this.#topology !== undefined) this.#libp2p.unregister(this.#topology)
    await this.#libp2p.unhandle(BLOCKS_PROTOCOL)
    for (const source of this.#sources.values()) source.close()
    this.#sources.clear()
  }

  /**
   * Requests a block from connected nodes, starting with the least busy of those that are trusted or have delivered
   * before.
   *
   * @param onSlow - called if the block should also be fetched in another way, while this request continues
   * @returns verified bytes, or undefined if no node stores the block now
   */
  async fetch(cid: CID, signal: AbortSignal, onSlow: () => void = () => {}): Promise<Uint8Array | undefined> {
    return this.#request(cid, this.#sortedSources(), signal, onSlow)
  }

  /** Like {@link fetch}, but asks only the nodes of trusted cluster peers. */
  async fetchFromTrusted(cid: CID, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const sources = this.#sortedSources().filter(({ id }) => this.#reputation.rankOf(id) === Rank.TRUSTED)
    return this.#request(cid, sources, signal, () => {})
  }

  async #request(
    cid: CID,
    sources: Source[],
    signal: AbortSignal,
    onSlow: () => void
  ): Promise<Uint8Array | undefined> {
    if (!isKnownHash(cid) || cid.multihash.digest.length > MAX_DIGEST_SIZE) return undefined
    return new BlockRequest({ cid, sources, reputation: this.#reputation, hedgeDelay: this.#hedgeDelay, onSlow }).run(
      signal
    )
  }

  /** True while blocks are being sent to the node with this peer ID. */
  isServing(id: string): boolean {
    return this.#server.isServing(id)
  }

  /** True while blocks are requested from the node with this peer ID. */
  isWaitingFor(id: string): boolean {
    return (this.#sources.get(id)?.client.pending ?? 0) > 0
  }

  #sortedSources(): Source[] {
    const available = [...this.#sources.values()].filter(({ isAvailable }) => isAvailable)
    const trial = this.#chooseTrial(available)
    const keyed = available.map((source) => {
      const { isStalled, missedLast } = source
      const isFirstClass = source.isPreferred || (source === trial && !isStalled && !missedLast)
      const lowerTier = isStalled ? 2 : 1
      const tier = isFirstClass ? 0 : lowerTier
      const rank = this.#reputation.rankOf(source.id)
      // Unproven sources are ordered by rank. The others are ordered by load first, or trusted nodes would do all the
      // work.
      const load = isFirstClass ? source.client.pending : 0
      return { source, tier, missed: Number(missedLast), load, rank }
    })
    keyed.sort((a, b) => a.tier - b.tier || a.missed - b.missed || a.load - b.load || b.rank - a.rank)
    return keyed.map(({ source }) => source)
  }

  /**
   * Chooses the unproven source to try. A failed trial delays some blocks until they are hedged, so the next trial
   * starts at once only after a successful one.
   */
  #chooseTrial(available: readonly Source[]): Source | undefined {
    const now = performance.now()
    if (this.#trial !== undefined && now < this.#trial.endsAt && !this.#trial.source.isPreferred)
      return this.#trial.source
    const candidates = available.filter(
      (source) => !source.isPreferred && !source.isUnlikely && !this.#reputation.isDemoted(source.id)
    )
    const [source] = candidates.sort((a, b) => this.#reputation.rankOf(b.id) - this.#reputation.rankOf(a.id))
    this.#trial = source && { source, endsAt: now + TRIAL_INTERVAL }
    if (source !== undefined && this.#sources.delete(source.id)) this.#sources.set(source.id, source)
    return source
  }

  #add(peer: PeerId): void {
    const id = peer.toString()
    // libp2p reports a peer again for each further connection, and when its addresses change.
    if (this.#sources.has(id)) return
    const open = async (): Promise<Stream> => {
      const stream = await this.#libp2p.dialProtocol(peer, BLOCKS_PROTOCOL, {
        signal: AbortSignal.timeout(STEP_TIMEOUT)
      })
      // Responses are read as they arrive, so the larger window takes no memory.
      expectBulk(stream)
      return stream
    }
    this.#sources.set(id, new Source(id, { open, reputation: this.#reputation, memory: this.#unread.of(id) }))
  }

  #remove(peer: PeerId): void {
    this.#sources.get(peer.toString())?.close()
    this.#sources.delete(peer.toString())
  }
}
