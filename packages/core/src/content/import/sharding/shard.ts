import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { MAX_SHARD_BLOCKS, MAX_SHARD_LINKS } from '../defaults.ts'
import { blockKey, rawAlias, sizeOf } from '@ipfs-cluster/dag'
import { linkNodes } from './link-nodes.ts'
import type { Block } from '../../../ipfs/interface.ts'
import type { BlockSink } from '../interface.ts'

/** A shard that is being filled. Its blocks are stored on its peers at once. */
export class Shard {
  readonly #sink: BlockSink
  readonly #limit: number
  /** Links to the blocks by their multihashes. Each block is stored once. */
  readonly #links = new Map<string, CID>()
  #size = 0

  /** @param limit - maximum total bytes of the shard's blocks, exclusive */
  constructor(sink: BlockSink, limit: number) {
    this.#sink = sink
    this.#limit = limit
  }

  /** Total bytes of the shard's blocks. */
  get size(): number {
    return this.#size
  }

  get allocations(): readonly PeerId[] {
    return this.#sink.allocations
  }

  fits(block: Block): boolean {
    const isFree = this.#size + sizeOf(block) < this.#limit && this.#links.size < MAX_SHARD_BLOCKS
    return isFree || this.#links.has(blockKey(block.cid))
  }

  put(block: Block): Promise<void> | undefined {
    const key = blockKey(block.cid)
    if (this.#links.has(key)) return undefined
    this.#links.set(key, rawAlias(block.cid))
    this.#size += sizeOf(block)
    return this.#sink.put(block)
  }

  /**
   * Stores the node that lists the blocks.
   *
   * @param pin - true if the IPFS nodes pin the shard as soon as it is stored
   * @returns the CID of the shard
   */
  async close({ pin, ...options }: AbortOptions & { pin: boolean }): Promise<CID> {
    const [root, ...others] = linkNodes([...this.#links.values()], MAX_SHARD_LINKS)
    for (const node of [{ ...root, pin }, ...others]) await this.#sink.put(node)
    await this.#sink.close(options)
    return root.cid
  }

  abort(reason: unknown): void {
    this.#sink.abort(reason)
  }
}
