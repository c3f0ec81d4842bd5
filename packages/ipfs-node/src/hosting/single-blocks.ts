import { IDENTITY } from '@ipfs-cluster/dag'
import { linksOf } from '@ipfs-cluster/dag/read'
import type { BlockReader, ReadOptions } from '@ipfs-cluster/dag/read'
import { timeSliced, withDeadline } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import type { Swarm } from '../exchange/swarm.ts'
import { keyOf } from '../store/block-store.ts'
import { scopeOf } from './catalog.ts'
import { BucketError } from '../errors.ts'
import { notServed, unavailable } from './errors.ts'
import type { Catalog } from './interface.ts'

export interface SingleBlocksComponents {
  blocks: Pick<Blocks, 'get' | 'has'>
  swarm?: Pick<Swarm, 'fetchFromCluster'> | undefined
  catalog: Catalog
}

/** Memory for remembered links, and the approximate overhead of each, in bytes. */
const LINKS_SIZE = 16 << 20
const LINK_OVERHEAD = 200
/** Links that are remembered of one block, so that a huge directory does not evict all others. */
const MAX_LINKS = 8192
/** Maximum number of blocks of unknown origin that are requested from other nodes at once, and milliseconds for each. */
const MAX_SEARCHES = 64
const SEARCH_TIMEOUT = 10_000

/** Reads blocks for clients that walk a DAG themselves. Their requests do not name the pin that a block belongs to. */
export class SingleBlocks {
  readonly #components: SingleBlocksComponents
  /** Roots of pins, by the links in the blocks that were served from them. */
  readonly #roots = new LRUCache<string, CID>({
    maxSize: LINKS_SIZE,
    sizeCalculation: (_root, key) => key.length + LINK_OVERHEAD
  })
  #searches = 0

  constructor(components: SingleBlocksComponents) {
    this.#components = components
  }

  /** Chooses the source of one block. @throws GatewayError 503 if the pinset is unavailable */
  async readerFor(cid: CID): Promise<BlockReader> {
    const { catalog, blocks } = this.#components
    const root = this.#roots.get(linkKey(cid))
    if (root !== undefined && (await scopeOf(catalog, root)) === 'dag') return this.#below(root)
    const scope = await scopeOf(catalog, cid)
    if (scope === 'dag') return this.#below(cid)
    return scope === 'block' ? blocks : { get: (block, options) => this.#getHeld(block, options) }
  }

  /** Blocks that provably belong to a pin can come from any node, such as a Kubo or a follower. */
  #below(root: CID): BlockReader {
    return {
      get: async (cid, options) => {
        const bytes = await this.#components.blocks.get(cid, options)
        // Fails for codecs that only the client knows.
        await timeSliced(() => this.#remember(linksOf(cid, bytes), root)).catch(() => {})
        return bytes
      }
    }
  }

  #remember(links: Iterable<{ cid: CID }>, root: CID): void {
    for (const { cid } of Iterator.from(links).take(MAX_LINKS)) this.#roots.set(linkKey(cid), root)
  }

  /** Does not store the block: it may be garbage, which nodes would otherwise keep alive for each other. */
  async #getHeld(cid: CID, options: ReadOptions = {}): Promise<Uint8Array> {
    const { blocks } = this.#components
    // Every node has an inline block, so a link could offer any download under the domain of the gateway.
    if (cid.multihash.code === IDENTITY) throw notServed(`${cid.toString()} is not pinned`)
    if (options.offline === true || (await blocks.has(cid))) {
      try {
        return await blocks.get(cid, { ...options, offline: true })
      } catch (err) {
        const bytes =
          err instanceof BucketError && options.offline !== true ? await this.#search(cid, options) : undefined
        if (bytes === undefined) throw err
        return bytes
      }
    }
    const bytes = await this.#search(cid, options)
    if (bytes === undefined) throw notServed(`no node of the cluster has the block ${cid.toString()}`)
    return bytes
  }

  async #search(cid: CID, options: ReadOptions): Promise<Uint8Array | undefined> {
    if (this.#searches >= MAX_SEARCHES) throw unavailable('too many blocks are being requested from other nodes')
    this.#searches++
    try {
      const { swarm } = this.#components
      return await withDeadline(SEARCH_TIMEOUT, options.signal, async (signal) => swarm?.fetchFromCluster(cid, signal))
    } catch (err) {
      throw unavailable('a node of the cluster is not responding', err)
    } finally {
      this.#searches--
    }
  }
}

/** Includes the codec: with another one, the same bytes could link to blocks outside of the pin. */
function linkKey(cid: CID): string {
  return keyOf(cid.toV1().bytes)
}
