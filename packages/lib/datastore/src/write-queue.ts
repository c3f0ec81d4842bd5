import type { Write } from './interface.ts'

/** Maximum number of changes in a shared batch. */
const MAX_GROUP_WRITES = 20_000

/** Minimum number of changes that get a batch of their own, since sharing one would not save anything. */
const LARGE_WRITE = 500

/** Writes batches. */
export interface Writer<Batch> {
  /**
   * Creates a batch in advance, which takes about as long as writing it.
   *
   * @returns undefined if that is not possible now
   */
  prepare(writes: readonly Write[]): Batch | undefined
  /** @param batch - the same changes, if prepared */
  write(writes: readonly Write[], sync: boolean, batch: Batch | undefined): Promise<void>
}

interface Waiting<Batch> {
  readonly writes: readonly Write[]
  readonly sync: boolean
  readonly batch: Batch | undefined
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/**
 * Writes one batch at a time, and combines all waiting changes in the next one, so that callers share a sync. After a
 * partial write nothing is appended to the log, where recovery would not find it: the writer refuses until it has
 * recovered.
 */
export class WriteQueue<Batch> {
  readonly #writer: Writer<Batch>
  #waiting: Waiting<Batch>[] = []
  #running: Promise<void> | undefined
  #isSynced = false

  constructor(writer: Writer<Batch>) {
    this.#writer = writer
  }

  /** True if the last finished write was synced, and with it all earlier ones. */
  get isSynced(): boolean {
    return this.#isSynced
  }

  /** Resolves when the changes are written. */
  add(writes: readonly Write[], sync: boolean): Promise<void> {
    const isAhead = this.#running !== undefined && writes.length >= LARGE_WRITE
    const batch = isAhead ? this.#writer.prepare(writes) : undefined
    return new Promise((resolve, reject) => {
      this.#waiting.push({ writes, sync, batch, resolve, reject })
      this.#running ??= this.#run()
    })
  }

  /** Resolves when no change is waiting. */
  async idle(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0) await this.#writeGroup(this.#takeGroup())
    this.#running = undefined
  }

  #takeGroup(): Waiting<Batch>[] {
    let count = 0
    let total = 0
    for (const { writes, batch } of this.#waiting) {
      if (count > 0 && (batch !== undefined || total + writes.length > MAX_GROUP_WRITES)) break
      count++
      total += writes.length
      if (batch !== undefined) break
    }
    return this.#waiting.splice(0, count)
  }

  async #writeGroup(group: readonly Waiting<Batch>[]): Promise<void> {
    try {
      const writes = group.length === 1 ? (group[0]?.writes ?? []) : group.flatMap((waiting) => waiting.writes)
      const isSynced = group.some(({ sync }) => sync)
      await this.#writer.write(writes, isSynced, group[0]?.batch)
      this.#isSynced = isSynced
      for (const { resolve } of group) resolve()
    } catch (err) {
      this.#isSynced = false
      for (const { reject } of group) reject(err)
    }
  }
}
