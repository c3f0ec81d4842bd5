import { LRUCache } from 'lru-cache'
import type { Member } from './member.ts'

/** The bytes of memory for listings, and for content. */
export const MAX_CACHED_BYTES = 32 << 20

/** The milliseconds for which content is reused. A later read passes the peer's access checks and denylist again. */
const CONTENT_TTL = 10_000

/** The approximate bytes of memory for an entry of the cache or of a listing, without its strings and its content. */
export const ENTRY_BYTES = 400

export interface ListedMember {
  readonly member: Member
  readonly cid: string
  /** The size of the entry's first block, in bytes. */
  readonly blockSize: number
}

/** All entries of a directory. */
export interface Listing {
  /** In the order of the directory. */
  readonly entries: readonly ListedMember[]
  /** In the order of the names, in which programs copy files. */
  readonly sorted: readonly ListedMember[]
  /** The position of each name in `sorted`. */
  readonly positions: ReadonlyMap<string, number>
}

/**
 * Keeps verified data between the reads of `Tree.find`. A version never changes, so nothing is invalidated. The trees
 * of one reader can share a cache, so each key starts with the root.
 */
export class ReadCache {
  readonly listings: LRUCache<string, Listing> = new LRUCache({ maxSize: MAX_CACHED_BYTES })
  readonly #content = new LRUCache<string, Promise<Uint8Array>>({ maxSize: MAX_CACHED_BYTES, ttl: CONTENT_TTL })

  /** Returns a block or a piece, which may still be downloading. */
  content(key: string): Promise<Uint8Array> | undefined {
    return this.#content.get(key)
  }

  /** Keeps a block or a piece of this many bytes, unless its download fails. @returns `bytes` */
  keep(key: string, size: number, bytes: Promise<Uint8Array>): Promise<Uint8Array> {
    this.#content.set(key, bytes, { size: size + 2 * key.length + ENTRY_BYTES })
    bytes.catch(() => this.#content.delete(key))
    return bytes
  }
}
