import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Connection, Libp2p, PrivateKey } from '@libp2p/interface'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { blockIdOf, DELTAS_PROTOCOL } from '@ipfs-cluster/merkle-crdt'
import type { BlockId } from '@ipfs-cluster/merkle-crdt'
import { nullLogger } from '@ipfs-cluster/runtime'
import { libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import { BITSWAP_PROTOCOLS, MAX_MESSAGE_SIZE } from '../../../packages/lib/merkle-crdt/src/exchange/bitswap/defaults.ts'
import { decodeMessage } from '../../../packages/lib/merkle-crdt/src/exchange/bitswap/message.ts'
import { PeerQueue } from '../../../packages/lib/merkle-crdt/src/exchange/bitswap/peer-queue.ts'
import { DeltaServer } from '../../../packages/lib/merkle-crdt/src/exchange/server.ts'
import { Subscribers } from '../../../packages/lib/merkle-crdt/src/exchange/subscribers.ts'
import type { ByteStream } from '../../../packages/core/src/network/index.ts'
import { MapBlocks } from '../../merkle-crdt/support.ts'
import { until } from '../../until.ts'
import { hostOf, Port, REACTION_TIME, sleep } from './port.ts'
import type { Target } from './port.ts'

/** What happens to a stream after the last byte. */
export type Ending = 'closeWrite' | 'abort' | 'close' | 'leave'

/** Milliseconds to wait for a mandatory response; enough for a busy machine. */
const RESPONSE_TIMEOUT = 30_000

const MESHSUB = '/meshsub/1.1.0'
const [BITSWAP] = BITSWAP_PROTOCOLS

/**
 * A peer that knows the cluster secret and sends arbitrary messages, but also serves blocks as any member does. It uses
 * one stream at a time, because the target limits the concurrent streams of a peer.
 */
export class HostilePeer {
  readonly target: Target
  readonly privateKey: PrivateKey
  readonly host: Libp2p
  readonly port: Port
  /** Blocks that it serves. Also records the requests. */
  readonly blocks: MapBlocks
  /** Peers that it pushes unsolicited blocks to. */
  readonly subscribers = new Subscribers()
  /** Blocks for which the target sent DONT_HAVE. */
  readonly dontHaves = new Set<BlockId>()
  /** Response to every request on the deltas protocol. If absent, requests are served normally. */
  response: Uint8Array | undefined
  /** Protocols of the streams that the target has opened. */
  readonly openedProtocols: string[] = []
  /** True once a connection to the target has closed. */
  wasDisconnected = false
  #left: ByteStream | undefined
  #mesh: ByteStream | undefined

  private constructor(target: Target, privateKey: PrivateKey, host: Libp2p, blocks: MapBlocks) {
    this.blocks = blocks
    this.target = target
    this.privateKey = privateKey
    this.host = host
    this.port = new Port(target)
    host.addEventListener('peer:disconnect', () => (this.wasDisconnected = true))
  }

  /** @param blocks - shared by concurrent attackers, as the target may request a block from any of them */
  static async create(target: Target, blocks: MapBlocks = new MapBlocks()): Promise<HostilePeer> {
    const privateKey = await generateKeyPair('Ed25519')
    const host = await hostOf(target, privateKey, yamux({ maxInboundStreams: 10_000, maxOutboundStreams: 10_000 }))
    const peer = new HostilePeer(target, privateKey, host, blocks)
    await peer.#offer()
    return peer
  }

  get id(): string {
    return this.host.peerId.toString()
  }

  /** Returns the connection to the target. Reconnects if it was closed. */
  async connection(): Promise<Connection> {
    return this.host.dial(multiaddr(this.target.address), { signal: AbortSignal.timeout(10_000) })
  }

  /** Sends bytes on a new stream, and waits until the target has had time to react. */
  async send(protocol: string, bytes: Uint8Array, ending: Ending): Promise<void> {
    this.#leave(protocol)
    // The target may refuse or reset the stream.
    const stream = await this.#open(protocol).catch(() => undefined)
    if (stream === undefined) return
    try {
      const signal = AbortSignal.timeout(1000)
      await stream.write(bytes, { signal })
      if (ending === 'closeWrite') await stream.closeWrite({ signal })
      await Promise.race([discard(stream), sleep(REACTION_TIME)])
    } catch {
      // See above.
    } finally {
      if (ending === 'leave') this.#left = stream
      else if (ending === 'close') void stream.close()
      else stream.abort(new Error('gone'))
    }
  }

  /**
   * Sends a request.
   *
   * @returns the response, up to about `length` bytes
   * @throws Error if the target neither sends that many bytes nor closes the stream
   */
  async request(protocol: string, request: Uint8Array, length: number = Infinity): Promise<Buffer> {
    this.#leave(protocol)
    const stream = await this.#open(protocol)
    const timer = setTimeout(() => stream.abort(new Error(`no answer on ${protocol}`)), RESPONSE_TIMEOUT)
    let answer = Buffer.alloc(0)
    try {
      await stream.write(request)
      for await (const chunk of stream) {
        answer = Buffer.concat([answer, chunk])
        if (answer.length >= length) break
      }
    } finally {
      clearTimeout(timer)
      stream.abort(new Error('asked'))
    }
    return answer
  }

  /** Sends a pubsub message. All messages use the same stream. */
  async publish(message: Uint8Array): Promise<void> {
    if (this.#mesh === undefined || this.#mesh.broken.aborted) {
      this.#mesh = await this.#open(MESHSUB)
      void discard(this.#mesh)
    }
    await this.#mesh.write(message, { signal: AbortSignal.timeout(RESPONSE_TIMEOUT) })
  }

  /** Reconnects, so that the target sends its requests again, and responds to them with these bytes. */
  async respondWith(bytes: Uint8Array): Promise<void> {
    this.response = bytes
    const asked = this.#timesAsked()
    // The target may close the connection at the same time.
    const ignore = (): void => {}
    await this.connection()
      .then((connection) => connection.close())
      .catch(ignore)
    await until('the target sends a request', async () => {
      await this.connection().catch(ignore)
      return this.#timesAsked() > asked
    })
    await sleep(REACTION_TIME)
  }

  async stop(): Promise<void> {
    await Promise.all([this.port.stop(), this.host.stop()])
  }

  #timesAsked(): number {
    return this.openedProtocols.filter((protocol) => protocol === DELTAS_PROTOCOL).length
  }

  /** Closes the stream left open, which counts towards the limit. The target keeps only the newest pubsub stream. */
  #leave(protocol: string): void {
    this.#left?.abort(new Error('left'))
    this.#left = undefined
    if (protocol === MESHSUB) this.#mesh = undefined
  }

  async #open(protocol: string): Promise<ByteStream> {
    const connection = await this.connection()
    const options = { signal: AbortSignal.timeout(5000), maxOutboundStreams: 10_000 }
    try {
      return libp2pByteStream(await connection.newStream(protocol, options))
    } catch {
      // The connection may still look open although the target has closed it: reconnect.
      connection.abort(new Error('stale connection'))
      return libp2pByteStream(await (await this.connection()).newStream(protocol, options))
    }
  }

  /** Registers the protocols of a cluster peer, without which the target would not open streams. */
  async #offer(): Promise<void> {
    const { blocks, subscribers } = this
    const queue = new PeerQueue({
      open: async () => ({ bytes: await this.#open(BITSWAP), dialect: { presences: true, prefixes: true } }),
      blocks,
      log: nullLogger.forComponent('hostile')
    })
    const server = new DeltaServer({
      ...{ blocks, subscribers, heads: () => [], isTrusted: () => true },
      log: nullLogger.forComponent('hostile')
    })
    const handlers: Record<string, (stream: ByteStream) => Promise<void>> = {
      [MESHSUB]: discard,
      '/ipfs/lan/kad/1.0.0': discard,
      [BITSWAP]: (stream) => this.#serve(stream, queue),
      [DELTAS_PROTOCOL]: async (stream) => {
        if (this.response === undefined) await server.serve(stream, 'the target')
        else await stream.write(this.response).catch(() => {})
      }
    }
    for (const [protocol, handle] of Object.entries(handlers)) {
      await this.host.handle(
        protocol,
        (stream) => {
          this.openedProtocols.push(protocol)
          void handle(libp2pByteStream(stream))
        },
        { maxInboundStreams: 10_000 }
      )
    }
  }

  async #serve(stream: ByteStream, queue: PeerQueue): Promise<void> {
    try {
      for await (const message of readFrames(stream, MAX_MESSAGE_SIZE)) {
        const { wants, full, presences } = decodeMessage(message)
        for (const { cid, isThere } of presences) if (!isThere) this.dontHaves.add(blockIdOf(cid))
        queue.receiveWants(wants, full)
      }
    } catch {
      // The target may reset its streams.
    }
  }
}

async function discard(stream: ByteStream): Promise<void> {
  try {
    for await (const _ of stream);
  } catch {
    // The target may reset its stream.
  }
}
