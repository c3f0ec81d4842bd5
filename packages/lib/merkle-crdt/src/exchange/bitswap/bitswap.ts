import type { PeerId } from '@ipfs-cluster/api'
import { abortable, messageOf, Quota, RepeatingTask, toError } from '@ipfs-cluster/runtime'
import type { ComponentLogger, Logger, Startable } from '@ipfs-cluster/runtime'
import { readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream, ProtocolNetwork, ProtocolPeers } from '@ipfs-cluster/p2p'
import { blockIdOf, cidOfBlockId } from '../../blocks/block-id.ts'
import type { BlockId } from '../../blocks/block-id.ts'
import type { BlockReader } from '../../blocks/blockstore.ts'
import { decodeBlock, hashBlock } from '../../blocks/delta-block.ts'
import type { ReceivedBlock } from '../../sync/interface.ts'
import { BITSWAP_PROTOCOLS, MAX_MESSAGE_SIZE, REMINDER_INTERVAL, TICK_INTERVAL, UNTRUSTED_BYTES } from './defaults.ts'
import { decodeMessage } from './message.ts'
import type { Dialect, ReceivedMessage } from './message.ts'
import { PeerQueue } from './peer-queue.ts'
import type { OutgoingStream } from './peer-queue.ts'
import { Wants } from './wants.ts'
import type { OutgoingWant } from './wants.ts'

/** Components that bitswap uses. */
export interface BitswapComponents {
  network: ProtocolNetwork
  /** Blocks to serve. */
  blocks: BlockReader
  logger: ComponentLogger
  /**
   * True for peers that fetch blocks by another protocol, and so get no reminders. If absent, all peers get reminders.
   */
  usesOtherProtocol?: (peer: PeerId) => boolean
  /** True for peers that are asked first, and are exempt from the quota. If absent, all peers are trusted. */
  isTrusted?: (peer: PeerId) => boolean
}

/** Callers that wait for the same block. */
interface PendingWant {
  count: number
  readonly arrival: PromiseWithResolvers<ReceivedBlock>
}

/** Inbound streams per peer, each with one incomplete message. A Go peer uses one. */
const MAX_STREAMS = 8

/**
 * Bitswap between the peers of a cluster (docs/dev/spec/wire.md#48-bitswap): blocks are requested from connected peers
 * only, and served to every peer that requests them.
 */
