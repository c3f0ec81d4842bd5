import type { PeerId, ShardCheckInfo, ShardPlaceInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pMapIterable } from 'p-map'
import type { CodedItem } from './coded-items.ts'
import { placedShards } from './coded-items.ts'
import type { ErasureComponents } from './interface.ts'

/** Number of shards that are verified at the same time. Those of a group are on different peers. */
const CHECKS_AT_ONCE = 8

interface Copy extends ShardPlaceInfo {
  readonly cid: CodedItem['info']['cid']
  readonly peer: PeerId
}

/** Makes the peers of items verify their shards. */
export function checkItems(
  components: Pick<ErasureComponents, 'holder' | 'livePeers' | 'peername'>,
  items: AsyncIterable<CodedItem>,
  options: AbortOptions
): AsyncIterable<ShardCheckInfo> {
  return pMapIterable(
    replicasOf(items),
    async (copy) => {
      const { peer, shard } = copy
      const unchecked = { ...copy, peername: components.peername(peer), blocks: 0, size: 0, damaged: [] }
      if (!components.livePeers().includes(peer)) return { ...unchecked, error: 'the peer is down' }
      try {
        return { ...unchecked, ...(await components.holder(peer).checkShard(shard, options)), error: '' }
      } catch (err) {
        options.signal?.throwIfAborted()
        return { ...unchecked, error: messageOf(err) }
      }
    },
    { concurrency: CHECKS_AT_ONCE }
  )
}

async function* replicasOf(items: AsyncIterable<CodedItem>): AsyncGenerator<Copy, void, undefined> {
  for await (const item of items) {
    for (const { pinned, ...place } of placedShards(item)) {
      for (const peer of pinned.pin?.allocations ?? []) yield { cid: item.info.cid, ...place, peer }
    }
  }
}
