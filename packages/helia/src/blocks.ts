import { setTimeout as sleep } from 'node:timers/promises'
import { assertDigestLimit, decodeBlock, MIN_DIGEST_BYTES } from '@ipfs-cluster/dag'
import { decoding, linksOf } from '@ipfs-cluster/dag/read'
import { abortable, backoff, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Helia } from 'helia'
import { equals } from 'multiformats/bytes'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import type { BlockIndex, Lease } from './block-index.ts'

/** Milliseconds after which a block is requested again. Later attempts leave time for a provider lookup. */
const ATTEMPT_TIMEOUT = { initial: 5000, max: 60_000, jitter: 0 } as const

/** Milliseconds between attempts. Helia ignores a new want until it has cleaned up the canceled one. */
const ATTEMPT_PAUSE = 100

/** Reads and writes the blocks of the cluster. Each block is claimed first, so that no collection deletes it. */
export class Blocks {
  readonly #helia: Helia
  readonly #index: BlockIndex

  constructor(helia: Helia, index: BlockIndex) {
    this.#helia = helia
    this.#index = index
  }

  /** @throws Error if the bytes do not match the CID */
  async put(cid: CID, data: Uint8Array, lease: Lease, options: AbortOptions): Promise<void> {
    assertDigestLimit(cid)
    if (isInline(cid)) return
    await this.#verify(cid, data)
    await this.#index.claim(cid, lease)
    // The write goes through Helia, which sends the block to peers that wait for it. The data is copied, because the
    // caller may reuse its buffer.
    await abortable(Promise.resolve(this.#helia.blockstore.put(cid, new Uint8Array(data), options)), options)
    await this.#index.count(cid, data.length)
  }

  /**
   * Stores a block, and first deletes a stored version that differs, because Helia skips the write of an existing
   * block.
   *
   * @throws Error if the bytes do not match the CID
   */
  async replace(cid: CID, data: Uint8Array, lease: Lease, options: AbortOptions): Promise<void> {
    await this.#verify(cid, data)
    const stored = await this.getLocal(cid)
    if (stored !== undefined && !equals(stored, data)) await this.#index.blocks.delete(cid, options)
    await this.put(cid, data, lease, options)
  }

  /** @returns the stored bytes without verifying them, or undefined if the block is missing */
  async getLocal(cid: CID): Promise<Uint8Array | undefined> {
    assertDigestLimit(cid)
    if (isInline(cid)) return cid.multihash.digest
    const { blocks } = this.#index
    return (await blocks.has(cid)) ? concat(blocks.get(cid)) : undefined
  }

  /**
   * Reads a block, and fetches it if it is missing. A fetched block belongs to the cluster, whose next collection
   * deletes it.
   */
  async get(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const local = await this.getLocal(cid)
    if (local !== undefined) return local
    using lease = this.#index.lease()
    await this.#index.claim(cid, lease)
    const data = await this.#fetch(cid, options)
    await this.#index.count(cid, data.length)
    return data
  }

  /**
   * Claims a block for a pin, and fetches it if it is missing.
   *
   * @returns the links of the block and its size in bytes, or undefined if the lease has visited the block before
   */
  async pin(cid: CID, lease: Lease, options: AbortOptions): Promise<{ links: CID[]; size: number } | undefined> {
    assertDigestLimit(cid)
    if (isInline(cid)) return { links: await this.#links(cid, cid.multihash.digest), size: cid.multihash.size }
    const { isFirst, size } = await this.#index.claim(cid, lease)
    if (!isFirst) return undefined
    if (size !== undefined && cid.code === raw.code && (await this.#index.blocks.has(cid))) return { links: [], size }
    const local = await this.getLocal(cid)
    if (local !== undefined) await this.#verify(cid, local)
    const data = local ?? (await this.#fetch(cid, options))
    await this.#index.count(cid, data.length)
    return { links: await this.#links(cid, data), size: data.length }
  }

  /**
   * Claims a block for a collection, without fetching it.
   *
   * @param isOwned - false for blocks below `helia.pins`, which may be missing because those pins can limit their depth
   * @returns the links of the block, or undefined if the lease has visited the block before
   * @throws Error if the links cannot be read
   */
  async mark(cid: CID, lease: Lease, isOwned: boolean): Promise<CID[] | undefined> {
    if (!isInline(cid) && !(await this.#index.claim(cid, lease, isOwned)).isFirst) return undefined
    if (cid.code === raw.code) return []
    const data = await this.getLocal(cid)
    if (data === undefined) {
      if (isOwned) throw new Error(`block ${cid.toString()} is missing`)
      return []
    }
    if (!isInline(cid)) await this.#verify(cid, data)
    return this.#links(cid, data)
  }

  /**
   * Fetches a block through Helia, which verifies and stores it. Helia drops a want for all of its callers when one of
   * them aborts, or when the block is stored locally, so a single request could wait forever
   * (docs/upstream/README.md).
   */
  async #fetch(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    for (let attempt = 1; ; attempt++) {
      const data = await withDeadline(backoff(attempt, ATTEMPT_TIMEOUT, 0), options.signal, async (signal) => {
        try {
          // Helia ignores the signal while it waits for its lock.
          return await abortable(concat(this.#helia.blockstore.get(cid, { signal })), { signal })
        } catch (err) {
          if (signal.aborted) return undefined
          throw err
        }
      })
      if (data !== undefined) return data
      await sleep(ATTEMPT_PAUSE, undefined, options)
    }
  }

  async #verify(cid: CID, data: Uint8Array): Promise<void> {
    const { code, digest } = cid.multihash
    const actual = await (await this.#helia.getHasher(code)).digest(data)
    if (digest.length < MIN_DIGEST_BYTES || !equals(actual.digest.subarray(0, digest.length), digest)) {
      throw new Error(`block ${cid.toString()} does not match its hash`)
    }
  }

  async #links(cid: CID, bytes: Uint8Array): Promise<CID[]> {
    if (cid.code === raw.code) return []
    try {
      const codec = await this.#helia.getCodec(cid.code)
      return await decoding(cid, bytes, () => decodeBlock(codec, bytes).links)
    } catch {
      // The fallback uses our own codecs, because the cluster accepts every upload that Kubo can pin, whichever codecs
      // Helia supports.
      return decoding(cid, bytes, () => Array.from(linksOf(cid, bytes), (link) => link.cid))
    }
  }
}

/** True if the CID contains its block, which is therefore never stored. */
export function isInline(cid: CID): boolean {
  return cid.multihash.code === identity.code
}

async function concat(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Uint8Array> {
  return Buffer.concat(await Array.fromAsync(chunks))
}
