import type { BlockBroker } from '@helia/interface'
import { assertDigestLimit, IDENTITY } from '@ipfs-cluster/dag'
import type { BlockLease, DagBlocks, ReadOptions } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import { LRUCache } from 'lru-cache'
import { BlockNotFoundError, KuboError, messageOf } from '../errors.ts'
import type { BlockStore } from '../store/block-store.ts'
import { assertDigestSize } from './hashes.ts'

export interface BlocksComponents {
  store: BlockStore
  /** Fetches missing blocks. Absent in an offline node. */
  blockBroker?: Required<Pick<BlockBroker, 'retrieve' | 'announce'>>
}

/** Blocks that {@link Blocks.getCached} keeps, and the maximum size of one, in bytes. */
const MAX_CACHED = 8
const MAX_CACHED_SIZE = 2 << 20

/** Blocks by CID: from the local blockstore, from CIDs that contain the block itself, and from other nodes. */
export class Blocks implements DagBlocks {
  readonly store: BlockStore
  readonly #blockBroker: BlocksComponents['blockBroker']
  readonly #cache = new LRUCache<string, Uint8Array>({ max: MAX_CACHED })

  constructor(components: BlocksComponents) {
    this.store = components.store
    this.#blockBroker = components.blockBroker
  }

  /**
   * Reads a block, whose bytes are verified.
   *
   * @throws BlockNotFoundError if it is not stored, and the node or the call is offline
   */
  async get(cid: CID, options: ReadOptions = {}): Promise<Uint8Array> {
    options.signal?.throwIfAborted()
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest
    // The node reads offline for its own purposes, such as garbage collection.
    if (options.offline !== true) this.store.recent.onRead(cid.multihash.bytes)
    return (await this.store.get(cid.multihash.bytes)) ?? this.#fetch(cid, options)
  }

  /**
   * Like {@link get}, with a small cache. Clients that read one file of a directory read the others, too, and reading and
   * verifying the block of a large directory takes longer than the file. The result must not be modified.
   */
  async getCached(cid: CID, options: ReadOptions = {}): Promise<Uint8Array> {
    const key = cid.toString()
    const cached = this.#cache.get(key)
    // The block may have been removed meanwhile.
    const bytes = cached !== undefined && (await this.has(cid)) ? cached : await this.get(cid, options)
    if (bytes.length <= MAX_CACHED_SIZE) this.#cache.set(key, bytes)
    return bytes
  }

  async ensure(cid: CID, options: ReadOptions = {}): Promise<number> {
    options.signal?.throwIfAborted()
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest.length
    return (await this.store.size(cid.multihash.bytes)) ?? (await this.#fetch(cid, options)).length
  }

  /** True if the block is stored, or contained in its CID. */
  async has(cid: CID): Promise<boolean> {
    return cid.multihash.code === IDENTITY || this.store.has(cid.multihash.bytes)
  }

  async head(cid: CID, bytes: number): Promise<{ head: Uint8Array; size: number } | undefined> {
    checkDigest(cid)
    const { code, digest } = cid.multihash
    if (code === IDENTITY) return { head: digest.subarray(0, bytes), size: digest.length }
    return this.store.head(cid.multihash.bytes, bytes)
  }

  /** Stores a block, whose bytes must match the CID, and sends it to peers that want it. */
  async put(cid: CID, bytes: Uint8Array, lease?: BlockLease): Promise<void> {
    checkDigest(cid)
    if (cid.multihash.code === IDENTITY) return
    lease?.protect(cid.multihash.bytes)
    await this.store.put(cid.multihash.bytes, bytes)
    await this.#blockBroker?.announce(cid)
  }

  async #fetch(cid: CID, { signal, offline, fetching }: ReadOptions): Promise<Uint8Array> {
    if (this.#blockBroker === undefined || offline === true) throw new BlockNotFoundError(cid)
    fetching?.add(cid)
    const bytes = await this.#blockBroker.retrieve(cid, { signal }).finally(() => fetching?.delete(cid))
    await this.put(cid, bytes)
    return bytes
  }
}

function checkDigest(cid: CID): void {
  assertDigestSize(cid.multihash.code, cid.multihash.digest.length)
  try {
    assertDigestLimit(cid)
  } catch (cause) {
    throw new KuboError(messageOf(cause), { cause })
  }
}
