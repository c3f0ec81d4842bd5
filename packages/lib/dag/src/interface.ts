import type { PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Block } from './block.ts'
import type { FileMetadata } from './metadata.ts'

/** A file, directory or symlink to be added, or a DAG that is stored already. Parent directories need no entry. */
export interface AddEntry extends FileMetadata {
  /** Path below the root of the add, separated by `/`; empty for a single file without a name. See `nameFromBytes`. */
  path: string
  kind: 'file' | 'directory' | 'symlink' | 'dag'
  /**
   * Content of a file, or target of a symlink. It is read once, as fast as the destinations accept blocks. Pieces that
   * are available together should be yielded as one array, because each iteration step adds overhead.
   */
  content?: AsyncIterable<Uint8Array | readonly Uint8Array[]>
  /** Path or URL from which a file can be read again; required with `noCopy`. */
  source?: string
  /** All blocks of a DAG, the root last. */
  blocks?: AsyncIterable<Block>
  /** In place of `blocks`: the root and the cumulative size of a DAG that the target already stores. */
  link?: { cid: CID; size: number }
}

/** Receives the blocks of an import, children before their parents. */
export interface BlockTarget {
  /** Cluster peers that store the blocks, for the outputs. */
  readonly allocations: readonly PeerId[]
  /** Stores a block. @returns a promise that is awaited before the next call, if the target is busy */
  put(block: Block): Promise<void> | undefined
  /** Marks the last block as a root. */
  markRoot(cid: CID): void
}
