import type { Write } from '@ipfs-cluster/datastore'
import type { Delta, Element, Merge, SetView } from '@ipfs-cluster/merkle-crdt'
import { contestsRetention, isMergeable } from './retention-stamps.ts'
import { covers, isRevision } from './revision.ts'

const EMPTY = new Uint8Array(0)

/**
 * Datastore marks for keys whose mergeable value has met a concurrent change. Such a value may have won only because of
 * its height. The `Reconciler` resolves the conflict once no block is missing.
 */
export class ContestedKeys {
  /** Prefix of the marks; the rest is a key of the set and the kind of the mark. */
  readonly prefix: string

  /** Grows with each merge that marks a key. */
  generation = 0

  /** @param prefix - prefix of the marks, with its trailing slash */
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
   * Marks a key that is removed while changes are missing. Those changes may add older values of the key, which the
   * removal could not revoke.
   *
   * @param height - height of the removed value, which the set does not record
   */
  markRemoved(key: string, height: number): Write {
    return { type: 'put', key: `${this.prefix}${key}/u${height}`, value: EMPTY }
  }

  /** Returns the greatest height of each key among the marks that {@link markRemoved} wrote. */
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
   * Returns the writes that update the marks for the delta of another replica.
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
      // The original of this revision was removed, or is lower in the history and has not been merged yet.
      if (value === undefined) return { type: 'put', key: this.#orphan(key), value: EMPTY }
      if (other === undefined || !covers(winner, other)) return this.markRival(key)
      if (winners.has(key) || isRevision(other)) return []
      return { type: 'del', key: this.#orphan(key) }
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
