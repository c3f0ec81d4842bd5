import { multiaddrs } from '@ipfs-cluster/testing/core/state/codec/arbitraries'
import { fromHex } from '@ipfs-cluster/testing/core/state/codec/vectors'
import { multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { multiaddrFromBytes, multiaddrToBytes } from '../src/multiaddr/index.ts'

describe('multiaddresses in binary', () => {
  it('round-trip', async () => {
    await fc.assert(fc.property(multiaddrs, (text) => expect(multiaddrFromBytes(multiaddrToBytes(text))).toBe(text)))
  })

  it('are the same when they are cached', () => {
    const text = '/dns4/example.org/tcp/443/wss'
    expect(multiaddrFromBytes(multiaddrToBytes(text))).toBe(text)
    expect(multiaddrFromBytes(Buffer.from(multiaddrToBytes(text)))).toBe(text)
  })

  it.each(['', '04', '047f0000', 'ffff', '047f00000106'])('refuses the bytes %j', (hex) => {
    expect(() => multiaddrFromBytes(fromHex(hex))).toThrow(expect.objectContaining({ code: 'ERR_BAD_MULTIADDR' }))
  })

  it.each(['', 'nonsense', '/nonsense', '/ip4/1', '/ip4/1.2.3.4/tcp/x'])('refuses the text %j', (text) => {
    expect(() => multiaddrToBytes(text)).toThrow(expect.objectContaining({ code: 'ERR_BAD_MULTIADDR' }))
  })

  it('rejects invalid host names, which would end up in logs and files', () => {
    for (const name of ['a\nb', 'a b', '\u001b[31m', '']) {
      const bytes = Buffer.concat([Buffer.from([54, Buffer.byteLength(name)]), Buffer.from(name)])
      expect(() => multiaddrFromBytes(bytes)).toThrow(expect.objectContaining({ code: 'ERR_BAD_MULTIADDR' }))
    }
  })

  it('fails on any bytes in no other way', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 30 }), (bytes) => {
        try {
          multiaddrFromBytes(bytes)
        } catch (error) {
          expect(error).toHaveProperty('code', 'ERR_BAD_MULTIADDR')
        }
      })
    )
  })
})

it('rejects a long peer ID before it is converted to or from base58', () => {
  const id = Uint8Array.from({ length: 1003 }, (_, i) => [0, 0xe8, 0x07][i] ?? 1)
  const bytes = Uint8Array.of(0xa5, 0x03, 0xeb, 0x07, ...id)
  expect(() => multiaddrFromBytes(bytes)).toThrow('the value of /p2p is too long')
  expect(() => multiaddrToBytes(`/p2p/1${'2'.repeat(1000)}`)).toThrow('too long')
  // As libp2p decodes addresses.
  expect(() => multiaddr(bytes)).toThrow('too long')
})
