import { setTimeout as sleep } from 'node:timers/promises'
import { sizeOf } from '@ipfs-cluster/dag'
import type { Block } from '../../ipfs/index.ts'

/** The limits of a batch: blocks, bytes, and milliseconds that its first block waits for the others. */
const BATCH = { blocks: 100, bytes: 4 << 20, time: 50 }

/** Passes on the blocks of an upload, each after `inspect` has seen it in a batch. A slow source holds up no block. */
export async function* lookAhead(
  source: AsyncIterator<Block>,
  inspect: (batch: readonly Block[]) => Promise<void>
): AsyncGenerator<Block, void, undefined> {
  const pull = (): Promise<IteratorResult<Block>> => {
    const result = source.next()
    // The result is awaited only after the batch before it has been sent.
    result.catch(() => {})
    return result
  }
  try {
    let next = pull()
    while ((await next).done !== true) {
      const batch: Block[] = []
      const due = sleep(BATCH.time, undefined, { ref: false })
      for (let bytes = 0; batch.length < BATCH.blocks && bytes < BATCH.bytes; next = pull()) {
        const result = await Promise.race([next, due])
        if (result === undefined || result.done === true) break
        batch.push(result.value)
        bytes += sizeOf(result.value)
      }
      await inspect(batch)
      yield* batch
    }
  } finally {
    // The source can be waiting for its client, so its end is not awaited.
    source.return?.().catch(() => {})
  }
}
