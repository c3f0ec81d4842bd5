/**
 * The *manifest* of a working copy lists the entries of the version that the copy last matched, each with a hash. A
 * download compares the manifest with the local and the new content, to find out which side has changed.
 *
 * Invariant: a manifest can omit entries, but never lists one that its version lacked. A missing entry only causes a
 * conflict.
 */
import { hash, randomUUID } from 'node:crypto'
import type { CacheStore } from './store.ts'
import type { CacheFailureListener } from './warning.ts'

/** The number of entries in one row of the store. One row per entry would slow down every nightly run. */
const BATCH_SIZE = 1000

/** The maximum number of manifests for one directory and one alias name. Each cluster needs its own manifest. */
const MAX_MANIFESTS = 4

/** The key of the row that lists the manifests. */
const HEADS = 'heads'

/** Values of {@link ManifestEntry.content}. For a regular file, the value is its SHA-256 in hex. */
export const CONTENT = {
  directory: 'directory',
  emptyFile: hash('sha256', ''),
  symlink: (target: string): string => `symlink ${target}`
}

export interface ManifestEntry {
  /** The path relative to the root of the copy. Empty for a copy that is a single file. */
  readonly path: string
  /** See {@link CONTENT}. */
  readonly content: string
  /** The permissions in the version. Absent if the version stores none. */
  readonly mode?: number | undefined
  /** The CID of a plain file. It shows without a download that the file is unchanged. */
  readonly cid?: string | undefined
}

/** `matched` entries are in the version. `removed` entries are not, but still existed in the copy at the download. */
export type EntryKind = 'matched' | 'removed'

export interface ManifestHead {
  /** The ID of the version. */
  readonly version: string
  /** A path that has changed both in the copy and in a later version. Absent if the last download had no conflict. */
  readonly conflict?: string | undefined
}

export interface Manifest extends ManifestHead {
  entries(kind: EntryKind): Iterable<ManifestEntry>
}

/** Collects the entries of the next manifest. A draft has no effect until it is committed. */
export interface ManifestDraft {
  add(entry: ManifestEntry, kind?: EntryKind): void
  /** Drops all entries, for another attempt of an upload. */
  reset(): void
  /** @param replaced - the version whose manifest is no longer needed */
  commit(head: ManifestHead, replaced: string | undefined): void
}

/** A head with the location of its entries. */
interface StoredHead extends ManifestHead {
  /** The prefix of the keys of this manifest's rows. */
  readonly id: string
  readonly batches: Record<EntryKind, number>
}

/** The manifests of one working copy. */
export class Manifests implements Disposable {
  readonly #store: CacheStore

  private constructor(store: CacheStore) {
    this.#store = store
  }

  /**
   * @param directory - see `CacheStore`
   * @param name - identifies the alias and the path of the copy
   */
  static async open(directory: string | undefined, name: string, onFailure?: CacheFailureListener): Promise<Manifests> {
    const { CacheStore } = await import('./store.ts')
    return new Manifests(new CacheStore(directory, `manifest ${name}`, onFailure))
  }

  find(version: string): Manifest | undefined {
    const head = this.#heads().find((each) => each.version === version)
    return head && { version, conflict: head.conflict, entries: (kind) => this.#entriesOf(head, kind) }
  }

  draft(): ManifestDraft {
    const id = randomUUID()
    let waiting: Record<EntryKind, ManifestEntry[]> = { matched: [], removed: [] }
    let batches = { matched: 0, removed: 0 }
    const flush = (kind: EntryKind): void => {
      if (waiting[kind].length === 0) return
      this.#store.set(`${id} ${kind} ${batches[kind]}`, JSON.stringify(waiting[kind]))
      batches[kind]++
      waiting[kind] = []
    }
    return {
      add(entry, kind = 'matched') {
        waiting[kind].push(entry)
        if (waiting[kind].length === BATCH_SIZE) flush(kind)
      },
      reset() {
        waiting = { matched: [], removed: [] }
        batches = { matched: 0, removed: 0 }
      },
      commit: (head, replaced) => {
        flush('matched')
        flush('removed')
        const others = this.#heads().filter(({ version }) => version !== replaced && version !== head.version)
        this.#keepOnly([{ ...head, id, batches }, ...others].slice(0, MAX_MANIFESTS))
      }
    }
  }

  /** Removes all manifests. */
  clear(): void {
    this.#store.clear()
  }

  [Symbol.dispose](): void {
    this.#store[Symbol.dispose]()
  }

  #heads(): StoredHead[] {
    return JSON.parse(this.#store.get(HEADS) ?? '[]') as StoredHead[]
  }

  *#entriesOf({ id, batches }: StoredHead, kind: EntryKind): Generator<ManifestEntry, void, void> {
    for (let batch = 0; batch < batches[kind]; batch++)
      yield* JSON.parse(this.#store.get(`${id} ${kind} ${batch}`) ?? '[]') as ManifestEntry[]
  }

  #keepOnly(heads: readonly StoredHead[]): void {
    this.#store.set(HEADS, JSON.stringify(heads))
    this.#store.retain((key) => key === HEADS || heads.some(({ id }) => key.startsWith(id)))
  }
}
