import { FingerprintSet } from '@ipfs-cluster/dag'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { create } from 'multiformats/hashes/digest'
import { cidOfKey, keyOfCid } from '../../src/state/cid-key.ts'

const digest = fc.uint8Array({ minLength: 32, maxLength: 32 })
const cids: fc.Arbitrary<CID> = fc.oneof(
  digest.map((bytes) => CID.createV0(create(0x12, bytes))),
  fc.tuple(fc.constantFrom(0x55, 0x70, 0x71), digest).map(([codec, bytes]) => CID.createV1(codec, create(0x12, bytes))),
  fc
    .tuple(fc.constantFrom(0x55, 0x70), fc.uint8Array({ maxLength: 40 }))
    .map(([codec, bytes]) => CID.createV1(codec, identity.digest(bytes)))
)

describe.each([0, 2049])('FingerprintSet with a capacity of %d', (capacity) => {
  it('maps CIDs to small numbers, of which the greater one is kept', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(cids, fc.integer({ min: 1, max: 3 }))), fc.array(cids), (entries, others) => {
        const set = new FingerprintSet(capacity)
        const model = new Map<string, number>()
        for (const [cid, value] of entries) {
          set.add(cid.toString(), value)
          model.set(cid.toString(), Math.max(value, model.get(cid.toString()) ?? 0))
        }
        expect(set.size).toBe(model.size)
        for (const cid of [...entries.map(([each]) => each), ...others]) {
          expect(set.get(cid.toString())).toBe(model.get(cid.toString()) ?? 0)
        }
      })
    )
  })

  it('distinguishes versions and codecs of the same hash', () => {
    const v1 = testCid(1)
    const set = new FingerprintSet(capacity)
    set.add(CID.createV1(0x70, v1.multihash).toString(), 2)
    expect(set.get(v1.toString())).toBe(0)
    expect(set.get(CID.createV0(create(0x12, v1.multihash.digest)).toString())).toBe(0)
  })

  it('grows', () => {
    const set = new FingerprintSet(capacity)
    const inline = CID.createV1(0x55, identity.digest(Uint8Array.of(1))).toString()
    set.add(inline, 2)
    for (let n = 0; n < 20_000; n++) set.add(testCid(n).toString(), 1 + (n % 3))
    expect(set.size).toBe(20_001)
    expect(set.get(inline)).toBe(2)
    for (let n = 0; n < 20_000; n += 7) expect(set.get(testCid(n).toString())).toBe(1 + (n % 3))
    expect(set.get(testCid(20_001).toString())).toBe(0)
  })
})

// With one probe sequence for all of them, this exceeds the timeout of a test many times over.
it('a set takes many CIDs that differ in only a few characters', () => {
  const template = testCid(0).toString()
  const cid = (n: number): string => template.slice(0, -16) + n.toString(26).padStart(4, '0') + template.slice(-12)
  const set = new FingerprintSet()
  for (let n = 0; n < 400_000; n++) set.add(cid(n), 1)
  expect([set.size, set.get(cid(399_999)), set.get(cid(400_000))]).toEqual([400_000, 1, 0])
})

describe('a CID as key', () => {
  it('survives a round trip', async () => {
    await fc.assert(fc.property(cids, (cid) => expect(cidOfKey(keyOfCid(cid)).toString()).toBe(cid.toString())))
  })
})
