import { isPeerId, UPGRADE_FEATURES } from '@ipfs-cluster/api'
import type { Alert, Metric, Multiaddr, PeerId } from '@ipfs-cluster/api'
import { multiaddrToBytes } from '@ipfs-cluster/p2p/multiaddr'
import { clip } from './member-claims.ts'
import type { SchedulingStates } from './scheduling-states.ts'

/** Metrics of all members, this peer included. */
export interface ClusterMetrics {
  /** The latest metric of each peer, sorted by peer ID, without expired and invalid metrics. */
  latest(name: string): Metric[]
  names(): string[]
  /** Metrics that expired without a successor, latest first. */
  alerts(): Alert[]
}

const NODE_NETWORKS = ['public', 'private', 'swarm-key'] as const

/**
 * Who can fetch the content of an embedded IPFS node: anyone, the nodes of the cluster, or the nodes with its
 * `swarm.key`.
 */
export type NodeNetwork = (typeof NODE_NETWORKS)[number]

const REFUSED_NODES = ['public', 'unverified'] as const

/**
 * The members that `ipfs_node.refuse_public_nodes` refuses: those whose embedded node is `public`, or also those whose
 * node is `unverified`, such as Kubo.
 */
export type RefusedNodes = (typeof REFUSED_NODES)[number]

/** Reads the network of a node. A value from a later version is unknown. */
export function readNetwork(value: unknown): NodeNetwork | undefined {
  return NODE_NETWORKS.find((each) => each === value)
}

/** `go` is a peer that declares no role. Nothing reveals whether a Go peer is a follower. */
export type PeerRole = (typeof ROLES)[number]
const ROLES = ['writer', 'follower', 'go', 'unknown'] as const

/**
 * The features of a writer. With `safe-release`, a peer keeps moved content until the new replicas are confirmed. With
 * `public-ipns`, its IPFS node may send IPNS records to a network.
 */
export const FEATURES = ['public-ipns', 'rebuild-shards', 'safe-release', 'trash', 'webhooks'] as const
export type Feature = (typeof FEATURES)[number]

/** The role and the features that a peer declares. */
export interface Declaration {
  readonly role: PeerRole
  /** The features of the peer, including the entries of `UPGRADE_FEATURES` that it supports. */
  readonly features: readonly string[]
  /** The `cluster_name` of a peer with CRDT. Absent for the default name. */
  readonly cluster?: string | undefined
}

/** Reads a declaration from JSON. A role from a later version is `unknown`, and unknown features are dropped. */
export function readDeclaration({ role = 'go', features, cluster }: Record<string, unknown>): Declaration {
  return {
    role: ROLES.find((each) => each === role) ?? 'unknown',
    features: [...FEATURES, ...UPGRADE_FEATURES].filter((each) => Array.isArray(features) && features.includes(each)),
    ...(typeof cluster === 'string' && { cluster: clip(cluster) })
  }
}

/** Value of the metric `ping`. */
export interface PingValue {
  peername: string
  ipfsId: PeerId
  ipfsAddresses: Multiaddr[]
  /** The network of the IPFS node. Only peers with an embedded IPFS node report it, and Go peers ignore it. */
  ipfsNetwork?: NodeNetwork | undefined
  /** True if the IPFS node is Kubo, and has proven that it has a swarm key. */
  hasSwarmKey?: boolean | undefined
  /** True if a node that is not embedded has its blocks on disk when the peer reports a pin. */
  isDurable?: boolean | undefined
  /** The members to which the peer sends no content. */
  refusedNodes?: RefusedNodes | undefined
  /** See `PeerHoldings.incarnation`. Go peers send none. */
  incarnation?: string | undefined
  /** Undefined if the value is malformed. */
  declaration?: Declaration | undefined
}

/** Maximum number of addresses in a ping: several times as many as a node with many interfaces and relays uses. */
const MAX_PING_ADDRESSES = 128

/** Other peers store an incarnation, so it must be a short word. */
const INCARNATION = /^\w{1,16}$/

