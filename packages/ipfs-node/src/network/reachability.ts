import { randomInt } from 'node:crypto'
import { isRelayed, RelayReservation } from '@ipfs-cluster/p2p/libp2p'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import type { Connection, IdentifyResult, Libp2pEvents, TypedEventTarget } from '@libp2p/interface'
import type { AddressManager, ConnectionManager, TransportManager } from '@libp2p/interface-internal'
import { getNetConfig, isLoopback, isNetworkAddress, isPrivate } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { MAX_MAPPED_HOSTS, MAX_OBSERVED_HOSTS, PUBLIC_TTL, RELAYS_PER_CHECK } from './defaults.ts'

export interface ReachabilityComponents {
  addressManager: AddressManager
  connectionManager: ConnectionManager
  transportManager: TransportManager
  events: TypedEventTarget<Libp2pEvents>
}

/**
 * Finds out whether the public network can dial this node, and at which addresses. It offers candidates to AutoNAT. A
 * recent inbound connection from a public address, such as a dial-back of AutoNAT, proves that no relay is needed.
 */
export class Reachability {
  readonly #components: ReachabilityComponents
  readonly #announce: readonly Multiaddr[]
  /** Public hosts at which other nodes have seen this one, the most recent last. */
  readonly #observed = new Set<string>()
  /** Hosts that are offered to AutoNAT with the ports of this node, in case a router forwards those. */
  readonly #mapped = new Set<string>()
  /** Direct connections to nodes that offer a relay. */
  readonly #relays = new WeakSet<Connection>()
  readonly #reservation: RelayReservation
  /** Time of the last inbound connection from the public network, on the clock `performance.now()`. */
  #dialedAt = -Infinity

  /** @param announce - configured addresses, which replace all direct ones */
  constructor(components: ReachabilityComponents, announce: readonly Multiaddr[]) {
    this.#components = components
    this.#announce = announce
    this.#reservation = new RelayReservation(components.transportManager)
    const { events, addressManager } = components
    events.addEventListener('transport:listening', ({ detail: listener }) => {
      for (const address of listener.getAddrs()) {
        // libp2p withholds a public address until it is confirmed. With no TTL it is used at once, and probed anyway.
        addressManager.confirmObservedAddr(address, { type: 'transport', ttl: isRelayed(address) ? Infinity : 0 })
      }
    })
    events.addEventListener('connection:open', ({ detail }) => this.#onConnection(detail))
    events.addEventListener('peer:identify', ({ detail }) => this.#onIdentify(detail))
  }

  /** True if a node of the public network has recently connected to this one directly. */
  get isPublic(): boolean {
    return performance.now() - this.#dialedAt < PUBLIC_TTL
  }

  /** Describes the configured addresses if other nodes see this one only at other hosts. */
  get addressMismatch(): string | undefined {
    const hosts = this.#announce.map(publicHostOf)
    // A DNS name or a private address cannot be compared with the observations.
    const isComparable = hosts.length > 0 && this.#observed.size > 0 && !hosts.includes(undefined)
    if (!isComparable || hosts.some((host) => this.#observed.has(host ?? ''))) return undefined
    return `the node announces ${hosts.join(', ')}, but other nodes see it at ${[...this.#observed].at(-1)}`
  }

  /** Selects the addresses to advertise from the ones that libp2p has confirmed. */
  select(confirmed: readonly Multiaddr[]): Multiaddr[] {
    const direct = this.#announce.length > 0 ? this.#announce : confirmed.filter((address) => !isRelayed(address))
    return [...direct, ...(this.isPublic ? [] : confirmed.filter(isRelayed))]
  }

  /** Reserves a slot on one of the connected relays, or releases it if the node is public. Call it periodically. */
  async updateRelay(): Promise<void> {
    if (this.isPublic) return this.#reservation.release()
    const relays = this.#components.connectionManager.getConnections().filter((each) => this.#relays.has(each))
    for (let n = 0; n < RELAYS_PER_CHECK && relays.length > 0 && !this.#reservation.isActive; n++) {
      const [relay] = relays.splice(randomInt(relays.length), 1)
      // Refusals are routine. The `reachable` health check reports a node that finds no relay at all.
      if (relay !== undefined) await this.#reservation.reserve(relay).catch(() => {})
    }
  }

  #onConnection({ direction, remoteAddr, remotePeer }: Connection): void {
    if (direction !== 'inbound' || isRelayed(remoteAddr) || publicHostOf(remoteAddr) === undefined) return
    // A node that came through the relay may have punched a hole, which is open to that node only, so its connection
    // does not prove reachability.
    const others = this.#components.connectionManager.getConnections(remotePeer)
    if (others.some((other) => other.direction === 'inbound' && isRelayed(other.remoteAddr))) return
    this.#dialedAt = performance.now()
  }

  #onIdentify({ observedAddr, connection, protocols }: IdentifyResult): void {
    if (protocols.includes(RELAY_V2_HOP_CODEC) && !isRelayed(connection.remoteAddr)) this.#relays.add(connection)
    else this.#relays.delete(connection)
    const host = observedAddr === undefined || isRelayed(observedAddr) ? undefined : publicHostOf(observedAddr)
    if (host === undefined || isRelayed(connection.remoteAddr)) return
    this.#observed.delete(host)
    this.#observed.add(host)
    const [oldest = ''] = this.#observed
    if (this.#observed.size > MAX_OBSERVED_HOSTS) this.#observed.delete(oldest)
    if (observedAddr?.getComponents()[0]?.name === 'ip4') this.#map(host)
  }

  /**
   * Offers a public host to AutoNAT. The source port of an outbound connection is temporary, so the candidate address
   * uses the listen port instead.
   */
  #map(host: string): void {
    const { addressManager, transportManager } = this.#components
    const direct = transportManager.getAddrs().filter((address) => !isRelayed(address) && !isLoopback(address))
    if (this.#mapped.has(host) || direct.some((address) => publicHostOf(address) === host)) return
    const sockets = direct.map(getNetConfig).filter(({ type }) => type === 'ip4')
    // Other nodes may report false addresses, so a confirmed host is kept.
    const confirmed = addressManager.getAddressesWithMetadata().filter(({ verified }) => verified)
    const stale = [...this.#mapped].find((each) => !confirmed.some(({ multiaddr }) => publicHostOf(multiaddr) === each))
    if (this.#mapped.size >= MAX_MAPPED_HOSTS) {
      if (stale === undefined) return
      this.#mapped.delete(stale)
      for (const { host: own, port = 0, protocol } of sockets) {
        addressManager.removePublicAddressMapping(own, port, stale, port, protocol)
      }
    }
    this.#mapped.add(host)
    for (const { host: own, port = 0, protocol } of sockets) {
      addressManager.addPublicAddressMapping(own, port, host, port, protocol)
    }
  }
}

/** The IP address in a multiaddr; undefined if the multiaddr contains no public IP address. */
function publicHostOf(address: Multiaddr): string | undefined {
  if (!isNetworkAddress(address) || isPrivate(address)) return undefined
  const { type, host } = getNetConfig(address)
  return type === 'ip4' || type === 'ip6' ? host : undefined
}
