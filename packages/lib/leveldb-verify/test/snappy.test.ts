import { expect, it } from '@jest/globals'
import { unsnappy } from '../src/snappy.ts'

it('uncompresses literals, and copies that overlap their own output', () => {
  // 'ab', then 10 bytes at distance 2, then 4 bytes at distance 12 in the long forms.
  const packed = Uint8Array.of(20, 0x04, 0x61, 0x62, 0x19, 2, 0x0e, 12, 0, 0x0f, 12, 0, 0, 0)
  expect(Buffer.from(unsnappy(packed)).toString()).toBe('abababababababababab')
})

it.each([
  ['a copy from before the start', [9, 0x04, 0x61, 0x62, 0x01, 3]],
  ['less than was announced', [9, 0x04, 0x61, 0x62]],
  ['more than was announced', [2, 0x04, 0x61, 0x62, 0x04, 0x61, 0x62]],
  ['half of a literal', [9, 0x04, 0x61, 0x62, 0x0c, 0x61]]
])('returns the data before %s', (_, bytes) => {
  expect(Buffer.from(unsnappy(Uint8Array.from(bytes))).toString()).toBe('ab')
})
