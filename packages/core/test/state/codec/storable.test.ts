import { expect, it } from '@jest/globals'
import { emptyPin, parseJSON, Pin, Time } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { decodePin, encodePin, pinKey, pinKeyToCid } from '../../../src/state/codec/index.ts'
import { whyUnstorable } from '../../../src/state/codec/storable.ts'

const PEER = '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'

/** Mostly ordinary values, so that a pin often has only one that is not. */
const mostly = <T>(usual: fc.Arbitrary<T>, ...rare: T[]): fc.Arbitrary<T> =>
  fc.oneof({ arbitrary: usual, weight: 12 }, { arbitrary: fc.constantFrom(...rare), weight: 1 })

const cid = fc
  .tuple(mostly(fc.integer({ min: 1, max: 1_000_000 }), 0, 2 ** 40), mostly(fc.constant(32), 0, 129, 2000))
  .map(([codec, size]) => CID.createV1(codec, create(0x12, new Uint8Array(size).fill(7))))
const integer = mostly(fc.integer({ min: -1, max: 1_000_000 }), -2, 0.5, 2 ** 31, -(2 ** 40), NaN)
const text = mostly(fc.string({ unit: 'binary' }), '\ud800', '__proto__', '\ufeff', '10')
const time = mostly(fc.integer({ min: 1, max: 2 ** 33 }), 0, -1, 2 ** 38, -(2 ** 38)).map((each) => new Time(each))

const pins = fc
  .record({
    cid,
    name: text,
    replicationFactorMin: integer,
    replicationFactorMax: integer,
    maxDepth: integer,
    shardSize: mostly(fc.maxSafeNat(), -1, 0.5, 2 ** 64),
    allocations: fc.array(mostly(fc.constant(PEER), '', 'peer'), { maxLength: 2 }),
    metadata: fc.array(fc.tuple(text, text), { maxLength: 2 }).map((entries) => Object.fromEntries(entries)),
    pinUpdate: fc.option(cid),
    reference: fc.option(cid),
    expireAt: time,
    timestamp: time
  })
  .map((fields): Pin => ({ ...emptyPin(fields.cid), ...fields }))

it('accepts only pins that come back unchanged from the pinset and from a backup', async () => {
  await fc.assert(
    fc.property(pins, (pin) => {
      fc.pre(whyUnstorable(pin) === undefined)
      const bytes = encodePin(pin)
      const stored = decodePin(bytes, pinKeyToCid(pinKey(pin.cid)))
      expect([stored.replicationFactorMin, stored.replicationFactorMax]).toEqual([
        pin.replicationFactorMin,
        pin.replicationFactorMax
      ])
      expect(encodePin(Pin.fromJSON(parseJSON(Pin.toText(stored))))).toEqual(bytes)
    }),
    { numRuns: 2000 }
  )
})
