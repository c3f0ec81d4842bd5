import { join } from 'node:path'
import { BoltFile } from '../bolt/write.ts'
import type { BucketEntries } from '../bolt/write.ts'
import { RaftLog } from '../core/log.ts'
import type { Ballot, Effect, Entry, Position, SnapshotPosition } from '../core/types.ts'
import { DATABASE } from './data-directory.ts'
import { entryRecord, headerRecords } from './log-records.ts'
import type { LogHeader } from './log-records.ts'

/** Effects that {@link RaftLogStore.write} persists. */
export type DiskEffect = Extract<Effect, { type: 'saveBallot' | 'append' | 'truncate' | 'compact' | 'restore' }>

/** The content of the data directory. */
export interface StoredLog extends Omit<LogHeader, 'base'> {
  readonly snapshot: SnapshotPosition | undefined
  /** The entries, without gaps. They may start before the end of the snapshot. */
  readonly entries: readonly Entry[]
}

interface Content extends StoredLog {
  /** The encoded entries. */
  readonly records: BucketEntries
}

/** The log of a server without data. */
export const EMPTY_LOG: StoredLog = {
  ballot: { term: 0, vote: undefined, isNew: true },
  commit: 0,
  snapshot: undefined,
  entries: []
}

/** Log and vote of this server in `raft.db`, with which a Go peer can continue after any write. */
export class RaftLogStore {
  readonly #path: string
  #file: BoltFile
  #content: Content = { ...EMPTY_LOG, records: [] }
  #commit = 0
  #writing: Promise<void> = Promise.resolve()

  constructor(dataFolder: string) {
    this.#path = join(dataFolder, DATABASE)
    this.#file = new BoltFile(this.#path)
  }

  /** See {@link LogHeader.runId}. */
  get runId(): string | undefined {
    return this.#content.runId
  }

  /** See {@link LogHeader.commit}. */
  get commit(): number {
    return this.#commit
  }

  /** Continues from this content. The next write replaces the file. */
  reset(stored: StoredLog): void {
    const { last } = new RaftLog(stored.snapshot, stored.entries)
    const end = stored.entries.at(-1)
    // Drops entries that a received snapshot has superseded.
    const entries = end?.index === last.index && end.term === last.term ? stored.entries : []
    this.#content = { ...stored, entries, records: entries.map(entryRecord) }
    this.#commit = Math.min(stored.commit, last.index)
    this.#file = new BoltFile(this.#path)
  }

  async load(): Promise<{ ballot: Ballot; log: RaftLog }> {
    await this.#writing
    const { ballot, snapshot, entries } = this.#content
    return { ballot, log: new RaftLog(snapshot, entries) }
  }

  /** True if this server has never been part of a cluster. */
  async isEmpty(): Promise<boolean> {
    await this.#writing
    return this.#content.ballot.term === 0
  }

  /** True if these consecutive entries are on disk. */
  has(entries: readonly Position[]): boolean {
    const last = entries.at(-1)
    const stored = this.#content.entries
    return last === undefined || stored[last.index - (stored[0]?.index ?? 0)]?.term === last.term
  }

  /** Records the commit index with the next write, so that a lost pinset can be rebuilt that far without a leader. */
  setCommit(index: number): void {
    this.#commit = index
  }

  /** Persists effects in order, in one synced transaction. Can be repeated if it fails. */
  write(effects: readonly DiskEffect[]): Promise<void> {
    return this.#update((content) => effects.reduce(withEffect, content))
  }

  saveRunId(runId: string): Promise<void> {
    return this.#update((content) => ({ ...content, runId }))
  }

  #update(change: (content: Content) => Content): Promise<void> {
    const written = this.#writing.then(() => this.#save(change(this.#content)))
    this.#writing = written.catch(() => {})
    return written
  }

  async #save(content: Content): Promise<void> {
    const { ballot, runId, snapshot, entries, records } = content
    const base = entries[0] === undefined ? (snapshot?.last.index ?? 0) : entries[0].index - 1
    await this.#file.write({ conf: headerRecords({ ballot, runId, base, commit: this.#commit }), logs: records })
    this.#content = content
  }
}

function withEffect(content: Content, effect: DiskEffect): Content {
  const { entries, records } = content
  const offsetOf = (index: number): number => Math.max(0, index - (entries[0]?.index ?? 0))
  const sliced = (start: number, end?: number): Content => ({
    ...content,
    entries: entries.slice(start, end),
    records: records.slice(start, end)
  })
  switch (effect.type) {
    case 'saveBallot':
      return { ...content, ballot: effect.ballot }
    case 'append':
      return {
        ...content,
        entries: entries.concat(effect.entries),
        records: records.concat(effect.entries.map(entryRecord))
      }
    case 'truncate':
      return sliced(0, offsetOf(effect.from))
    case 'compact':
      return { ...sliced(offsetOf(effect.to + 1)), snapshot: effect.snapshot }
    case 'restore':
      // Nothing changes here: the snapshot is on disk already, and each start restores it if the state is older.
      return content
  }
}
