import type { CID } from 'multiformats/cid'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { BlockId } from '../../blocks/block-id.ts'
import { encodeBlock } from '../../blocks/delta-block.ts'
import { encodeDelta } from '../../blocks/delta.ts'
import type { Delta, Element } from '../../blocks/delta.ts'
import { Heads } from '../heads.ts'
import type { Head } from '../heads.ts'
import type { CrdtKeys } from '../keys.ts'
import { PipelinedWriter } from './pipelined-writer.ts'
import type { BulkIndex, SetIndex } from '../set-index.ts'
import { writeSummary } from '../summary.ts'
import { encodeVarint } from '../varint.ts'

const EMPTY = new Uint8Array(0)

/** Entries in one batch. Fewer than in a delta: short-lived objects cost the garbage collector less. */
const BATCH_SIZE = 600

/** Options of a {@link BulkLoader}. */
export interface BulkLoaderInit {
  datastore: Datastore
  keys: CrdtKeys
  index: SetIndex
  /** See {@link Delta.nonce}. */
  nonce?: Uint8Array
}

/**
 * Loads an empty set from keys that occur once each. The result is the same as merging delta by delta, but nothing has
 * to be read as long as the keys come sorted, as in an exported file. After an interruption, start again from an empty
 * set.
 */
export class BulkLoader {
  readonly #init: BulkLoaderInit
  readonly #writer: PipelinedWriter
  readonly #index: BulkIndex
  #head: Head | undefined
  #size = 0
  /** Greatest key so far. */
  #highest = ''

  constructor(init: BulkLoaderInit) {
    this.#init = init
    this.#writer = new PipelinedWriter(init.datastore)
    this.#index = init.index.bulk()
  }

  /**
   * Adds the elements of one delta.
   *
   * @param after - called when the elements are no longer needed
   * @returns false if a key has occurred before; nothing is done then
   */
  async add(elements: readonly Element[], after?: () => void): Promise<boolean> {
    if (!(await this.#areNew(elements))) return false
    const id = await this.#writeBlock(elements)
    for (let i = 0; i < elements.length; i += BATCH_SIZE) {
      const isLast = i + BATCH_SIZE >= elements.length
      await this.#writer.add(this.#writesOf(elements.slice(i, i + BATCH_SIZE), id), isLast ? after : undefined)
    }
    if (this.#index.isFull) await this.#flushIndex()
    return true
  }

  /** Writes the rest. The set is complete when this resolves. */
  async finish(): Promise<void> {
    const { keys, index } = this.#init
    await this.#flushIndex()
    const heads = new Heads(this.#head && [this.#head])
    await this.#writer.add([...heads.writesSince(new Heads(), keys), writeSummary(this.#size, heads, keys, index)])
    await this.#writer.finish()
  }

  async #areNew(elements: readonly Element[]): Promise<boolean> {
    let areSorted = true
    for (const { key } of elements) {
      if (key > this.#highest) this.#highest = key
      else areSorted = false
    }
    if (areSorted) return true
    if (new Set(elements.map(({ key }) => key)).size < elements.length) return false
    await this.#writer.finish()
    const { datastore, keys } = this.#init
    const stored = await datastore.getMany(elements.map(({ key }) => keys.priority(key)))
    return stored.every((priority) => priority === undefined)
  }

  async #writeBlock(elements: readonly Element[]): Promise<BlockId> {
    const { keys, nonce } = this.#init
    const height = (this.#head?.height ?? 0) + 1
    const links: CID[] = this.#head === undefined ? [] : [this.#head.cid]
    // Blocks above the first one differ by their links, so only the first block needs the nonce.
    const delta: Delta = { elements, tombstones: [], priority: height, ...(nonce && height === 1 && { nonce }) }
    const { id, cid, bytes } = encodeBlock(encodeDelta(delta), links)
    await this.#writer.add([put(keys.blocks + id, bytes), put(keys.processedBlock(id), EMPTY)])
    this.#head = { id, cid, height }
    return id
  }

  /** Returns the writes grouped by kind, so that LevelDB gets adjacent entries in order. */
  #writesOf(elements: readonly Element[], id: BlockId): Write[] {
    const { keys, index } = this.#init
    const priority = encodeVarint((this.#head?.height ?? 0) + 1)
    const writes: Write[] = []
    for (const { key, value } of elements) writes.push(put(keys.priority(key), priority), put(keys.value(key), value))
    for (const { key } of elements) writes.push(put(keys.element(key, id), EMPTY))
    const indexed = elements.filter(({ key }) => index.includes(key))
    this.#size += indexed.length
    writes.push(...this.#index.add(indexed))
    return writes
  }

  async #flushIndex(): Promise<void> {
    await this.#writer.finish()
    await this.#writer.add(await this.#index.flush())
  }
}

function put(key: string, value: Uint8Array): Write {
  return { type: 'put', key, value }
}
