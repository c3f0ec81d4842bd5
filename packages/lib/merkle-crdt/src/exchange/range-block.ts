import { setTimeout as delay } from 'node:timers/promises'
import type { PeerId } from '@ipfs-cluster/api'
import { withDeadline } from '@ipfs-cluster/runtime'
import { cidOfBlockId } from '../blocks/block-id.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaSource, ReceivedBlock } from '../sync/interface.ts'

/** Peers that are asked at once, so that a silent peer does not delay the block. */
const FAN_OUT = 3

/** Milliseconds for the response of a peer, and between two rounds over all peers. */
const TIMEOUT = 10_000
const ROUND_DELAY = 1000

type RangeSource = Required<Pick<DeltaSource, 'rangeProviders' | 'getRange'>>

/** Fetches one block without Bitswap, as the start of a range. Waits until a peer provides it, or the signal aborts. */
export async function getBlockByRange(source: RangeSource, id: BlockId, signal: AbortSignal): Promise<ReceivedBlock> {
  const ask = (from: PeerId): Promise<ReceivedBlock> =>
    withDeadline(TIMEOUT, signal, async (end) => {
      for await (const [block] of source.getRange(from, { wanted: [cidOfBlockId(id)], known: [] }, { signal: end })) {
        if (block?.id === id) return { block, from }
      }
      throw new Error('the peer does not have the block')
    })
  for (;;) {
    const peers = [...source.rangeProviders()]
    while (peers.length > 0 && !signal.aborted) {
      const received = await Promise.any(peers.splice(0, FAN_OUT).map(ask)).catch(() => undefined)
      if (received !== undefined) return received
    }
    await delay(ROUND_DELAY, undefined, { signal, ref: false })
  }
}
