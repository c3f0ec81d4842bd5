import type { Bandwidth, Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions, ComponentLogger, EventSource, Logger, Metrics, Startable } from '@ipfs-cluster/runtime'
import type { ByteStream, ProtocolNetwork } from '@ipfs-cluster/p2p'
import type { ConnectionGater, Libp2p, PrivateKey } from '@libp2p/interface'
import type { Pubsub } from './pubsub/interface.ts'

/** Events of the network. */
export interface NetworkEvents {
  /** The first connection to a peer. */
  'peer:connect': { peer: PeerId }
  /** The last connection to a peer was closed. */
  'peer:disconnect': { peer: PeerId }
  /** This peer has dialled a known peer successfully. That peer counts as a member even before its first metric. */
  'peer:reached': { peer: PeerId }
  /** Two processes use the identity of a peer, possibly of this peer. The event repeats while both run. */
  'identity:duplicate': { peer: PeerId; addresses: string }
}

/** The connections of a peer to other peers. */
export interface Network extends Startable, ProtocolNetwork, EventSource<NetworkEvents> {
  readonly peerId: PeerId
  readonly pubsub: Pubsub

  /** The addresses of this peer, each ending in `/p2p/<id>`. */
  addresses(): Multiaddr[]
  /** Known addresses of other peers, each ending in `/p2p/<id>`; this peer is skipped. */
  addressesOf(peers: readonly PeerId[]): Multiaddr[]
  /** Peers with an open connection, sorted by ID. */
  connectedPeers(): PeerId[]
  /** True if peer discovery through `peer_addresses` is failing, and no peer is connected. */
  isIsolated?(): boolean
  /**
   * Resolves once the peers in the local network have had time to respond, and those that did were dialed. Call it after
   * the start. If the method is absent, peers can appear at any time.
   */
  discoverLocalPeers?(options: AbortOptions): Promise<void>
  /** Peer IDs that two processes use at the moment, possibly including the ID of this peer. */
  duplicates?(): PeerId[]
  /** Remote addresses of the direct connections to a peer. */
  connectedAddresses(peer: PeerId): Multiaddr[]
  /** Protocols that a peer supports according to identify; empty if unknown. */
  protocolsOf(peer: PeerId, options?: AbortOptions): Promise<string[]>
  /** True if a peer is connected and has announced the protocol by identify. */
  supports(peer: PeerId, protocol: string): boolean
  /** Identifies the connection that {@link open} would use now; undefined if the peer is not connected. */
  connectionId(peer: PeerId): string | undefined
  bandwidthByProtocol(): Record<string, Bandwidth>

  /**
   * Dials an address and stores it as long as this peer runs.
   *
   * @returns the peer at that address
   * @throws ClusterError `ERR_WRONG_SECRET` if the cluster secrets differ, `ERR_BAD_MULTIADDR` if the address is
   *   malformed, `ERR_PEER_UNREACHABLE` if the peer is unreachable, with the cause
   */
  connect(address: Multiaddr, options?: AbortOptions): Promise<PeerId>

  /** Exempts the connections of a peer from trimming, and dials it before others after a start. */
  protect(peer: PeerId): void

  /**
   * Opens a stream to a peer over an existing or a new connection. Looks its addresses up in the DHT if none is known
   * or works.
   *
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if the peer is unreachable, `ERR_WRONG_SECRET` if the cluster secrets
   *   differ
   */
  open(peer: PeerId, protocol: string, options?: AbortOptions): Promise<ByteStream>

  /**
   * Registers a handler for inbound streams. The peer ID is authenticated by the connection.
   *
   * @returns a function that removes the handler
   */
  handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>>
}

/** The default {@link Network}, which runs a libp2p host. */
export interface HostNetwork extends Network {
  /** @throws ClusterError `ERR_NOT_RUNNING` before the start and after the stop */
  readonly libp2p: Libp2p
}

/**
 * A libp2p host with its own identity and without a cluster secret, for a protocol that serves clients instead of
 * cluster peers.
 */
export interface ProtocolHost extends Startable, Pick<Network, 'peerId' | 'addresses' | 'handle'> {
  /** @throws ClusterError `ERR_LISTEN` if an address cannot be bound */
  start(): Promise<void>
  stop(): Promise<void>
}

