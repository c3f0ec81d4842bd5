import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { readLog, makeLog } from '../src/log.ts'

/** Small records, and some that span several blocks. */
const record = fc.oneof(
  fc.uint8Array({ maxLength: 300 }),
  fc.nat(100_000).map((length) => new Uint8Array(length).fill(length & 255))
)
const toBytes = (records: readonly Uint8Array[]): Uint8Array => makeLog(records)

describe('a log', () => {
  it('survives a round trip', async () => {
    await fc.assert(
      fc.property(fc.array(record, { maxLength: 20 }), (records) => {
        const { records: read, damaged } = readLog(toBytes(records))
        expect(damaged).toBe(0)
        expect(read.length).toBe(records.length)
        expect(read.every((bytes, n) => Buffer.compare(bytes, records[n] ?? bytes) === 0)).toBe(true)
      }),
      { numRuns: 30 }
    )
  })

  it('loses one record to a damaged byte, and reports it', async () => {
    const records = Array.from({ length: 200 }, (_, n) => new Uint8Array(400 + n).fill(n))
    const whole = toBytes(records)
    const anywhere = fc.record({ at: fc.nat(whole.length - 1000), by: fc.integer({ min: 1, max: 255 }) })
    await fc.assert(
      fc.property(anywhere, ({ at, by }) => {
        const bytes = Uint8Array.from(whole)
        bytes[at] = (bytes[at] ?? 0) ^ by
        const { records: read, damaged } = readLog(bytes)
        // Padding between blocks is not checked.
        expect(read.length).toBe(damaged > 0 ? records.length - 1 : records.length)
        expect(read.every((one) => Buffer.compare(one, records[one[0] ?? 0] ?? whole) === 0)).toBe(true)
      })
    )
  })

  it('may end anywhere, or in pages of zeroes', async () => {
    const records = Array.from({ length: 300 }, (_, n) => new Uint8Array(400).fill(n))
    const whole = toBytes(records)
    await fc.assert(
      fc.property(fc.nat(whole.length), (length) => {
        expect(readLog(whole.subarray(0, length)).damaged).toBe(0)
        const page = length - (length % 4096)
        expect(readLog(Uint8Array.from(whole).fill(0, page)).damaged).toBe(0)
      })
    )
  })
})