export class Bitswap implements Startable {
  readonly #blocks: BlockReader
  readonly #log: Logger
  readonly #peers: ProtocolPeers
  readonly #queues = new Map<PeerId, PeerQueue>()
  readonly #wants: Wants
  readonly #buffered: Quota
  readonly #pending = new Map<BlockId, PendingWant>()
  /** Peers that have sent a want on their current connection. */
  readonly #requesters = new Set<PeerId>()
  readonly #usesOtherProtocol: (peer: PeerId) => boolean
  #ticks: NodeJS.Timeout | undefined
  readonly #reminders = new RepeatingTask({
    name: 'bitswap-reminders',
    interval: REMINDER_INTERVAL,
    delay: REMINDER_INTERVAL,
    run: async () => this.#remind(),
    onError: (err) => this.#log.error(`could not send Bitswap reminders: ${messageOf(err)}`)
  })

  constructor({ network, blocks, logger, usesOtherProtocol = () => false, isTrusted = () => true }: BitswapComponents) {
    this.#usesOtherProtocol = usesOtherProtocol
    this.#blocks = blocks
    this.#log = logger.forComponent('bitswap')
    this.#wants = new Wants(isTrusted)
    this.#buffered = new Quota({ name: 'bytes of Bitswap messages', ...UNTRUSTED_BYTES, isTrusted, log: this.#log })
    this.#peers = network.protocolPeers({
      protocols: BITSWAP_PROTOCOLS,
      maxStreams: MAX_STREAMS,
      onStream: (stream, peer) => void this.#serve(stream, peer),
      onConnect: (peer) => this.#send(this.#wants.onConnect(peer, performance.now())),
      onConnectionChange: (peer) => this.#onConnectionChange(peer),
      onDisconnect: (peer) => this.#onDisconnect(peer)
    })
  }

  async start(): Promise<void> {
    this.#reminders.start()
    await this.#peers.start()
  }

  async stop(): Promise<void> {
    await this.#reminders.stop()
    await this.#peers.stop()
    clearInterval(this.#ticks)
    this.#ticks = undefined
    for (const peer of [...this.#queues.keys()]) this.#onDisconnect(peer)
  }

  /**
   * Fetches a block from any connected peer that stores it. Waits until the block arrives or the signal aborts.
   *
   * @throws ClusterError `ERR_BAD_ENCODING` if the block is not a delta block
   */
  async want(id: BlockId, { signal }: { signal: AbortSignal }): Promise<ReceivedBlock> {
    signal.throwIfAborted()
    const waiting = this.#pending.get(id) ?? { count: 0, arrival: Promise.withResolvers<ReceivedBlock>() }
    waiting.count++
    this.#pending.set(id, waiting)
    this.#send(this.#wants.add(cidOfBlockId(id), performance.now()))
    this.#ticks ??= setInterval(() => this.#tick(), TICK_INTERVAL).unref()
    try {
      return await abortable(waiting.arrival.promise, { signal })
    } finally {
      waiting.count--
      if (waiting.count === 0 && this.#pending.get(id) === waiting) this.#cancel(id)
    }
  }

  /** Sends newly stored blocks to peers that requested them before. */
  onStored(ids: readonly BlockId[]): void {
    for (const queue of this.#queues.values()) queue.onStored(ids)
  }

  #cancel(id: BlockId): void {
    this.#pending.delete(id)
    this.#send(this.#wants.remove(id))
  }

  #tick(): void {
    this.#send(this.#wants.tick(performance.now()))
    if (this.#wants.size > 0) return
    clearInterval(this.#ticks)
    this.#ticks = undefined
  }

  #send(asks: readonly OutgoingWant[]): void {
    for (const { peer, entry } of asks) this.#queueOf(peer).sendWant(entry)
  }

  #queueOf(peer: PeerId): PeerQueue {
    const known = this.#queues.get(peer)
    if (known !== undefined) return known
    const queue = new PeerQueue({ open: (signal) => this.#open(peer, signal), blocks: this.#blocks, log: this.#log })
    this.#queues.set(peer, queue)
    return queue
  }

  async #open(peer: PeerId, signal: AbortSignal): Promise<OutgoingStream> {
    const { stream, protocol } = await this.#peers.open(peer, { signal })
    void discard(stream)
    return { bytes: stream, dialect: dialectOf(protocol) }
  }

  /**
   * Sends a cancellation, which has no other effect, to wake up silent peers. If this peer has restarted without
   * closing its connection, the next want of a Go peer fails on the old stream. The Go peer then requests nothing more
   * until it receives a message (docs/upstream/README.md).
   */
  #remind(): void {
    const entry = { cid: hashBlock(new Uint8Array(0)).cid, kind: 'block', cancel: true, sendDontHave: false } as const
    const silent = this.#peers.all().filter((peer) => !this.#requesters.has(peer) && !this.#usesOtherProtocol(peer))
    this.#send(silent.map((peer) => ({ peer, entry })))
  }

  #onConnectionChange(peer: PeerId): void {
    this.#requesters.delete(peer)
    this.#queues.get(peer)?.closeStream()
  }

  #onDisconnect(peer: PeerId): void {
    this.#requesters.delete(peer)
    this.#queues.get(peer)?.stop()
    this.#queues.delete(peer)
    this.#send(this.#wants.onDisconnect(peer, performance.now()))
  }

  /** Reads the messages of a peer. Each stream carries one direction: responses use a stream of our own. */
  async #serve(stream: ByteStream, peer: PeerId): Promise<void> {
    using lease = this.#buffered.lease(peer, (reason) => stream.abort(reason))
    try {
      const messages = readFrames(stream, MAX_MESSAGE_SIZE, (bytes) => lease.resize(bytes))
      for await (const message of messages) this.#receive(decodeMessage(message), peer)
      await stream.close()
    } catch (err) {
      this.#log.debug(`the stream from ${peer} failed: ${messageOf(err)}`)
      stream.abort(toError(err))
    }
  }

  #receive({ wants, full, presences, blocks }: ReceivedMessage, peer: PeerId): void {
    // Without wants, all blocks are unsolicited and need not be hashed.
    for (const bytes of blocks) if (this.#wants.size > 0) this.#receiveBlock(bytes, peer)
    for (const { cid, isThere } of presences) {
      this.#send(this.#wants.onPresence(peer, blockIdOf(cid), isThere, performance.now()))
    }
    if ((wants.length === 0 && !full) || !this.#peers.has(peer)) return
    this.#requesters.add(peer)
    this.#queueOf(peer).receiveWants(wants, full)
  }

  #receiveBlock(view: Uint8Array, from: PeerId): void {
    const { id, cid } = hashBlock(view)
    const waiting = this.#pending.get(id)
    if (waiting === undefined) return
    this.#pending.delete(id)
    this.#send(this.#wants.remove(id, from))
    try {
      // The bytes are copied, so that a buffered block does not keep the whole message in memory.
      waiting.arrival.resolve({ block: decodeBlock({ id, cid, bytes: new Uint8Array(view) }), from })
    } catch (err) {
      waiting.arrival.reject(err)
    }
  }
}

/** Discards the input of a stream that this peer opened. No input is expected there, and it must not accumulate. */
async function discard(stream: ByteStream): Promise<void> {
  try {
    for await (const _ of stream);
  } catch {
    // The next write reports the failure.
  }
}

function dialectOf(protocol: string): Dialect {
  return {
    presences: protocol === '/ipfs/bitswap/1.2.0',
    prefixes: protocol === '/ipfs/bitswap/1.2.0' || protocol === '/ipfs/bitswap/1.1.0'
  }
}
