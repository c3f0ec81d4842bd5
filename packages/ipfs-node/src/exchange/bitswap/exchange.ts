import { setTimeout as sleep } from 'node:timers/promises'
import type { BlockBroker } from '@helia/interface'
import type { AbortOptions, Connection, Libp2p, PeerId, Stream } from '@libp2p/interface'
import { CID } from 'multiformats/cid'
import { digest } from '../../store/hashes.ts'
import type { Audience } from '../../network/audience.ts'
import type { LimitLog } from '../../network/limit-log.ts'
import { Rank } from '../../network/members.ts'
import type { ProviderSearch } from '../../network/provider-search.ts'
import { keyOf } from '../../store/block-store.ts'
import type { Recovery, ServedStore } from '../recovery.ts'
import type { Reputation } from '../../network/reputation.ts'
import { SharedWants } from '../shared-wants.ts'
import type { FetchFirst } from '../shared-wants.ts'
import { StreamMemory } from '../../network/stream-memory.ts'
import { readMessages } from '../../network/stream.ts'
import type { BandwidthLimiter } from '../bandwidth-limiter.ts'
import {
  BITSWAP_PROTOCOL,
  MAX_MESSAGE_SIZE,
  MAX_STREAMS_PER_CONNECTION,
  MAX_UNREAD,
  MAX_UNSENT,
  MAX_WANTS,
  MIN_MESSAGE_COST,
  RECOVERY_DELAY
} from './defaults.ts'
import { decodeMessage, ResponseBuilder } from './message.ts'
import type { Payload, WantKind } from './message.ts'
import { MessageSender } from './message-sender.ts'
import { Responder } from './responder.ts'
import type { ResponderComponents } from './responder.ts'
import { WantManager } from './want-manager.ts'
import type { WantPeer } from './want-manager.ts'
import { WantSender } from './want-sender.ts'

/** The empty block, which is inlined in its CID and therefore available on every node. */
const EMPTY_BLOCK = CID.parse('bafkqaaa')

export interface BitswapComponents {
  libp2p: Libp2p
  store: ServedStore
  reputation: Reputation
  log: LimitLog
  /** Recovers missing blocks of erasure-coded pins. */
  recovery?: Recovery
  /** Content routing. If absent, only connected peers are asked for blocks. */
  providers?: Pick<ProviderSearch, 'search'> | undefined
  /** True for a peer that should ask this node for blocks, see {@link BitswapExchange.introduce}. */
  isMember?: (id: string) => boolean
  /** The nodes that may fetch blocks. If absent, all nodes may. */
  audience?: Pick<Audience, 'includes'> | undefined
  /** Faster way to fetch a block, which is tried first. */
  fetchFirst?: FetchFirst
  /** Limits the rate at which blocks are served. If absent, the rate is unlimited. */
  upload?: BandwidthLimiter | undefined
  /** Limits the rate at which blocks are requested, by any protocol. If absent, the rate is unlimited. */
  download?: BandwidthLimiter | undefined
  /** True for a peer whose wants should wait. */
  isDeferred?: (id: string) => boolean
  /** True while a node owes us blocks that we have requested directly. */
  isSendingDirectly?: (id: string) => boolean
}

/** A number of blocks, and their size in bytes. */
interface Traffic {
  blocks: number
  bytes: number
}

/** Counters since the start. */
export interface BitswapStat {
  wantlist: CID[]
  received: Traffic
  /** Blocks that arrived when they were not, or no longer, wanted. */
  unwanted: Traffic
  sent: Traffic
  /** Bitswap messages that were received. */
  messages: number
}

function count(traffic: Traffic, block: Uint8Array): void {
  traffic.blocks++
  traffic.bytes += block.length
}

