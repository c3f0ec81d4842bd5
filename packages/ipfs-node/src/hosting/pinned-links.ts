import { RAW } from '@ipfs-cluster/dag'
import { decoding, linksOf } from '@ipfs-cluster/dag/read'
import type { BlockReader } from '@ipfs-cluster/dag/read'
import type { Denylist } from '@ipfs-cluster/denylist'
import { LRUCache } from 'lru-cache'
import type { CID } from 'multiformats/cid'
import { keyOf } from '../store/block-store.ts'
import { scopeOf } from './catalog.ts'
import type { Catalog } from './interface.ts'

export interface PinnedLinksComponents {
  blocks: Required<Pick<BlockReader, 'get' | 'getCached'>>
  denylist: Pick<Denylist, 'denies'>
  catalog: Catalog
}

/** Memory for cached links, and the approximate overhead of each link, in bytes. */
const LINKS_SIZE = 16 << 20
const LINK_OVERHEAD = 200
/** Maximum number of cached links per block, so that a huge directory does not evict all others. */
const MAX_LINKS = 8192
/** Maximum number of cached pins per link. The versions of a site share most of their files. */
const MAX_ROOTS = 4
/** Milliseconds for which the links of a block are not decoded again. */
const REFRESH_INTERVAL = 5000

/**
 * Finds the pin that a CID belongs to, without an index: it caches the links of the blocks that it has read from a pin.
 */
export class PinnedLinks {
  readonly #components: PinnedLinksComponents
  /** Roots of pins by link, the most recent first. */
  readonly #roots = new LRUCache<string, readonly CID[]>({
    maxSize: LINKS_SIZE,
    sizeCalculation: (_roots, key) => key.length + LINK_OVERHEAD
  })
  readonly #decoded = new LRUCache<string, Promise<void>>({ max: 1024, ttl: REFRESH_INTERVAL })

  constructor(components: PinnedLinksComponents) {
    this.#components = components
  }

  /**
   * @returns the root of a recursive pin that still exists and leads to the CID; undefined if none is known
   * @throws GatewayError 503 if the pinset is unavailable
   */
  async rootOf(cid: CID): Promise<CID | undefined> {
    const { catalog, denylist } = this.#components
    for (const root of this.#roots.get(linkKey(cid)) ?? []) {
      if (!denylist.denies(root) && (await scopeOf(catalog, root)) === 'dag') return root
    }
    return undefined
  }

  /** Reads blocks that provably belong to a pin. They can come from any node, such as a Kubo or a follower. */
  below(root: CID): BlockReader {
    const { blocks } = this.#components
    return {
      get: async (cid, options) => this.#remember(root, cid, await blocks.get(cid, options)),
      getCached: async (cid, options) => this.#remember(root, cid, await blocks.getCached(cid, options))
    }
  }

  async #remember(root: CID, cid: CID, bytes: Uint8Array): Promise<Uint8Array> {
    if (cid.code === RAW) return bytes
    const key = linkKey(root) + linkKey(cid)
    let decoded = this.#decoded.get(key)
    if (decoded === undefined) {
      // Decoding fails for codecs that only the client supports.
      decoded = decoding(cid, bytes, () => this.#add(linksOf(cid, bytes), root)).catch(() => {})
      this.#decoded.set(key, decoded)
    }
    await decoded
    return bytes
  }

  #add(links: Iterable<{ cid: CID }>, root: CID): void {
    const only = [root]
    for (const { cid } of Iterator.from(links).take(MAX_LINKS)) {
      const key = linkKey(cid)
      const others = this.#roots.peek(key)?.filter((each) => !each.equals(root)) ?? []
      this.#roots.set(key, others.length === 0 ? only : [root, ...others].slice(0, MAX_ROOTS))
    }
  }
}

/**
 * Returns the cache key of a link. The key includes the codec: under another codec, the same bytes could link to blocks
 * outside of the pin.
 */
function linkKey(cid: CID): string {
  return keyOf(cid.toV1().bytes)
}
