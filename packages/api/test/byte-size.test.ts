import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { formatByteSize, parseByteSize, readableSize } from '../src/index.ts'

describe('byte sizes', () => {
  it.each([
    ['0', 0, '0B'],
    ['1500', 1500, '1500B'],
    ['500GB', 500e9, '500GB'],
    ['2TiB', 2 * 2 ** 40, '2TiB'],
    ['10Gi', 10 * 2 ** 30, '10GiB'],
    ['100M', 100e6, '100MB'],
    [' 1.5 gb ', 1.5e9, '1500MB'],
    ['1.1GB', 1.1e9, '1100MB'],
    ['8.3GB', 8.3e9, '8300MB'],
    ['0.1B', 1, '1B']
  ])('"%s" is %d bytes, and is written as %s', (text, bytes, written) => {
    expect([parseByteSize(text), formatByteSize(bytes)]).toEqual([bytes, written])
  })

  it.each(['', 'GB', '-1GB', '1e9', '1,5GB', '5iB', '5XB', '5GB each', '9PiB'])('"%s" is refused', (text) => {
    expect(() => parseByteSize(text)).toThrow(`invalid size "${text}"`)
  })

  it('round-trip exactly', async () => {
    const units = fc.constantFrom(1e3, 1e6, 1e9, 1e12, 2 ** 10, 2 ** 20, 2 ** 30, 2 ** 40)
    const round = fc.tuple(fc.nat(8000), units).map(([number, unit]) => number * unit)
    await fc.assert(
      fc.property(fc.oneof(fc.maxSafeNat(), round), (bytes) => parseByteSize(formatByteSize(bytes)) === bytes)
    )
  })
})

it.each([
  [0, '0 bytes'],
  [999, '999 bytes'],
  [1000, '1 kB'],
  [999_999, '1 MB'],
  [5_242_881, '5.24 MB'],
  [85 << 20, '85 MiB']
])('formats %d bytes for a message as %s', (bytes, text) => {
  expect(readableSize(bytes)).toBe(text)
})