/** Fetches blocks from other nodes by Bitswap, and serves them. */
export class BitswapExchange implements BlockBroker {
  readonly name = 'bitswap'
  readonly #components: BitswapComponents
  readonly #sharedWants: SharedWants
  readonly #wantManager: WantManager
  readonly #unread: StreamMemory
  readonly #unsent: StreamMemory
  readonly #peers = new Map<string, Peer>()
  readonly #onDisconnect = ({ detail }: CustomEvent<Connection>): void => this.#remove(detail.remotePeer)
  #topology: string | undefined
  readonly #counters = {
    received: { blocks: 0, bytes: 0 },
    unwanted: { blocks: 0, bytes: 0 },
    sent: { blocks: 0, bytes: 0 },
    messages: 0
  }

  constructor(components: BitswapComponents) {
    this.#components = components
    const { reputation, log } = components
    this.#unread = new StreamMemory(MAX_UNREAD, { members: reputation, log })
    this.#unsent = new StreamMemory(MAX_UNSENT, { members: reputation, log })
    this.#wantManager = new WantManager(reputation, (cid) => this.#searchProviders(cid), components.isSendingDirectly)
    this.#sharedWants = new SharedWants(
      (cid, signal) => this.#request(cid, signal),
      components.fetchFirst,
      components.download
    )
  }

  async start(): Promise<void> {
    const { libp2p } = this.#components
    libp2p.addEventListener('connection:close', this.#onDisconnect)
    await libp2p.handle(BITSWAP_PROTOCOL, (stream, connection) => this.#onStream(stream, connection), {
      maxInboundStreams: MAX_STREAMS_PER_CONNECTION
    })
    this.#topology = await libp2p.register(BITSWAP_PROTOCOL, { onConnect: (id) => void this.#peerOf(id) })
  }

  async stop(): Promise<void> {
    const { libp2p } = this.#components
    if (this.#topology !== undefined) libp2p.unregister(this.#topology)
    libp2p.removeEventListener('connection:close', this.#onDisconnect)
    await libp2p.unhandle(BITSWAP_PROTOCOL)
    for (const peer of this.#peers.values()) peer.close()
    this.#peers.clear()
  }

  /** Fetches a block, and waits until a peer sends it. @returns verified bytes */
  async retrieve(cid: CID, { signal }: AbortOptions = {}): Promise<Uint8Array> {
    const bytes = await this.#sharedWants.want(cid, signal)
    count(this.#counters.received, bytes)
    return bytes
  }

  /** Call when a block was stored: it is sent to the peers that want it, and ends our own requests for it. */
  async announce({ multihash }: CID): Promise<void> {
    const key = keyOf(multihash.bytes)
    for (const { responder } of this.#peers.values()) responder.onBlockStored(key)
    if (!this.#sharedWants.has(key)) return
    const bytes = await this.#components.store.get(multihash.bytes)
    if (bytes !== undefined) this.#sharedWants.resolve(key, bytes)
  }

  /**
   * Makes a connected Kubo ask this node for blocks. Without a provider record, Kubo asks only nodes in its own
   * network, and those that have reported any block before (`Internal.Bitswap.BroadcastControl`).
   */
  introduce(id: string): void {
    this.#peers.get(id)?.introduce()
  }

  stat(): BitswapStat {
    return { wantlist: this.#sharedWants.list(), ...structuredClone(this.#counters) }
  }

  /** Counts a block that was sent to another node, by Bitswap or by another protocol. */
  countSent(block: Uint8Array): void {
    count(this.#counters.sent, block)
  }

  async #request(cid: CID, signal: AbortSignal): Promise<Uint8Array> {
    this.#recover(cid, signal).catch(() => {})
    return this.#wantManager.request(cid, signal)
  }

  /** Recovers a block of an erasure-coded pin that no peer sends in time. */
  async #recover(cid: CID, signal: AbortSignal): Promise<void> {
    const { recovery } = this.#components
    const place = await recovery?.find(cid)
    if (recovery === undefined || place === undefined) return
    if (!recovery.isLost(place)) await sleep(RECOVERY_DELAY, undefined, { signal, ref: false })
    signal.throwIfAborted()
    const bytes = await recovery.get(cid, place)
    if (bytes !== undefined) this.#sharedWants.resolve(keyOf(cid.multihash.bytes), bytes)
  }

  #peerOf(id: PeerId): Peer {
    const known = this.#peers.get(id.toString())
    if (known !== undefined) return known
    const newSender: NewSender = (isLimited) =>
      new MessageSender(
        (signal) => this.#open(id, signal),
        this.#unsent.of(id.toString()),
        isLimited ? this.#components.upload : undefined
      )
    const peer = new Peer(id.toString(), this.#responderComponents(id.toString()), newSender)
    this.#peers.set(id.toString(), peer)
    this.#wantManager.onConnect(peer)
    if (this.#components.isMember?.(id.toString()) === true) peer.introduce()
    return peer
  }

  #responderComponents(id: string): ResponderComponents {
    const { store, recovery, reputation, log, isDeferred, audience } = this.#components
    return {
      store,
      isAllowed: audience && (() => audience.includes(id)),
      onSent: (block) => this.countSent(block),
      isDeferred: () => isDeferred?.(id) === true,
      recovery: recovery && {
        find: (cid) => recovery.find(cid),
        isLost: (place) => recovery.isLost(place),
        get: (cid, place) => recovery.get(cid, place, reputation.rankOf(id) === Rank.TRUSTED ? undefined : id)
      },
      onOverflow: () =>
        log('wantlist', `node ${id} requested more than ${MAX_WANTS} blocks at once: dropping some of its requests`)
    }
  }

  #remove(id: PeerId): void {
    const peer = this.#peers.get(id.toString())
    // The event may come after the peer has reconnected, so a peer that has a connection is kept.
    if (peer === undefined || this.#connectionTo(id) !== undefined) return
    this.#peers.delete(id.toString())
    this.#wantManager.onDisconnect(peer)
    peer.close()
  }

  /** Returns the newest unlimited connection. Older ones may be stale, and relays allow too few bytes for blocks. */
  #connectionTo(id: PeerId): Connection | undefined {
    const connections = this.#components.libp2p.getConnections(id)
    return connections.findLast(({ status, limits }) => status === 'open' && limits === undefined)
  }

  /** Opens a stream on an existing connection: peers are not dialed to respond to them. */
  async #open(id: PeerId, signal: AbortSignal): Promise<Stream> {
    const connection = this.#connectionTo(id)
    if (connection === undefined) throw new Error('the peer is not connected')
    return connection.newStream(BITSWAP_PROTOCOL, { signal })
  }

  /** Reads messages. Responses are sent on a stream of our own. */
  #onStream(stream: Stream, { remotePeer, status }: Connection): void {
    if (status !== 'open') return stream.abort(new Error('the connection was lost'))
    const peer = this.#peerOf(remotePeer)
    stream.addEventListener('remoteCloseWrite', () => {
      stream.close().catch((err: unknown) => stream.abort(err as Error))
    })
    readMessages(stream, {
      maxSize: MAX_MESSAGE_SIZE,
      memory: this.#unread.of(peer.id),
      onMessage: (message) => this.#onMessage(peer, message)
    })
  }

  #onMessage(peer: Peer, bytes: Uint8Array): void {
    const cost = Math.max(bytes.length, MIN_MESSAGE_COST)
    if (!this.#components.reputation.spend(peer.id, cost))
      throw new Error('the limit for unrequested data was exceeded')
    const { wants, isFull, presences, blocks } = decodeMessage(bytes)
    this.#counters.messages++
    // Hashing takes time, so blocks that cannot be wanted are ignored.
    const hashes = blocks.length === 0 ? undefined : this.#wantManager.wantedHashes()
    for (const block of blocks) {
      const isWanted =
        hashes?.has(block.hash) === true && this.#wantManager.onBlock(peer, keyOfBlock(block), block.bytes)
      if (!isWanted) count(this.#counters.unwanted, block.bytes)
    }
    for (const { cid, have } of presences) this.#wantManager.onPresence(peer, keyOf(cid.multihash.bytes), have)
    if (wants.length > 0 || isFull) peer.responder.update(wants, isFull)
  }

  /** The want manager asks providers once they are connected. A search outlasts the request that started it. */
  #searchProviders(cid: CID): void {
    const key = keyOf(cid.multihash.bytes)
    const signal = this.#sharedWants.signalOf(key)
    if (signal === undefined) return
    // A failed search is ignored: connected peers may still have the block, and the request is repeated after a while.
    this.#components.providers?.search(cid, signal, (bytes) => this.#sharedWants.resolve(key, bytes)).catch(() => {})
  }
}

/** @param isLimited - applies the upload limit */
type NewSender = (isLimited: boolean) => MessageSender

/** Connected peer that supports Bitswap. */
class Peer implements WantPeer {
  readonly id: string
  readonly responder: Responder
  readonly #wantSender: WantSender
  readonly #senders: readonly MessageSender[]
  readonly #newSender: NewSender

  constructor(id: string, components: ResponderComponents, newSender: NewSender) {
    // There are two streams, so that our wants are not queued behind blocks.
    const forResponses = newSender(true)
    const forWants = newSender(false)
    this.id = id
    this.#newSender = newSender
    this.#senders = [forResponses, forWants]
    this.responder = new Responder(components, forResponses)
    this.#wantSender = new WantSender(forWants)
  }

  sendWant(cid: CID, kind: WantKind): void {
    this.#wantSender.add({ cid, kind, sendDontHave: kind !== 'cancel' })
  }

  introduce(): void {
    const message = new ResponseBuilder()
    message.addPresence({ cid: EMPTY_BLOCK, have: true })
    // The existing senders may be busy, so the message gets a new sender, which closes its stream when it is idle.
    this.#newSender(false)
      .send(message.finish())
      .catch(() => {})
  }

  close(): void {
    this.responder.close()
    for (const sender of this.#senders) sender.close()
  }
}

function keyOfBlock({ bytes, hash, digestSize }: Payload): string {
  return keyOf(digest(bytes, hash, digestSize).bytes)
}
