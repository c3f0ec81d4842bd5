import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../ipfs/interface.ts'

/** The last known identity of the IPFS node, also while the node is unavailable. */
export class IpfsIdentity {
  readonly #ipfs: Pick<IpfsConnector, 'id' | 'hasSwarmKey' | 'durability'>
  #last: { id: PeerId; addresses: Multiaddr[] } = { id: '', addresses: [] }
  #isUp = false
  #hasSwarmKey = false
  #isDurable = false

  constructor(ipfs: Pick<IpfsConnector, 'id' | 'hasSwarmKey' | 'durability'>) {
    this.#ipfs = ipfs
  }

  /** ID and reachable addresses. The ID is empty until the node has responded. */
  get last(): { id: PeerId; addresses: Multiaddr[] } {
    return this.#last
  }

  /** True if the node has responded to the last query. */
  get isUp(): boolean {
    return this.#isUp
  }

  /** True if the node is Kubo, and has proven at the last query that it has a swarm key. */
  get hasSwarmKey(): boolean {
    return this.#isUp && this.#hasSwarmKey
  }

  /** True if the blocks of a pin are on disk when the pin ends, as far as the last query has shown. */
  get isDurable(): boolean {
    return this.#isDurable
  }

  /**
   * Queries the node.
   *
   * @throws ClusterError `ERR_IPFS_UNAVAILABLE` if the node is unreachable
   */
  async refresh(options?: AbortOptions): Promise<void> {
    try {
      const [{ id, addresses }, hasSwarmKey = false] = await Promise.all([
        this.#ipfs.id(options),
        this.#ipfs.hasSwarmKey?.(options).catch(() => false)
      ])
      this.#hasSwarmKey = hasSwarmKey
      this.#last = { id, addresses: (addresses ?? []).filter(isReachable) }
      this.#isUp = true
    } catch (err) {
      this.#isUp = false
      throw err
    }
  }

  /** Queries the node for {@link isDurable}. The first query can take long, because it includes a flush. */
  async refreshDurability(options?: AbortOptions): Promise<void> {
    try {
      this.#isDurable = (await this.#ipfs.durability?.(options)) !== 'unflushed'
    } catch {
      // A node that does not respond confirms no replica, so the last result stays.
    }
  }
}

/**
 * True if other hosts may reach an address: a name, or an IP address that is neither loopback, link-local nor
 * multicast. Private ranges count as reachable (docs/dev/spec/wire.md#5-metrics).
 */
export function isReachable(address: Multiaddr): boolean {
  const [, protocol, value = ''] = address.split('/')
  switch (protocol) {
    case 'dns':
    case 'dns4':
    case 'dns6':
    case 'dnsaddr':
      return true
    case 'ip4':
      return !/^(0\.0\.0\.0$|127\.|169\.254\.|255\.255\.255\.255$|22[4-9]\.|23\d\.)/.test(value)
    case 'ip6':
      return !/^(::1?$|fe[89ab][0-9a-f]:|ff)/i.test(value)
    default:
      return false
  }
}
