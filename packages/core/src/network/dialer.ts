import { ClusterError } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import { withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Connection, Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { AddressBook } from './addresses/address-book.ts'
import { LOOKUP_TIMEOUT, RELAY_FALLBACK_DELAY } from './defaults.ts'
import { dialFailure } from './dial-failure.ts'
import { splitPeer } from './addresses/peerstore-file.ts'
import type { KnownPeer } from './addresses/peerstore-file.ts'
import type { SecretCheck } from './secret-check.ts'

/** Options of a {@link Dialer}. */
export interface DialerInit {
  libp2p: Libp2p
  /** Addresses on which this peer listens. */
  listening(): readonly Multiaddr[]
  book: AddressBook
  secretCheck: SecretCheck | undefined
  /** True for peers whose dials go before the others in the queue of libp2p. */
  isTrusted: (peer: PeerId) => boolean
  relayPeer?: PeerId | undefined
}

/** Connects to other peers, with errors that explain why a connection failed. */
export class Dialer {
  readonly #init: DialerInit

  constructor(init: DialerInit) {
    this.#init = init
  }

  /**
   * Returns an existing connection to a peer, or dials an address that is known or found through the DHT. If that
   * fails, connects through the configured relay.
   *
   * @throws ClusterError `ERR_PEER_UNREACHABLE` if the peer is unreachable, `ERR_WRONG_SECRET` if the cluster secrets
   *   differ
   */
  async connection(peer: PeerId, options: AbortOptions = {}): Promise<Connection> {
    const open = this.openConnection(peer)
    if (open !== undefined) return open
    const { relayPeer } = this.#init
    const relay = relayPeer === undefined ? undefined : this.openConnection(relayPeer)
    if (relay === undefined) return this.#connect(peer, options)
    try {
      return await this.#connect(peer, { signal: withTimeout(RELAY_FALLBACK_DELAY, options.signal) })
    } catch {
      options.signal?.throwIfAborted()
      return this.dial({ peer, addresses: [`${relay.remoteAddr.toString()}/p2p-circuit`] }, options)
    }
  }

  async #connect(peer: PeerId, options: AbortOptions): Promise<Connection> {
    const addresses = this.#init.book.addressesOf(peer)
    if (addresses.length === 0) return this.dial({ peer, addresses: await this.#findAddresses(peer, options) }, options)
    try {
      return await this.dial({ peer, addresses }, options)
    } catch (err) {
      options.signal?.throwIfAborted()
      const others = await this.#findAddresses(peer, options).catch(() => [])
      const unknown = others.filter((address) => !addresses.includes(address))
      if (unknown.length === 0) throw err
      return this.dial({ peer, addresses: unknown }, options)
    }
  }

  /** The newest open connection to a peer, a direct one if possible. An older one may lead to a process that has died. */
  openConnection(peer: PeerId): Connection | undefined {
    const connections = this.#init.libp2p.getConnections(peerIdFromString(peer))
    const open = connections.filter(({ status }) => status === 'open')
    return open.findLast(({ direct }) => direct) ?? open.at(-1)
  }

  /**
   * Dials a peer at the given addresses, except the addresses of this peer: peers on other machines may list the same
   * port of 127.0.0.1.
   */
  async dial({ peer, addresses }: KnownPeer, options: AbortOptions = {}): Promise<Connection> {
    const own = this.#init.listening()
    const others = addresses.filter((address) => !own.includes(address))
    const targets = (others.length > 0 ? others : addresses).map((address) => `${address}/p2p/${peer}`)
    return this.#attempt(`peer ${peer}`, targets, { ...options, isUrgent: this.#init.isTrusted(peer) })
  }

  /** Dials an address. Without a peer ID it accepts any peer there. */
  async dialAddress(address: Multiaddr, options: AbortOptions = {}): Promise<Connection> {
    return this.#attempt(address, [address], options)
  }

  async #attempt(
    target: string,
    addresses: readonly Multiaddr[],
    { signal, isUrgent = true }: AbortOptions & { isUrgent?: boolean }
  ): Promise<Connection> {
    const { libp2p, secretCheck } = this.#init
    const targets = addresses.map((address) => multiaddr(address))
    try {
      return await libp2p.dial(targets, { ...(signal && { signal }), ...(!isUrgent && { priority: 0 }) })
    } catch (err) {
      const shown =
        addresses[0] === target ? [] : addresses.map((address) => splitPeer(address)?.addresses[0] ?? address)
      throw dialFailure(err, {
        target,
        addresses: shown,
        self: libp2p.peerId.toString(),
        hasWrongSecret: addresses.some((address) => secretCheck?.hasWrongSecret(address) === true)
      })
    }
  }

  /** Finds the addresses of a peer through the DHT. Any peer can forge them, so they are not stored. */
  async #findAddresses(peer: PeerId, { signal }: AbortOptions): Promise<Multiaddr[]> {
    const { libp2p } = this.#init
    if (libp2p.getPeers().length === 0) {
      throw new ClusterError('ERR_PEER_UNREACHABLE', 'failed to find any peer in table')
    }
    try {
      const id = peerIdFromString(peer)
      const options = { useCache: false, signal: withTimeout(LOOKUP_TIMEOUT, signal) }
      const { multiaddrs } = await libp2p.peerRouting.findPeer(id, options)
      return multiaddrs.map((each) => each.toString().replace(`/p2p/${peer}`, ''))
    } catch (cause) {
      signal?.throwIfAborted()
      throw new ClusterError('ERR_PEER_UNREACHABLE', 'routing: not found', { cause })
    }
  }
}
