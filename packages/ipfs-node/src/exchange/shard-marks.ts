import { LRUCache } from 'lru-cache'
import type { CodedPlace } from '../pins/coded-blocks.ts'

/** Milliseconds until a mark expires. */
const TTL = 60_000
const MAX_SHARDS = 1024

/** Marks shards of erasure-coded groups, for a minute each. */
export class ShardMarks {
  /** Times of expiry, in terms of `performance.now()`. */
  readonly #marks = new LRUCache<string, number>({ max: MAX_SHARDS })

  has(place: CodedPlace): boolean {
    return (this.#marks.peek(keyOf(place)) ?? 0) > performance.now()
  }

  add(place: CodedPlace): void {
    this.#marks.set(keyOf(place), performance.now() + TTL)
  }

  delete(place: CodedPlace): void {
    this.#marks.delete(keyOf(place))
  }
}

function keyOf({ indexShard, shard }: CodedPlace): string {
  return `${indexShard.toString()} ${shard}`
}
