import type { Datastore, Write } from '@ipfs-cluster/datastore'
import type { BulkIndex, Element, SetIndex, ValueChange } from '@ipfs-cluster/merkle-crdt'
import { isPinKey } from '../../state/codec/index.ts'
import { INDEX_VERSION, IndexGrowth, PageLoader } from '../../state/index.ts'
import type { PinChange, PinIndex } from '../../state/index.ts'
import type { ContestedKeys } from './contested-keys.ts'
import { isRevision } from './revision.ts'

/** Number of pins that are indexed in one batch. */
const BATCH_SIZE = 1000

/** Maximum number of counters that are kept in memory while a pinset is loaded. */
const MAX_COUNTS = 10_000

/** Options of a {@link PinSetIndex}. */
export interface PinSetIndexInit {
  datastore: Datastore
  pins: PinIndex
  contested: ContestedKeys
  /** Returns additional writes for the batch of these changes. Must not throw. */
  outbox(changes: readonly PinChange[]): readonly Write[]
}

/** Keeps the index of the pinset up to date with the replicated set. Entries whose key is no CID are not part of it. */
export class PinSetIndex implements SetIndex {
  readonly version = INDEX_VERSION
  readonly #init: PinSetIndexInit

  constructor(init: PinSetIndexInit) {
    this.#init = init
  }

  includes(key: string): boolean {
    return isPinKey(key)
  }

  async writesFor(changes: readonly ValueChange[]): Promise<readonly Write[]> {
    const { datastore, pins } = this.#init
    return [...(await pins.writesFor(changes, datastore)), ...this.#init.outbox(changes)]
  }

  bulk(): BulkIndex {
    const { datastore, pins } = this.#init
    const pages = new PageLoader(pins.pages)
    let growth = new IndexGrowth()
    return {
      add: (entries) => [...pins.entryWrites(entries.map(addition), growth), ...pages.add(entries)],
      get isFull() {
        return growth.size >= MAX_COUNTS
      },
      flush: async () => {
        const writes = [...(await pins.countWrites(growth, datastore)), ...pages.flush()]
        growth = new IndexGrowth()
        return writes
      }
    }
  }

  async rebuild(entries: AsyncIterable<readonly Element[]>): Promise<number> {
    const { datastore, pins, contested } = this.#init
    await datastore.deleteRange({ prefix: pins.prefix })
    const index = this.bulk()
    let count = 0
    for await (const chunk of entries) {
      const included = chunk.filter(({ key }) => isPinKey(key))
      count += included.length
      for (let i = 0; i < included.length; i += BATCH_SIZE) {
        const batch = included.slice(i, i + BATCH_SIZE)
        // A Go peer that merged changes did not mark contested keys.
        const marks = batch.filter(({ value }) => isRevision(value)).map(({ key }) => contested.markRival(key))
        await datastore.batch([...index.add(batch), ...marks])
        if (index.isFull) await datastore.batch(await index.flush())
      }
    }
    await datastore.batch(await index.flush())
    return count
  }
}

function addition({ key, value }: Element): PinChange {
  return { key, before: undefined, after: value }
}
