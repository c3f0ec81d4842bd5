import { ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { decodeBlock } from '@ipfs-cluster/dag'
import { messageOf, withTimeout } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { getVerified } from '../ipfs/ipfs-content.ts'
import type { PinState } from '../state/interface.ts'

/** Milliseconds for reading a cluster DAG. The timeout is short, because a cluster DAG is pinned on every peer. */
export const CLUSTER_DAG_TIMEOUT = 10_000

/** Sources for finding the child pins of a sharded pin. */
export interface MetaPinSources {
  state: Pick<PinState, 'get' | 'has' | 'list'>
  ipfs: Pick<IpfsConnector, 'getBlock'>
}

/**
 * Yields the shards of a sharded pin, then its cluster DAG. A cluster DAG with more shards than one block can link uses
 * a second level of blocks, which are not pinned themselves.
 *
 * @throws ClusterError `ERR_BAD_PIN` if the child pins cannot be found
 */
export async function* childPinsOfMetaPin(
  sources: MetaPinSources,
  pin: Pin,
  options: AbortOptions
): AsyncIterable<CID> {
  if (pin.reference === null) throw new ClusterError('ERR_BAD_PIN', 'metaPin.Reference is unset')
  const { state } = sources
  if (!(await state.has(pin.reference, options))) {
    throw new ClusterError(
      'ERR_BAD_PIN',
      'could not get clusterDAG pin from state. Malformed pin?: pin is not part of the pinset'
    )
  }
  yield* childPinsOfClusterDag(sources, pin.reference, options)
}

/** Yields the pinned shards of a cluster DAG, then the cluster DAG. */
export async function* childPinsOfClusterDag(
  sources: MetaPinSources,
  clusterDag: CID,
  options: AbortOptions
): AsyncIterable<CID> {
  const { state } = sources
  // The cluster DAG is pinned on every peer, so reading it needs no network search.
  const limited = { signal: withTimeout(CLUSTER_DAG_TIMEOUT, options.signal) }
  for (const link of await linksOf(sources, clusterDag, limited)) {
    if (await state.has(link, options)) {
      yield link
      continue
    }
    // A link without a pin is read as a second-level block. It may also be a shard that an interrupted unpin has
    // removed, whose block is missing, so a failed read is ignored.
    const shards = await linksOf(sources, link, limited).catch(() => [])
    options.signal?.throwIfAborted()
    for (const shard of shards) if (await state.has(shard, options)) yield shard
  }
  yield clusterDag
}

/**
 * Yields all shards that a cluster DAG lists, whether or not they are pinned.
 *
 * @throws ClusterError `ERR_IPFS` if a block of the list cannot be read, `ERR_BAD_PIN` if it cannot be decoded
 */
export async function* shardsOfClusterDag(
  sources: MetaPinSources,
  clusterDag: CID,
  options: AbortOptions
): AsyncIterable<CID> {
  const read = (cid: CID): Promise<CID[]> =>
    linksOf(sources, cid, { signal: withTimeout(CLUSTER_DAG_TIMEOUT, options.signal) })
  for (const link of await read(clusterDag)) {
    // A link without a pin is a second-level block or a removed shard. A removed shard links no pinned shards.
    const below = (await sources.state.has(link, options)) ? [] : await read(link)
    yield* below.length === 0 ? [link] : below
  }
}

/**
 * Returns the links of a node of a cluster DAG.
 *
 * @throws ClusterError `ERR_IPFS` if it cannot be read, `ERR_BAD_PIN` if it cannot be decoded
 */
export async function linksOf({ ipfs }: MetaPinSources, cid: CID, options: AbortOptions): Promise<CID[]> {
  const block = await getVerified(ipfs, cid, options).catch((cause: unknown) => {
    options.signal?.throwIfAborted()
    throw new ClusterError('ERR_IPFS', `error reading clusterDAG block from ipfs: ${messageOf(cause)}`, { cause })
  })
  try {
    const node = decodeBlock(dagCbor, block).value as Record<string, unknown>
    return Object.values(node).filter((value) => value instanceof CID)
  } catch (cause) {
    throw new ClusterError('ERR_BAD_PIN', `error parsing clusterDAG block: ${messageOf(cause)}`, { cause })
  }
}
