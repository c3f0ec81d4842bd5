import type { CID } from 'multiformats/cid'
import { makeBlock } from '../blocks/delta-block.ts'
import { encodedSize } from '../blocks/delta.ts'
import type { Delta, Element, Tombstone } from '../blocks/delta.ts'
import { MAX_DELTA_SIZE, MAX_HEIGHT, MAX_LINKS } from '../defaults.ts'
import { applyOwnBlock } from './apply.ts'
import { liveIds } from './merge.ts'
import type { SetView } from './merge.ts'
import type { Transaction } from './transaction.ts'

/** A change of one key, made on this replica. */
export type Change = Put | Removal | ConditionalChange

export interface Put {
  readonly type: 'put'
  readonly key: string
  readonly value: Uint8Array
}

/** Removing an absent key is no error. */
export interface Removal {
  readonly type: 'delete'
  readonly key: string
}

/** A change that depends on the value that the key has when it is committed. */
export interface ConditionalChange {
  readonly type: 'conditional'
  readonly key: string
  /** Size of the new value in bytes; 0 for a removal. */
  readonly size: number
  /**
   * Decides on the change. Must not throw.
   *
   * @param current - the value of the key; undefined if it is absent
   * @param isCommitted - false if an earlier change of the same commit made that value
   * @returns undefined to leave the key as it is
   */
  resolve(current: Uint8Array | undefined, isCommitted: boolean): Put | Removal | undefined
}

/** Approximate bytes of a change in a delta. The size of a removal is unknown before the store is read. */
export function changeSize(change: Change): number {
  if (change.type === 'put') return encodedSize(change)
  return encodedSize({ key: change.key, id: '' }) + (change.type === 'delete' ? 0 : change.size)
}

/**
 * Turns changes into deltas, and these into blocks on top of the heads.
 *
 * @returns the CID of the last block; undefined if the changes had no effect
 */
export async function applyChanges(tx: Transaction, changes: readonly Change[]): Promise<CID | undefined> {
  let last: CID | undefined
  for await (const delta of deltasFor(changes, tx)) {
    const priority = Math.min(tx.heads.maxHeight + 1, MAX_HEIGHT)
    const block = makeBlock({ ...delta, priority }, tx.heads.cids().slice(0, MAX_LINKS))
    await applyOwnBlock(tx, block)
    last = block.cid
  }
  return last
}

/**
 * Deltas equivalent to applying the changes in order: for each key an element for its last addition unless it is
 * removed later, and if it is removed at all a tombstone for each stored addition. Usually one delta; more if it would
 * be too large.
 */
export async function* deltasFor(
  changes: readonly Change[],
  view: Pick<SetView, 'histories' | 'value'>
): AsyncGenerator<Omit<Delta, 'priority'>> {
  const net = await netChanges(changes, view)
  const removed = [...net.values()].filter((change) => change.isRemoved).map(({ key }) => key)
  const histories = await view.histories(removed)
  const liveOf = new Map(removed.map((key, i) => [key, liveIds(histories[i])]))
  let builder = new DeltaBuilder()
  for (const { key, value } of net.values()) {
    const entries: (Element | Tombstone)[] = (liveOf.get(key) ?? []).map((id) => ({ key, id }))
    if (value !== undefined) entries.push({ key, value })
    for (const entry of entries) {
      if (!builder.hasCapacityFor(entry)) {
        yield builder.finish()
        builder = new DeltaBuilder()
      }
      builder.add(entry)
    }
  }
  if (!builder.isEmpty) yield builder.finish()
}

/** Effect of all changes of a key. */
interface NetChange {
  readonly key: string
  /** True if the key was removed; `value` is set if it was added again. */
  readonly isRemoved: boolean
  readonly value: Uint8Array | undefined
}

async function netChanges(changes: readonly Change[], view: Pick<SetView, 'value'>): Promise<Map<string, NetChange>> {
  const net = new Map<string, NetChange>()
  for (const change of changes) {
    const { key } = change
    const earlier = net.get(key)
    let outcome: Put | Removal | undefined
    if (change.type !== 'conditional') outcome = change
    else if (earlier === undefined) outcome = change.resolve(await view.value(key), true)
    else outcome = change.resolve(earlier.value, false)
    if (outcome === undefined) continue
    // The key is deleted first, so that the map is ordered by the last change of each key.
    net.delete(key)
    net.set(key, {
      key,
      isRemoved: earlier?.isRemoved === true || outcome.type === 'delete',
      value: outcome.type === 'put' ? outcome.value : undefined
    })
  }
  return net
}

class DeltaBuilder {
  readonly #elements: Element[] = []
  readonly #tombstones: Tombstone[] = []
  #size = 0

  get isEmpty(): boolean {
    return this.#size === 0
  }

  hasCapacityFor(entry: Element | Tombstone): boolean {
    return this.isEmpty || this.#size + encodedSize(entry) <= MAX_DELTA_SIZE
  }

  add(entry: Element | Tombstone): void {
    this.#size += encodedSize(entry)
    if ('value' in entry) this.#elements.push(entry)
    else this.#tombstones.push(entry)
  }

  finish(): Omit<Delta, 'priority'> {
    return { elements: this.#elements, tombstones: this.#tombstones }
  }
}
