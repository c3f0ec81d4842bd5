import { isPeerId, plainReason } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { backoff, messageOf, RepeatingTask, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../ipfs/interface.ts'
import {
  MAX_SWARM_ADDRESSES,
  MEMBER_TIMEOUT,
  SWARM_BACKOFF,
  SWARM_FAILURES,
  MAX_PARALLEL_SWARM_DIALS,
  SWARM_RECHECK_INTERVAL
} from './defaults.ts'
import type { Member } from './member.ts'
import type { ClusterMetrics } from './metrics.ts'
import { parsePing } from './metrics.ts'
import type { Recipients } from './trust/recipients.ts'

/** Times in milliseconds. */
export interface IpfsSwarmInit {
  /**
   * Time from the start to the first connections; 0 disables connecting. Later, members are connected as soon as they
   * are online.
   */
  delay: number
  /** Time between two checks for new members. */
  interval: number
  /** True if a relay is configured, so that peers of other groups may be unreachable by design. @default false */
  hasRelay?: boolean
}

export interface IpfsSwarmComponents {
  log: Logger
  peerId: PeerId
  metrics: Pick<ClusterMetrics, 'latest'>
  ipfs: Pick<IpfsConnector, 'swarmPeers' | 'swarmConnect' | 'addMembers' | 'removeMembers'>
  isTrusted: (peer: PeerId) => boolean
  recipients: Pick<Recipients, 'admits' | 'logRefusals'>
  /** Remote addresses of the direct connections to a cluster peer. */
  connectedAddresses: (peer: PeerId) => readonly Multiaddr[]
  member: (peer: PeerId) => Pick<Member, 'id'>
  /** Milliseconds since some fixed time. */
  now?: () => number
}

/** Connection to the IPFS node of a member. */
interface Link {
  peer: PeerId
  /** The ID of the member's IPFS node. Empty until the member has published it. */
  ipfsId: PeerId
  /** Time of the next check. */
  dueAt: number
  /** Dial attempts since the two nodes were last connected. */
  attempts: number
  /** Dials that have failed in a row. */
  failures: number
  isDialing: boolean
}

/**
 * Keeps the IPFS node of this peer connected to the nodes of the other members, so that they find each other's blocks
 * without a DHT. Kubo also needs `KuboPeering` for that. Nodes that are offline, or keep closing the connection, are dialed with backoff.
 */
export class IpfsSwarm implements Startable {
  readonly #components: IpfsSwarmComponents
  readonly #now: () => number
  readonly #task: RepeatingTask | undefined
  readonly #hasRelay: boolean
  #hasBegun = false
  /** The link to each member that is online. */
  #links = new Map<PeerId, Link>()
  /** The peers that are online, and whose nodes are not admitted. */
  #refused = new Set<PeerId>()
  /** The nodes that have lost their admission, until the IPFS node has confirmed that. */
  readonly #expelled = new Set<PeerId>()
  /** The nodes with a direct connection at the last check. */
  #connected = new Set<PeerId>()

  constructor(components: IpfsSwarmComponents, { delay, interval, hasRelay = false }: IpfsSwarmInit) {
    this.#hasRelay = hasRelay
    this.#components = components
    this.#now = components.now ?? ((): number => performance.now())
    if (delay === 0) return
    this.#task = new RepeatingTask({
      name: 'ipfs-swarm',
      delay,
      interval,
      run: async (signal) => void (await this.#startDials({ signal })),
      onError: (err) => components.log.debug(`could not connect the IPFS nodes to each other: ${messageOf(err)}`)
    })
  }

  afterStart(): void {
    this.#task?.start()
  }

  async stop(): Promise<void> {
    await this.#task?.stop()
  }

  /** Connects to the IPFS node of a member that has come online, unless the initial delay is not over. */
  memberReached(): void {
    if (this.#hasBegun) this.#task?.runNow()
  }

  /** Checks the connections to the nodes of trusted peers now, for example because the IPFS node has restarted. */
  recheck(): void {
    for (const link of this.#links.values()) if (this.#components.isTrusted(link.peer)) link.dueAt = -Infinity
    this.memberReached()
  }

  /**
   * Connects to the IPFS nodes of some members that are due. The other members follow with the next call.
   *
   * @throws ClusterError `ERR_IPFS_UNAVAILABLE` if the local IPFS node does not respond
   */
  async connect(options: AbortOptions = {}): Promise<void> {
    await Promise.all(await this.#startDials(options))
  }

  /** True if the IPFS node was connected to another node at the last check. */
  isConnectedTo(node: PeerId): boolean {
    return this.#connected.has(node)
  }

  /** Admits the nodes that are due, and starts to dial them. No round waits for the dials of an earlier one. */
  async #startDials(options: AbortOptions): Promise<Promise<void>[]> {
    this.#hasBegun = true
    const { ipfs, isTrusted, recipients } = this.#components
    recipients.logRefusals()
    this.#links = this.#updateLinks()
    await this.#expel(options)
    const links = [...this.#links.values()]
    const due = links.filter(({ dueAt, isDialing }) => dueAt <= this.#now() && !isDialing)
    // Failing links are checked too: the other node may have dialed meanwhile, which ends the problem.
    const failing = this.#failing()
    if (due.length + failing.length === 0) return []
    const groups = [true, false].map((trusted) => ({ trusted, isIn: ({ peer }: Link) => isTrusted(peer) === trusted }))
    for (const { trusted, isIn } of groups) {
      const nodes = due.filter(isIn).map(({ ipfsId }) => ipfsId)
      await ipfs.addMembers?.(nodes.filter(isPeerId), { ...options, isTrusted: trusted })
    }
    const connected = new Set(await ipfs.swarmPeers({ ...options, isDirect: true }))
    this.#connected = connected
    for (const link of [...due, ...failing]) if (connected.has(link.ipfsId)) this.#onConnected(link)
    // Trusted peers have their own limit, because any number of followers can be due or silent.
    return groups.flatMap(({ isIn }) => {
      const free = MAX_PARALLEL_SWARM_DIALS - links.filter((link) => link.isDialing && isIn(link)).length
      const waiting = due
        .filter((link) => isIn(link) && !connected.has(link.ipfsId))
        .sort((a, b) => a.attempts - b.attempts)
      return waiting.slice(0, Math.max(0, free)).map((link) => this.#dial(link, options))
    })
  }

  /**
   * True if the IPFS node cannot connect to the node of a trusted peer. Followers are often behind NAT, so they do not
   * count.
   */
  get hasUnconnectedMembers(): boolean {
    return this.#failing().length > 0
  }

  #failing(): Link[] {
    return [...this.#links.values()].filter((link) => link.failures >= SWARM_FAILURES && this.#mustReach(link.peer))
  }

  /** False for followers, and for peers of another group that are behind the relay. */
  #mustReach(peer: PeerId): boolean {
    const { peerId, metrics, isTrusted, connectedAddresses } = this.#components
    if (!isTrusted(peer)) return false
    if (!this.#hasRelay || connectedAddresses(peer).length > 0) return true
    const groups = new Map(metrics.latest('tag:group').map((metric) => [metric.peer, metric.value]))
    return groups.get(peer) === groups.get(peerId)
  }

  /** Returns the links for the current pings. A member with a new IPFS node counts as a new member. */
  #updateLinks(): Map<PeerId, Link> {
    const links = new Map<PeerId, Link>()
    const refused = new Set<PeerId>()
    for (const { peer, value } of this.#components.metrics.latest('ping')) {
      if (peer === this.#components.peerId) continue
      const { ipfsId } = parsePing(value)
      const known = this.#links.get(peer)
      if (!this.#components.recipients.admits(peer)) {
        // An admission outlasts the link, so the node may be admitted even if its peer has been down for a while.
        if (isPeerId(ipfsId) && !this.#refused.has(peer)) this.#expelled.add(ipfsId)
        if (known !== undefined && isPeerId(known.ipfsId)) this.#expelled.add(known.ipfsId)
        refused.add(peer)
        continue
      }
      links.set(
        peer,
        known?.ipfsId === ipfsId
          ? known
          : { peer, ipfsId, dueAt: -Infinity, attempts: 0, failures: 0, isDialing: false }
      )
    }
    this.#refused = refused
    return links
  }

  async #expel(options: AbortOptions): Promise<void> {
    // Any peer can claim the node of a member as its own, which must not end the admission of that node.
    for (const { ipfsId } of this.#links.values()) this.#expelled.delete(ipfsId)
    if (this.#expelled.size === 0) return
    const nodes = [...this.#expelled]
    await this.#components.ipfs.removeMembers?.(nodes, options)
    for (const node of nodes) this.#expelled.delete(node)
  }

  #onConnected(link: Link): void {
    link.attempts = 0
    link.failures = 0
    link.dueAt = this.#now() + SWARM_RECHECK_INTERVAL
  }

  /**
   * Dials the IPFS node of a member. Uses the addresses from the member's ID, because its ping contains only the
   * addresses that all hosts can reach.
   */
  async #dial(link: Link, { signal }: AbortOptions): Promise<void> {
    const { log, ipfs, member, isTrusted, connectedAddresses } = this.#components
    link.isDialing = true
    link.attempts++
    link.dueAt = this.#now() + backoff(link.attempts, SWARM_BACKOFF, Math.random())
    let addresses: Multiaddr[] | undefined
    try {
      const { ipfs: node } = await member(link.peer).id({ signal: withTimeout(MEMBER_TIMEOUT, signal) })
      // A Go peer counts as online before its first ping, and a private node dials only members.
      if (link.ipfsId === '' && isPeerId(node.id))
        await ipfs.addMembers?.([node.id], { signal, isTrusted: isTrusted(link.peer) })
      addresses = nodeAddresses(node.addresses ?? [], connectedAddresses(link.peer))
      await ipfs.swarmConnect(addresses, { signal: withTimeout(MEMBER_TIMEOUT, signal) })
      if (await this.#isRelayedOnly(node.id, { signal }))
        throw new Error('the only connection is through a relay, which does not transfer blocks')
      link.failures = 0
      this.#connected.add(node.id)
      log.debug(`requested a connection to the IPFS node of ${link.peer}`)
    } catch (err) {
      if (signal?.aborted === true) return
      const message = `the local IPFS node could not connect to the IPFS node of ${link.peer}: ${plainReason(messageOf(err))}`
      const wasDialed = addresses !== undefined
      if (wasDialed) link.failures++
      const isNew = wasDialed && link.failures === SWARM_FAILURES && this.#mustReach(link.peer)
      if (isNew)
        log.warn(`${message}. Tried: ${addresses?.map((each) => each.replace(/\/p2p\/[^/]+$/, '')).join(', ')}`)
      else log.debug(message)
    } finally {
      link.isDialing = false
    }
  }

  /**
   * True if a node is connected only through a relay, over which a dial also succeeds. If hole punching succeeds later,
   * the next check finds the direct connection.
   */
  async #isRelayedOnly(node: PeerId, options: AbortOptions): Promise<boolean> {
    const { ipfs } = this.#components
    if ((await ipfs.swarmPeers({ ...options, isDirect: true })).includes(node)) return false
    return (await ipfs.swarmPeers(options)).includes(node)
  }
}

/**
 * Returns the addresses to dial for the IPFS node of a member. The node's TCP ports on the host of its cluster peer
 * come first: a node in a container or behind forwarded ports cannot report that host.
 *
 * @param listed - addresses that the node reports, each ending in `/p2p/<id>`
 * @param connected - addresses at which its cluster peer is connected
 */
export function nodeAddresses(listed: readonly Multiaddr[], connected: readonly Multiaddr[]): Multiaddr[] {
  const hosts = connected.flatMap((address) => /^\/ip[46]\/[^/]+/.exec(address)?.[0] ?? [])
  const ports = listed.flatMap((address) => /^\/ip[46]\/[^/]+(\/tcp\/\d+\/p2p\/[^/]+)$/.exec(address)?.[1] ?? [])
  const derived = hosts.flatMap((host) => ports.map((port) => host + port))
  return [...new Set([...derived, ...listed])].slice(0, MAX_SWARM_ADDRESSES)
}
