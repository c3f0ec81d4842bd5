import type { AddEntry } from '@ipfs-cluster/client'
import type { CachedLink } from '../cache/upload-cache.ts'

/** An entry of the file system. `size` (in bytes), `uid` and `gid` are set only together with the mode and the time. */
export type LocalEntry = AddEntry & {
  readonly content?: Uint8Array | AsyncIterable<Uint8Array>
  readonly size?: number
  readonly uid?: number
  readonly gid?: number
  /** The cached link of a file that is unchanged since it was cached. If it is set, reading `content` fails. */
  readonly cached?: CachedLink
  /**
   * Set together with `cached`. Yields the current entry of the file with its content, unless the file has vanished
   * or is unreadable. `isStarted` is true if the caller has used a part of the cached content.
   */
  readonly reopen?: (options?: { isStarted?: boolean }) => Iterable<LocalEntry>
  /** Set for a file that is not cached yet, but can be. */
  readonly origin?: FileOrigin
}

export interface FileOrigin {
  readonly path: string
  /** Call after reading the content. @returns undefined unless the stamp identifies exactly the bytes that were read */
  stamp(): string | undefined
}

/** Content that can be read only once. */
export interface Stream {
  /** The name of the file in which the stream is stored. */
  readonly name: string
  readonly content: AsyncIterable<Uint8Array>
  /** Describes the stream in errors, such as `standard input`. @default `name` */
  readonly label?: string | undefined
  /** The URL that the stream comes from, without secrets. */
  readonly url?: string | undefined
}

/** The path of a file or directory, or a stream. */
export type Source = string | Stream
