import type { AddedOutput } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/client'
import type { BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { UploadCache } from '../cache/upload-cache.ts'
import type { EntryOptions } from '../files/entries.ts'
import type { LocalEntry, Source } from '../files/interface.ts'

/**
 * Returns true for each block that a holder of the upload stores. With `recursive`, all blocks below it must be stored
 * too.
 */
export type BlockQuery = (cids: CID[], options?: { recursive: boolean }) => Promise<boolean[]>

/** The content of an add. Each call reads it again. */
export interface UploadSource extends Disposable {
  /**
   * Returns all entries for a regular upload. They are read lazily.
   *
   * @throws SnapshotError for a source that cannot be added
   */
  entries(): Promise<AsyncIterable<AddEntry>>
  /** Returns the plaintext files behind the entries. Present only if the entries are encrypted. */
  files?(): Promise<AsyncIterable<LocalEntry>>
  /** Absent if the content needs a regular upload. */
  readonly incremental?: IncrementalSource | undefined
  /** Called once the peer has acknowledged the upload. @throws SnapshotError if the root is not the expected one */
  onAdded?(root: CID): Promise<void>
}

/** Content whose DAG the client builds. */
export interface IncrementalSource {
  readonly cache?: UploadCache | undefined
  /** True if no peer can already store the blocks of this source, so that they need no query. */
  readonly isUnique?: boolean
  /** True if the content can be read only once. */
  readonly isStream?: boolean
  /** Returns a sample of blocks from across the content, to find the peers that already store it. */
  sample(profile: ImportProfile): Promise<CID[]>
  /** Puts the blocks of all files that are not cached. Yields the outputs of a regular upload, the root last. */
  build(context: BuildContext): AsyncIterable<AddedOutput>
  /**
   * Yields the files that an upload would send. Changes neither the cluster nor the links in the cache. Absent if the
   * source supports no dry run.
   */
  changes?(profile: ImportProfile, isStored: BlockQuery): AsyncIterable<ChangedFile>
}

export interface BuildContext {
  readonly target: BlockTarget
  readonly profile: ImportProfile
  readonly signal: AbortSignal
  /** Reports the current entry, with the bytes that were skipped and the bytes that compression saved. */
  readonly onEntry: (name: string, saved?: Pick<TransferProgress, 'skipped' | 'compressed'>) => void
}

export interface TransferProgress {
  /** The current file. */
  readonly name: string
  /** Bytes of all files that were transferred so far. */
  readonly bytes: number
  /** Bytes that the destination already stored. Absent if the transfer skips nothing. */
  readonly skipped?: number
  /** Bytes that compression has saved. @default 0 */
  readonly compressed?: number
  /** Bytes of all files. Absent if that is unknown. */
  readonly total?: number | undefined
}

export interface UploadListeners {
  readonly onProgress: (progress: TransferProgress) => void
  readonly warn: (text: string) => void
  readonly signal?: AbortSignal | undefined
}

export interface ChangedFile {
  readonly name: string
  /** Bytes to send, without encryption. */
  readonly bytes: number
}

/** A file, a directory or a stream, with the options for reading it. */
export interface EditSource {
  readonly source: Source
  readonly walk: EntryOptions
  readonly isDirectory: boolean
}

/** A change of one path of an alias. Paths are lists of names, and are not empty. */
export type Edit<Content = EditSource> =
  /** Replaces a directory only with a directory, and a file or link only with a file. */
  | { readonly action: 'put'; readonly path: readonly string[]; readonly source: Content }
  /** Never replaces an existing entry. */
  | { readonly action: 'move'; readonly path: readonly string[]; readonly source: readonly string[] }
  | { readonly action: 'remove'; readonly path: readonly string[] }
