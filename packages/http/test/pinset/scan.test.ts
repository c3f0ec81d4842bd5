import { describe, expect, it } from '@jest/globals'
import { emptyPin, Time } from '@ipfs-cluster/api'
import { encodePin, pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { linesOfPins, searchTextOf } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { LineOptions, PinLines } from '@ipfs-cluster/core/internal-do-not-import/state'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { MATCHES, pinPredicate } from '../../src/pinset/pin-predicate.ts'
import { scan } from '../../src/pinset/scan.ts'

/** Few characters, so that texts are found in others; among them those that JSON escapes, or that lower case changes. */
const texts = fc.string({
  unit: fc.constantFrom(...'aAnu"\\<\néÉΣσςİi\u212ak😀'),
  maxLength: 4
})
const metadata = fc.option(fc.dictionary(fc.oneof(texts, fc.constantFrom('name', '__proto__')), texts, { maxKeys: 2 }))
const pins = fc.array(fc.record({ name: texts, metadata }), { maxLength: 8 })
const filters = fc.record({
  name: texts,
  match: fc.constantFrom(...MATCHES),
  metadata: fc.array(fc.tuple(texts, texts), { maxLength: 1 }).map((entries) => new Map(entries)),
  before: fc.constantFrom(Infinity, 5000),
  after: fc.constantFrom(-Infinity, 2000)
})

describe('a scan of the lines of pins', () => {
  it('finds the pins that match, whatever their texts', async () => {
    await fc.assert(
      fc.property(pins, filters, async (all, filter) => {
        const stored = all.map((texts, i) => {
          const cid = CID.createV1(0x55, Digest.create(0x12, new Uint8Array(32).fill(i)))
          return { ...emptyPin(cid), ...texts, type: 'pin' as const, timestamp: new Time(i) }
        })
        const listLines = async function* ({ mayMatch }: LineOptions = {}): AsyncGenerator<PinLines> {
          for (const pin of stored) {
            for (const lines of linesOfPins([{ key: pinKey(pin.cid), value: encodePin(pin) }])) {
              if (mayMatch?.(searchTextOf(lines.bytes)) !== false) yield lines
            }
          }
        }
        const found = (await Array.fromAsync(scan({ listLines }, filter, {}))).flat()
        const matches = pinPredicate(filter)
        const created = new Map(found.map((pin) => [pin.key, pin.created]))
        const wanted = stored.filter(({ cid, name, metadata: entries }, i) => {
          return matches(
            { name, metadata: new Map(Object.entries(entries ?? {})) },
            created.get(pinKey(cid)) ?? i * 1000 + 500
          )
        })
        expect(found.map(({ key }) => key)).toEqual(wanted.map(({ cid }) => pinKey(cid)))
      }),
      { numRuns: 2000 }
    )
  })
})
