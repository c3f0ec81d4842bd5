import { expect, it } from '@jest/globals'
import { CodedRisks } from '../../../src/content/shards/coded-risks.ts'
import type { CodedLayout } from '../../../src/content/shards/shard-health.ts'

function layoutOn(data: string, parity: string): CodedLayout {
  const shards = Object.entries({ data: [data], parity: [parity], index: [data, parity] }).map(
    ([key, allocations]) => ({
      key,
      pin: { allocations, replicationFactorMin: 1, replicationFactorMax: allocations.length }
    })
  )
  return { code: { data: 1, parity: 1 }, promisedPeers: 1, groups: [shards] }
}

it('counts the shards of each peer once, even if pins share them', () => {
  const risks = new CodedRisks()
  for (const coded of ['first', 'second']) risks.set(coded, layoutOn('a', 'b'))
  expect(Object.fromEntries(risks.shardsPerPeer)).toEqual({ a: 2, b: 2 })
  risks.set('first', layoutOn('a', 'c'))
  risks.delete('second')
  expect(Object.fromEntries(risks.shardsPerPeer)).toEqual({ a: 2, c: 2 })
  risks.delete('first')
  expect(risks.shardsPerPeer.size).toBe(0)
})
