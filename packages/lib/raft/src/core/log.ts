import type { Configuration, Entry, Position, SnapshotPosition } from './types.ts'

const EMPTY: SnapshotPosition = {
  last: { index: 0, term: 0 },
  configuration: { voters: [], learners: [] },
  configurationIndex: 0
}

/** A configuration, and the index of its entry. */
export interface PlacedConfiguration {
  readonly index: number
  readonly configuration: Configuration
}

/**
 * The log in memory: entries after the latest snapshot, and some before its end for servers that are a little behind.
 * Indexes have no gaps.
 */
export class RaftLog {
  #snapshot: SnapshotPosition
  /** Position before the first entry in memory. */
  #base: Position
  #entries: Entry[] = []
  /** Configurations of the entries in memory, in order. */
  #configurations: PlacedConfiguration[] = []

  /** @param entries - as persisted: without gaps, possibly starting before the end of the snapshot */
  constructor(snapshot: SnapshotPosition = EMPTY, entries: readonly Entry[] = []) {
    this.#snapshot = snapshot
    this.#base = snapshot.last
    const { index, term } = snapshot.last
    const atSnapshot = entries.find((entry) => entry.index === index)
    // A crash while a snapshot replaces the log can leave unrelated entries, so entries that do not fit the snapshot
    // are dropped.
    const isSameLog = atSnapshot === undefined ? entries[0]?.index === index + 1 : atSnapshot.term === term
    if (!isSameLog) return
    const [first] = entries
    if (first !== undefined && first.index <= index) this.#base = first
    this.append(entries.filter((entry) => entry.index > this.#base.index))
  }

  get snapshot(): SnapshotPosition {
    return this.#snapshot
  }

  get last(): Position {
    return this.#entries.at(-1) ?? this.#base
  }

  /** The latest configuration, committed or not. */
  get configuration(): PlacedConfiguration {
    const { configuration, configurationIndex: index } = this.#snapshot
    const newest = this.#configurations.at(-1)
    return newest === undefined || newest.index < index ? { index, configuration } : newest
  }

  /** Configurations that may be in force if the log is committed up to this entry. */
  configurationsFrom(commit: number): Configuration[] {
    const { configuration, configurationIndex } = this.#snapshot
    const later = this.#configurations.filter(({ index }) => index > configurationIndex)
    const placed = [{ index: configurationIndex, configuration }, ...later]
    const first = placed.findLastIndex(({ index }) => index <= commit)
    return placed.slice(first).map((each) => each.configuration)
  }

  /** @returns undefined for an entry that is not in memory any more, or does not exist yet */
  termAt(index: number): number | undefined {
    if (index === this.#base.index) return this.#base.term
    return this.#entries[index - this.#base.index - 1]?.term
  }

  /** Entries between two indexes, inclusive. */
  slice(from: number, to: number): Entry[] {
    const offset = this.#base.index + 1
    return this.#entries.slice(Math.max(0, from - offset), Math.max(0, to - offset + 1))
  }

  append(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry)
      const { index, configuration } = entry
      if (configuration !== undefined) this.#configurations.push({ index, configuration })
    }
  }

  /** Removes all entries from this index on. */
  truncate(from: number): void {
    this.#entries.length = Math.max(0, from - this.#base.index - 1)
    this.#configurations = this.#configurations.filter(({ index }) => index < from)
  }

  /**
   * Drops entries that a snapshot of this log includes, except for the last ones.
   *
   * @param trailing - number of entries to keep before the end of the snapshot
   */
  compact(snapshot: SnapshotPosition, trailing: number): void {
    this.#snapshot = snapshot
    this.#dropUpTo(snapshot.last.index - trailing)
  }

  /** Continues after a snapshot from another server. Keeps later entries if they belong to the same log. */
  restore(snapshot: SnapshotPosition): void {
    const { index, term } = snapshot.last
    if (this.termAt(index) === term) this.#dropUpTo(index)
    else {
      this.#base = snapshot.last
      this.#entries = []
      this.#configurations = []
    }
    this.#snapshot = snapshot
  }

  /** Drops the entries up to this index. */
  #dropUpTo(to: number): void {
    const count = to - this.#base.index
    const last = this.#entries[count - 1]
    if (last === undefined) return
    this.#base = last
    this.#entries = this.#entries.slice(count)
    this.#configurations = this.#configurations.filter(({ index }) => index > to)
  }
}
