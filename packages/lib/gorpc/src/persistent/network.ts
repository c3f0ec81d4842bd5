import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { RPC_PROTOCOL } from '../defaults.ts'
import type { RpcNetwork } from '../interface.ts'
import { PERSISTENT_PREFIX } from './defaults.ts'
import { ServedStreams } from './served-streams.ts'
import { StreamPool } from './stream-pool.ts'

/** Components of a network with persistent streams. */
export interface PersistentNetworkComponents {
  network: RpcNetwork
  /** True if that peer is connected and has announced the protocol. */
  supports(peer: PeerId, protocol: string): boolean
  /**
   * Identifies the connection on which a new stream to that peer would open. Streams on other connections are not
   * reused: the peer may have restarted without closing them. If the method is absent, all streams are reused.
   */
  connectionId?(peer: PeerId): string | undefined
}

/**
 * A network that keeps streams open from one call to the next, with peers that support it: opening a libp2p stream costs
 * more than a short call. Other peers get a stream per call.
 */
export class PersistentNetwork implements RpcNetwork {
  readonly #components: PersistentNetworkComponents
  /** Pools by peer, connection and protocol. */
  readonly #pools = new Map<string, StreamPool>()

  constructor(components: PersistentNetworkComponents) {
    this.#components = components
  }

  async open(peer: PeerId, protocol: string, options?: AbortOptions): Promise<ByteStream> {
    const { network } = this.#components
    const persistent = PERSISTENT_PREFIX + protocol
    if (!this.#components.supports(peer, persistent)) return network.open(peer, protocol, options)
    const pool = this.#poolOf(`${peer} ${this.#components.connectionId?.(peer) ?? ''} ${protocol}`)
    const idle = pool.begin()
    if (idle !== undefined) return idle
    if (pool.isFull) return network.open(peer, protocol, options)
    return pool.open(() => network.open(peer, persistent, options))
  }

  async handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>> {
    const { network } = this.#components
    const served = new ServedStreams(handler)
    const removeHandler = await network.handle(protocol, handler)
    const removePersistent = await network.handle(PERSISTENT_PREFIX + protocol, (stream, peer) =>
      served.add(stream, peer)
    )
    return async () => {
      await Promise.all([removeHandler(), removePersistent()])
      served.close()
    }
  }

  isExtended(peer: PeerId): boolean {
    return this.#components.supports(peer, PERSISTENT_PREFIX + RPC_PROTOCOL)
  }

  #poolOf(key: string): StreamPool {
    const known = this.#pools.get(key)
    if (known !== undefined) return known
    const pool = new StreamPool(() => this.#pools.delete(key))
    this.#pools.set(key, pool)
    return pool
  }
}
