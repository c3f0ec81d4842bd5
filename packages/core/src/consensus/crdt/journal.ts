import type { Datastore } from '@ipfs-cluster/datastore'
import type { MerkleCrdt } from '@ipfs-cluster/merkle-crdt'
import { JournalEntry } from '../../../proto/journal.js'
import { setChange } from './local-changes.ts'
import type { DeferrableChange } from './local-changes.ts'

/** A change, and its key in the journal until it is part of a delta. */
export interface LoggedChange {
  readonly change: DeferrableChange
  readonly key: string
}

/** Digits of a sequence number in a key, so that keys sort numerically. */
const SEQUENCE_DIGITS = 16

/**
 * Changes in the datastore that were acknowledged but are not part of a delta yet. A Go peer keeps such changes in
 * memory, and loses them when it is killed.
 */
export class Journal {
  readonly #datastore: Datastore
  readonly #prefix: string
  #next = 0

  /** @param prefix - prefix of the keys, with its trailing slash */
  constructor(datastore: Datastore, prefix: string) {
    this.#datastore = datastore
    this.#prefix = prefix
  }

  /** Commits changes left by an earlier run. Call it before the first {@link append}. */
  async recover(set: Pick<MerkleCrdt, 'commit'>): Promise<void> {
    for await (const entries of this.#datastore.entries({ prefix: this.#prefix })) {
      const last = entries.at(-1)
      if (last !== undefined) this.#next = Number.parseInt(last.key.slice(this.#prefix.length), 16) + 1
      const logged = entries.map(({ key, value }) => ({ key, change: decodeChange(value) }))
      await this.commit(logged, set)
    }
  }

  /** Resolves when the changes are on disk. */
  async append(changes: readonly DeferrableChange[]): Promise<LoggedChange[]> {
    const logged = changes.map((change) => ({ change, key: this.#nextKey() }))
    await this.#datastore.batch(
      logged.map(({ change, key }) => ({ type: 'put', key, value: encodeChange(change) })),
      { sync: true }
    )
    return logged
  }

  /** Makes changes part of the set, and deletes them from the journal in the same batch. */
  async commit(logged: readonly LoggedChange[], set: Pick<MerkleCrdt, 'commit'>): Promise<void> {
    await set.commit(async (view) => {
      view.addWrites(logged.map(({ key }) => ({ type: 'del', key })))
      return logged.map(({ change }) => setChange(change))
    })
  }

  #nextKey(): string {
    const sequence = this.#next
    this.#next++
    return this.#prefix + sequence.toString(16).padStart(SEQUENCE_DIGITS, '0')
  }
}

function encodeChange(change: DeferrableChange): Uint8Array {
  if (change.type === 'add') return JournalEntry.encode(change)
  return JournalEntry.encode({ isRemoval: true, key: change.key })
}

function decodeChange(bytes: Uint8Array): DeferrableChange {
  const { isRemoval, key, value, isRepin } = JournalEntry.decode(bytes)
  return isRemoval ? { type: 'remove', key } : { type: 'add', key, value, ...(isRepin && { isRepin }) }
}