const UNKNOWN: PingValue = { peername: '', ipfsId: '', ipfsAddresses: [] }

/** Encodes a ping, without empty fields (docs/dev/spec/wire.md#5-metrics). */
export function formatPing(ping: PingValue): string {
  const { peername, ipfsId, ipfsAddresses, ipfsNetwork, refusedNodes, incarnation, declaration } = ping
  return JSON.stringify({
    ...(peername !== '' && { peer_name: peername }),
    ...(ipfsId !== '' && { ipfs_id: ipfsId }),
    ...(ipfsAddresses.length > 0 && { ipfs_addresses: ipfsAddresses }),
    ipfs_network: ipfsNetwork,
    ...(ping.hasSwarmKey === true && { ipfs_swarm_key: true }),
    ...(ping.isDurable === true && ipfsNetwork === undefined && { ipfs_durable: true }),
    refused_nodes: refusedNodes,
    incarnation,
    ...declaration
  })
}

/**
 * Decodes a ping. Malformed fields are empty, since other peers may send anything, and clients reject a status with
 * an invalid ID or address.
 */
export function parsePing(text: string): PingValue {
  try {
    const value = JSON.parse(text) as Record<string, unknown>
    if (!text.startsWith('{')) return UNKNOWN
    const { peer_name: peername, ipfs_id: ipfsId, ipfs_addresses: addresses, incarnation } = value
    return {
      peername: typeof peername === 'string' ? clip(peername) : '',
      ipfsId: typeof ipfsId === 'string' && isPeerId(ipfsId) ? ipfsId : '',
      ipfsAddresses: Array.isArray(addresses) ? addresses.slice(0, MAX_PING_ADDRESSES).filter(isMultiaddr) : [],
      ...(value['ipfs_swarm_key'] === true && { hasSwarmKey: true }),
      ...(value['ipfs_durable'] === true && { isDurable: true }),
      ipfsNetwork: readNetwork(value['ipfs_network']),
      refusedNodes: REFUSED_NODES.find((each) => each === value['refused_nodes']),
      incarnation: typeof incarnation === 'string' && INCARNATION.test(incarnation) ? incarnation : undefined,
      declaration: readDeclaration(value)
    }
  } catch {
    return UNKNOWN
  }
}

function isMultiaddr(value: unknown): value is Multiaddr {
  try {
    return typeof value === 'string' && multiaddrToBytes(value).length > 0
  } catch {
    return false
  }
}

/** Caches decoded pings, because every status of a pin needs the pings of all members. */
const decoded = new WeakMap<Metric, PingValue>()

/** The latest ping of a peer; its fields are empty if there is none. */
export function pingOf(metrics: ClusterMetrics, peer: PeerId): PingValue {
  const metric = metrics.latest('ping').find((each) => each.peer === peer)
  return metric === undefined ? UNKNOWN : valueOfPing(metric)
}

/** Like {@link parsePing}, with a cache. */
export function valueOfPing(metric: Metric): PingValue {
  const ping = decoded.get(metric) ?? parsePing(metric.value)
  decoded.set(metric, ping)
  return ping
}

/**
 * True if a peer has declared another `cluster_name`. Clusters with one secret share their metrics, as in the Go
 * release, whose peers declare no name.
 */
export function isForeign(declared: Declaration | undefined, own: Declaration): boolean {
  const isOurs = declared?.role === 'writer' || declared?.role === 'follower'
  return isOurs && declared.cluster !== (own.cluster && clip(own.cluster))
}

/** Hides alerts about peers that were drained and removed on purpose. */
export function withoutRemovedPeers(
  metrics: ClusterMetrics,
  schedulingStates: Pick<SchedulingStates, 'hasLeft'>
): ClusterMetrics {
  const hasLeft = ({ peer, triggeredAt }: Alert): boolean =>
    schedulingStates.hasLeft(peer, triggeredAt.toMilliseconds())
  return {
    latest: (name) => metrics.latest(name),
    names: () => metrics.names(),
    alerts: () => metrics.alerts().filter((alert) => !hasLeft(alert))
  }
}
