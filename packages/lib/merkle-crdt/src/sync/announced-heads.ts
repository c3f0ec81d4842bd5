import type { PeerId } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { LRUCache } from 'lru-cache'
import { getIfIntact } from '../blocks/blockstore.ts'
import type { BlockReader } from '../blocks/blockstore.ts'
import { readPosition } from '../blocks/delta-block.ts'
import type { Head } from '../set/heads.ts'

/**
 * Maximum number of replicas that are tracked. If all peers are trusted, any peer with the secret may announce heads.
 */
const MAX_REPLICAS = 1000

/** Heads of one message whose heights are looked up. There are more only if as many replicas write concurrently. */
const MAX_HEADS = 16

interface Announcement {
  readonly heads: readonly CID[]
  /** The height of the highest head; undefined until it is looked up. */
  height?: number | undefined
}

/** The last heads that each replica announced. Their heights are read on request only. */
export class AnnouncedHeads {
  readonly #last = new LRUCache<PeerId, Announcement>({ max: MAX_REPLICAS })

  /** Records an announcement. The replica whose last one is oldest is dropped if there are too many. */
  set(replica: PeerId, heads: readonly CID[]): void {
    this.#last.set(replica, { heads: heads.slice(0, MAX_HEADS) })
  }

  /**
   * Height of the highest head of each replica, omitting replicas whose heads are not stored here.
   *
   * @param own - heads of this replica, whose blocks compaction can have deleted
   */
  async heights(
    blocks: BlockReader,
    own: readonly Head[] = [],
    options: AbortOptions = {}
  ): Promise<Map<PeerId, number>> {
    const heights = new Map<PeerId, number>()
    for (const [replica, announcement] of [...this.#last].reverse()) {
      announcement.height ??= await highest(announcement.heads, blocks, own, options)
      if (announcement.height !== undefined) heights.set(replica, announcement.height)
    }
    return heights
  }
}

async function highest(
  heads: readonly CID[],
  blocks: BlockReader,
  own: readonly Head[],
  options: AbortOptions
): Promise<number | undefined> {
  const stored = await Promise.all(heads.map((cid) => getIfIntact(blocks, cid, options)))
  const heights = stored.flatMap((bytes) => (bytes === undefined ? [] : [readPosition(bytes).height]))
  for (const { cid, height } of own) if (heads.some((head) => head.equals(cid))) heights.push(height)
  return heights.length === 0 ? undefined : Math.max(...heights)
}
