import { expect, it } from '@jest/globals'
import { xsalsa20 } from '@noble/ciphers/salsa.js'
import fc from 'fast-check'
import { Keystream } from '../../src/encryption/keystream.ts'

const KEY = new Uint8Array(32).map((_, i) => i)
const NONCE = new Uint8Array(24).map((_, i) => 100 + i)

it('does not depend on how the bytes are chunked', () => {
  fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 200 })), (pieces) => {
      const stream = new Keystream(KEY, NONCE)
      const sealed = Buffer.concat(pieces.map((piece) => stream.apply(piece)))
      expect(sealed.equals(xsalsa20(KEY, NONCE, Buffer.concat(pieces)))).toBe(true)
    })
  )
})

it('does not change its input', () => {
  const bytes = new Uint8Array(128)
  new Keystream(KEY, NONCE).apply(bytes)
  expect(bytes).toEqual(new Uint8Array(128))
})

it.each([2 ** 31, 2 ** 32, 2 ** 37])('does not start again at byte %d', (position) => {
  const across = new Keystream(KEY, NONCE, position - 10).apply(new Uint8Array(74)).subarray(10)
  expect(across).toEqual(new Keystream(KEY, NONCE, position).apply(new Uint8Array(64)))
  expect(across).not.toEqual(new Keystream(KEY, NONCE).apply(new Uint8Array(64)))
})

it('works up to the last block of the counter, and then reports the limit', () => {
  const stream = new Keystream(KEY, NONCE, 2 ** 38 - 64 - 100)
  expect(stream.apply(new Uint8Array(100))).toHaveLength(100)
  expect(() => stream.apply(new Uint8Array(1))).toThrow('limit of 256 GiB')
})

it('does not share memory between connections', () => {
  const streams = Array.from({ length: 20_000 }, () => new Keystream(KEY, NONCE))
  const large = new Uint8Array(1_000_000)
  for (const stream of [...streams.slice(0, 3), ...streams.slice(-3)]) {
    expect(stream.apply(large).length).toBe(large.length)
    expect(stream.apply(Uint8Array.of(1)).length).toBe(1)
  }
})
