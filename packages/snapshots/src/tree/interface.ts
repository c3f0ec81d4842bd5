import type { FileInfo } from '@ipfs-cluster/api'
import type { ListingOptions } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'
import type { KeyFile } from '../format/key-file.ts'
import type { Index } from '../format/pages.ts'
import type { Member, Properties } from './member.ts'
import type { ReadCache } from './read-cache.ts'
import type { Sink } from './sink.ts'

export type { Member, Properties }

/** A range of byte positions in a file. Both ends are inclusive. */
export interface ByteRange {
  readonly first: number
  readonly last: number
}

export interface Collection extends Properties {
  readonly type: 'directory'
  members(): AsyncIterable<Member> | Iterable<Member>
}

export interface FileResource extends Properties {
  readonly type: 'file'
  readonly size: number
  readonly tag: string
  /**
   * Reads the file. The bytes are verified only if the stream ends without an error.
   *
   * @param range - a range within the file. Defaults to the whole file
   */
  read(range?: ByteRange): AsyncGenerator<Uint8Array, void, void>
}

export type Resource = Collection | FileResource

/** An entry and all entries below it, ready to be restored to any sink. */
export interface Selection {
  readonly type: Properties['type']
  /** The size of a file in bytes. */
  readonly size?: number | undefined
  /** True if a journal of the files makes an interrupted restore faster to resume. */
  readonly needsJournal?: boolean
  restore(sink: Sink): Promise<void>
}

export interface Difference {
  readonly change: 'added' | 'removed' | 'modified'
  /** The path, with a trailing slash for a directory. It is `.` if the versions are single files. */
  readonly path: string
}

/** How the root of a tree is stored. Only a snapshot has a writer that can be verified. */
export type Protection =
  | { readonly type: 'plain' | 'age-file' }
  /** An encrypted directory in an older format, which no key of the reader has authenticated. */
  | { readonly type: 'legacy' }
  /** The index is undefined if its blocks are lost. */
  | { readonly type: 'snapshot'; readonly index: Index | undefined; readonly isAuthentic: boolean }

/**
 * The files below one root, whether they are plain or encrypted. A path is a list of names, and is empty for the root.
 * The methods throw the errors of the client, and SnapshotError for content that is not valid or has no matching key.
 */
export interface Tree {
  readonly root: CID
  /** True if an encrypted snapshot declares that it lacks paths that its writer could not read. */
  readonly isIncomplete?: boolean | undefined
  /**
   * Returns how the root is stored. This reads the start of the root, except for a snapshot that was opened with keys.
   */
  protection(): Promise<Protection>
  /**
   * Opens an entry for random access.
   *
   * @param signal - also aborts later reads from the returned resource
   * @param cache - pass the same one to each call to read many entries. By default, nothing is kept
   * @returns undefined if the path does not exist, and for a symbolic link
   */
  find(steps: readonly string[], signal: AbortSignal, cache?: ReadCache): Promise<Resource | undefined>
  /** Describes the entries of a directory, or else the entry itself. */
  list(steps: readonly string[], options?: Pick<ListingOptions, 'lazyCids'>): AsyncIterable<FileInfo>
  /** @param options - with `archive`, an entry that is taken out of a private root keeps its mode */
  select(steps: readonly string[], options: { archive: boolean }): Promise<Selection>
  /**
   * Lists the differences from an earlier version, and reads only the parts that differ. The time of a directory is
   * ignored. The versions must be both plain or both encrypted.
   */
  changesSince(before: Tree): AsyncIterable<Difference>
}

export interface TreeOptions {
  /** Supplies the keys of an encrypted directory. Without it, that is read as it is stored. */
  readonly keys?: ((subject: string) => Promise<KeyFile>) | undefined
  /** Like `keys`, for a single age file that the reader selects in plain content. */
  readonly fileKeys?: TreeOptions['keys']
  /**
   * Refuses an encrypted snapshot with entries that its index does not list. A copy of the ciphertext would include
   * them.
   *
   * @default false
   */
  readonly isExact?: boolean | undefined
  /** Receives the problems that do not end a listing. The text can be untrusted. */
  readonly onWarning?: ((text: string) => void) | undefined
  /** Ends all work of the tree. */
  readonly signal?: AbortSignal | undefined
}
