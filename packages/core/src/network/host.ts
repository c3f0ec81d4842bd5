import { totalmem } from 'node:os'
import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { lazyTls } from '@ipfs-cluster/p2p/encryption'
import {
  BoundedDatastore,
  ownAddresses,
  RelayReservation,
  staleConnections,
  withAddressRace
} from '@ipfs-cluster/p2p/libp2p'
import { limitMultiaddrValues } from '@ipfs-cluster/p2p/multiaddr'
import { circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import { identify, identifyPush } from '@libp2p/identify'
import type { ConnectionProtector, Libp2p, Metrics, PrivateKey } from '@libp2p/interface'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { Libp2pOptions, ServiceFactoryMap } from 'libp2p'
import { announceFilter } from './addresses/announce-filter.ts'
import { BandwidthMetrics } from './bandwidth/bandwidth-metrics.ts'
import type { BandwidthCounter } from './bandwidth/bandwidth.ts'
import {
  DEFAULT_AGENT_VERSION,
  DEFAULT_DIAL_TIMEOUT,
  DEFAULT_WATERMARKS,
  INBOUND_PER_SECOND_AND_HOST,
  MAX_DHT_STREAMS,
  MAX_PENDING_INBOUND,
  MAX_STREAMS
} from './defaults.ts'
import { coalescingYamux, DHT_PROTOCOL } from '@ipfs-cluster/p2p/muxer'
import type { NetworkInit } from './interface.ts'
import { libp2pLogger } from './libp2p-logger.ts'
import { listening } from './listening.ts'
import { withoutUnusableRelays } from './nat/addresses.ts'
import { MAX_RESERVATIONS, MEMBER_RELAY_LIMITS } from './nat/defaults.ts'
import type { NatComponents } from './nat/interface.ts'
import { NatTraversal } from './nat/nat-traversal.ts'
import { noSecret } from './no-secret.ts'
import { gossipOptions } from './pubsub/gossip-options.ts'
import { reconnectingGossipsub } from './pubsub/gossip-streams.ts'
import type { HostServices } from './services.ts'
import { signingKey } from './signing-key.ts'
import { trustsAll } from './trust.ts'
import { limitUntrusted } from './limits/untrusted-limits.ts'
import { webSocketTransport } from './web-socket.ts'

/** Components of a host. */
export interface HostComponents {
  privateKey: PrivateKey
  /** If undefined, any peer may connect. */
  protector: ConnectionProtector | undefined
  log: Logger
  bandwidth: BandwidthCounter
  metrics?: Metrics | undefined
  isTrusted: (peer: PeerId) => boolean
  /** True if this peer is subscribed to the pubsub topic. */
  isSubscribed: (topic: string) => boolean
  /** Called when the pubsub stream to a peer was replaced. */
  onPubsubReopened: (peer: PeerId) => void
}

/** Connections per MiB of memory that connections may use, as in the Go release. */
const CONNECTIONS_PER_MIB = 1
const MIB = 1024 * 1024

/**
 * Creates a libp2p host that is compatible with Go peers of v1.1.6
 * (docs/dev/spec/wire.md#13-transports-security-muxer). It does not listen yet.
 *
 * @param listen - addresses on which the host will listen later, through its `listening` service
 */
export async function createHost(
  init: NetworkInit,
  listen: readonly Multiaddr[],
  components: HostComponents
): Promise<Libp2p<HostServices>> {
  const { privateKey, protector = noSecret, bandwidth, metrics, isTrusted, log } = components
  limitMultiaddrValues()
  const libp2p = await createLibp2p<HostServices>({
    privateKey: signingKey(privateKey),
    start: false,
    datastore: new BoundedDatastore(),
    logger: libp2pLogger,
    metrics: () => new BandwidthMetrics(bandwidth, metrics),
    nodeInfo: { userAgent: init.agentVersion ?? DEFAULT_AGENT_VERSION },
    addresses: addressOptions(init),
    transports: [withAddressRace(tcp()), await webSocketTransport(listen), circuitRelayTransport()],
    connectionProtector: () => protector,
    ...(init.connectionGater && { connectionGater: init.connectionGater }),
    connectionEncrypters: [noise(), lazyTls()],
    // Peers open streams as soon as they are connected, possibly before we have set up the connection.
    streamMuxers: [
      coalescingYamux({ maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS, maxEarlyStreams: MAX_STREAMS })
    ],
    connectionManager: connectionOptions(init),
    // The connection monitor of libp2p is disabled, because the muxer detects dead connections itself.
    connectionMonitor: { enabled: false },
    services: services(init, components)
  })
  const highWater = init.connectionManager?.highWater ?? DEFAULT_WATERMARKS.highWater
  limitUntrusted(libp2p, { highWater, isTrusted, log })
  return libp2p
}

function addressOptions(init: NetworkInit): Libp2pOptions['addresses'] {
  const { announceMultiaddress = [], noAnnounceMultiaddress = [] } = init
  const mayAnnounce = announceFilter(noAnnounceMultiaddress)
  return {
    announce: announceMultiaddress.map(announceable),
    announceFilter: (addresses) =>
      (announceMultiaddress.length > 0 ? addresses : withoutUnusableRelays(addresses)).filter((address) =>
        mayAnnounce(address.toString().replace(/\/p2p\/[^/]+$/, ''))
      )
  }
}

/** Validates an address to announce. libp2p parses these addresses in a timer, where an error would end the process. */
function announceable(address: Multiaddr): Multiaddr {
  try {
    return multiaddr(address).toString()
  } catch (cause) {
    const message = `cannot announce ${address}: ${messageOf(cause)}. Correct cluster.announce_multiaddress`
    throw new ClusterError('ERR_BAD_MULTIADDR', message, { cause })
  }
}

function connectionOptions({ resourceManager = {}, ...init }: NetworkInit): Libp2pOptions['connectionManager'] {
  const { dialPeerTimeout = DEFAULT_DIAL_TIMEOUT, connectionManager = {} } = init
  const highWater = connectionManager.highWater ?? DEFAULT_WATERMARKS.highWater
  return {
    maxConnections: Math.max(connectionLimit(resourceManager), 2 * highWater),
    inboundConnectionThreshold: INBOUND_PER_SECOND_AND_HOST,
    maxIncomingPendingConnections: MAX_PENDING_INBOUND,
    // Go dials all addresses of a peer concurrently, but js-libp2p dials one after another, so each address gets the
    // full timeout.
    addressDialTimeout: dialPeerTimeout,
    dialTimeout: 4 * dialPeerTimeout
  }
}

function connectionLimit(init: NonNullable<NetworkInit['resourceManager']>): number {
  const { enabled = true, memoryLimitBytes = 0, fileDescriptorsLimit = 0 } = init
  if (!enabled) return Number.MAX_SAFE_INTEGER
  const memory = memoryLimitBytes > 0 ? memoryLimitBytes : totalmem() / 4
  const byMemory = Math.floor((memory / MIB) * CONNECTIONS_PER_MIB)
  return fileDescriptorsLimit > 0 ? Math.min(byMemory, fileDescriptorsLimit) : byMemory
}

function services(init: NetworkInit, components: HostComponents): ServiceFactoryMap<HostServices> {
  const { isTrusted, onPubsubReopened, protector = noSecret, log } = components
  const { connectionGater, portMapping = true, announceMultiaddress = [] } = init
  const isManual = announceMultiaddress.length > 0 || init.relayPeer !== undefined
  const nat = { protector, connectionGater, log, portMapping, isManual }
  const reservations = { maxReservations: MAX_RESERVATIONS, ...(init.secret !== undefined && MEMBER_RELAY_LIMITS) }
  return {
    // libp2p does not retry identify, and an overloaded peer can miss the default timeout of 5 s.
    identify: identify({ timeout: 30_000 }),
    identifyPush: identifyPush(),
    listening: listening(),
    ownAddresses: ownAddresses(),
    staleConnections: staleConnections(),
    natTraversal: (libp2p: NatComponents) => new NatTraversal(libp2p, nat),
    relayReservation: ({ transportManager }: NatComponents) => new RelayReservation(transportManager),
    ping: ping(),
    dht: kadDHT({
      protocol: DHT_PROTOCOL,
      // The queries of a crowd would connect each follower to dozens of others.
      clientMode: init.followerMode === true && !trustsAll(isTrusted),
      maxInboundStreams: MAX_DHT_STREAMS,
      allowQueryWithZeroPeers: true,
      peerInfoMapper: passthroughMapper
    }),
    pubsub: reconnectingGossipsub(gossipOptions(init, components), { onReopened: onPubsubReopened, isTrusted, log }),
    ...(init.enableRelayHop === true && { relay: circuitRelayServer({ reservations }) })
  }
}
