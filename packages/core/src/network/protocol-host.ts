import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { AddressListener } from '@ipfs-cluster/runtime'
import { lazyTls } from '@ipfs-cluster/p2p/encryption'
import { BoundedDatastore, withAddressRace } from '@ipfs-cluster/p2p/libp2p'
import { libp2pByteStream } from '@ipfs-cluster/p2p'
import { createYamux } from '@ipfs-cluster/p2p/muxer'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { limitMultiaddrValues } from '@ipfs-cluster/p2p/multiaddr'
import { identify } from '@libp2p/identify'
import type { Identify } from '@libp2p/identify'
import type { Connection, Libp2p, PrivateKey, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { ping } from '@libp2p/ping'
import type { Ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import {
  DEFAULT_AGENT_VERSION,
  INBOUND_PER_SECOND_AND_HOST,
  MAX_CLIENT_STREAMS,
  MAX_PENDING_INBOUND
} from './defaults.ts'
import type { ProtocolHost, ProtocolHostInit } from './interface.ts'
import { servableAddresses } from './addresses/listen-addresses.ts'
import { listening } from './listening.ts'
import type { Listening } from './listening.ts'
import { startHost } from './start-host.ts'
import { webSocketTransport } from './web-socket.ts'

interface ProtocolServices {
  [name: string]: unknown
  identify: Identify
  listening: Listening
  ping: Ping
}

/** A libp2p host for inbound connections only, without routing, pubsub and private network. */
export class Libp2pProtocolHost implements ProtocolHost {
  readonly peerId: PeerId
  readonly #init: ProtocolHostInit
  #libp2p: Libp2p<ProtocolServices> | undefined
  #listener: AddressListener | undefined

  constructor(init: ProtocolHostInit) {
    this.#init = init
    this.peerId = peerIdFromPrivateKey(init.privateKey).toString()
  }

  addresses(): Multiaddr[] {
    return this.#libp2p?.getMultiaddrs().map(String) ?? []
  }

  async start(): Promise<void> {
    if (this.#libp2p !== undefined) return
    const { listenMultiaddress, privateKey, log } = this.#init
    const addresses = servableAddresses(listenMultiaddress, log)
    const libp2p = await createHost(addresses, privateKey)
    this.#listener = await startHost(libp2p, addresses, log)
    this.#libp2p = libp2p
  }

  async stop(): Promise<void> {
    const libp2p = this.#libp2p
    this.#libp2p = undefined
    await this.#listener?.stop()
    await libp2p?.stop()
  }

  async handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>> {
    const libp2p = this.#libp2p
    if (libp2p === undefined) throw new ClusterError('ERR_NOT_RUNNING', 'the libp2p host is not running')
    const take = (stream: Stream, { remotePeer }: Connection): void =>
      handler(libp2pByteStream(stream), remotePeer.toString())
    await libp2p.handle(protocol, take, { maxInboundStreams: MAX_CLIENT_STREAMS })
    return () => libp2p.unhandle(protocol)
  }
}

/** @param listen - addresses on which the host will listen later, through its `listening` service */
async function createHost(listen: readonly Multiaddr[], privateKey: PrivateKey): Promise<Libp2p<ProtocolServices>> {
  limitMultiaddrValues()
  return createLibp2p<ProtocolServices>({
    privateKey,
    start: false,
    datastore: new BoundedDatastore(),
    nodeInfo: { userAgent: DEFAULT_AGENT_VERSION },
    transports: [withAddressRace(tcp()), await webSocketTransport(listen)],
    connectionEncrypters: [noise(), lazyTls()],
    // Clients open streams as soon as they are connected, possibly before we have set up the connection.
    streamMuxers: [createYamux({ maxInboundStreams: MAX_CLIENT_STREAMS, maxEarlyStreams: MAX_CLIENT_STREAMS })],
    connectionManager: {
      inboundConnectionThreshold: INBOUND_PER_SECOND_AND_HOST,
      maxIncomingPendingConnections: MAX_PENDING_INBOUND
    },
    connectionMonitor: { enabled: false },
    services: { identify: identify(), listening: listening(), ping: ping() }
  })
}
