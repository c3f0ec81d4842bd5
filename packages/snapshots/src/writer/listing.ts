/**
 * Lists the entries of a plain upload in a manifest. Each file's hash covers the bytes that the upload actually read.
 */
import { createHash, hash } from 'node:crypto'
import { CONTENT } from '../cache/manifest.ts'
import type { ManifestDraft } from '../cache/manifest.ts'
import type { LocalEntry } from '../files/interface.ts'

/** An entry that hashes its content while it is read. */
export interface HashedEntry {
  readonly entry: LocalEntry
  /** The SHA-256 in hex. Undefined until a file was read to its end. */
  readonly sha256: () => string | undefined
}

export class Listing {
  readonly #manifest: ManifestDraft
  readonly #isWrapped: boolean

  /** @param isWrapped - true if the names of the sources are part of the paths in the version */
  constructor(manifest: ManifestDraft, isWrapped: boolean) {
    this.#manifest = manifest
    this.#isWrapped = isWrapped
  }

  /** Passes on the entries of a regular upload, and lists them. */
  async *all(entries: AsyncIterable<LocalEntry>): AsyncGenerator<LocalEntry, void, void> {
    this.reset()
    for await (const original of entries) {
      const { entry, sha256 } = hashed(original)
      yield entry
      this.add(entry, sha256())
    }
  }

  /** Starts another attempt. */
  reset(): void {
    this.#manifest.reset()
  }

  /** Lists an entry. A file whose hash is unknown is omitted. */
  add(entry: LocalEntry, sha256: string | undefined, cid?: string): void {
    const { name, mode } = entry
    const path = this.#isWrapped ? name : name.slice(name.indexOf('/') + 1 || name.length)
    const content = contentOf(entry, sha256)
    if (content !== undefined) this.#manifest.add({ path, content, mode: mode && mode & 0o7777, cid })
  }
}

export function hashed(entry: LocalEntry): HashedEntry {
  const { content } = entry
  if (entry.type !== 'file' || content === undefined) return { entry, sha256: () => undefined }
  if (content instanceof Uint8Array) return { entry, sha256: () => hash('sha256', content) }
  let sha256: string | undefined
  async function* chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const hasher = createHash('sha256')
    for await (const chunk of source) {
      hasher.update(chunk)
      yield chunk
    }
    sha256 = hasher.digest('hex')
  }
  return { entry: { ...entry, content: { [Symbol.asyncIterator]: () => chunks(content) } }, sha256: () => sha256 }
}

function contentOf(entry: LocalEntry, sha256: string | undefined): string | undefined {
  if (entry.type === 'file') return sha256
  return entry.type === 'symlink' ? CONTENT.symlink(entry.target) : CONTENT.directory
}
