import { ClusterFacts, findUnsupported, schedulingKindOf } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { startEpoch } from '../../src/members/trust/epochs.ts'
import { formatFacts, mergeFacts, withoutInvalid } from '../../src/members/trust/merge-facts.ts'

const PEER = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'

const NEWER = {
  required_features: { later: '9.0.0' },
  tags: { [PEER]: { version: 1, tags: {}, later: 1 } },
  scheduling: { [PEER]: { version: 1, kind: 'evacuate', at: 1, later: 2 } },
  later: { list: [1] },
  requires_second_factor: true
}

const received = (json: object): ClusterFacts => withoutInvalid(ClusterFacts.fromJSON(json))

it('passes on the facts of a newer version, in any order of merges', () => {
  const newer = received(NEWER)
  const other = received({ requires_second_factor: false, another: 1 })
  const merged = mergeFacts(mergeFacts(ClusterFacts.zero(), newer), other)
  expect(JSON.parse(formatFacts(merged))).toEqual({ ...NEWER, another: 1 })
  expect(formatFacts(mergeFacts(other, newer))).toBe(formatFacts(merged))
  expect(schedulingKindOf(merged.scheduling[PEER]!)).toBe('cordon')
})

it.each([
  [{ later: true, requires_second_factor: false }, undefined],
  [{ required_features: { later: '9.0.0' } }, false],
  [{ required_features: { later: '9.0.0', 'access-later': '9.0.0' } }, true],
  [{ requires_second_factor: true }, true]
])('finds whether %j concerns access', (json, expected) => {
  expect(findUnsupported(mergeFacts(ClusterFacts.zero(), received(json)))?.concernsAccess).toBe(expected)
})

it('bounds what a compromised peer invents, and drops it in a new epoch', () => {
  const invented = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`requires_${i}`, 'x']))
  const merged = mergeFacts(ClusterFacts.zero(), received({ ...invented, required_features: invented }))
  expect(formatFacts(merged).length).toBeLessThan(200_000)
  expect(findUnsupported(startEpoch(merged, { epoch: 1, trusted: [PEER], revoked: [] }))).toBeUndefined()
})

it('never loses a requirement to an oversized value, or to other facts', () => {
  const padding = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`a${i}`, 'x']))
  const hostile = received({ ...padding, required_features: { later: 'z'.repeat(70_000) } })
  for (const copies of [
    [received(NEWER), hostile],
    [hostile, received(NEWER)]
  ]) {
    const merged = copies.reduce((all, each) => mergeFacts(all, each), ClusterFacts.zero())
    expect(JSON.parse(formatFacts(merged))).toMatchObject({
      required_features: { later: '9.0.0' },
      requires_second_factor: true
    })
  }
})
