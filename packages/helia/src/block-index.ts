import { randomBytes } from 'node:crypto'
import { KeyedQueue } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { Blockstore } from 'interface-blockstore'
import { Key } from 'interface-datastore'
import type { Datastore } from 'interface-datastore'
import { base32 } from 'multiformats/bases/base32'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { getOptional } from './roots.ts'

const PREFIX = '/ipfs-cluster/blocks/'

/** A running pin, add or collection. Garbage collection spares the blocks that it has claimed. */
export interface Lease extends Disposable {
  readonly id: number
}

/** Datastore entry of a block, as JSON. */
interface Entry {
  /** False if the entry only records that a collection found the block in `helia.pins`. */
  isOwned: boolean
  /** Size of the block in bytes. Absent until the block is stored. */
  size?: number | undefined
  /** Random ID of the session that wrote the entry. Lease IDs are valid only within one session. */
  session: string
  /**
   * Leases, each with the codec under which it visited the block. A raw CID can share the hash of a block but has no
   * links.
   */
  claims: [lease: number, codec: number][]
}

/** Result of {@link BlockIndex.claim}. */
export interface Claim {
  /** False if the lease has visited this CID before. */
  isFirst: boolean
  /** Bytes of the block, if it was verified and counted before. */
  size: number | undefined
}

/**
 * Index of the blocks that the cluster owns. A block is claimed before it is stored or read, and stays owned until a
 * collection deletes it, so there are no reference counts that a crash could leave wrong. The claims are also the
 * visited set of DAG walks and the mark set of collections, which keeps both out of memory.
 */
export class BlockIndex {
  /** The wrapped blockstore, whose reads do not wait for the lock of Helia. */
  readonly blocks: Blockstore
  readonly #datastore: Datastore
  readonly #session = randomBytes(6).toString('base64url')
  readonly #queue = new KeyedQueue<string>()
  readonly #running = new Set<number>()
  #nextLease = 0
  /** The running collection, and the leases that were running when it began. */
  #collection: { readonly id: number; readonly spared: ReadonlySet<number> } | undefined
  #lastCollection: Promise<void> = Promise.resolve()
  #size = 0
  #loaded: Promise<void> | undefined

  constructor(blocks: Blockstore, datastore: Datastore) {
    this.blocks = blocks
    this.#datastore = datastore
  }

  /** Bytes of all owned blocks. */
  get size(): number {
    return this.#size
  }

  /** Sums the block sizes on the first call. The promise must resolve before the first lease. */
  async load(): Promise<void> {
    this.#loaded ??= this.#sumSizes().catch((err: unknown) => {
      this.#loaded = undefined
      throw err
    })
    await this.#loaded
  }

  lease(): Lease {
    const id = this.#nextLease++
    this.#running.add(id)
    return { id, [Symbol.dispose]: () => void this.#running.delete(id) }
  }

  /**
   * Waits for earlier collections. The new collection spares every lease that overlaps with it, even if the lease ends
   * first.
   */
  async beginCollection(): Promise<Lease> {
    const before = this.#lastCollection
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#lastCollection = promise
    await before
    const id = this.#nextLease++
    this.#collection = { id, spared: new Set(this.#running) }
    const end = (): void => {
      this.#collection = undefined
      resolve()
    }
    return { id, [Symbol.dispose]: end }
  }

  /** @param isOwned - false leaves the block to `helia.gc()`, unless the cluster owns it already */
  claim(cid: CID, { id }: Lease, isOwned = true): Promise<Claim> {
    return this.#withEntry(cid, async (entry, key) => {
      const claims = this.#liveClaims(entry)
      const isFirst = !claims.some(([lease, codec]) => lease === id && codec === cid.code)
      if (isFirst) claims.push([id, cid.code])
      await this.#write(key, { isOwned: isOwned || entry?.isOwned === true, size: entry?.size, claims })
      return { isFirst, size: entry?.size }
    })
  }

  /** Records the size of a claimed block after it was stored. */
  async count(cid: CID, size: number): Promise<void> {
    await this.#withEntry(cid, async (entry, key) => {
      if (entry === undefined || entry.size !== undefined) return
      await this.#write(key, { isOwned: true, size, claims: this.#liveClaims(entry) })
      this.#size += size
    })
  }

  /** Spares a block that is read during a collection: `helia.pins.add` reads each block before it records it. */
  async onRead(cid: CID): Promise<void> {
    if (this.#collection === undefined) return
    using lease = this.lease()
    await this.claim(cid, lease, false)
  }

  async deleteUnowned(cid: CID, options?: AbortOptions): Promise<void> {
    await this.#withEntry(cid, async (entry) => {
      if (entry?.isOwned !== true) await this.blocks.delete(cid, options)
    })
  }

  /** Lists the indexed blocks, as raw CIDs. */
  async *list(options: AbortOptions): AsyncGenerator<CID, void, undefined> {
    for await (const key of this.#datastore.queryKeys({ prefix: PREFIX }, options)) {
      options.signal?.throwIfAborted()
      yield CID.createV1(raw.code, Digest.decode(base32.decode(key.baseNamespace())))
    }
  }

  /**
   * Deletes an owned block that has no claim. Call it only after a collection has claimed the blocks of all pins.
   *
   * @param isPinned - checks `helia.pins`
   * @returns `absent` if the cluster does not store the block
   */
  sweep(cid: CID, isPinned: () => Promise<boolean>): Promise<'deleted' | 'in use' | 'absent'> {
    return this.#withEntry(cid, async (entry, key) => {
      if (entry === undefined) return 'absent'
      if (this.#liveClaims(entry).length > 0 || (await isPinned())) return 'in use'
      const isStored = entry.isOwned && (await this.blocks.has(cid))
      if (isStored) await this.blocks.delete(cid)
      await this.#datastore.delete(key)
      this.#size -= entry.size ?? 0
      return isStored ? 'deleted' : 'absent'
    })
  }

  #liveClaims(entry: Entry | undefined): Entry['claims'] {
    if (entry?.session !== this.#session) return []
    const { id = Infinity, spared } = this.#collection ?? {}
    return entry.claims.filter(([lease]) => this.#running.has(lease) || lease >= id || spared?.has(lease))
  }

  /** Serializes the operations on a block, so that no deletion falls between a claim and the read that follows. */
  async #withEntry<T>(cid: CID, run: (entry: Entry | undefined, key: Key) => Promise<T>): Promise<T> {
    const key = new Key(PREFIX + base32.encode(cid.multihash.bytes))
    let result: T | undefined
    await this.#queue.run(key.toString(), async () => {
      const value = await getOptional(this.#datastore, key)
      result = await run(value && decode(value), key)
    })
    return result as T
  }

  async #write(key: Key, entry: Omit<Entry, 'session'>): Promise<void> {
    await this.#datastore.put(key, Buffer.from(JSON.stringify({ ...entry, session: this.#session })))
  }

  async #sumSizes(): Promise<void> {
    let size = 0
    for await (const { value } of this.#datastore.query({ prefix: PREFIX })) size += decode(value).size ?? 0
    this.#size = size
  }
}

function decode(value: Uint8Array): Entry {
  return JSON.parse(Buffer.from(value).toString()) as Entry
}
