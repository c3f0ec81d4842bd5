import type { AddedOutput } from '@ipfs-cluster/api'
import type { AddEntry } from '@ipfs-cluster/client'
import type { BlockTarget, ImportProfile } from '@ipfs-cluster/dag'
import type { CID } from 'multiformats/cid'
import type { CachedLink, UploadCache } from '../cache/upload-cache.ts'
import type { TransferProgress } from '../transfer-line.ts'

/** An entry of the file system. Its size in bytes and its owner are set only together with its mode and its time. */
export type LocalEntry = AddEntry & {
  readonly content?: Uint8Array | AsyncIterable<Uint8Array>
  readonly size?: number
  readonly uid?: number
  readonly gid?: number
  /** Of a file that is unchanged since it was cached. Reading its content then fails. */
  readonly cached?: CachedLink
  /** Of another file that can be cached. */
  readonly origin?: FileOrigin
}

export interface FileOrigin {
  readonly path: string
  /** Call it after reading the content. @returns undefined unless it identifies exactly the bytes that were read */
  stamp(): string | undefined
}

/** Returns true for each block that a holder of the upload has. With `recursive`, it needs all blocks below it too. */
export type BlockQuery = (cids: CID[], options?: { recursive: boolean }) => Promise<boolean[]>

/** The content of an add. Each call reads it again. */
export interface UploadSource extends Disposable {
  /** All entries, for a regular upload. They are read lazily. @throws ExitError for an argument that cannot be added */
  entries(): Promise<AsyncIterable<AddEntry>>
  /** The files behind those entries, if they are encrypted. */
  files?(): Promise<AsyncIterable<LocalEntry>>
  /** Absent if the content needs a regular upload. */
  readonly incremental?: IncrementalSource | undefined
  /** Called once the peer has acknowledged the upload. @throws ExitError if the root is not the expected one */
  onAdded?(root: CID): Promise<void>
}

/** Content whose DAG the client builds. */
export interface IncrementalSource {
  readonly cache?: UploadCache | undefined
  /** True if no peer can have the blocks that it builds, so that they need no query. */
  readonly isUnique?: boolean
  /** Blocks from all over the content, which show the peers that have it. */
  sample(profile: ImportProfile): Promise<CID[]>
  /** Puts the blocks of all files that are not cached. Yields the outputs of a regular upload, the root last. */
  build(context: BuildContext): AsyncIterable<AddedOutput>
  /** The files that an upload would send. Changes neither the cluster nor the links in the cache. Absent without dry runs. */
  changes?(profile: ImportProfile, isStored: BlockQuery): AsyncIterable<ChangedFile>
}

export interface BuildContext {
  readonly target: BlockTarget
  readonly profile: ImportProfile
  readonly signal: AbortSignal
  /** Called before each entry. @param skipped - bytes that need not be built */
  readonly onEntry: (name: string, skipped?: number) => void
}

export interface UploadListeners {
  readonly onProgress: (progress: TransferProgress) => void
  readonly warn: (text: string) => void
}

export interface ChangedFile {
  readonly name: string
  /** Bytes to send, without encryption. */
  readonly bytes: number
}
