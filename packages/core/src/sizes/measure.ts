import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { linksOf, traverse } from '@ipfs-cluster/dag/read'
import { timeSliced } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { IpfsPinOptions } from '../ipfs/interface.ts'
import { readContent } from '../ipfs/ipfs-content.ts'
import { shardsOfClusterDag } from '../pinning/sharded/meta-pins.ts'
import { readManifest } from '../shards/manifest.ts'
import type { SizesComponents } from './interface.ts'

/** Blocks that are read at the same time. */
const CONCURRENCY = 8

/** True for a pin that has a size record. A direct pin has none, because it covers only the root of the DAG. */
export function isMeasurable({ type, maxDepth }: Pin): boolean {
  return type === 'meta-pin' || (type === 'pin' && maxDepth !== 0)
}

/** Measures a pin without downloading its content. Returns undefined if the IPFS node has not pinned it. */
export async function measureStored(
  components: SizesComponents,
  pin: Pin,
  options: AbortOptions
): Promise<number | undefined> {
  const { ipfs } = components
  if (pin.type === 'meta-pin') return measureShards(components, pin, options)
  if ((await ipfs.pinStatus(pin, options)) !== 'recursive') return undefined
  return measureDag(ipfs, pin.cid, { ...options, isLocal: true })
}

/** @param options - without `isLocal`, the IPFS node fetches missing blocks */
export async function measureDag(
  ipfs: SizesComponents['ipfs'],
  root: CID,
  { isLocal, signal, onBytes }: Pick<IpfsPinOptions, 'signal' | 'onBytes'> & { isLocal: boolean }
): Promise<number> {
  if (isLocal && ipfs.dagSize !== undefined) return ipfs.dagSize(root, { signal })
  const seen = new FingerprintSet()
  let bytes = 0
  await traverse(root, CONCURRENCY, async (cid) => {
    signal?.throwIfAborted()
    if (!seen.add(cid.bytes)) return undefined
    const data = await readContent(cid, { signal }, (limited) => ipfs.getBlock(cid, { signal: limited, isLocal }))
    bytes += data.length
    onBytes?.(bytes)
    return timeSliced(() => Buffer.concat(Array.from(linksOf(cid, data), (link) => link.cid.bytes)))
  })
  return bytes
}

/** Sums the data shards, because the content may not fit on one node. A block in several shards counts several times. */
async function measureShards(
  { ipfs, consensus: { state } }: SizesComponents,
  pin: Pin,
  options: AbortOptions
): Promise<number> {
  if (pin.reference === null) throw new ClusterError('ERR_BAD_PIN', 'the sharded pin has no list of shards')
  const manifest = await readManifest(ipfs, pin, options)
  const shards =
    manifest?.groups.flatMap((group) => group.slice(0, manifest.code.data)) ??
    shardsOfClusterDag({ ipfs, state }, pin.reference, options)
  let bytes = 0
  for await (const cid of shards) {
    const shard = await state.get(cid, options)
    if (shard === undefined) throw new ClusterError('ERR_SHARDS_LOST', `the shard ${cidToText(cid)} is not pinned`)
    bytes += shard.shardSize
  }
  return bytes
}
