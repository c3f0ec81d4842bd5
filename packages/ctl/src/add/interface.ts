import type { AddEntry } from '@ipfs-cluster/client'
import type { CID } from 'multiformats/cid'

/** An entry of the file system. Its size in bytes and its owner are set only together with its mode and its time. */
export type LocalEntry = AddEntry & {
  readonly content?: Uint8Array | AsyncIterable<Uint8Array>
  readonly size?: number
  readonly uid?: number
  readonly gid?: number
}

/** A file that the cluster stores already. */
export interface StoredEntry {
  readonly type: 'stored'
  readonly name: string
  readonly cid: CID
  /** Cumulative size of its blocks in bytes. */
  readonly size: number
}

/** Returns true for each block that a holder of the upload has. */
export type BlockQuery = (cids: CID[]) => Promise<boolean[]>

/** The content of an add. Each call reads it again. */
export interface UploadSource {
  /** All entries, for a regular upload. They are read lazily. @throws ExitError for an argument that cannot be added */
  entries(): Promise<AsyncIterable<AddEntry>>
  /** Absent if the content needs a regular upload. */
  readonly incremental?: IncrementalSource | undefined
}

export interface IncrementalSource {
  /** Entries from all over the content, whose first blocks show which peers have it. */
  sample(): AsyncIterable<AddEntry | StoredEntry> | Iterable<StoredEntry>
  /** Number of these entries. */
  readonly sampleSize: number
  entries(isStored: BlockQuery): Promise<AsyncIterable<AddEntry | StoredEntry>>
}
