import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { toError } from '@ipfs-cluster/runtime'
import type { AbortOptions, Startable } from '@ipfs-cluster/runtime'
import type { Connection, Libp2p, PeerId as Libp2pPeerId, Stream } from '@libp2p/interface'
import type { ByteStream } from './byte-stream.ts'
import { libp2pByteStream } from './libp2p-byte-stream.ts'

/** A network that can report the connected peers of a protocol. */
export interface ProtocolNetwork {
  /** Serves a protocol. Start the result after the network. */
  protocolPeers(init: ProtocolPeersInit): ProtocolPeers
}

/** Connected peers that support a protocol, according to identify or because they have used it already. Never dials. */
export interface ProtocolPeers extends Startable {
  start(): Promise<void>
  stop(): Promise<void>
  has(peer: PeerId): boolean
  /** Peers in the order of their connection. */
  all(): PeerId[]
  /**
   * Opens a stream over the newest connection.
   *
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if the peer is not connected
   */
  open(peer: PeerId, options: AbortOptions): Promise<{ stream: ByteStream; protocol: string }>
}

/** Options of {@link ProtocolPeers}. */
export interface ProtocolPeersInit {
  /** Protocol IDs, the preferred version first. */
  protocols: readonly string[]
  /** Inbound streams per peer. */
  maxStreams: number
  /** Handles an inbound stream. Must not throw. */
  onStream(stream: ByteStream, peer: PeerId, protocol: string): void
  /** Called when a peer that supports the protocol is connected, possibly more than once. */
  onConnect(peer: PeerId): void
  /**
   * Called before `onConnect` when a peer that stays connected has opened or lost a connection. Streams that were opened
   * before may lead to a process that has died.
   */
  onConnectionChange(peer: PeerId): void
  onDisconnect(peer: PeerId): void
}

interface ConnectedPeer {
  readonly id: Libp2pPeerId
  /** The newest connection to the peer when its support of the protocol was last confirmed. */
  readonly connection: Connection | undefined
}

/**
 * Adapts a libp2p host.
 *
 * @param host - its `libp2p` is first read when a protocol starts
 */
export function protocolNetwork(host: { readonly libp2p: Libp2p }): ProtocolNetwork {
  return { protocolPeers: (init) => new Libp2pProtocolPeers(host, init) }
}

class Libp2pProtocolPeers implements ProtocolPeers {
  readonly #host: { readonly libp2p: Libp2p }
  readonly #init: ProtocolPeersInit
  readonly #peers = new Map<PeerId, ConnectedPeer>()
  readonly #onClose = ({ detail }: CustomEvent<Connection>): void => this.#onConnectionLost(detail)
  #topologies: string[] = []

  constructor(host: { readonly libp2p: Libp2p }, init: ProtocolPeersInit) {
    this.#host = host
    this.#init = init
  }

  has(peer: PeerId): boolean {
    return this.#peers.has(peer)
  }

  all(): PeerId[] {
    return [...this.#peers.keys()]
  }

  async start(): Promise<void> {
    if (this.#topologies.length > 0) return
    const { protocols, maxStreams } = this.#init
    const { libp2p } = this.#host
    const topology = { onConnect: (peer: Libp2pPeerId) => this.#add(peer) }
    libp2p.addEventListener('connection:close', this.#onClose)
    this.#topologies = await Promise.all(protocols.map((protocol) => libp2p.register(protocol, topology)))
    await libp2p.handle([...protocols], (stream, connection) => this.#accept(stream, connection), {
      maxInboundStreams: maxStreams
    })
    await Promise.all(libp2p.getPeers().map((peer) => this.#addIfSupported(peer)))
  }

  async stop(): Promise<void> {
    const topologies = this.#topologies.splice(0)
    if (topologies.length === 0) return
    const { libp2p } = this.#host
    for (const id of topologies) libp2p.unregister(id)
    libp2p.removeEventListener('connection:close', this.#onClose)
    for (const peer of this.#peers.keys()) this.#init.onDisconnect(peer)
    this.#peers.clear()
    await libp2p.unhandle([...this.#init.protocols])
  }

  async open(peer: PeerId, options: AbortOptions): Promise<{ stream: ByteStream; protocol: string }> {
    const id = this.#peers.get(peer)?.id
    const connection = id === undefined ? undefined : this.#newestConnection(id)
    if (connection === undefined) throw new ClusterError('ERR_PEER_UNREACHABLE', `there is no connection to ${peer}`)
    const stream = await connection.newStream([...this.#init.protocols], options)
    return { stream: libp2pByteStream(stream), protocol: stream.protocol }
  }

  #accept(stream: Stream, { remotePeer, status }: Connection): void {
    const bytes = libp2pByteStream(stream)
    const peer = remotePeer.toString()
    if (this.#topologies.length === 0 || status !== 'open') {
      bytes.abort(new Error('this peer does not accept the stream'))
      return
    }
    if (this.#peers.get(peer)?.connection !== this.#newestConnection(remotePeer)) this.#add(remotePeer)
    this.#init.onStream(bytes, peer, stream.protocol)
  }

  /** Peers that connected before the start have been identified already. */
  async #addIfSupported(peer: Libp2pPeerId): Promise<void> {
    try {
      const { protocols } = await this.#host.libp2p.peerStore.get(peer)
      if (this.#init.protocols.some((protocol) => protocols.includes(protocol))) this.#add(peer)
    } catch (err) {
      // NotFoundError means that identify has not completed for this peer yet.
      if (toError(err).name !== 'NotFoundError') throw err
    }
  }

  #add(id: Libp2pPeerId): void {
    const connection = this.#newestConnection(id)
    if (this.#topologies.length > 0 && connection !== undefined) this.#update({ id, connection })
  }

  #onConnectionLost({ remotePeer: id, limits }: Connection): void {
    const peer = id.toString()
    if (limits !== undefined || !this.#peers.has(peer)) return
    if (this.#newestConnection(id) === undefined) {
      this.#peers.delete(peer)
      this.#init.onDisconnect(peer)
    } else {
      // The process on the remaining connection may not serve the protocol yet, so its identify counts as a change too.
      this.#update({ id, connection: undefined })
    }
  }

  #update(next: ConnectedPeer): void {
    const peer = next.id.toString()
    const known = this.#peers.get(peer)
    this.#peers.set(peer, next)
    const isSame = next.connection !== undefined && next.connection === known?.connection
    if (known !== undefined && !isSame) this.#init.onConnectionChange(peer)
    this.#init.onConnect(peer)
  }

  /** Skips relayed connections, whose limits are too low for blocks. */
  #newestConnection(peer: Libp2pPeerId): Connection | undefined {
    const connections = this.#host.libp2p.getConnections(peer)
    return connections.findLast(({ status, limits }) => status === 'open' && limits === undefined)
  }
}
