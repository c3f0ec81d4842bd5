import { IDENTITY } from '@ipfs-cluster/dag'
import type { BlockReader, ReadOptions } from '@ipfs-cluster/dag/read'
import { withIdleTimeout } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Blocks } from '../dag/blocks.ts'
import type { Swarm } from '../exchange/swarm.ts'
import { isStorageError } from '../errors.ts'
import { NotServedError } from '../gateway/errors.ts'
import { unavailable } from './errors.ts'

export interface SingleBlocksComponents {
  blocks: Pick<Blocks, 'get' | 'has' | 'backlog'>
  swarm?: Pick<Swarm, 'fetchFromCluster'> | undefined
}

/**
 * Maximum number of blocks of unknown origin that are requested from other nodes at once, and milliseconds for each.
 */
const MAX_SEARCHES = 64
const SEARCH_TIMEOUT = 10_000

/**
 * Reads blocks that belong to no known pin, for clients that walk a DAG themselves. Only the nodes of the cluster are
 * asked.
 */
export class SingleBlocks implements BlockReader {
  readonly #components: SingleBlocksComponents
  #searches = 0

  constructor(components: SingleBlocksComponents) {
    this.#components = components
  }

  /**
   * Reads a block without storing it. The block may be garbage, which nodes would otherwise keep alive for each other.
   */
  async get(cid: CID, options: ReadOptions = {}): Promise<Uint8Array> {
    const { blocks } = this.#components
    // Inline blocks are refused. Every node can serve them, so a link could otherwise offer any download under the
    // domain of the gateway.
    if (cid.multihash.code === IDENTITY) throw new NotServedError(`${cid.toString()} is not pinned`)
    if (options.offline === true || (await blocks.has(cid))) {
      try {
        return await blocks.get(cid, { ...options, offline: true })
      } catch (err) {
        const bytes = isStorageError(err) && options.offline !== true ? await this.#search(cid, options) : undefined
        if (bytes === undefined) throw err
        return bytes
      }
    }
    const bytes = await this.#search(cid, options)
    if (bytes === undefined) throw new NotServedError(`no node of the cluster has the block ${cid.toString()}`)
    return bytes
  }

  async #search(cid: CID, options: ReadOptions): Promise<Uint8Array | undefined> {
    if (this.#searches >= MAX_SEARCHES) throw unavailable('too many blocks are being requested from other nodes')
    this.#searches++
    try {
      const { blocks, swarm } = this.#components
      const waiting = { signal: options.signal, onProgress: options.onBacklogProgress }
      return await withIdleTimeout(SEARCH_TIMEOUT, waiting, (each) =>
        blocks.backlog.run(each, async () => swarm?.fetchFromCluster(cid, each.signal))
      )
    } catch (err) {
      throw unavailable('a node of the cluster is not responding', err)
    } finally {
      this.#searches--
    }
  }
}
