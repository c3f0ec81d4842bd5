import type { AddEntry } from '@ipfs-cluster/client'
import type { CachedLink } from '../cache/upload-cache.ts'

/** An entry of the file system. Its size in bytes and its owner are set only together with its mode and its time. */
export type LocalEntry = AddEntry & {
  readonly content?: Uint8Array | AsyncIterable<Uint8Array>
  readonly size?: number
  readonly uid?: number
  readonly gid?: number
  /** Of a file that is unchanged since it was cached. Reading its content then fails. */
  readonly cached?: CachedLink
  /** Of such a file: yields its present entry with content, unless it has vanished. */
  readonly reopen?: () => Iterable<LocalEntry>
  /** Of another file that can be cached. */
  readonly origin?: FileOrigin
}

export interface FileOrigin {
  readonly path: string
  /** Call it after reading the content. @returns undefined unless it identifies exactly the bytes that were read */
  stamp(): string | undefined
}

/** Content that can be read only once. */
export interface Stream {
  /** Name of the file that it becomes. */
  readonly name: string
  readonly content: AsyncIterable<Uint8Array>
  /** Describes it in errors, such as `standard input`. @default its name */
  readonly label?: string | undefined
  /** The URL that it comes from, without secrets. */
  readonly url?: string | undefined
}

/** The path of a file or directory, or a stream. */
export type Source = string | Stream
