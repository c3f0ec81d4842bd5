import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { encodeName, escapeBytes, nameFromBytes, nameToBytes } from '../src/index.ts'

it('converts any bytes to text and back', async () => {
  const piece = fc.oneof(
    fc.uint8Array({ maxLength: 3 }),
    fc.constantFrom('é', '\ufffd', '\ufeff', '𐂀').map((text) => Buffer.from(text))
  )
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const bytes = Buffer.concat(pieces)
      expect(bytes.equals(nameToBytes(nameFromBytes(bytes)))).toBe(true)
    }),
    { numRuns: 1000 }
  )
})

it('escapes only the bytes that are not UTF-8', () => {
  const name = nameFromBytes(Buffer.concat([Buffer.from('\ufeffé𐂀 '), Buffer.of(0xe9)]))
  expect(escapeBytes(name)).toBe('\ufeffé𐂀 \\xe9')
  expect(encodeName(name)).toBe('%EF%BB%BF%C3%A9%F0%90%82%80%20%e9')
})
