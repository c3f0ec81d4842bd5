import type { AddedOutput } from '@ipfs-cluster/api'
import { ApiError, StallError, TransportError } from '../errors.ts'
import type { AddEntry } from './multipart.ts'
import { readContent } from './content.ts'

/** Progress of an upload. */
export interface UploadProgress {
  /** Path of the current file. */
  readonly name: string
  /** Bytes sent so far, over all files. */
  readonly bytes: number
}

/** Counts the bytes sent and the objects stored by one add, for progress and for error messages. */
export class Upload {
  readonly #onProgress: ((progress: UploadProgress) => void) | undefined
  #bytes = 0
  #stored = 0
  #last = ''

  constructor(onProgress?: (progress: UploadProgress) => void) {
    this.#onProgress = onProgress
  }

  /** Yields the entries, and counts their content as it is read. */
  async *counted(entries: AsyncIterable<AddEntry> | Iterable<AddEntry>): AsyncGenerator<AddEntry, void, void> {
    for await (const entry of entries) {
      if (entry.type !== 'file') yield entry
      else if (entry.content instanceof Uint8Array) {
        yield entry
        this.#count(entry.name, entry.content)
      } else yield { ...entry, content: this.#counted(entry.name, readContent(entry.content)) }
    }
  }

  /** Counts a stored object. Progress messages have no CID. */
  onOutput({ cid, name }: AddedOutput): void {
    if (cid === null) return
    this.#stored++
    this.#last = name
  }

  /** @throws ApiError if no object was stored. A Go peer reports the reason only in a trailer, which may be lost */
  requireOutput(): void {
    if (this.#stored > 0) return
    throw new ApiError(
      500,
      'the peer reported no added files. A proxy may have dropped the error message, so check the log of the peer'
    )
  }

  /** Adds to an error what has been stored so far, and how to continue. */
  withAdvice(error: unknown): unknown {
    // A frozen peer can still pin the content when it recovers, so a stall gets no advice about what is stored.
    if (error instanceof StallError) return error
    const options = { cause: error, advice: this.#advice(error) }
    if (error instanceof ApiError && error.status >= 500)
      return new ApiError(error.status, error.message, { ...options, code: error.code })
    if (!(error instanceof TransportError) || this.#bytes === 0) return error
    return new TransportError(error.code, error.message, { ...options, answered: error.answered })
  }

  async *#counted(name: string, content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    for await (const bytes of content) {
      yield bytes
      this.#count(name, bytes)
    }
  }

  #count(name: string, { length }: Uint8Array): void {
    this.#bytes += length
    this.#onProgress?.({ name, bytes: this.#bytes })
  }

  #advice(error: unknown): string {
    const stored =
      this.#stored === 0
        ? 'No file was stored completely'
        : `Entries stored so far: ${this.#stored}, ending with "${this.#last}"`
    const pinned = error instanceof ApiError ? 'nothing was pinned' : 'most likely nothing was pinned'
    const next = 'Fix the cause, then add the same content again. Existing blocks are not stored twice.'
    return `${stored}; ${pinned}. ${next}`
  }
}
