import { link, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { findDamage } from './damage.ts'
import type { FindDamageOptions } from './damage.ts'
import { namesIn, UNVERIFIED_PREFIX, VERIFIED_FILE } from './database-files.ts'

interface Table {
  readonly name: string
  readonly size: number
  readonly inode: bigint
  /** The table's line in the list of verified tables, which differs for a rewritten or truncated file. */
  readonly identity: string
}

/**
 * Verifies a LevelDB directory. For a large one, it can defer the tables that passed the last verification. A hard link
 * keeps each of them until it is verified: a compaction would copy its damage under valid checksums, and delete it.
 */
export class Verification {
  readonly #location: string
  readonly #minDeferredSize: number
  /** Identities of the intact tables by name. Empty for a small store, which defers nothing. */
  readonly #verified = new Map<string, string>()
  #isPending = false

  constructor(location: string, minDeferredSize: number) {
    this.#location = location
    this.#minDeferredSize = minDeferredSize
  }

  /** True if deferred tables have not been verified yet. */
  get isPending(): boolean {
    return this.#isPending
  }

  /** Verifies the files that cannot be deferred, and describes the first damage. The store must be closed. */
  async verifyNew(options: AbortOptions): Promise<string | undefined> {
    const { tables, links, isLarge } = await this.#list()
    // Links remain if the last process ended early, possibly because a damaged table crashed it.
    if (!isLarge || links.length > 0) return this.verifyAll(options)
    const verified = new Set((await readFile(this.#path(VERIFIED_FILE), 'utf8').catch(() => '')).split('\n'))
    const deferred = tables.filter(({ identity }) => verified.has(identity)).map(({ name }) => name)
    if (deferred.length === 0 || !(await this.#link(deferred))) return this.verifyAll(options)
    this.#isPending = true
    return findDamage(this.#location, { ...options, skippedTables: new Set(deferred) })
  }

  /** Verifies all files, including deferred ones, and describes the first damage. The store may be open. */
  async verifyAll(options: Pick<FindDamageOptions, 'signal' | 'share'>): Promise<string | undefined> {
    const { tables, links, isLarge } = await this.#list()
    const linked = new Map(links.map(({ name, inode }) => [name.slice(UNVERIFIED_PREFIX.length), inode]))
    const skippedTables = new Set(
      tables.filter(({ name, inode }) => linked.get(name) === inode).map(({ name }) => name)
    )
    const extraTables = links.map(({ name }) => name)
    const intact = new Set(skippedTables)
    const onIntact = (name: string): void => void intact.add(name)
    const damage = await findDamage(this.#location, { ...options, skippedTables, extraTables, onIntact })
    if (!isLarge || damage !== undefined) this.#verified.clear()
    if (isLarge) await this.#record(damage === undefined ? tables.filter(({ name }) => intact.has(name)) : [])
    if (damage === undefined) for (const name of extraTables) await rm(this.#path(name), { force: true })
    this.#isPending = false
    return damage
  }

  /** Verifies the tables that were written since the last verification, so that the next start can defer them. */
  async verifyRecent(options: AbortOptions): Promise<string | undefined> {
    if (this.#isPending || this.#verified.size === 0) return undefined
    const skippedTables = new Set(this.#verified.keys())
    if ((await this.#tableNames()).every((name) => skippedTables.has(name))) return undefined
    const intact: string[] = []
    const onIntact = (name: string): void => void intact.push(name)
    try {
      return await findDamage(this.#location, { ...options, skippedTables, onIntact })
    } finally {
      // The list is also written at a shutdown, because the next start would otherwise wait for these tables again.
      await this.#record((await Promise.all(intact.map((name) => this.#describe(name)))).flat())
    }
  }

  /** Adds to the list, and removes deleted tables. A missing or partial list only makes the next start slower. */
  async #record(tables: readonly Table[]): Promise<void> {
    for (const { name, identity } of tables) this.#verified.set(name, identity)
    const existing = new Set(await this.#tableNames())
    for (const name of this.#verified.keys()) if (!existing.has(name)) this.#verified.delete(name)
    const text = Array.from(this.#verified.values(), (identity) => `${identity}\n`).join('')
    await writeFile(this.#path(VERIFIED_FILE), text, { mode: 0o600 }).catch(() => {})
  }

  /** @returns false if the file system is full or does not support hard links */
  async #link(names: readonly string[]): Promise<boolean> {
    const results = await Promise.allSettled(
      names.map((name) => link(this.#path(name), this.#path(UNVERIFIED_PREFIX + name)))
    )
    if (results.some(({ status }) => status === 'rejected')) return false
    await syncDirectory(this.#location)
    return true
  }

  async #tableNames(): Promise<string[]> {
    return (await namesIn(this.#location)).filter((name) => /\.(ldb|sst)$/.test(name))
  }

  async #list(): Promise<{ tables: Table[]; links: Table[]; isLarge: boolean }> {
    const names = await this.#tableNames()
    const files = (await Promise.all(names.map((name) => this.#describe(name)))).flat()
    const { tables = [], links = [] } = Object.groupBy(files, ({ name }) =>
      name.startsWith(UNVERIFIED_PREFIX) ? 'links' : 'tables'
    )
    return { tables, links, isLarge: tables.reduce((sum, { size }) => sum + size, 0) >= this.#minDeferredSize }
  }

  /** Returns nothing for a missing table. If the manifest names it, the verification reports it. */
  async #describe(name: string): Promise<Table[]> {
    const file = await stat(this.#path(name), { bigint: true }).catch(() => undefined)
    if (file === undefined) return []
    return [{ name, size: Number(file.size), inode: file.ino, identity: `${name} ${file.size} ${file.mtimeNs}` }]
  }

  #path(name: string): string {
    return join(this.#location, name)
  }
}
