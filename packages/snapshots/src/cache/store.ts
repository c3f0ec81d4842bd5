/**
 * A key-value store in an SQLite file, for results that can be computed again. No disk error is thrown: the store
 * reports it, and continues with an empty database in a temporary file, or in memory if that fails too. Each write is a
 * transaction, so it survives a kill, and processes can share a file.
 */
import { hash } from 'node:crypto'
import { closeSync, lstatSync, mkdirSync, openSync, readdirSync, rmSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { DatabaseSync } from 'node:sqlite'
import type { SQLInputValue, StatementSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { escapeBytes } from '@ipfs-cluster/api'
import type { CacheFailureListener } from './warning.ts'

/** The format version of the tables, keys and values of all caches. File names include it, so formats share no file. */
const CACHE_FORMAT = 2

/** Milliseconds after which an unused file is removed. */
const MAX_AGE = 100 * 86_400_000

/** Milliseconds to wait for the write of another process. */
const BUSY_TIMEOUT = 5000

/** The result code of SQLite for a database that another process has locked. */
const SQLITE_BUSY = 5

/** The number of rows that a scan holds in memory at once. */
const PAGE_SIZE = 1000

/**
 * The number of deferred rows per transaction. One transaction per small file would take longer than the file's
 * transfer.
 */
const MAX_DEFERRED = 64

/**
 * The paths by which SQLite opens a temporary database, which stays in memory until it grows, and one without a file.
 */
const FALLBACKS = ['', ':memory:']

/** SQLite has no checksums of its own. A row is *flagged* until the caller has confirmed it. */
const SCHEMA = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS rows (key TEXT PRIMARY KEY, value TEXT, checksum INTEGER, flag INTEGER) WITHOUT ROWID`

interface Row {
  key: string
  value: string
  checksum: number
}

export class CacheStore implements Disposable {
  /** The number of times that the store has lost its rows. */
  losses = 0
  /** Undefined once the store is temporary. */
  #directory: string | undefined
  #path: string | undefined
  readonly #fallbacks = [...FALLBACKS]
  readonly #onFailure: CacheFailureListener | undefined
  #database: DatabaseSync
  readonly #deferred = new Map<string, { value: string; isFlagged: boolean }>()
  readonly #statements = new Map<string, StatementSync>()

  /**
   * @param directory - absolute path of the directory of all caches; undefined for a temporary store
   * @param name - any text that identifies the file
   */
  constructor(directory: string | undefined, name: string, onFailure?: CacheFailureListener) {
    this.#directory = directory
    this.#onFailure = onFailure
    try {
      if (directory !== undefined) this.#path = prepareFile(directory, name)
      this.#database = openDatabase(this.#path ?? this.#fallbacks.shift())
    } catch (error) {
      this.#database = this.#giveUp(error)
    }
  }

  get(key: string): string | undefined {
    const deferred = this.#deferred.get(key)
    if (deferred !== undefined) return deferred.value
    const [row] = this.#run('SELECT key, value, checksum FROM rows WHERE key = ?', storedKey(key))
    return row !== undefined && isIntact(row) ? row.value : undefined
  }

  hasPrefix(prefix: string): boolean {
    this.#flush()
    const [row] = this.#run('SELECT key, value, checksum FROM rows WHERE key >= ? LIMIT 1', prefix)
    return row !== undefined && row.key.startsWith(prefix) && isIntact(row)
  }

  set(key: string, value: string, isFlagged = false): void {
    this.#deferred.delete(key)
    const stored = storedKey(key)
    this.#run('REPLACE INTO rows VALUES (?, ?, ?, ?)', stored, value, crc32(stored + value), Number(isFlagged))
  }

  /**
   * Like {@link set}, but deferred, for a row that is cheap to compute again. A kill can lose the last few such rows.
   */
  setLater(key: string, value: string, isFlagged = false): void {
    this.#deferred.set(key, { value, isFlagged })
    if (this.#deferred.size >= MAX_DEFERRED) this.#flush()
  }

  delete(key: string): void {
    this.#deferred.delete(key)
    this.#run('DELETE FROM rows WHERE key = ?', storedKey(key))
  }

  clear(): void {
    this.#deferred.clear()
    this.#run('DELETE FROM rows')
  }

  /** Sets or clears the flags of all rows. */
  flagAll(isFlagged: boolean): void {
    this.#flush()
    this.#run('UPDATE rows SET flag = ?1 WHERE flag != ?1', Number(isFlagged))
  }

  /** Returns up to `count` random values. */
  sample(count: number): string[] {
    this.#flush()
    const rows = this.#run('SELECT key, value, checksum FROM rows ORDER BY random() LIMIT ?', count)
    return rows.filter(isIntact).map(({ value }) => value)
  }

  /** Yields the flagged rows in batches. The caller may change rows during the iteration. */
  *flagged(): Generator<Pick<Row, 'key' | 'value'>[], void, void> {
    for (const rows of this.#pages('key, value, checksum', 'flag = 1')) yield rows.filter(isIntact)
  }

  /** Deletes the rows for which `keeps` returns false. `keeps` receives keys as {@link storedKey} encodes them. */
  retain(keeps: (key: string) => boolean): void {
    for (const rows of this.#pages('key', 'true')) {
      this.batch(() => {
        for (const { key } of rows) if (!keeps(key)) this.delete(key)
      })
    }
  }

  /** Runs the writes of a function in one transaction, which is faster. */
  batch(write: () => void): void {
    this.#run('BEGIN IMMEDIATE')
    try {
      write()
    } finally {
      if (this.#database.isTransaction) this.#run('COMMIT')
    }
  }

  [Symbol.dispose](): void {
    this.#flush()
    close(this.#database)
  }

  #flush(): void {
    if (this.#deferred.size === 0) return
    this.batch(() => this.#deferred.forEach(({ value, isFlagged }, key) => this.set(key, value, isFlagged)))
  }

  *#pages(columns: string, condition: string): Generator<Row[], void, void> {
    this.#flush()
    const query = `SELECT ${columns} FROM rows WHERE key > ? AND ${condition} ORDER BY key LIMIT ${PAGE_SIZE}`
    let after = ''
    for (;;) {
      const rows = this.#run(query, after)
      if (rows.length === 0) return
      yield rows
      const last = rows.at(-1)?.key ?? ''
      // A damaged file can return rows in any order, so the loop ends if it makes no progress.
      if (last === after) return
      after = last
    }
  }

  #run(query: string, ...values: SQLInputValue[]): Row[] {
    try {
      const statement = this.#statements.get(query) ?? this.#database.prepare(query)
      this.#statements.set(query, statement)
      return (statement.all(...values) as unknown as Row[]).filter(({ key }) => typeof key === 'string')
    } catch (error) {
      close(this.#database)
      this.#database = this.#giveUp(error)
      return []
    }
  }

  /** Removes the file, which may be damaged, unless it is only locked. @returns the next fallback, which is empty */
  #giveUp(error: unknown): DatabaseSync {
    const isBusy = ((error as { errcode?: number }).errcode ?? 0) % 256 === SQLITE_BUSY
    if (this.#path !== undefined && !isBusy) removeDatabase(this.#path)
    if (this.#directory !== undefined) this.#onFailure?.(this.#directory, error)
    this.#directory = undefined
    this.#path = undefined
    this.#statements.clear()
    this.losses++
    const fallback = this.#fallbacks.shift()
    if (fallback === undefined) throw error
    try {
      return openDatabase(fallback)
    } catch (cause) {
      return this.#giveUp(cause)
    }
  }
}

/** Escapes the bytes that are not UTF-8, which SQLite would replace. No normalized path contains the escape `//`. */
export function storedKey(key: string): string {
  return key.isWellFormed() ? key : escapeBytes(key, '//')
}

function isIntact({ key, value, checksum }: Row): boolean {
  return crc32(key + value) === checksum
}

function openDatabase(path = ''): DatabaseSync {
  const database = new DatabaseSync(path, { timeout: BUSY_TIMEOUT })
  try {
    database.exec(SCHEMA)
    return database
  } catch (error) {
    close(database)
    throw error
  }
}

/** @throws if the directory is unusable, or another account could read it or write to it */
function prepareFile(directory: string, name: string): string {
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const { uid, mode } = lstatSync(directory)
  if (uid !== process.geteuid?.() || (mode & 0o077) !== 0)
    throw new Error('the directory must belong to this account and have the mode 700')
  const path = join(directory, `${hash('sha256', name).slice(0, 32)}.v${CACHE_FORMAT}.db`)
  // Closing any descriptor of a database releases the locks of the process, so an existing file is not opened.
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) closeSync(openSync(path, 'a', 0o600))
  utimesSync(path, new Date(), new Date())
  // The file system dates each write by its own clock, which can differ from the clock of this process.
  const now = Math.min(Date.now(), lstatSync(path).ctimeMs)
  for (const other of readdirSync(directory).filter((each) => each.endsWith('.db'))) {
    const { mtimeMs = Infinity } = lstatSync(join(directory, other), { throwIfNoEntry: false }) ?? {}
    if (mtimeMs < now - MAX_AGE) removeDatabase(join(directory, other))
  }
  return path
}

function removeDatabase(path: string): void {
  try {
    for (const suffix of ['-wal', '-shm', '']) rmSync(path + suffix, { force: true })
  } catch {
    // The next run tries again.
  }
}

function close(database: DatabaseSync): void {
  try {
    database.close()
  } catch {
    // Each write is complete already.
  }
}
