import { Pin } from '@ipfs-cluster/api'
import { cids, storedPins } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { fromHex, readFixture, readVectors } from '@ipfs-cluster/testing/core/state/codec/vectors'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { decodePin, encodePin, LineBuffer, pinKey, pinKeyToCid, putStoredPin } from '../../../src/state/codec/index.ts'

const lines = new LineBuffer()

function lineOf(key: string, value: Uint8Array): string {
  lines.truncate(0)
  putStoredPin(lines, key, value)
  return lines.takeBytes().toString()
}

describe('lines of stored pins', () => {
  it('match the decoded pins', async () => {
    await fc.assert(
      fc.property(storedPins, (pin) => {
        expect(lineOf(pinKey(pin.cid), encodePin(pin))).toBe(Pin.toLine(pin))
      }),
      { numRuns: 500 }
    )
  })

  it('match the decoded pins for values written by Go, under any key', async () => {
    for (const { hex = '' } of readVectors('pins_protobuf.json')) {
      await fc.assert(
        fc.property(cids, (cid) => {
          const key = pinKey(cid)
          expect(lineOf(key, fromHex(hex))).toBe(Pin.toLine(decodePin(fromHex(hex), pinKeyToCid(key))))
        }),
        { numRuns: 10 }
      )
    }
  })

  it('match an export', () => {
    for (const line of readFixture('state_export.ndjson').trim().split('\n')) {
      const stored = readVectors('pins_protobuf.json').find(
        ({ extra }) => JSON.stringify(extra?.['json_after_decode']) === line
      )
      const bytes = fromHex(stored?.hex ?? '')
      expect(lineOf(pinKey(decodePin(bytes).cid), bytes)).toBe(`${line}\n`)
    }
  })

  it('agree with the decoder on arbitrary bytes, including its errors', async () => {
    const key = pinKey(decodePin(fromHex(readVectors('pins_protobuf.json')[0]?.hex ?? '')).cid)
    const mutated = fc
      .tuple(storedPins, fc.nat(), fc.nat(255))
      .map(([pin, position, byte]) => encodePin(pin).with(position % encodePin(pin).length, byte))
    await fc.assert(
      fc.property(fc.oneof(mutated, fc.uint8Array({ maxLength: 60 })), (bytes) => {
        const run = (read: () => string): string => {
          try {
            return read()
          } catch (error) {
            return (error as Error).name
          }
        }
        expect(run(() => lineOf(key, bytes))).toBe(run(() => Pin.toLine(decodePin(bytes, pinKeyToCid(key)))))
      }),
      { numRuns: 2000 }
    )
  })
})
