import type { Datastore } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { decodeDelta, encodeDelta } from '../../blocks/delta.ts'
import type { Element } from '../../blocks/delta.ts'
import type { CrdtKeys } from '../keys.ts'
import { PipelinedWriter } from './pipelined-writer.ts'

/** Digits of a number in a key, so that keys sort numerically. */
const NUMBER_DIGITS = 10

/** Elements that fit into one delta. */
export interface ElementGroup {
  readonly elements: readonly Element[]
  /** Frees the memory of the values. Call it when they are no longer needed. */
  readonly release?: () => void
}

/** Elements on disk that are about to replace the whole set. */
export class StagedElements {
  readonly #datastore: Datastore
  readonly #prefix: string

  constructor(datastore: Datastore, keys: CrdtKeys) {
    this.#datastore = datastore
    this.#prefix = keys.staged
  }

  /** Stores groups, each of which fits into one delta. Deletes the groups of an earlier attempt. */
  async write(groups: AsyncIterable<readonly Element[]>, options: AbortOptions): Promise<void> {
    await this.drop()
    let count = 0
    const writer = new PipelinedWriter(this.#datastore)
    for await (const elements of groups) {
      options.signal?.throwIfAborted()
      const place = this.#prefix + String(count++).padStart(NUMBER_DIGITS, '0')
      await writer.add([{ type: 'put', key: place, value: encodeDelta({ elements, tombstones: [], priority: 0 }) }])
    }
    await writer.finish()
  }

  /** The groups in order. */
  async *read(): AsyncGenerator<ElementGroup> {
    for await (const entries of this.#datastore.entries({ prefix: this.#prefix })) {
      for (const { value } of entries) {
        yield { elements: decodeDelta(value).elements, release: () => this.#datastore.release(value) }
      }
    }
  }

  async drop(): Promise<void> {
    await this.#datastore.deleteRange({ prefix: this.#prefix })
  }
}
