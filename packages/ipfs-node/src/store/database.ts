import { diskSpace } from '@ipfs-cluster/runtime'
import { ClassicLevel } from 'classic-level'
import { codeOf, StartError } from '../errors.ts'

export type Change = { type: 'put'; key: Buffer; value: Buffer } | { type: 'del'; key: Buffer }

/** Free bytes that LevelDB needs to open: it rewrites its logs as tables. */
const MIN_FREE_BYTES = 8 << 20

/**
 * LevelDB with the locations of all blocks, and the pins. Its lock keeps other processes out, and the system releases
 * that lock when a process dies, so it never gets stale.
 */
export class Database {
  readonly path: string
  /** Number of calls of {@link write}. */
  writes = 0
  readonly #level: ClassicLevel<Buffer, Buffer>
  /** Error of a failed write, until LevelDB is reopened. LevelDB rejects all other writes until then. */
  #failure: unknown
  #reopening: Promise<void> | undefined

  constructor(path: string) {
    this.path = path
    this.#level = new ClassicLevel(path, { keyEncoding: 'buffer', valueEncoding: 'buffer', compression: false })
  }

  /** @throws StartError if another process holds the lock, or the database cannot be read */
  async open(): Promise<void> {
    try {
      await this.#level.open()
    } catch (err) {
      throw openError(this.path, err)
    }
  }

  async close(): Promise<void> {
    await this.#reopening?.catch(() => {})
    this.#failure = undefined
    await this.#level.close()
  }

  /**
   * Reads a value synchronously: most are cached in memory, and a switch to a worker thread costs many times the read.
   */
  get(key: Buffer): Buffer | undefined {
    // A failed reopen is retried here, because most writes read first and would never get to retry it.
    if (this.#level.status === 'closed') this.#recover()?.catch(() => {})
    return this.#level.getSync(key)
  }

  /** Applies changes atomically, and resolves once they are on disk. */
  async write(changes: Change[]): Promise<void> {
    this.writes++
    if (this.#failure !== undefined) await this.#recover()
    try {
      await this.#level.batch(changes, { sync: true })
    } catch (err) {
      if (this.#level.status === 'open') this.#failure = err
      throw err
    }
  }

  #recover(): Promise<void> | undefined {
    if (this.#failure === undefined) return undefined
    return (this.#reopening ??= this.#reopen().finally(() => (this.#reopening = undefined)))
  }

  /**
   * Reopens LevelDB after a failed write. On a full disk, LevelDB stays open for reads, as it could not be opened
   * again.
   */
  async #reopen(): Promise<void> {
    const { free } = await diskSpace(this.path)
    if (free < MIN_FREE_BYTES) throw this.#failure
    await this.#level.close()
    await this.#level.open()
    this.#failure = undefined
  }

  /** Deletes all entries whose key starts with `prefix`. Not atomic. */
  async clear(prefix: Buffer): Promise<void> {
    await this.#level.clear({ gte: prefix, lt: endOf(prefix) })
  }

  /** Number of entries whose key starts with `prefix`. */
  async count(prefix: Buffer): Promise<number> {
    const iterator = this.#level.keys({ gte: prefix, lt: endOf(prefix), fillCache: false })
    try {
      while ((await iterator.nextv(256)).length > 0);
      return iterator.count
    } finally {
      await iterator.close()
    }
  }

  /** Rewrites the whole database, which drops old values. */
  async compact(): Promise<void> {
    await this.#level.compactRange(Buffer.of(0), Buffer.of(0xff))
  }

  /**
   * Entries whose key starts with `prefix`, from a snapshot.
   *
   * @param after - skips all entries up to and including this key
   */
  async *entries(prefix: Buffer, after?: Buffer): AsyncGenerator<[Buffer, Buffer]> {
    const start = after === undefined ? { gte: prefix } : { gt: after }
    const iterator = this.#level.iterator({ ...start, lt: endOf(prefix), fillCache: false })
    try {
      for (let batch = await iterator.nextv(256); batch.length > 0; batch = await iterator.nextv(256)) yield* batch
    } finally {
      await iterator.close()
    }
  }
}

/** Explains why the database at `path` cannot be opened or locked. */
export function openError(path: string, err: unknown): StartError {
  const cause = err instanceof Error ? err.cause : undefined
  const message =
    codeOf(cause) === 'LEVEL_LOCKED'
      ? `the database at ${path} is in use by another process: stop it, or choose another directory`
      : `cannot open the database at ${path}: ${String(cause ?? err)}`
  return new StartError(message, { cause: err })
}

/** First key after all that start with `prefix`, which must contain a byte below 0xff. */
function endOf(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix.subarray(0, prefix.findLastIndex((byte) => byte < 0xff) + 1))
  end[end.length - 1] = (end.at(-1) ?? 0) + 1
  return end
}
