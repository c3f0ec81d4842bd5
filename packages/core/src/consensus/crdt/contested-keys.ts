import type { Write } from '@ipfs-cluster/datastore'
import type { Delta, Element, Merge, SetView } from '@ipfs-cluster/merkle-crdt'
import { contestsRetention, isMergeable } from './retention-stamps.ts'
import { covers, isRevision } from './revision.ts'

const EMPTY = new Uint8Array(0)

/**
 * Marks in the datastore for keys whose value is mergeable, and met a concurrent change: its height alone may have
 * made it win. The `Reconciler` decides once no block is missing.
 */
export class ContestedKeys {
  /** Prefix of the marks; the rest is a key of the set and the kind of the mark. */
  readonly prefix: string

  /** Grows with each merge that marks a key. */
  generation = 0

  /** @param prefix - with its trailing slash */
  constructor(prefix: string) {
    this.prefix = prefix
  }

  /** The key of the set to which a mark belongs. */
  keyOf(mark: string): string {
    return mark.slice(this.prefix.length, mark.lastIndexOf('/'))
  }

  /** Marks a revision that met another value or a removal. */
  markRival(key: string): Write {
    return { type: 'put', key: `${this.prefix}${key}/r`, value: EMPTY }
  }

  /**
   * Marks a key that is removed while changes are missing. These may add older values of it, which the removal could not
   * revoke.
   *
   * @param height - of the removed value; the set keeps no record of it
   */
  markRemoved(key: string, height: number): Write {
    return { type: 'put', key: `${this.prefix}${key}/u${height}`, value: EMPTY }
  }

  /** The greatest height of each key in marks of {@link markRemoved}. */
  removalsOf(marks: readonly string[]): Map<string, number> {
    const heights = new Map<string, number>()
    for (const mark of marks) {
      const height = /\/u(\d+)$/.exec(mark)?.[1]
      const key = this.keyOf(mark)
      if (height !== undefined) heights.set(key, Math.max(Number(height), heights.get(key) ?? 0))
    }
    return heights
  }

  /** True for the mark of a revision that was merged while its original is absent. */
  isOrphan(mark: string): boolean {
    return mark.endsWith('/o')
  }

  /**
   * Changes of the marks for the delta of another replica.
   *
   * @param before - the set without the delta
   */
  async writesFor(delta: Delta, merge: Merge, before: Pick<SetView, 'values'>): Promise<Write[]> {
    const added = new Map(delta.elements.map(({ key, value }) => [key, value]))
    for (const key of merge.alreadyRevoked) added.delete(key)
    const removed = new Set(merge.tombstones.map(({ key }) => key))
    const winners = new Map(merge.changes.map(({ key, winner }) => [key, winner?.value]))
    const touched = [...removed.union(added)].filter((key) => {
      const winner = winners.get(key)
      return winner === undefined ? !winners.has(key) : isMergeable(winner)
    })
    const values = await before.values(touched)
    const writes = touched.flatMap((key, i): Write | [] => {
      const value = values[i]
      const winner = winners.get(key) ?? value
      if (winner === undefined || !isMergeable(winner)) return []
      if (removed.has(key)) return this.markRival(key)
      const other = winners.has(key) ? value : added.get(key)
      if (other !== undefined && contestsRetention(winner, other)) return this.markRival(key)
      if (!isRevision(winner)) return []
      // Its original was removed, or is below and has not been merged yet.
      if (value === undefined) return { type: 'put', key: this.#orphan(key), value: EMPTY }
      if (other === undefined || !covers(winner, other)) return this.markRival(key)
      return winners.has(key) || isRevision(other) ? [] : { type: 'del', key: this.#orphan(key) }
    })
    if (writes.some(({ key }) => !this.isOrphan(key))) this.generation++
    return writes
  }

  /**
   * Marks for entries that a history base has changed. A base does not show which changes were concurrent.
   *
   * @param isPartial - true if the original of a revision can be missing
   */
  writesForJoin(entries: readonly Element[], isPartial: boolean): Write[] {
    this.generation++
    return entries
      .filter(({ value }) => isMergeable(value))
      .map(({ key, value }) =>
        isPartial && isRevision(value) ? { type: 'put', key: this.#orphan(key), value: EMPTY } : this.markRival(key)
      )
  }

  /** Mark of a revision that was merged while its original is absent. */
  #orphan(key: string): string {
    return `${this.prefix}${key}/o`
  }
}
