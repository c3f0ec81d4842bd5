import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { defaultPinOptions, pinWithOptions } from '@ipfs-cluster/api'
import { metricsAllocator, verdictReason, verdictText } from '../../../src/allocation/allocator/index.ts'
import type { AllocationRequest } from '../../../src/allocation/allocator/index.ts'
import { metric, peer, published } from './metrics.ts'

const options = { ...defaultPinOptions(), replicationFactorMin: 2, replicationFactorMax: 3 }
const pin = pinWithOptions(testCid(1), options)
const [A, B, C, D, E, F] = [1, 2, 3, 4, 5, 6].map(peer) as [string, string, string, string, string, string]

const live = [
  ...[A, B, C, D].map((each, n) => metric('freespace', each, { weight: BigInt(10 * n) })),
  ...[A, B, C, D, E].map((each) => metric('ping', each))
]
const past = [metric('freespace', E), metric('freespace', F, { valid: false })]
const metrics = published(live, past)
const allocator = metricsAllocator({ allocateBy: ['freespace'] })({ metrics })

async function explain(request: AllocationRequest, by = allocator): Promise<string[]> {
  const { peers, allocations } = await by.explain(request)
  if (allocations.length > 0) expect(allocations).toEqual(await by.allocate(request))
  const names = new Map([A, B, C, D, E, F].map((each, n) => [each, 'ABCDEF'.charAt(n)]))
  return peers.map((verdict) => verdictText(verdict).replace(verdict.peer, names.get(verdict.peer) ?? ''))
}

describe('the reason of a verdict', () => {
  it('is a rank, a preference of the user or a missing metric', async () => {
    expect(await explain({ pin: { ...pin, userAllocations: [A, F] }, exclude: [C] })).toEqual([
      'A chosen: preferred by the user, ranked 1 of 1 (freespace=0)',
      'D chosen: ranked 1 of 2 (freespace=30)',
      'B chosen: ranked 2 of 2 (freespace=10)',
      'C not chosen: it is excluded (freespace=20)',
      'E not chosen: its metric freespace has expired',
      'F not chosen: its metric freespace is invalid'
    ])
  })

  it('is that there are enough peers already', async () => {
    const existing = testPin(testCid(1), { allocations: [B, F, A] })
    expect(await explain({ pin, existing })).toEqual([
      'B chosen: already allocated (freespace=10)',
      'F chosen: already allocated, and is kept although its metric freespace is invalid',
      'A chosen: already allocated (freespace=0)',
      'C not chosen: not needed, because the pin has enough peers (freespace=20)',
      'D not chosen: not needed, because the pin has enough peers (freespace=30)',
      'E not chosen: its metric freespace has expired'
    ])
  })

  it('does not blame the maximum if there are too few peers', async () => {
    const existing = testPin(testCid(1), { allocations: [A] })
    const many = { ...pin, replicationFactorMin: 9, replicationFactorMax: 9 }
    expect(await explain({ pin: many, existing })).toContain('A not chosen: already allocated (freespace=0)')
  })

  it('is that there are too many replicas', async () => {
    const existing = testPin(testCid(1), { allocations: [A, B, C] })
    const one = { ...pin, replicationFactorMin: 1, replicationFactorMax: 1 }
    expect((await explain({ pin: one, existing })).slice(0, 2)).toEqual([
      'A chosen: already allocated (freespace=0)',
      'B not chosen: already allocated, but exceeds the maximum number of replicas (freespace=10)'
    ])
  })

  it('is that a peer has the content, if that is known', async () => {
    const existing = testPin(testCid(1), { allocations: [A, B] })
    const { peers } = await allocator.explain({ pin, existing })
    expect(peers.slice(0, 2).map((verdict) => verdictReason(verdict, verdict.peer === A))).toEqual([
      'already has a replica (freespace=0)',
      'already allocated (freespace=10)'
    ])
  })

  it('is that a peer is not trusted', async () => {
    const isTrusted = (each: string): boolean => each === A
    const by = metricsAllocator({ allocateBy: ['freespace'], pinOnlyOnTrustedPeers: true })({ metrics, isTrusted })
    const explanation = await by.explain({ pin })
    expect(explanation).toMatchObject({ allocations: [], outcome: 'short', allocateBy: ['freespace'] })
    expect(explanation.error).toMatch(/Available candidates: 1\.$/)
    expect(explanation.peers).toContainEqual({
      reason: 'untrusted',
      peer: B,
      chosen: false,
      values: { freespace: '10' }
    })
  })

  it('is a metric that no peer has, or that is named twice', async () => {
    const twice = metricsAllocator({ allocateBy: ['freespace', 'freespace'] })({ metrics })
    expect(await explain({ pin }, twice)).toContain('A not chosen: allocate_by lists freespace twice (freespace=0)')
    const none = metricsAllocator({ allocateBy: ['none'] })({ metrics })
    expect(await explain({ pin }, none)).toContain('E not chosen: it has not published the metric none')
  })
})