export interface ProtocolHostInit {
  privateKey: PrivateKey
  /** Addresses to listen on: TCP or WebSocket. */
  listenMultiaddress: readonly Multiaddr[]
  /** Logs addresses that are not available yet. */
  log: Logger
}

/** Components that the network uses. */
export interface NetworkComponents {
  privateKey: PrivateKey
  logger: ComponentLogger
  /**
   * True for peers that are exempt from the limits for untrusted ones, and are dialled first. Called at each use. By
   * default, all peers are trusted.
   */
  isTrusted?: (peer: PeerId) => boolean
  /** Receives the metrics of libp2p. */
  metrics?: Metrics | undefined
}

/** Settings of the gossipsub mesh: `cluster.pubsub` of service.json. */
export interface PubsubInit {
  /**
   * Milliseconds between heartbeats, which maintain the mesh.
   *
   * @default 10_000
   */
  heartbeatInterval?: number
  /**
   * Multiplier for the number of neighbours in the mesh. Higher values make messages faster and more redundant.
   *
   * @default 4
   */
  dFactor?: number
  /**
   * Heartbeats for which a message is announced to peers outside the mesh.
   *
   * @default 2
   */
  historyGossip?: number
  /**
   * Heartbeats for which a message can be requested.
   *
   * @default 6
   */
  historyLength?: number
  /**
   * Sends messages of this peer to all known peers of the topic instead of the mesh only.
   *
   * @default false
   */
  floodPublish?: boolean
}

/** Settings of the network, from the section `cluster` of service.json. Times are in milliseconds. */
export interface NetworkInit {
  /** Addresses of peers to join after the start. */
  bootstrap?: readonly Multiaddr[]
  /** Secret of the cluster, 32 bytes. If absent, any peer may connect. */
  secret?: Uint8Array | undefined
  /**
   * Addresses to listen on. Only TCP and WebSocket are served; others are ignored, as by Go peers without that
   * transport.
   */
  listenMultiaddress?: readonly Multiaddr[]
  /** Addresses to announce instead of the discovered ones. */
  announceMultiaddress?: readonly Multiaddr[]
  /** Addresses that are never announced: whole ones, or masks such as `/ip4/10.0.0.0/ipcidr/8`. */
  noAnnounceMultiaddress?: readonly Multiaddr[]
  /**
   * Relays connections between other peers.
   *
   * @default false
   */
  enableRelayHop?: boolean
  /**
   * The peer on which this peer keeps a relay reservation, and through which it dials peers that it cannot reach
   * directly. Setting it turns off the search for a relay, and UPnP.
   *
   * @default none
   */
  relayPeer?: PeerId | undefined
  /**
   * Asks the router for a port mapping by UPnP, once another peer has found this one unreachable behind NAT. A peer
   * never asks if it listens only on loopback, or is connected only to peers with private addresses.
   *
   * @default true
   */
  portMapping?: boolean
  connectionManager?: { highWater?: number; lowWater?: number; gracePeriod?: number }
  /** Limits for the number of connections. */
  resourceManager?: { enabled?: boolean; memoryLimitBytes?: number; fileDescriptorsLimit?: number }
  /** Refuses connections, for example to simulate a partition. By default, every peer with the secret may connect. */
  connectionGater?: ConnectionGater
  pubsub?: PubsubInit
  /**
   * The timeout in milliseconds for dialling one address.
   *
   * @default 3000
   */
  dialPeerTimeout?: number
  /**
   * Milliseconds between mDNS queries for peers in the local network; 0 disables mDNS.
   *
   * @default 0
   */
  mdnsInterval?: number
  /**
   * Addresses that are dialled first. An address without `/p2p/<id>` stands for any peer there; a DNS name in it stands
   * for the peers at all addresses behind the name, which is resolved periodically.
   */
  peerAddresses?: readonly Multiaddr[]
  /** File that stores the addresses of known peers. If absent, they are not stored. */
  peerstorePath?: string
  /**
   * Disables peer exchange over pubsub.
   *
   * @default false
   */
  followerMode?: boolean
  /** Agent version that other peers see. */
  agentVersion?: string
}
