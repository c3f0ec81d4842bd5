import type { PeerId } from '@ipfs-cluster/api'
import { abortable } from '@ipfs-cluster/runtime'
import { MAX_PUSHED, MAX_PUSHED_BYTES, MAX_SUBSCRIBERS, TARGET_RESPONSE_SIZE } from './defaults.ts'

/** Blocks that wait to be sent to one subscriber. */
interface Feed {
  readonly blocks: Uint8Array[]
  bytes: number
  filled: PromiseWithResolvers<void>
}

/**
 * Peers to which new blocks of this peer are pushed as soon as they are made. A slow peer misses some, and fetches them
 * after the next broadcast of heads.
 */
export class Subscribers {
  readonly #feeds = new Map<PeerId, Feed>()

  get isFull(): boolean {
    return this.#feeds.size >= MAX_SUBSCRIBERS
  }

  /**
   * Queues new blocks, the lowest first. Does not wait.
   *
   * @returns subscribers that get all of them, unless their stream breaks
   */
  push(blocks: readonly Uint8Array[]): PeerId[] {
    const reached: PeerId[] = []
    for (const [peer, feed] of this.#feeds) {
      if (blocks.every((bytes) => enqueue(feed, bytes))) reached.push(peer)
      feed.filled.resolve()
    }
    return reached
  }

  /** Blocks to send to a peer, until the signal aborts. A second subscription of the same peer replaces the first. */
  async *subscribe(peer: PeerId, signal: AbortSignal): AsyncGenerator<readonly Uint8Array[], void, undefined> {
    const feed: Feed = { blocks: [], bytes: 0, filled: Promise.withResolvers() }
    this.#feeds.get(peer)?.filled.reject(new Error('the peer subscribed on another stream'))
    this.#feeds.set(peer, feed)
    try {
      for (;;) {
        await abortable(feed.filled.promise, { signal })
        yield dequeue(feed)
      }
    } finally {
      // The empty handler avoids an unhandled rejection.
      feed.filled.promise.catch(() => {})
      if (this.#feeds.get(peer) === feed) this.#feeds.delete(peer)
    }
  }
}

function enqueue(feed: Feed, bytes: Uint8Array): boolean {
  if (feed.blocks.length >= MAX_PUSHED || feed.bytes + bytes.length > MAX_PUSHED_BYTES) return false
  feed.blocks.push(bytes)
  feed.bytes += bytes.length
  return true
}

/** Dequeues the blocks of one message. */
function dequeue(feed: Feed): Uint8Array[] {
  let size = 0
  let count = 0
  for (const bytes of feed.blocks) {
    if (count > 0 && size + bytes.length > TARGET_RESPONSE_SIZE) break
    size += bytes.length
    count++
  }
  feed.bytes -= size
  const taken = feed.blocks.splice(0, count)
  if (feed.blocks.length === 0) feed.filled = Promise.withResolvers()
  return taken
}
