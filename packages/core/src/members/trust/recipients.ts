/** The one rule for which peers get content from this peer. The embedded node applies it to the blocks that it serves. */
import { ClusterError } from '@ipfs-cluster/api'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { plainLine, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import { peersWithMetrics } from '../../allocation/failure-domains.ts'
import type { Monitor } from '../../allocation/monitor/index.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import { MEMBER_TIMEOUT } from '../defaults.ts'
import { isForeign, valueOfPing } from '../metrics.ts'
import type { Declaration, NodeNetwork, PingValue, RefusedNodes } from '../metrics.ts'
import type { Facts } from './facts.ts'

/** The reason why a peer gets no content. It is `unknown` until the first ping of the peer has arrived. */
export type Refusal = RefusedNodes | 'foreign' | 'unknown'

/** Completes a sentence about a refused peer. */
const REFUSALS: Readonly<Record<Refusal, string>> = {
  public: 'its IPFS node is public',
  unverified: 'its IPFS node is not known to be private',
  foreign: 'it belongs to another cluster',
  unknown: 'it has not reported its IPFS node yet'
}

const REMEDIES: Readonly<Record<RefusedNodes, string>> = {
  public: 'set ipfs_node.profile to "private", and ipfs_node.refuse_public_nodes to true, on',
  unverified: 'install the same swarm.key on all IPFS nodes, or use the embedded node on'
}

/** The fix that keeps content private. */
export function refusalAdvice(refusal: RefusedNodes, names: string): string {
  return `${REMEDIES[refusal]} ${names}, then restart the daemon`
}

function isAboutNode(refusal: Refusal | undefined): refusal is RefusedNodes {
  return refusal === 'public' || refusal === 'unverified'
}

/** Maximum number of peers whose replies and logged refusals are remembered. */
const MAX_PEERS = 2000

const NO_PING: PingValue = { peername: '', ipfsId: '', ipfsAddresses: [] }

export interface RecipientsComponents {
  log: Logger
  peerId: PeerId
  metrics: Pick<Monitor, 'latest' | 'names' | 'history' | 'subscribers'>
  facts: Pick<Facts, 'current'>
  ipfs: Pick<IpfsConnector, 'swarmPeers'>
  /** True if the IPFS node of this peer was connected to a node at the last check. */
  isNodeConnected: (node: PeerId) => boolean
  /** The connected peers that subscribe to the CRDT topic of this cluster. Absent with Raft. */
  subscribers?: (() => readonly PeerId[]) | undefined
  /** See `Network.connectionId`. */
  connectionId: (peer: PeerId) => string | undefined
  /** Requests the network of the IPFS node of a peer. Returns undefined if its version lacks that call. */
  queryNode: (peer: PeerId, options: AbortOptions) => Promise<Pick<PingValue, 'ipfsNetwork'> | undefined>
}

export interface RecipientsInit {
  declaration: Declaration
  ipfsNetwork?: NodeNetwork | undefined
  /** If absent, only the cluster facts refuse public nodes. */
  refusedNodes?: RefusedNodes | undefined
}

type NodeReply = ReturnType<RecipientsComponents['queryNode']>

/** The connected peers that subscribe to the CRDT topic of this cluster, and to the metrics of all clusters. */
interface Subscribers {
  /** Undefined with Raft. */
  ours: ReadonlySet<PeerId> | undefined
  shared: ReadonlySet<PeerId>
}

export class Recipients {
  readonly #components: RecipientsComponents
  readonly #init: RecipientsInit
  /** The replies to `queryNode`, by connection. A peer cannot change its node without a new connection. */
  readonly #replies = new LRUCache<string, NodeReply>({ max: MAX_PEERS })
  readonly #logged = new LRUCache<PeerId, Refusal>({ max: MAX_PEERS })
  #subscribers: Subscribers | undefined

  constructor(components: RecipientsComponents, init: RecipientsInit) {
    this.#components = components
    this.#init = init
  }

  /** True if the configuration of this peer keeps its content from public nodes. That binds no other peer. */
  get refusesPublicNodes(): boolean {
    return this.#init.refusedNodes !== undefined
  }

  /** The network of the IPFS node of this peer; undefined for Kubo. */
  get ownNetwork(): NodeNetwork | undefined {
    return this.#init.ipfsNetwork
  }

  /** The reason why a peer gets no content, according to its last ping; undefined if it gets content. */
  refusalOf(peer: PeerId): Refusal | undefined {
    return this.#judge(peer, this.#lastPing(peer))
  }

  /** The peers that are up, and get no content. */
  refused(): Map<PeerId, Refusal> {
    const refused = new Map<PeerId, Refusal>()
    for (const ping of this.#components.metrics.latest('ping')) {
      const refusal = this.#judge(ping.peer, valueOfPing(ping))
      if (refusal !== undefined) refused.set(ping.peer, refusal)
    }
    return refused
  }

  /**
   * The peers that must not be allocated a pin, each with its reason. A pin that is already allocated to a public
   * member can move between such members, so that a private peer does not disturb the repair of a public cluster. They
   * then fetch the content from each other.
   *
   * @param allocations - the current allocations of the pin
   */
  excludedFor(allocations: readonly PeerId[]): Map<PeerId, string> {
    return new Map(Array.from(this.#excluded(allocations), ([peer, refusal]) => [peer, REFUSALS[refusal]]))
  }

  /**
   * Refuses a request whose preferred peers include one that gets no content. A peer that has sent no ping is not
   * refused, but only skipped.
   *
   * @param allocations - see {@link excludedFor}
   * @throws ClusterError `ERR_BAD_REQUEST` with the cause
   */
  checkPreferred(preferred: readonly PeerId[] | null | undefined, allocations: readonly PeerId[] = []): void {
    for (const peer of preferred ?? []) {
      // The last ping counts even after it has expired, as it can on a busy machine.
      const refusal = this.refusalOf(peer)
      if (refusal === undefined || refusal === 'unknown' || this.#mayShare(allocations, refusal)) continue
      const message = `--allocations names a peer that gets no content, so nothing was changed: ${this.#describe(peer, refusal)}`
      throw new ClusterError('ERR_BAD_REQUEST', message)
    }
  }

  #excluded(allocations: readonly PeerId[]): Map<PeerId, Refusal> {
    const refused = this.refused()
    // The metrics that make a peer a candidate arrive and expire separately from its ping.
    for (const peer of this.refusesPublicNodes ? peersWithMetrics(this.#components.metrics) : []) {
      const refusal = this.refusalOf(peer)
      if (refusal !== undefined) refused.set(peer, refusal)
    }
    return new Map([...refused].filter(([, refusal]) => !this.#mayShare(allocations, refusal)))
  }

  /** True if a refusal does not apply to a pin, because it is already allocated to a public member. */
  #mayShare(allocations: readonly PeerId[], refusal: Refusal): boolean {
    if (this.#components.facts.current.isPrivate || !isAboutNode(refusal)) return false
    return allocations.some((peer) => isAboutNode(this.refusalOf(peer)))
  }

  /** True if another peer stores content, but would not send it to this peer, whose node is not private. */
  isRefusedBy(peer: PeerId): boolean {
    const { refusedNodes, ipfsNetwork: theirs } = this.#lastPing(peer)
    const { ipfsNetwork: own } = this.#init
    if (refusedNodes === undefined) return false
    return own === 'public' || (own === undefined && refusedNodes === 'unverified' && theirs !== 'swarm-key')
  }

  /** The peers that are up, but belong to another cluster with the same secret. */
  foreign(): Set<PeerId> {
    const isOther = (ping: Metric): boolean => this.#isForeign(ping.peer, valueOfPing(ping))
    return new Set(this.#components.metrics.latest('ping').flatMap((ping) => (isOther(ping) ? ping.peer : [])))
  }

  /**
   * True if the IPFS node of a peer may connect to the node of this peer. Unless the whole cluster is private, that
   * includes public nodes: the node of this peer fetches from them, and serves them nothing.
   */
  admits(peer: PeerId): boolean {
    const ping = this.#lastPing(peer)
    if (this.#isForeign(peer, ping) || this.#mayBeForeign(peer, ping)) return false
    // Only the first real ping shows whether a node is public, so a node without an ID counts as public.
    return !this.#components.facts.current.isPrivate || (ping.ipfsNetwork !== 'public' && ping.ipfsId !== '')
  }

  /**
   * Call before blocks are sent to a peer. Its ping is not enough, because the peer may have restarted with another
   * node since then.
   *
   * @throws ClusterError `ERR_PEER_EXCLUDED` if the peer gets no content; the errors of a call to the peer
   */
  async confirm(peer: PeerId, options: AbortOptions = {}): Promise<void> {
    const { facts, ipfs } = this.#components
    const reply = this.refusesPublicNodes || facts.current.isPrivate ? await this.#query(peer) : undefined
    const ping = reply === undefined ? this.#lastPing(peer) : { ...this.#lastPing(peer), ...reply }
    const needsProof = this.refusesPublicNodes && this.#hasOwnSwarmKey && ping.ipfsNetwork === undefined
    const refusal = this.#judge(peer, ping, needsProof && (await ipfs.swarmPeers(options)).includes(ping.ipfsId))
    if (refusal !== undefined) throw new ClusterError('ERR_PEER_EXCLUDED', this.#describe(peer, refusal))
  }

  /** Logs each member that is newly refused for its IPFS node. */
  logRefusals(): void {
    if (!this.refusesPublicNodes) return
    for (const [peer, refusal] of this.refused()) {
      // A Kubo with the swarm key is unverified until the first dial. The health check reports one that stays so.
      const isLasting = refusal === 'public' || (refusal === 'unverified' && !this.#hasOwnSwarmKey)
      if (!isLasting || this.#logged.get(peer) === refusal) continue
      this.#logged.set(peer, refusal)
      this.#components.log.warn(this.#describe(peer, refusal))
    }
  }

  get #hasOwnSwarmKey(): boolean {
    return this.#init.ipfsNetwork === 'swarm-key'
  }

  #judge(
    peer: PeerId,
    ping: PingValue,
    isNodeConnected = this.#components.isNodeConnected(ping.ipfsId)
  ): Refusal | undefined {
    const { peerId, facts } = this.#components
    const { refusedNodes } = this.#init
    if (peer === peerId) return facts.current.isPrivate && this.#init.ipfsNetwork === 'public' ? 'public' : undefined
    if (this.#isForeign(peer, ping)) return 'foreign'
    if (this.#mayBeForeign(peer, ping)) return 'unknown'
    if (ping.ipfsNetwork === 'public') return facts.current.isPrivate || this.refusesPublicNodes ? 'public' : undefined
    if (refusedNodes === undefined || ping.ipfsNetwork !== undefined) return undefined
    if (ping.declaration === undefined) return 'unknown'
    // Kubo can connect to a node with a swarm key only if it has that same key. `hasSwarmKey` of the ping proves less:
    // the key could be that of another private network, whose nodes must not get the content either.
    return refusedNodes === 'public' || (this.#hasOwnSwarmKey && isNodeConnected) ? undefined : 'unverified'
  }

  /** Go peers and earlier versions declare no `cluster_name`, but the topic that they subscribe to reveals it. */
  #isForeign(peer: PeerId, { declaration }: PingValue): boolean {
    if (peer === this.#components.peerId || declaration === undefined) return false
    if (declaration.role === 'go') return this.#topics().ours?.has(peer) === false && this.#topics().shared.has(peer)
    if (!isForeign(declaration, this.#init.declaration)) return false
    return declaration.cluster !== undefined || this.#topics().ours?.has(peer) !== true
  }

  /** True for a peer that counts as up before its first ping, and has not subscribed to the topic of this cluster. */
  #mayBeForeign(peer: PeerId, ping: PingValue): boolean {
    return ping !== NO_PING && ping.declaration === undefined && this.#topics().ours?.has(peer) === false
  }

  /** The result is cached until the next microtask, because it is needed for each of many Go followers. */
  #topics(): Subscribers {
    if (this.#subscribers !== undefined) return this.#subscribers
    const { subscribers, metrics } = this.#components
    queueMicrotask(() => (this.#subscribers = undefined))
    this.#subscribers = { ours: subscribers && new Set(subscribers()), shared: new Set(metrics.subscribers()) }
    return this.#subscribers
  }

  /** The last ping counts even if it has expired, since clock skew does not make a node public. */
  #lastPing(peer: PeerId): PingValue {
    const [last] = this.#components.metrics.history('ping', peer)
    return last === undefined ? NO_PING : valueOfPing(last)
  }

  #query(peer: PeerId): NodeReply {
    const { connectionId, queryNode } = this.#components
    const connection = connectionId(peer)
    const key = `${peer}/${connection}`
    const known = this.#replies.get(key)
    if (known !== undefined) return known
    // The reply is shared, so the signal of one caller must not cancel it.
    const reply = withDeadline(MEMBER_TIMEOUT, undefined, (signal) => queryNode(peer, { signal }))
    if (connection !== undefined) this.#replies.set(key, reply)
    reply.catch(() => this.#replies.delete(key))
    return reply
  }

  #describe(peer: PeerId, refusal: Refusal): string {
    const { peername } = this.#lastPing(peer)
    const name = peername === '' ? peer : `${plainLine(peername)} (${peer})`
    const text = `refusing to send content to ${name}: ${REFUSALS[refusal]}`
    return isAboutNode(refusal) ? `${text}. To fix that, ${refusalAdvice(refusal, 'that peer')}` : text
  }
}
