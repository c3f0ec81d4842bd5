import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { verifyBlock } from '@ipfs-cluster/dag'
import { withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { isRemotePin } from '../../tracker/index.ts'
import type { ShardFinder, ShardsComponents } from '../shards/index.ts'

/** Maximum number of peers that are asked for a block. */
const MAX_SOURCES = 16

/** Milliseconds for the IPFS node to fetch a missing block that no peer has sent. */
const FETCH_TIMEOUT = 10_000

export interface BlockSourcesComponents extends Pick<ShardsComponents, 'peerId' | 'livePeers' | 'retainersOf'> {
  ipfs: Pick<IpfsConnector, 'getBlock'>
  finder: Pick<ShardFinder, 'read'>
  isTrusted: (peer: PeerId) => boolean
}

/** Finds intact copies of the blocks of a pin. A source that times out is not asked again. */
export class BlockSources {
  readonly #components: BlockSourcesComponents
  readonly #pin: Pin
  readonly #unreachable = new Set<PeerId>()
  #usesNetwork = true

  constructor(components: BlockSourcesComponents, pin: Pin) {
    this.#components = components
    this.#pin = pin
  }

  /**
   * @returns verified bytes
   * @throws ClusterError `ERR_CONTENT_UNAVAILABLE` if there is no intact copy
   */
  async get(cid: CID, { signal }: AbortOptions): Promise<Uint8Array> {
    try {
      return await this.#read(cid, { signal })
    } catch (cause) {
      const data = await this.#fetch(cid, { signal }).catch(() => signal?.throwIfAborted())
      if (data !== undefined) return data
      const problem = `no peer sent an intact copy of block ${cidToText(cid)}`
      const advice =
        'Start the peers that are down, check their disks, or add the content again. Only then use "verify --accept-loss CID"'
      throw new ClusterError('ERR_CONTENT_UNAVAILABLE', `${problem}. ${advice}`, { cause })
    }
  }

  /** Reads a block like {@link get}, but does not search the network. @returns undefined if no peer sends the block */
  async getFromPeers(cid: CID, { signal }: AbortOptions): Promise<Uint8Array | undefined> {
    return this.#read(cid, { signal }).catch(() => void signal?.throwIfAborted())
  }

  #read(cid: CID, { signal }: AbortOptions): Promise<Uint8Array> {
    const onUnreachable = (peer: PeerId): void => void this.#unreachable.add(peer)
    return this.#components.finder.read(this.#peers(), cid, { signal, onUnreachable })
  }

  /** Lists the peers to ask, holders first. Other trusted peers may store the block for another pin, or as garbage. */
  #peers(): PeerId[] {
    const { peerId, livePeers, retainersOf, isTrusted } = this.#components
    const retainers = retainersOf(this.#pin.cid)
    const isHolder = (peer: PeerId): boolean => !isRemotePin(this.#pin, peer) || retainers.includes(peer)
    const rank = (peer: PeerId): number => (isHolder(peer) ? 2 : 0) + (isTrusted(peer) ? 1 : 0)
    return livePeers()
      .filter((peer) => peer !== peerId && !this.#unreachable.has(peer) && rank(peer) > 0)
      .toSorted((a, b) => rank(b) - rank(a))
      .slice(0, MAX_SOURCES)
  }

  /** Fetches a block over IPFS. This is the only source of a follower, whose calls the other peers refuse. */
  async #fetch(cid: CID, options: AbortOptions): Promise<Uint8Array | undefined> {
    if (!this.#usesNetwork) return undefined
    const fetch = (signal: AbortSignal, onProgress: () => void): Promise<Uint8Array> =>
      this.#components.ipfs.getBlock(cid, { signal, onProgress })
    const data = await withDeadline(FETCH_TIMEOUT, options.signal, fetch).catch((err: unknown) => {
      this.#usesNetwork = false
      throw err
    })
    verifyBlock({ cid, data })
    return data
  }
}
