import { hash } from 'node:crypto'
import type { AddedOutput } from '@ipfs-cluster/api'
import { CachedLink } from '../cache/upload-cache.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { LocalEntry } from '../files/interface.ts'

/** A directory with more entries is always built, so that they need not stay in memory. */
const MAX_HELD = 10_000

interface OpenDirectory {
  /** Its own entry and its children, as far as they are not built yet. */
  readonly held: LocalEntry[]
  readonly name: string
  /** Everything that decides its DAG. Undefined if there is too much of it. */
  description: string[] | undefined
  /** True once an entry below it has been built. */
  isBuilt: boolean
}

/**
 * Replaces each directory whose entries are all as in an earlier run by its cached link, which saves building and querying it.
 * The cache has that link under a hash of the links, names and metadata below it.
 */
export class UnchangedDirectories {
  readonly #cache: UploadCache
  readonly #open: OpenDirectory[] = []
  /** Of the directories that are built, by their names. */
  readonly #keys = new Map<string, string>()

  constructor(cache: UploadCache) {
    this.#cache = cache
  }

  /** Takes the next entry of one tree, depth first, or undefined at its end. @returns the entries to build now */
  next(entry?: LocalEntry): LocalEntry[] {
    const ready: LocalEntry[][] = []
    for (let top; (top = this.#open.at(-1)) && entry?.name.startsWith(`${top.name}/`) !== true;)
      ready.push(this.#close(top))
    if (entry?.type === 'directory')
      this.#open.push({ name: entry.name, held: [entry], description: [metadataOf(entry)], isBuilt: false })
    else if (entry?.type === 'symlink') ready.push(this.#hold(entry, `${metadataOf(entry)} ${entry.target}`))
    else if (entry?.cached !== undefined) ready.push(this.#hold(entry, entry.cached.toString()))
    else if (entry !== undefined) ready.push(this.#build([entry]))
    return ready.flat()
  }

  /** Call it with the link of a file that was not cached, before the next entry. */
  onFile(name: string, link: CachedLink): void {
    this.#describe(name, link.toString())
  }

  /** Call it with each output that follows the last entry. */
  onDirectory({ name, cid, size }: AddedOutput): void {
    const key = this.#keys.get(name)
    // The outputs of names that are not UTF-8 are ambiguous.
    if (key !== undefined && cid !== null && !name.includes('\ufffd'))
      this.#cache.saveLink(key, CachedLink.of({ cid, size }))
  }

  #close({ name, held, description, isBuilt }: OpenDirectory): LocalEntry[] {
    this.#open.pop()
    const parent = this.#open.at(-1)
    if (parent === undefined) return held
    if (description === undefined) {
      parent.description = undefined
      return this.#build(held)
    }
    // JSON escapes the bytes that are not UTF-8.
    const key = `directory ${hash('sha256', JSON.stringify(description))}`
    const cached = isBuilt ? undefined : this.#cache.link(key)
    if (cached !== undefined) return this.#hold({ type: 'file', name, cached, content: new Uint8Array() }, key)
    this.#keys.set(name, key)
    this.#describe(name, key)
    return this.#build(held)
  }

  #hold(entry: LocalEntry, description: string): LocalEntry[] {
    this.#describe(entry.name, description)
    const top = this.#open.at(-1)
    if (top?.description === undefined) return this.#build([entry])
    top.held.push(entry)
    return []
  }

  #describe(name: string, text: string): void {
    const top = this.#open.at(-1)
    if (top?.description !== undefined && top.description.push(name.slice(top.name.length), text) > 2 * MAX_HELD)
      top.description = undefined
  }

  #build(entries: LocalEntry[]): LocalEntry[] {
    for (const directory of this.#open) directory.isBuilt = true
    return entries
  }
}

function metadataOf({ mode, mtimeNs }: LocalEntry): string {
  return `${mode} ${mtimeNs}`
}
