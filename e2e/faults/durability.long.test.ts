/**
 * Content that is in the pinset and was once fully stored stays readable, as long as no more disks are lost than it
 * tolerates. Each history runs on four or five peers from `createPeer`, whose IPFS nodes collect garbage.
 */
import { afterEach, expect, it, jest } from '@jest/globals'
import { messageOf, TaskLimiter } from '@ipfs-cluster/runtime'
import { Confirmations } from '../../packages/core/src/pinning/confirmations.ts'
import { seeds } from '../harness/seeds.ts'
import { ContentLost, runHistory } from './durability-run.shared.ts'
import { historyOf } from './durability-steps.shared.ts'

/** Histories that run at the same time. More would starve the peers, which share one thread, of CPU time. */
const CONCURRENT_RUNS = 3

/** Histories per test. `it.concurrent` cannot be used: Jest rejects the lazy imports of a peer when any test has ended. */
const BATCH_SIZE = 10

/** Histories within which content must be lost without safe release. The test ends at the first loss. */
const CONTROL_RUNS = 100

/** Milliseconds. */
const TIMEOUT = 15 * 60_000

const SEEDS = seeds({ first: 1, count: 100 })
const BATCHES = Array.from({ length: Math.ceil(SEEDS.length / BATCH_SIZE) }, (_, i) =>
  SEEDS.slice(i * BATCH_SIZE, (i + 1) * BATCH_SIZE)
)

/** Runs histories until one fails, and returns the failures. Each has the seed and the history in its message. */
async function failuresOf(batch: readonly number[]): Promise<unknown[]> {
  const failures: unknown[] = []
  const limiter = new TaskLimiter(CONCURRENT_RUNS)
  for (const seed of batch) {
    await limiter.add(async () => {
      if (failures.length === 0) await runHistory(historyOf(seed)).catch((err: unknown) => failures.push(err))
    })
  }
  await limiter.idle()
  return failures
}

afterEach(() => void jest.restoreAllMocks())

it.each(BATCHES.map((batch) => [batch.join(', '), batch] as const))(
  'stored content stays readable (seeds %s)',
  async (_, batch) => {
    const failures = await failuresOf(batch)
    if (failures.length > 0) throw new Error(failures.map(messageOf).join('\n\n'))
  },
  TIMEOUT
)

it(
  'content is lost without safe release',
  async () => {
    jest.spyOn(Confirmations.prototype, 'confirm').mockResolvedValue(undefined)
    const failures = await failuresOf(Array.from({ length: CONTROL_RUNS }, (_, i) => i + 1))
    expect(failures).toContainEqual(expect.any(ContentLost))
  },
  TIMEOUT
)
