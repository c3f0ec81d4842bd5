import { randomBytes } from 'node:crypto'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { BaseBlockstore } from 'blockstore-core/base'
import type { Blockstore, Pair } from 'interface-blockstore'
import type { Datastore } from 'interface-datastore'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import * as Digest from 'multiformats/hashes/digest'
import { sha256 } from 'multiformats/hashes/sha2'
import { BlockIndex } from './block-index.ts'
import { Roots } from './roots.ts'

/**
 * Wraps the blockstore of a Helia node, and ignores requests to delete blocks of the cluster. `helia.gc()` has no other
 * way to exempt blocks that are not in `helia.pins`. The protection does not depend on a running peer.
 */
export class ClusterBlockstore extends BaseBlockstore {
  /** @internal */
  readonly index: BlockIndex
  /** @internal */
  readonly roots: Roots
  readonly #child: Blockstore
  /** A random CID that no other blockstore contains. */
  readonly #probe: CID = CID.createV1(raw.code, Digest.create(sha256.code, randomBytes(32)))

  /**
   * The caller opens and closes both stores.
   *
   * @param blockstore - stores the blocks
   * @param datastore - stores the pins and the block index, below `/ipfs-cluster`; usually the datastore of the node
   */
  constructor(blockstore: Blockstore, datastore: Datastore) {
    super()
    this.#child = blockstore
    this.index = new BlockIndex(blockstore, datastore)
    this.roots = new Roots(datastore)
  }

  /**
   * True if the other blockstore passes its calls on to this one.
   *
   * @internal
   */
  async isBehind(other: Pick<Blockstore, 'has'>): Promise<boolean> {
    return other.has(this.#probe)
  }

  override async has(cid: CID, options?: AbortOptions): Promise<boolean> {
    return this.#probe.equals(cid) || this.#child.has(cid, options)
  }

  override async put(cid: CID, bytes: Parameters<Blockstore['put']>[1], options?: AbortOptions): Promise<CID> {
    return this.#child.put(cid, bytes, options)
  }

  override async *get(cid: CID, options?: AbortOptions): AsyncGenerator<Uint8Array> {
    await this.index.onRead(cid)
    yield* this.#child.get(cid, options)
  }

  override async *getAll(options?: AbortOptions): AsyncGenerator<Pair> {
    yield* this.#child.getAll(options)
  }

  /** Does nothing for a block of the cluster, since an error would abort `helia.gc()`. */
  override async delete(cid: CID, options?: AbortOptions): Promise<void> {
    await this.index.deleteUnowned(cid, options)
  }
}
