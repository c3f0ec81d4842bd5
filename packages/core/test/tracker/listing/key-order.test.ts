import { collect, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { compareText } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { pinKey } from '../../../src/state/codec/index.ts'
import { cidOfKey, keyOfCid } from '../../../src/state/cid-key.ts'
import { compareKeys, sortKeys } from '../../../src/tracker/listing/key-order.ts'

const digest = fc.uint8Array({ minLength: 0, maxLength: 40 })
const cids = fc.oneof(
  digest.map((bytes) => CID.createV1(0x55, create(0, bytes))),
  fc
    .tuple(fc.constantFrom(0x55, 0x70, 0x0129), digest)
    .map(([codec, bytes]) => CID.createV1(codec, create(0x12, bytes))),
  fc.uint8Array({ minLength: 32, maxLength: 32 }).map((bytes) => CID.createV0(create(0x12, bytes)))
)

describe('the order of the pinset', () => {
  it('is found without encoding the keys', async () => {
    await fc.assert(
      fc.property(cids, cids, (a, b) => {
        const order = compareKeys(keyOfCid(a), keyOfCid(b))
        expect(Math.sign(order)).toBe(Math.sign(compareText(pinKey(a), pinKey(b))))
      }),
      { numRuns: 1000 }
    )
  })

  it('is that of lazily sorted keys', async () => {
    const keys = Array.from({ length: 5000 }, (_, i) => keyOfCid(testCid(Math.imul(i, 0x9e3779b1) >>> 0)))
    const sorted = (await collect(sortKeys([...keys]))).flat()
    expect(sorted).toHaveLength(keys.length)
    const texts = sorted.map((key) => pinKey(cidOfKey(key)))
    expect(texts).toEqual(keys.map((key) => pinKey(cidOfKey(key))).sort(compareText))
  })

  it('begins before all keys are sorted', async () => {
    const keys = Array.from({ length: 100_000 }, (_, i) => keyOfCid(testCid(Math.imul(i, 0x9e3779b1) >>> 0)))
    for await (const first of sortKeys(keys)) {
      expect(first.length).toBeLessThanOrEqual(1000)
      break
    }
  })
})
