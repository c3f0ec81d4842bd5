import { withWebSocketErrors, withAddressRace } from '@ipfs-cluster/p2p/libp2p'
import { libp2pByteStream } from '@ipfs-cluster/p2p'
import { createYamux } from '@ipfs-cluster/p2p/muxer'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { limitMultiaddrValues } from '@ipfs-cluster/p2p/multiaddr'
import type { Connection, Libp2p } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { webSockets } from '@libp2p/websockets'
import type { DNS } from '@multiformats/dns'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { dialFailed, streamFailed } from './failure.ts'
import { RecordingProtector } from './recording-protector.ts'
import type { PeerTarget } from './target.ts'

/** The protocol of go-libp2p-http: HTTP/1.1 with one request per stream. */
const LIBP2P_HTTP = '/libp2p-http'

/** Maximum number of concurrent requests. Each request is a stream on the same connection. */
const MAX_STREAMS = 4096

/** Options of a {@link PeerDialer}. */
export interface PeerDialerInit {
  readonly target: PeerTarget
  /** Secret of the private network, 32 bytes; absent if the peer is not in one. */
  readonly secret?: Uint8Array | undefined
  /** Resolver of `/dnsaddr` names. @default the name servers of the system */
  readonly dns?: DNS | undefined
}

/** A libp2p host that opens streams to one peer, and does not listen. */
export class PeerDialer {
  readonly #libp2p: Libp2p
  readonly #init: PeerDialerInit
  readonly #protector: RecordingProtector
  #connection: Connection | undefined

  private constructor(libp2p: Libp2p, init: PeerDialerInit, protector: RecordingProtector) {
    this.#libp2p = libp2p
    this.#init = init
    this.#protector = protector
  }

  static async start(init: PeerDialerInit): Promise<PeerDialer> {
    const protector = new RecordingProtector(init.secret)
    limitMultiaddrValues()
    const libp2p = await createLibp2p({
      addresses: { listen: [] },
      transports: [withAddressRace(tcp()), withWebSocketErrors(webSockets())],
      connectionProtector: () => protector,
      ...(init.dns !== undefined && { dns: init.dns }),
      connectionEncrypters: [noise()],
      streamMuxers: [createYamux({ maxOutboundStreams: MAX_STREAMS })],
      connectionMonitor: { enabled: false }
    })
    return new PeerDialer(libp2p, init, protector)
  }

  async stop(): Promise<void> {
    await this.#libp2p.stop()
  }

  /**
   * Opens a stream for one request.
   *
   * @returns the stream, and the ID of the remote peer
   * @throws TransportError if the connection or the stream cannot be opened
   */
  async open(signal: AbortSignal | undefined): Promise<{ stream: ByteStream; peer: string }> {
    const connection = await this.#connect(signal)
    try {
      const options = { maxOutboundStreams: MAX_STREAMS, ...(signal !== undefined && { signal }) }
      const stream = libp2pByteStream(await connection.newStream(LIBP2P_HTTP, options))
      return { stream, peer: connection.remotePeer.toString() }
    } catch (error) {
      throw streamFailed(error, LIBP2P_HTTP)
    }
  }

  async #connect(signal: AbortSignal | undefined): Promise<Connection> {
    if (this.#connection?.status === 'open') return this.#connection
    const { address } = this.#init.target
    this.#protector.hasConnected = false
    try {
      this.#connection = await this.#libp2p.dial(multiaddr(address), signal === undefined ? {} : { signal })
      return this.#connection
    } catch (error) {
      throw dialFailed(error, {
        ...this.#init.target,
        hasConnected: this.#protector.hasConnected,
        hasSecret: this.#init.secret !== undefined
      })
    }
  }
}
