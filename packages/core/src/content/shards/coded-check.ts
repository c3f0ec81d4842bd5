import type { PeerId, ShardCheckInfo, ShardPlaceInfo } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pMapIterable } from 'p-map'
import type { CodedPin } from './coded-pins.ts'
import { placedShards } from './coded-pins.ts'
import type { ErasureComponents } from './interface.ts'

/** Number of shards that are verified at the same time. Those of a group are on different peers. */
const CHECKS_AT_ONCE = 8

interface Copy extends ShardPlaceInfo {
  readonly cid: CodedPin['info']['cid']
  readonly peer: PeerId
}

/** Makes the peers of pins verify their shards. */
export function checkCodedPins(
  components: Pick<ErasureComponents, 'holder' | 'livePeers' | 'peername'>,
  codedPins: AsyncIterable<CodedPin>,
  options: AbortOptions
): AsyncIterable<ShardCheckInfo> {
  return pMapIterable(
    replicasOf(codedPins),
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

async function* replicasOf(codedPins: AsyncIterable<CodedPin>): AsyncGenerator<Copy, void, undefined> {
  for await (const codedPin of codedPins) {
    for (const { pinned, ...place } of placedShards(codedPin)) {
      for (const peer of pinned.pin?.allocations ?? []) yield { cid: codedPin.info.cid, ...place, peer }
    }
  }
}
