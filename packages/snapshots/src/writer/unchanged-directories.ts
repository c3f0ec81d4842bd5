import { hash } from 'node:crypto'
import type { AddedOutput } from '@ipfs-cluster/api'
import { CachedLink } from '../cache/upload-cache.ts'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { LocalEntry } from '../files/interface.ts'

/** A directory with more entries than this is always built, so that its entries need not stay in memory. */
const MAX_HELD = 10_000

interface OpenDirectory {
  /** The directory's own entry and its children, as far as they are not built yet. */
  readonly held: LocalEntry[]
  readonly name: string
  /** All values that determine the DAG of the directory. Undefined if there are too many. */
  description: string[] | undefined
  /** True once an entry below the directory has been built. */
  isBuilt: boolean
}

/**
 * Replaces each directory whose entries are unchanged since an earlier run by its cached link, which saves building and
 * querying it. The cache stores that link under a hash of the links, names and metadata below the directory.
 */
export class UnchangedDirectories {
  readonly #cache: UploadCache
  readonly #open: OpenDirectory[] = []
  /** The cache keys of the directories that are built, by directory name. */
  readonly #keys = new Map<string, string>()

  constructor(cache: UploadCache) {
    this.#cache = cache
  }

  /** Takes the next entry of one tree, depth first, or undefined at its end. @returns the entries to build now */
  next(entry?: LocalEntry): LocalEntry[] {
    const ready: LocalEntry[][] = []
    // Each open directory that does not contain the entry is complete.
    for (;;) {
      const top = this.#open.at(-1)
      if (top === undefined || entry?.name.startsWith(`${top.name}/`) === true) break
      ready.push(this.#close(top))
    }
    if (entry?.type === 'directory')
      this.#open.push({ name: entry.name, held: [entry], description: [metadataOf(entry)], isBuilt: false })
    else if (entry?.type === 'symlink') ready.push(this.#hold(entry, `${metadataOf(entry)} ${entry.target}`))
    else if (entry?.cached !== undefined) ready.push(this.#hold(entry, entry.cached.toString()))
    else if (entry !== undefined) ready.push(this.#build([entry]))
    return ready.flat()
  }

  /** Call this with the link of a file that was not cached, before the next entry. */
  onFile(name: string, link: CachedLink): void {
    this.#describe(name, link.toString())
  }

  /** Call this with each output that follows the last entry. */
  onDirectory({ name, cid, size }: AddedOutput): void {
    const key = this.#keys.get(name)
    // The outputs of names that are not UTF-8 are ambiguous, so they are not cached.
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
    if (top?.description === undefined) return
    top.description.push(name.slice(top.name.length), text)
    if (top.description.length > 2 * MAX_HELD) top.description = undefined
  }

  #build(entries: LocalEntry[]): LocalEntry[] {
    for (const directory of this.#open) directory.isBuilt = true
    return entries
  }
}

function metadataOf({ mode, mtimeNs }: LocalEntry): string {
  return `${mode} ${mtimeNs}`
}
