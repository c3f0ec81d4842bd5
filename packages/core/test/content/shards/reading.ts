import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { ROOT } from '@ipfs-cluster/testing/core/content/shards/support'
import { testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import type { CID } from 'multiformats/cid'
import type { Block, IpfsConnector } from '../../../src/ipfs/interface.ts'
import type { ShardsComponents } from '../../../src/content/shards/index.ts'
import { ShardFinder } from '../../../src/content/shards/index.ts'
import { CodedBlocks } from '../../../src/content/shards/coded-blocks.ts'

export interface OpenOptions {
  signal?: AbortSignal
  usesNode?: boolean
  /** Returns blocks other than the manifest from the IPFS node. By default, it has none. */
  getBlock?: IpfsConnector['getBlock']
  readBlock?: ShardsComponents['readBlock']
  /** @default the manifest of the pin in the cluster */
  manifest?: Block
  /** @default ROOT */
  root?: CID
}

/** Opens a pin for reading. */
export async function openContent(
  cluster: CodedCluster,
  { readBlock, getBlock, manifest = cluster.manifest, root = ROOT, ...options }: OpenOptions = {}
): Promise<CodedBlocks | undefined> {
  const components = { ...cluster.components(), ...(readBlock && { readBlock }) }
  cluster.state.put(testPin(ROOT, { type: 'meta-pin', reference: manifest.cid }))
  const ipfs = {
    ...components.ipfs,
    getBlock: async (cid: CID, each?: AbortOptions) =>
      getBlock === undefined || cid.equals(manifest.cid) ? manifest.data : getBlock(cid, each)
  }
  return CodedBlocks.open({ ...components, ipfs, finder: new ShardFinder(components) }, root, options)
}

/** Reads all blocks of the pin in the cluster. @returns CIDs of missing and wrong blocks */
export async function wrongBlocks(cluster: CodedCluster, coded?: CodedBlocks): Promise<CID[]> {
  const reader = coded ?? (await openContent(cluster))
  const wrong: CID[] = []
  for (const { cid, data } of cluster.blocks) {
    const read = await reader?.getBlock(cid)
    if (read === undefined || Buffer.compare(read, data) !== 0) wrong.push(cid)
  }
  return wrong
}
