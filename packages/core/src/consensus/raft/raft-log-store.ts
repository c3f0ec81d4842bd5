import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore, Write } from '@ipfs-cluster/datastore'
import { RaftLog } from './core/log.ts'
import type { Ballot, Effect, Entry, SnapshotMark } from './core/types.ts'
import { decodeEntry, encodeEntry } from './log-codec.ts'

const PREFIX = `${OWN_PREFIX}/raft/`
const LOG = `${PREFIX}log/`
const BALLOT = `${PREFIX}ballot`
/** The snapshot that precedes the log. */
const BASE = `${PREFIX}base`
/** A received snapshot that is replacing the state. Must survive a crash, since the log before it is deleted. */
const RESTORING = `${PREFIX}restoring`
/** Fingerprint of the database that was exported for Go peers. */
const GO_STAMP = `${PREFIX}go-stamp`

/** Digits of an index in a key, so that keys sort numerically. */
const DIGITS = 16

/** Effects that {@link RaftLogStore.write} persists. */
export type DiskEffect = Extract<Effect, { type: 'saveBallot' | 'append' | 'truncate' | 'compact' | 'restore' }>

/** Log and vote of this server on disk. */
export class RaftLogStore {
  readonly #datastore: Datastore
  #last = 0
  #first = 1

  constructor(datastore: Datastore) {
    this.#datastore = datastore
  }

  async load(): Promise<{ ballot: Ballot; log: RaftLog }> {
    const [ballot, base] = await this.#datastore.getMany([BALLOT, BASE])
    const entries: Entry[] = []
    for await (const chunk of this.#datastore.entries({ prefix: LOG })) {
      for (const { value } of chunk) entries.push(decodeEntry(value))
    }
    const log = new RaftLog(base && (parse(base) as SnapshotMark), entries)
    this.#first = entries[0]?.index ?? log.last.index + 1
    this.#last = log.last.index
    if (ballot === undefined) return { ballot: { term: 0, vote: undefined, isNew: true }, log }
    // JSON has no undefined.
    return { ballot: { vote: undefined, ...(parse(ballot) as Omit<Ballot, 'vote'>) }, log }
  }

  /** The snapshot that was replacing the state when the process ended. */
  async interruptedRestore(): Promise<SnapshotMark | undefined> {
    const mark = await this.#datastore.get(RESTORING)
    return mark && (parse(mark) as SnapshotMark)
  }

  async restored(): Promise<void> {
    await this.#datastore.delete(RESTORING)
  }

  /** True if nothing was ever written. */
  async isEmpty(): Promise<boolean> {
    return !(await this.#datastore.has(BALLOT))
  }

  /** Persists effects in order, in one synced batch. */
  async write(effects: readonly DiskEffect[]): Promise<void> {
    await this.#datastore.batch(
      effects.flatMap((effect) => this.#writesFor(effect)),
      { sync: true }
    )
  }

  /** Replaces everything by the data of another program. The state has to be restored from the snapshot. */
  async replace(ballot: Ballot, snapshot: SnapshotMark | undefined, entries: readonly Entry[]): Promise<void> {
    await this.clean()
    const base: DiskEffect[] =
      snapshot === undefined
        ? []
        : [
            { type: 'compact', to: 0, snapshot },
            { type: 'restore', snapshot }
          ]
    await this.write([{ type: 'append', entries }, ...base, { type: 'saveBallot', ballot }])
  }

  /** Fingerprint of the database that this program last exported for Go peers. */
  async goStamp(): Promise<string> {
    return Buffer.from((await this.#datastore.get(GO_STAMP)) ?? []).toString()
  }

  async saveGoStamp(stamp: string): Promise<void> {
    await this.#datastore.put(GO_STAMP, Buffer.from(stamp), { sync: true })
  }

  async clean(): Promise<void> {
    // Without a ballot the store counts as empty, even if a crash leaves a part of the log.
    await this.#datastore.batch(
      [BALLOT, BASE, RESTORING, GO_STAMP].map((key) => ({ type: 'del', key })),
      { sync: true }
    )
    await this.#datastore.deleteRange({ prefix: LOG })
    this.#first = 1
    this.#last = 0
  }

  #writesFor(effect: DiskEffect): Write[] {
    switch (effect.type) {
      case 'saveBallot':
        return [{ type: 'put', key: BALLOT, value: textOf(effect.ballot) }]
      case 'append':
        this.#last = effect.entries.at(-1)?.index ?? this.#last
        return effect.entries.map((entry) => ({ type: 'put', key: keyOf(entry.index), value: encodeEntry(entry) }))
      case 'truncate': {
        const writes = this.#deletes(Math.max(effect.from, this.#first), this.#last)
        this.#last = Math.max(0, effect.from - 1)
        return writes
      }
      case 'compact': {
        const writes = this.#deletes(this.#first, Math.min(effect.to, this.#last))
        this.#first = Math.max(this.#first, effect.to + 1)
        return [...writes, { type: 'put', key: BASE, value: textOf(effect.snapshot) }]
      }
      case 'restore':
        return [{ type: 'put', key: RESTORING, value: textOf(effect.snapshot) }]
    }
  }

  #deletes(from: number, to: number): Write[] {
    return Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => ({ type: 'del', key: keyOf(from + i) }))
  }
}

function keyOf(index: number): string {
  return LOG + String(index).padStart(DIGITS, '0')
}

function textOf(value: Ballot | SnapshotMark): Uint8Array {
  return Buffer.from(JSON.stringify(value))
}

function parse(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString())
}
