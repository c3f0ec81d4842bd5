import { LIMITS } from '@ipfs-cluster/api'
import type { PinView } from '@ipfs-cluster/core/internal-do-not-import/state'
import { FakeCluster } from '@ipfs-cluster/testing/http/fake-cluster'
import { expect, it } from '@jest/globals'
import { totalPins } from '../../src/pinset/totals.ts'

/** Yields pins that each have another value of the metadata key `n`. */
async function* distinct(count: number): AsyncGenerator<PinView[]> {
  yield Array.from({ length: count }, (_, n) => ({ metadata: `{"n":"${n}"}` }) as PinView)
}

it('refuses more groups than its limit, and names the figure', async () => {
  const total = (count: number): ReturnType<typeof totalPins> =>
    totalPins(new FakeCluster(), distinct(count), { by: { key: 'n' } })
  expect((await total(LIMITS.totalGroups)).groups).toHaveLength(LIMITS.totalGroups)
  await expect(total(LIMITS.totalGroups + 1)).rejects.toThrow(String(LIMITS.totalGroups))
})
