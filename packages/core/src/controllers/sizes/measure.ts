import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { measureDag } from '../../ipfs/measure-dag.ts'
import type { MeasureOptions } from '../../ipfs/measure-dag.ts'
import { shardsOfClusterDag } from '../../content/meta-pins.ts'
import { readManifest } from '../../content/shards/manifest.ts'
import type { SizesComponents } from './interface.ts'

/** Measures a pin without downloading its content. Returns undefined if the IPFS node has not pinned it. */
export async function measureStored(
  components: SizesComponents,
  pin: Pin,
  { pace, ...options }: AbortOptions & Pick<MeasureOptions, 'pace'>
): Promise<number | undefined> {
  const { ipfs } = components
  if (pin.type === 'meta-pin') return measureShards(components, pin, options)
  if ((await ipfs.pinStatus(pin, options)) !== 'recursive') return undefined
  return measureDag(ipfs, pin.cid, { ...options, pace, isLocal: true })
}

/**
 * Sums the data shards, because the content may not fit on one node. A block in several shards counts several times.
 */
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
