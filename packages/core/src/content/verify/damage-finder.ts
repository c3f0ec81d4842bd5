import type { Pin } from '@ipfs-cluster/api'
import { FingerprintSet, IDENTITY } from '@ipfs-cluster/dag'
import { canLink, decoding, linksOf, traverse } from '@ipfs-cluster/dag/read'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { damageOf } from '../../ipfs/index.ts'
import type { IpfsConnector } from '../../ipfs/index.ts'
import { isIntact } from '../shards/stored-blocks.ts'
import type { DamageRecord } from './damage-record.ts'
import { MAX_SEEN } from './defaults.ts'

export interface DamageFinderComponents {
  ipfs: Pick<IpfsConnector, 'getBlock'>
  damaged: Pick<DamageRecord, 'hasBlock' | 'heal' | 'isAccepted'>
}

export interface FindOptions extends AbortOptions {
  /** Reads all leaves, including the ones that are not in the damage record. @default false */
  readsLeaves?: boolean
}

/** Finds out whether stored DAGs link a damaged block. It visits a subtree that several of them share only once. */
export class DamageFinder {
  readonly #components: DamageFinderComponents
  readonly #options: FindOptions
  #seen = new FingerprintSet()

  constructor(components: DamageFinderComponents, options: FindOptions) {
    this.#components = components
    this.#options = options
  }

  /**
   * @param maxDepth - 0 for only the root
   * @param pin - the pin of the DAG. A block whose loss is accepted for it is returned only if there is no other damage
   * @returns a block that is corrupt, missing or unreadable
   * @throws ClusterError if the IPFS node does not respond
   */
  async find(root: CID, maxDepth = -1, pin?: Pin): Promise<CID | undefined> {
    if (maxDepth === 0) return (await this.#read(root)) === 'damaged' ? root : undefined
    // The walk can end early, and leave blocks below visited ones unvisited, so `#seen` is kept only after a walk that
    // finds no damage.
    const seen = this.#seen.size < MAX_SEEN ? this.#seen : new FingerprintSet()
    this.#seen = new FingerprintSet()
    let found: CID | undefined
    let accepted: CID | undefined
    await traverse(root, 1, async (cid) => {
      if (found !== undefined || seen.has(cid.bytes)) return undefined
      if (canLink(cid.code) || seen.size < MAX_SEEN) seen.add(cid.bytes)
      const data = await this.#read(cid)
      if (data === 'damaged' && pin !== undefined && this.#components.damaged.isAccepted(pin, cid)) accepted = cid
      else if (data === 'damaged') found = cid
      if (typeof data === 'string') return undefined
      return decoding(cid, data, () => Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes)))
    })
    if ((found ?? accepted) === undefined) this.#seen = seen
    return found ?? accepted
  }

  async #read(cid: CID): Promise<Uint8Array | 'damaged' | 'skipped'> {
    const { ipfs, damaged } = this.#components
    const { signal, readsLeaves = false } = this.#options
    if (cid.multihash.code === IDENTITY) return cid.multihash.digest
    const isRecorded = damaged.hasBlock(cid)
    if (!isRecorded && !readsLeaves && !canLink(cid.code)) return 'skipped'
    try {
      const data = await ipfs.getBlock(cid, { signal, isLocal: true, isUncached: isRecorded })
      if (!isIntact({ cid, data })) return 'damaged'
      await damaged.heal(cid)
      return data
    } catch (err) {
      if (damageOf(err) !== undefined) return 'damaged'
      throw err
    }
  }
}
