import type { PeerId } from '@ipfs-cluster/api'
import { backoff, Quota, toError } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { ProtobufWriter } from '@ipfs-cluster/p2p/protobuf'
import { frame, libp2pByteStream, readFrames } from '@ipfs-cluster/p2p'
import { gossipsub } from '@libp2p/gossipsub'
import type { GossipSubComponents, GossipsubOpts } from '@libp2p/gossipsub'
import type {
  Connection,
  Libp2pEvents,
  PeerId as Libp2pPeerId,
  Stream,
  StreamHandler,
  StreamHandlerOptions,
  Topology,
  TypedEventTarget
} from '@libp2p/interface'
import { MAX_MESSAGE_BYTES } from './gossip-options.ts'
import type { ValidatingGossipSub } from './gossip-options.ts'

/** Components of libp2p that gossipsub and its streams use. */
export type GossipStreamsComponents = GossipSubComponents & { events: TypedEventTarget<Libp2pEvents> }

/** Milliseconds before an outbound stream is opened again. A peer may reset each one. */
const REOPEN_BACKOFF = { initial: 100, max: 60_000 }

/** Limits for the bytes of incomplete messages from untrusted peers. */
const UNTRUSTED_BYTES = { perPeer: 2 * MAX_MESSAGE_BYTES, total: 4 * MAX_MESSAGE_BYTES }

/** Options of {@link reconnectingGossipsub}. */
export interface GossipStreamsInit {
  /** Called when a lost outbound stream is replaced: the peer may have missed messages. */
  onReopened: (peer: PeerId) => void
  isTrusted: (peer: PeerId) => boolean
  log: Logger
}

/** The outbound stream to a connected peer. */
interface Outbound {
  stream: Stream | undefined
  /** True while a stream is being opened. */
  isOpening?: boolean
  /** An open stream that gossipsub has not taken yet. */
  ready?: Stream | undefined
  /** The number of streams that were lost or could not be opened since the last connection closed. */
  failures: number
  timer: NodeJS.Timeout | undefined
}

/**
 * Gossipsub that survives the loss of one of several connections to a peer. The library keeps one stream per peer and
 * direction: it never replaces a lost outbound stream, and forgets the peer when its inbound stream breaks
 * (docs/upstream/README.md).
 *
 * The library also waits for each new stream, and for each dial of a peer exchange, before it does other work. Both
 * therefore run in the background here, so that a peer that does not respond delays no other.
 */
export function reconnectingGossipsub(
  options: Partial<GossipsubOpts>,
  init: GossipStreamsInit
): (components: GossipStreamsComponents) => ValidatingGossipSub {
  return (components) => new GossipStreams(components, options, init).gossip
}

/** Stands between gossipsub and libp2p's registrar, through which gossipsub gets all connections and streams. */
class GossipStreams {
  readonly gossip: ValidatingGossipSub
  readonly #components: GossipStreamsComponents
  readonly #onReopened: (peer: PeerId) => void
  readonly #outbound = new Map<PeerId, Outbound>()
  /** Connections to peers of this implementation, according to identify. */
  readonly #ours = new WeakSet<Connection>()
  readonly #buffered: Quota
  #topology: Topology | undefined

