import { ClusterError, readableSize } from '@ipfs-cluster/api'
import type { AddParams, PeerId } from '@ipfs-cluster/api'
import { DEFAULT_SHARD_SIZE } from '@ipfs-cluster/erasure'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import type { SpaceGuard } from '../../allocation/allocator/index.ts'

/** Expected bytes of each shard of a group; undefined without a hint. */
export function shardBytes({ sizeHint, shardSize }: AddParams, { data }: ErasureCode, group = 0): number | undefined {
  const full = shardSize > 0 ? shardSize : DEFAULT_SHARD_SIZE
  return sizeHint === undefined ? undefined : Math.max(0, Math.min(full, Math.floor(sizeHint / data) - group * full))
}

/**
 * Checks that at least one replica of an add fits on these peers, or all of its shards. The allocator checks further
 * replicas, but is not called for a pin on all peers.
 *
 * @throws ClusterError `ERR_STORAGE_FULL` if the content does not fit
 */
export function checkFits(
  space: Pick<SpaceGuard, 'available' | 'advice'>,
  peers: readonly PeerId[],
  { sizeHint = 0, shard }: AddParams,
  code?: ErasureCode
): void {
  const freeByPeer = new Map([...space.available()].filter(([peer]) => peers.includes(peer)))
  const free = peers.map((peer) => freeByPeer.get(peer) ?? Infinity)
  const sum = (limit: number): number => free.reduce((total, bytes) => total + Math.min(bytes, limit), 0)
  let needed = sizeHint
  let usable = shard ? sum(Infinity) : Math.max(...free)
  if (code !== undefined) {
    const shards = code.data + code.parity
    const bytes = Math.floor(sizeHint / code.data)
    needed = shards * bytes
    // A large peer cannot make up for small ones, because it stores only its share of each group.
    usable = sum(Math.ceil(shards / peers.length) * bytes)
  }
  if (usable >= needed || freeByPeer.size === 0) return
  const where = code === undefined && !shard ? 'on one peer' : 'across the peers'
  throw new ClusterError(
    'ERR_STORAGE_FULL',
    `not enough disk space: the content needs ${readableSize(needed)} ${where}. ${space.advice(freeByPeer)} ` +
      'If most of the content is already stored, skip this check with "--size-hint 0".'
  )
}
