import type { AbortOptions, Account } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'

export interface ReadOptions extends AbortOptions {
  /**
   * Reads only from the local blockstore.
   *
   * @default false
   */
  offline?: boolean
  /** Contains the CIDs that this read currently waits for. */
  fetching?: Set<CID>
  /** Called before a block is fetched from other nodes. */
  onCacheMiss?: (() => void) | undefined
  /** Called when a block arrives that this read may be waiting behind. */
  onBacklogProgress?: (() => void) | undefined
  /** Called for each block that a walk with a lease has fetched, verified and stored. */
  onFetched?: () => void
  /**
   * Blocks of the default chunk size that are read at once; a walk reads more if they are smaller. They stay in memory
   * until they are consumed. With 1, each block is requested only when it is due.
   *
   * @default 8, and up to 16 MiB of a file whose blocks are being fetched
   */
  readAhead?: number | undefined
  /**
   * The account that is charged for the bytes that the read keeps in memory. While memory is scarce, no blocks are read
   * ahead.
   *
   * @default no limit
   */
  memory?: Account | undefined
}

/** Source of the blocks of files, directories and paths. */
export interface BlockReader {
  /** Reads a block, whose bytes are verified. */
  get(cid: CID, options?: ReadOptions): Promise<Uint8Array>
  /** Like {@link get}, for blocks that paths are resolved through, which are likely to be read again. */
  getCached?(cid: CID, options?: ReadOptions): Promise<Uint8Array>
  /** Called before a path below a CID is resolved or archived. Throws if the path must not be read. */
  checkPath?(cid: CID, path: string): void
}

/** Source of the blocks of whole DAGs. */
export interface DagBlocks extends BlockReader {
  /** Fetches a block if it is not stored. @returns its size in bytes */
  ensure(cid: CID, options?: ReadOptions): Promise<number>
  /** Size of a stored dag-pb block in bytes, if it is known to be a leaf without being read. */
  leafSize(cid: CID): Promise<number | undefined>
}

/** Protects blocks from garbage collection while an operation uses them. */
export interface BlockLease {
  protect(multihash: Uint8Array): void
}