  constructor(
    components: GossipStreamsComponents,
    options: Partial<GossipsubOpts>,
    { onReopened, ...init }: GossipStreamsInit
  ) {
    this.#buffered = new Quota({ name: 'bytes of pubsub messages', ...UNTRUSTED_BYTES, ...init })
    this.#components = components
    this.#onReopened = onReopened
    const { registrar, events, connectionManager } = components
    const intercepting = {
      // The registrar reports a new connection itself.
      getTopologies: () => [],
      unhandle: registrar.unhandle.bind(registrar),
      unregister: registrar.unregister.bind(registrar),
      handle: (protocol: string, handler: StreamHandler, limits?: StreamHandlerOptions) =>
        registrar.handle(protocol, (stream, connection) => this.#accept(stream, connection, handler), limits),
      register: (protocol: string, topology: Topology) => {
        this.#topology = topology
        // `onDisconnect` is omitted, because the registrar calls it late, possibly after the next connection has
        // opened.
        return registrar.register(protocol, { onConnect: (peer) => this.#connect(peer) })
      }
    }
    const dialing = {
      getConnections: connectionManager.getConnections.bind(connectionManager),
      openConnection: async (peer: Libp2pPeerId) => void connectionManager.openConnection(peer).catch(() => {})
    }
    const wrapped = Object.create(components, {
      registrar: { value: intercepting },
      connectionManager: { value: dialing }
    }) as GossipSubComponents
    this.gossip = gossipsub(options)(wrapped) as ValidatingGossipSub
    events.addEventListener('peer:identify', ({ detail: { connection, protocols } }) => {
      if (protocols.some((protocol) => protocol.startsWith('/ipfscluster-ts/'))) this.#ours.add(connection)
    })
    events.addEventListener('peer:update', ({ detail: { peer, previous } }) => {
      const protocol = this.#outbound.get(peer.id.toString())?.stream?.protocol ?? ''
      if (previous?.protocols.includes(protocol) === true && !peer.protocols.includes(protocol)) this.#remove(peer.id)
    })
    events.addEventListener('connection:close', ({ detail }) => this.#onClose(detail.remotePeer))
  }

  /** Makes gossipsub open an outbound stream, unless it has one. */
  #connect(peer: Libp2pPeerId): void {
    const connection = this.#newestConnection(peer)
    if (connection !== undefined) void this.#topology?.onConnect?.(peer, this.#intercept(connection))
  }

  #accept(stream: Stream, connection: Connection, handler: StreamHandler): void {
    if (connection.status !== 'open') return
    void handler(withoutErrors(stream, connection.remotePeer.toString(), this.#buffered), this.#intercept(connection))
    // A Go peer forgets our subscriptions whenever it replaces its outbound stream.
    if (!this.#ours.has(connection)) this.#sendState(connection.remotePeer.toString())
  }

  #onClose(peer: Libp2pPeerId): void {
    const outbound = this.#outbound.get(peer.toString())
    if (outbound === undefined) return
    if (this.#newestConnection(peer) !== undefined) {
      outbound.failures = 0
      if (outbound.stream === undefined) this.#reopenLater(peer, outbound)
    } else {
      this.#remove(peer)
    }
  }

  /** Removes a peer that has disconnected or has withdrawn the protocol. */
  #remove(peer: Libp2pPeerId): void {
    const outbound = this.#outbound.get(peer.toString())
    clearTimeout(outbound?.timer)
    this.#outbound.delete(peer.toString())
    outbound?.ready?.abort(new Error('the peer was removed'))
    void this.#topology?.onDisconnect?.(peer)
  }

  /** Returns a stand-in for a connection, with only the members that gossipsub uses. */
  #intercept({ remotePeer, remoteAddr, direction, status }: Connection): Connection {
    const outbound = this.#outbound.get(remotePeer.toString()) ?? { stream: undefined, failures: 0, timer: undefined }
    this.#outbound.set(remotePeer.toString(), outbound)
    const newStream: Connection['newStream'] = async (...args) => this.#take(remotePeer, outbound, args)
    return { remotePeer, remoteAddr, direction, status, newStream } as Connection
  }

  /** Returns the stream that is ready. Without one, it throws, and gossipsub is called again once one is open. */
  #take(peer: Libp2pPeerId, outbound: Outbound, args: Parameters<Connection['newStream']>): Stream {
    const { ready } = outbound
    if (ready === undefined) {
      if (outbound.isOpening !== true) void this.#open(peer, outbound, args)
      throw new Error('the stream is not open yet')
    }
    outbound.ready = undefined
    outbound.stream = ready
    // The call is deferred, because gossipsub has not stored the stream yet.
    if (outbound.timer !== undefined) setImmediate(() => this.#afterReopen(peer.toString()))
    return ready
  }

  async #open(peer: Libp2pPeerId, outbound: Outbound, args: Parameters<Connection['newStream']>): Promise<void> {
    outbound.isOpening = true
    try {
      const stream = await this.#newestConnection(peer)?.newStream(...args)
      if (stream?.status !== 'open') throw new Error('the connection has closed')
      if (this.#outbound.get(peer.toString()) !== outbound) return stream.abort(new Error('the peer was removed'))
      outbound.ready = stream
      stream.addEventListener('close', () => {
        if (outbound.stream === stream || outbound.ready === stream) this.#reopenLater(peer, outbound)
      })
      this.#connect(peer)
    } catch (err) {
      if (toError(err).name !== 'UnsupportedProtocolError') this.#reopenLater(peer, outbound)
    } finally {
      outbound.isOpening = false
    }
  }

  #reopenLater(peer: Libp2pPeerId, outbound: Outbound): void {
    outbound.stream = undefined
    outbound.ready = undefined
    clearTimeout(outbound.timer)
    if (this.#outbound.get(peer.toString()) !== outbound) return
    outbound.failures++
    const delay = backoff(outbound.failures, REOPEN_BACKOFF, Math.random())
    outbound.timer = setTimeout(() => this.#connect(peer), delay).unref()
  }

  #afterReopen(peer: PeerId): void {
    this.#sendState(peer)
    this.#onReopened(peer)
  }

  /**
   * Repeats our subscriptions, and a GRAFT for each mesh that includes the peer (`RPC` of the pubsub specification).
   */
  #sendState(peer: PeerId): void {
    const stream = this.#outbound.get(peer)?.stream
    if (stream?.writeStatus !== 'writable') return
    try {
      const rpc = new ProtobufWriter()
      const control = new ProtobufWriter()
      for (const topic of this.gossip.getTopics()) {
        rpc.bytes(1, new ProtobufWriter().uint64(1, 1).string(2, topic).finish())
        const isInMesh = this.gossip.getMeshPeers(topic).includes(peer)
        if (isInMesh) control.bytes(3, new ProtobufWriter().string(1, topic).finish())
      }
      if (rpc.length > 0) stream.send(frame(rpc.bytes(3, control.finish()).finish()))
    } catch (err) {
      stream.abort(toError(err))
    }
  }

  #newestConnection(peer: Libp2pPeerId): Connection | undefined {
    const connections = this.#components.connectionManager.getConnections(peer)
    return connections.findLast(({ status, limits }) => status === 'open' && limits === undefined)
  }
}

/**
 * Returns a stand-in for an inbound stream, with only the members that gossipsub uses. If the stream breaks, the
 * stand-in stops yielding instead of failing.
 */
function withoutErrors(stream: Stream, peer: PeerId, quota: Quota): Stream {
  async function* read(): AsyncGenerator<unknown> {
    let hasEnded = false
    try {
      using lease = quota.lease(peer, (reason) => stream.abort(reason))
      const messages = readFrames(libp2pByteStream(stream), MAX_MESSAGE_BYTES, (bytes) => lease.resize(bytes))
      // Each message is copied, so that a message that gossipsub caches keeps no others in memory.
      for await (const message of messages) yield frame(message)
      hasEnded = true
    } catch (err) {
      stream.abort(toError(err))
      // The reader never ends, because an end within a message would be an error too. The pending reader is garbage
      // collected.
      await new Promise(() => {})
    } finally {
      // The peer opens another stream after a reset.
      if (!hasEnded) stream.abort(new Error('malformed or oversized pubsub message'))
    }
  }
  const members = { [Symbol.asyncIterator]: read, close: stream.close.bind(stream), abort: stream.abort.bind(stream) }
  return members as unknown as Stream
}
