import type { S3Init, SettledPins } from './bucket/interface.ts'
import type { RefusedNodes } from './network/audience.ts'
import type { Handlers, StoreCalls } from './channel.ts'
import type { RebuildBlock } from './exchange/recovery.ts'
import type { GatewayStats, HostingInit } from './hosting/interface.ts'
import type { StaticNames } from './names/static-names.ts'
import type { EvictTrash } from './pins/watermark-collector.ts'
import type { AnnounceStrategy, Profile } from './repo/config.ts'
import type { FetchThroughPeer } from './dag/blocks.ts'

export type { EvictTrash } from './pins/watermark-collector.ts'
export type { S3Init, SettledPins } from './bucket/interface.ts'
export type { RebuildBlock } from './exchange/recovery.ts'
export type { Catalog, GatewayStats, HostingInit, PinScope } from './hosting/interface.ts'
export type { StaticNames } from './names/static-names.ts'

/** Options of a node. They take precedence over the configuration in its repo. */
export interface IpfsNodeInit {
  /** Directory of the node, created if missing. Only one node can use it at a time. */
  repo: string
  /**
   * ID of the cluster peer that uses the node. If the repo records another peer, the repo may be a copy, so the node
   * gets a new key. Its blocks and pins stay.
   *
   * @default the node keeps its key
   */
  owner?: string | undefined
  /**
   * Networks that the node connects to.
   *
   * @default `Profile` in the configuration; `loopback` for a new repo
   */
  profile?: Profile
  /**
   * Multiaddr of the RPC API. Port 0 selects a free port.
   *
   * @default `Addresses.API` in the configuration; `/ip4/127.0.0.1/tcp/5001` for a new repo
   */
  api?: string
  /**
   * Multiaddr of the gateway; an empty string disables it.
   *
   * @default `Addresses.Gateway` in the configuration; `/ip4/127.0.0.1/tcp/8080` for a new repo
   */
  gateway?: string
  /** Content and hosts of the gateway. */
  hosting?: HostingInit | undefined
  /**
   * Multiaddrs to listen on for other nodes.
   *
   * @default `Addresses.Swarm` in the configuration
   */
  swarm?: readonly string[]
  /**
   * Multiaddrs at which other nodes reach this one. They replace the listen addresses in the node's advertisements.
   *
   * @default the listen addresses, and public ones that AutoNAT confirms
   */
  announce?: readonly string[] | undefined
  /**
   * Multiaddrs of the first nodes to connect to, each ending in `/p2p/<id>`. With the profile `private`, these nodes
   * count as members.
   *
   * @default `Bootstrap` in the configuration; for a new repo with the profile `online`, nodes of the public network
   */
  bootstrap?: readonly string[] | undefined
  /**
   * The connected nodes that get no blocks, even if they are members: embedded nodes with the profile `online`
   * (`public`), or also other implementations (`unverified`). Has no effect with that profile, or with a swarm key.
   *
   * @default none
   */
  refusedNodes?: RefusedNodes | undefined
  /**
   * URLs of delegated routers, which are asked for providers besides the DHT, and so learn the CIDs that this node
   * fetches. Used with the profile `online` only.
   *
   * @default ['https://delegated-ipfs.dev', 'https://cid.contact']
   */
  routers?: readonly string[] | undefined
  /**
   * Content to announce to the DHT. Used with the profile `online` only.
   *
   * @default 'auto'
   */
  announceStrategy?: AnnounceStrategy | undefined
  /**
   * Addresses of DNS servers for DNSLinks, such as `1.2.3.4` or `1.2.3.4:53`. Used with the profile `online` only.
   *
   * @default the servers of the system
   */
  dns?: readonly string[]
  /**
   * Names that resolve without the network, with any profile: a domain to a path such as `/ipfs/CID`, and an IPNS name
   * to a path or to its signed record, which is verified.
   *
   * @default none
   */
  staticNames?: StaticNames | undefined
  /**
   * Maximum size of a segment of the blockstore, in bytes.
   *
   * @default 67_108_864
   */
  segmentSize?: number
  /**
   * Rebuilds lost blocks of erasure-coded pins. Called for blocks of groups whose index shard is pinned here, if no
   * peer sends these blocks. If absent, such blocks are not found.
   */
  rebuildBlock?: RebuildBlock | undefined
  /**
   * Fetches a block through another cluster peer. If absent, readers get blocks only from nodes that this one can
   * reach.
   */
  fetchThroughPeer?: FetchThroughPeer | undefined
  /** Credentials that the RPC API requires, in the format of Kubo's `AuthSecret`. @default none */
  apiAuthSecret?: string | undefined
  /** Receives log messages for operators. */
  log?: (message: string) => void
  /**
   * Free disk space that blocks never use, in bytes. Beyond it, adds fail with `no space left on device`.
   *
   * @default 5 % of the file system, at least 64 MiB and at most 1 GiB
   */
  diskReserve?: number
  /**
   * Disk space that blocks may use, in bytes. Beyond it, writes fail as on a full disk; unpins and garbage collection
   * work.
   *
   * @default 0, no limit
   */
  storageLimit?: number | undefined
  /**
   * Stores the blocks in a bucket. Requires `storageLimit`, which is then the capacity.
   *
   * @default blocks stay in the repo
   */
  s3?: S3Init | undefined
  /**
   * Lets garbage collection resume after the index was rebuilt. Must not reject.
   *
   * @default garbage collection stays suspended until you delete the file `restored` in the repo
   */
  settledPins?: SettledPins | undefined
  /**
   * Bytes of blocks per second that the node sends to all other nodes together.
   *
   * @default 0, no limit
   */
  uploadRate?: number | undefined
  /**
   * Bytes of blocks per second that the node requests from all other nodes together.
   *
   * @default 0, no limit
   */
  downloadRate?: number | undefined
  /** Called when removing unpinned blocks frees too little space for a write. @default there is no trash */
  evictTrash?: EvictTrash | undefined
  /** Automatic garbage collection. */
  gc?: {
    /**
     * Percentage of the capacity above which blocks that are not pinned are removed.
     *
     * @default 90
     */
    watermark?: number | undefined
    /**
     * Milliseconds for which written blocks are spared.
     *
     * @default 3_600_000
     */
    gracePeriod?: number
    /**
     * Milliseconds between two checks of the used space.
     *
     * @default 5000
     */
    interval?: number
  }
}

/** A running node. */
export interface IpfsNode {
  readonly peerId: string
  /** Multiaddr of the RPC API. */
  readonly apiMultiaddr: string
  /** Multiaddr of the gateway, empty if disabled. */
  readonly gatewayMultiaddr: string
  /** Traffic of the gateway since the start. */
  readonly gatewayStats: GatewayStats
  /** Handlers of the store calls from the peer that runs this node as a child process. */
  readonly storeCalls: Handlers<StoreCalls>
  /** Multiaddrs for other nodes, with the peer ID of this node. Empty with the profile `offline`. */
  readonly swarmMultiaddrs: string[]
  /** Aborts all requests, and resolves once all data is on disk and another node can use the repo. */
  stop(): Promise<void>
}
