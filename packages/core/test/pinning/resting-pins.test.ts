import { describe, expect, it, jest } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { restingPins } from '../../src/pinning/resting-pins.ts'
import { encodePin, pinKey } from '../../src/codec/index.ts'
import type { Copies } from '../../src/repair/index.ts'
import { viewOf, OTHER_PEER, PEER, testCid, testPin } from '../pintracker/fakes.ts'

function isSkipped(skips: ReturnType<typeof restingPins>, fields: Partial<Pin>): boolean {
  const pin = testPin(testCid(1), fields)
  return skips(viewOf({ key: pinKey(pin.cid), value: encodePin(pin) }))
}

describe('pins that a scan skips', () => {
  it('are data pins that never expire and whose copies need no repair', () => {
    const skips = restingPins(({ allocations }) => !allocations?.includes(OTHER_PEER))
    const copies = { replicationFactorMin: 1, replicationFactorMax: 2 }
    expect(isSkipped(skips, {})).toBe(true)
    expect(isSkipped(skips, { ...copies, allocations: [PEER] })).toBe(true)
    expect(isSkipped(skips, { ...copies, allocations: [PEER, OTHER_PEER] })).toBe(false)
    expect(isSkipped(skips, { expireAt: new Time(1_900_000_000) })).toBe(false)
    for (const type of ['shard-pin', 'clusterdag-pin', 'meta-pin'] as const) {
      expect(isSkipped(skips, { type })).toBe(false)
    }
  })

  it('are checked once for all with the same copies', () => {
    const isAtRest = jest.fn((_copies: Copies) => true)
    const skips = restingPins(isAtRest)
    const copies = { replicationFactorMin: 2, replicationFactorMax: 3, allocations: [PEER, OTHER_PEER] }
    for (let i = 0; i < 3; i++) expect(isSkipped(skips, { ...copies, name: String(i) })).toBe(true)
    expect(isSkipped(skips, {})).toBe(true)
    expect(isAtRest.mock.calls).toEqual([
      [{ ...copies, type: 'pin' }],
      [{ replicationFactorMin: -1, replicationFactorMax: -1, allocations: [], type: 'pin' }]
    ])
  })
})
