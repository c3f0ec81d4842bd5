/** Checks and repairs of single blocks on the IPFS node of this peer, for shards and for replicas. */
import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError } from '@ipfs-cluster/api'
import { digestByCode, rawAlias, verifyBlock } from '@ipfs-cluster/dag'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Block, IpfsConnector } from '../../ipfs/interface.ts'
import { damageOf } from '../../ipfs/read-failure.ts'
import type { BlockDamage } from '../../ipfs/read-failure.ts'
import type { ShardsComponents } from './interface.ts'

/** Bytes of intact copies that a repair keeps in memory. */
export const REPAIR_BATCH_BYTES: number = 16 * 1024 * 1024

/** Longest pause after a read, in milliseconds. The duration of a stalled read is a poor measure of its load. */
const MAX_PAUSE = 60_000

export interface ReadOptions extends AbortOptions {
  /**
   * Share of the time that is spent on reading, from 0 to 1. Lower values leave more of the disk to others.
   *
   * @default 1
   */
  share?: number
  /**
   * Reads from the storage of the node, because a cached block can be intact while the stored one is not.
   *
   * @default false
   */
  isUncached?: boolean
}

export interface StoredBlocksComponents extends Pick<ShardsComponents, 'peerId' | 'readBlock'> {
  ipfs: Pick<IpfsConnector, 'putBlocks' | 'replaceBlocks' | 'readStored'>
}

/** Runs a read, and then pauses so that it has taken only its share of the time. */
export async function withPause<T>(read: () => Promise<T>, { share = 1, signal }: ReadOptions): Promise<T> {
  signal?.throwIfAborted()
  const since = performance.now()
  const result = await read()
  const pause = Math.min(MAX_PAUSE, (performance.now() - since) * (1 / share - 1))
  if (share < 1) await sleep(pause, undefined, { ref: false, signal })
  return result
}

/**
 * Reads a block without fetching it, and checks its hash.
 *
 * @returns the verified bytes, or the kind of damage
 * @throws ClusterError if the IPFS node does not respond, or the hash function is unknown
 */
export function checkBlock(
  { peerId, readBlock }: StoredBlocksComponents,
  cid: CID,
  options: ReadOptions
): Promise<Uint8Array | BlockDamage> {
  return withPause(async () => {
    try {
      const data = await readBlock(peerId, cid, { signal: options.signal, isUncached: options.isUncached })
      return isIntact({ cid, data }) ? data : 'corrupt'
    } catch (err) {
      const damage = damageOf(err)
      if (damage === undefined) throw err
      return damage
    }
  }, options)
}

/**
 * Stores intact copies in place of damaged blocks, and reads them back.
 *
 * @throws ClusterError `ERR_IPFS` if a block is still damaged
 */
export async function restoreBlocks(
  components: StoredBlocksComponents,
  blocks: readonly Block[],
  { signal }: AbortOptions
): Promise<void> {
  const { ipfs } = components
  await (ipfs.replaceBlocks?.(blocks, { signal }) ?? ipfs.putBlocks(blocks, { signal }))
  for (const { cid } of blocks) {
    const stored = await checkBlock(components, cid, { signal })
    if (typeof stored !== 'string') continue
    const problem = `block ${cidToText(cid)} is still ${stored} after it was stored again`
    throw new ClusterError('ERR_IPFS', `${problem}. Check the disk of the IPFS node`)
  }
}

/** @throws ClusterError if the hash function is unknown */
export function isIntact({ cid, data }: Block): boolean {
  try {
    verifyBlock({ cid: rawAlias(cid), data })
    return true
  } catch (err) {
    // An unknown hash function is no evidence of damage, so its error is rethrown.
    if (digestByCode(cid.multihash.code, data, cid.multihash.size) === undefined) throw err
    return false
  }
}
