import { expect, it } from '@jest/globals'
import { xsalsa20 } from '@noble/ciphers/salsa.js'
import * as fc from 'fast-check'
import { Keystream } from '../../src/encryption/keystream.ts'

const KEY = new Uint8Array(32).map((_, i) => i)
const NONCE = new Uint8Array(24).map((_, i) => 100 + i)

it('does not depend on how the bytes are chunked', async () => {
  await fc.assert(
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

// From the cipher of go-libp2p's private networks (github.com/davidlazar/go-crypto/salsa20), with its counter preset.
it.each([
  [
    '256 GiB',
    2 ** 38 - 128,
    '10063aeb43c14f8c8291f22e3bcedbce391d9bb55c5e1425a7fc547054b97b4b35ee9df8bafe2f00c6c15d02e58b50eb' +
      '9db7d1fd58a9bb5e4ea322b1b7a5cbadd1e06870a5b66f4a0dbd135cb559f8d29e4fa77408c94ed69edc991433bc5465' +
      '137eb2e6a5326b8467569aa5de0dac74ed0ec044a5740e9d249c50be3666f320d920cb7414a19c27364f4c834c28c1cf' +
      '86cabc6e0cd3602b405d9ca61ff7d4ae6ecc6c2e0fa53d80ad0e7df3163a13f3ca32a1cac1bb1455e7254796302ce7ed'
  ],
  [
    '64 TiB',
    2 ** 46 - 128,
    '0c7c2fa1ef88b43eb6434e749a3a06852895e7efa809e5b6323ee8079756e2a0598ed2fa4aa82d2a0872a12fe70cc385' +
      '5145000d1d50de64b299fd743643b893263ec91bf3349496e3b2447f02427848445c519c9b764a340542b498e2185bba' +
      'afddc05611ddeb1feeb2a4ae07b751a984bc0edb6b17c1d441b9b25d4b2c19d79aeb40e03dbe104d330be4d292da2661' +
      '44a6098693c159ed4ed520ddfbd3636ee171fb0c53251f96d533e7f1c681e37171fc58e2c80e7c612971a6c68c576b19'
  ]
])('matches a Go peer across %s, however the bytes are chunked', async (_, position, expected) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(192), { maxLength: 6 }), (cuts) => {
      const stream = new Keystream(KEY, NONCE, position)
      const ends = [...cuts.sort((a, b) => a - b), 192]
      const pieces = ends.map((end, i) => stream.apply(new Uint8Array(end - (ends[i - 1] ?? 0))))
      expect(Buffer.concat(pieces).toString('hex')).toBe(expected)
    })
  )
})

it('does not share memory between connections', () => {
  const streams = Array.from({ length: 20_000 }, () => new Keystream(KEY, NONCE))
  const large = new Uint8Array(1_000_000)
  for (const stream of [...streams.slice(0, 3), ...streams.slice(-3)]) {
    expect(stream.apply(large).length).toBe(large.length)
    expect(stream.apply(Uint8Array.of(1)).length).toBe(1)
  }
})
