import { storedPins } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { describe, expect, it } from '@jest/globals'
import { compareText, emptyPin, Pin, Time } from '@ipfs-cluster/api'
import * as fc from 'fast-check'
import { encodePin, LineBuffer, pinKey, putStoredPin } from '../../src/state/codec/index.ts'
import { joinPinLines, keyOfLine, searchTextOf, seekPinLine, splitPinLines } from '../../src/state/pages/pin-line.ts'

function bytesOf(pins: readonly Pin[]): Buffer {
  const buffer = new LineBuffer()
  for (const pin of pins) putStoredPin(buffer, pinKey(pin.cid), encodePin(pin))
  return buffer.takeBytes()
}

const utf8 = (text: string): string => Buffer.from(text, 'latin1').toString()

function expectValues(pins: readonly Pin[]): void {
  const bytes = bytesOf(pins)
  const lines = splitPinLines(bytes)
  expect(lines).toHaveLength(pins.length)
  expect(joinPinLines(lines).equals(bytes)).toBe(true)
  for (const [i, line] of lines.entries()) {
    const pin = pins[i]!
    expect(utf8(line.text)).toBe(Pin.toLine(pin))
    expect(Pin.toLine(line.decode())).toBe(Pin.toLine(pin))
    const json = JSON.parse(utf8(line.text)) as Record<string, unknown>
    for (const name of ['name', 'metadata', 'origins', 'allocations'] as const) {
      expect(JSON.parse(utf8(line[name]))).toEqual(json[name])
    }
    expect(line).toMatchObject({
      cid: json['cid'],
      type: pin.type,
      maxDepth: pin.maxDepth,
      expireAt: json['expire_at'],
      timestamp: json['timestamp'],
      replication: `"replication_factor_min":${pin.replicationFactorMin},"replication_factor_max":${pin.replicationFactorMax}`
    })
    expect(line.key).toBe(pinKey(pin.cid))
  }
}

describe('lines of pins', () => {
  it('have the values that a JSON parser finds, whatever texts the pins have', async () => {
    await fc.assert(fc.property(fc.array(storedPins, { maxLength: 4 }), expectValues), { numRuns: 300 })
  })

  it('are split if texts look like the members that follow them', () => {
    const metadata = { pin_update: 'null', origins: '[]', '},"pin_update":null,"origins":[': '\\', '\n': '}\n' }
    expectValues([
      { ...emptyPin(testCid(1)), name: '","mode":"\\', metadata, origins: [], timestamp: new Time(1_800_000_000) }
    ])
  })

  it('are split if texts have millions of escapes, or the metadata as many entries', () => {
    const metadata = Object.fromEntries(Array.from({ length: 400_000 }, (_, i) => [i.toString(36), '']))
    const pin = emptyPin(testCid(1))
    const bytes = bytesOf([
      { ...pin, name: '"'.repeat(4_000_000) },
      { ...pin, metadata: { a: '\0'.repeat(4_000_000) } },
      { ...pin, metadata }
    ])
    expect(splitPinLines(bytes).map((line) => line.key)).toEqual(Array(3).fill(pinKey(pin.cid)))
  })

  it('have a key that is found behind metadata that looks like a CID', () => {
    const bytes = bytesOf([{ ...emptyPin(testCid(1)), metadata: { a: '', cid: testCid(2).toString() } }])
    expect(keyOfLine(Buffer.concat([bytes, bytesOf([emptyPin(testCid(3))])]), bytes.length)).toBe(pinKey(testCid(1)))
  })

  it('are found by key from any line on, whatever their lengths', async () => {
    const pins = fc.array(storedPins, { maxLength: 40, size: 'max' })
    await fc.assert(
      fc.property(pins, fc.nat(), (unsorted, n) => {
        const sorted = unsorted.toSorted((a, b) => compareText(pinKey(a.cid), pinKey(b.cid)))
        const keys = sorted.map(({ cid }) => pinKey(cid))
        const offsetOf = (index: number): number => bytesOf(sorted.slice(0, index)).length
        const from = n % (sorted.length + 1)
        const bytes = bytesOf(sorted)
        for (const bound of ['', '~', ...keys, ...keys.map((key) => `${key}0`)]) {
          const below = keys.filter((key) => key < bound).length
          expect(seekPinLine(bytes, bound, offsetOf(from))).toBe(offsetOf(Math.max(from, below)))
        }
      }),
      { numRuns: 30 }
    )
  })

  it('are refused in another form', () => {
    expect(() => splitPinLines(Buffer.from('{}\n'))).toThrow('unknown form')
    const line = bytesOf([emptyPin(testCid(1))])
    expect(() => searchTextOf(Buffer.concat([line, Buffer.from('{}\n'), line]))).toThrow('unknown form')
  })

  it('give their names and metadata for searches', () => {
    const pin = emptyPin(testCid(1))
    const text = searchTextOf(bytesOf([{ ...pin, name: '$1 ä', metadata: { a: '$2' } }, pin]))
    expect(text.toString()).toBe('"name":"$1 ä"{"a":"$2"}\n"name":""null\n')
  })
})
