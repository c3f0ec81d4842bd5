import { UnreadableDatastoreError } from '../errors.ts'
import type { Version } from './version.ts'

/** Versions in the order of `compareVersions`. */
export type Source = Iterable<Version>

/**
 * Merges sorted sources, and yields all versions of a key together, the newest first. Of equal versions, the one from
 * the earlier source comes first.
 *
 * @param sources - the newest first
 */
export function* mergeVersions(sources: readonly Source[]): Generator<readonly Version[]> {
  const cursors = sources.map((source) => new Cursor(source))
  while (true) {
    let key: string | undefined
    for (const { current } of cursors) if (current && (key === undefined || current.key < key)) key = current.key
    if (key === undefined) return
    const versions: Version[] = []
    for (const cursor of cursors) while (cursor.current?.key === key) versions.push(cursor.take())
    yield versions.length === 1 ? versions : versions.sort((a, b) => b.version - a.version)
  }
}

/** Position in a source. */
class Cursor {
  readonly #versions: Iterator<Version>
  #current: Version | undefined

  constructor(source: Source) {
    this.#versions = source[Symbol.iterator]()
    this.#current = this.#next()
  }

  get current(): Version | undefined {
    return this.#current
  }

  take(): Version {
    const taken = this.#current
    if (taken === undefined) throw new RangeError('the source has ended')
    this.#current = this.#next()
    if (this.#current !== undefined && this.#current.key < taken.key) {
      throw new UnreadableDatastoreError('damaged', `the keys are not in order: ${this.#current.key}`)
    }
    return taken
  }

  #next(): Version | undefined {
    const next = this.#versions.next()
    return next.done === true ? undefined : next.value
  }
}
