import { ClusterError } from '@ipfs-cluster/api'
import type { DatastoreReader } from '@ipfs-cluster/datastore'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { blockIdOf, matches } from './block-id.ts'

/** Blocks that this replica stores and serves to other replicas. */
export interface BlockReader {
  /**
   * @returns undefined if this replica does not store the block
   * @throws ClusterError `ERR_DATASTORE_CORRUPT` if the stored bytes do not match the CID
   */
  get(cid: CID, options?: AbortOptions): Promise<Uint8Array | undefined>
  has(cid: CID, options?: AbortOptions): Promise<boolean>
}

/** Blocks in the datastore, keyed by multihash. */
export class DatastoreBlocks implements BlockReader {
  readonly #datastore: DatastoreReader
  readonly #prefix: string

  /** @param prefix - prefix of the keys, with its trailing slash */
  constructor(datastore: DatastoreReader, prefix: string) {
    this.#datastore = datastore
    this.#prefix = prefix
  }

  async get(cid: CID, options: AbortOptions = {}): Promise<Uint8Array | undefined> {
    const bytes = await this.#datastore.get(this.#key(cid), options)
    // The disk is not trusted: other peers get these bytes, and merges depend on them.
    if (bytes !== undefined && !matches(cid, bytes)) throw new BlockDamagedError(cid)
    return bytes
  }

  has(cid: CID, options: AbortOptions = {}): Promise<boolean> {
    return this.#datastore.has(this.#key(cid), options)
  }

  #key(cid: CID): string {
    return this.#prefix + blockIdOf(cid)
  }
}

/** Like {@link BlockReader.get}, but treats a damaged block as absent: other peers can provide it. */
export async function getIfIntact(
  blocks: BlockReader,
  cid: CID,
  options: AbortOptions = {}
): Promise<Uint8Array | undefined> {
  try {
    return await blocks.get(cid, options)
  } catch (err) {
    if (err instanceof BlockDamagedError) return undefined
    throw err
  }
}

/** Thrown if the stored bytes of a block do not match its CID. */
export class BlockDamagedError extends ClusterError {
  constructor(cid: CID) {
    super('ERR_DATASTORE_CORRUPT', `block ${cid.toString()} in the datastore does not match its CID`)
  }
}
