import { describe, expect, it, jest } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { settledPins } from '../../src/controllers/settled-pins.ts'
import { encodePin, pinKey } from '../../src/state/codec/index.ts'
import type { Replicas } from '../../src/controllers/placement/index.ts'
import { viewOf, OTHER_PEER, PEER, testCid, testPin } from '../tracker/fakes.ts'

function isSkipped(skips: ReturnType<typeof settledPins>, fields: Partial<Pin>): boolean {
  const pin = testPin(testCid(1), fields)
  return skips(viewOf({ key: pinKey(pin.cid), value: encodePin(pin) }))
}

describe('pins that a scan skips', () => {
  it('are data pins that never expire and whose replicas need no repair', () => {
    const skips = settledPins(({ allocations }) => !allocations?.includes(OTHER_PEER))
    const replicas = { replicationFactorMin: 1, replicationFactorMax: 2 }
    expect(isSkipped(skips, {})).toBe(true)
    expect(isSkipped(skips, { ...replicas, allocations: [PEER] })).toBe(true)
    expect(isSkipped(skips, { ...replicas, allocations: [PEER, OTHER_PEER] })).toBe(false)
    expect(isSkipped(skips, { expireAt: new Time(1_900_000_000) })).toBe(false)
    for (const type of ['shard-pin', 'clusterdag-pin', 'meta-pin'] as const) {
      expect(isSkipped(skips, { type })).toBe(false)
    }
  })

  it('are checked once for all with the same replicas', () => {
    const needsNoRepair = jest.fn((_replicas: Replicas) => true)
    const skips = settledPins(needsNoRepair)
    const replicas = { replicationFactorMin: 2, replicationFactorMax: 3, allocations: [PEER, OTHER_PEER] }
    for (let i = 0; i < 3; i++) expect(isSkipped(skips, { ...replicas, name: String(i) })).toBe(true)
    expect(isSkipped(skips, {})).toBe(true)
    expect(needsNoRepair.mock.calls).toEqual([
      [{ ...replicas, type: 'pin' }],
      [{ replicationFactorMin: -1, replicationFactorMax: -1, allocations: [], type: 'pin' }]
    ])
  })
})
