import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { cidToText, isCanonicalCid, parseCid, parseCidLazily, Pin, tryParseCid, withLazyCid } from '../../src/index.ts'

const digests = fc
  .oneof(
    fc.uint8Array({ minLength: 32, maxLength: 32 }),
    fc.constantFrom(0, 255).map((byte) => new Uint8Array(32).fill(byte))
  )
  .map((bytes) => Digest.create(0x12, bytes))
const cids = fc.oneof(
  digests.map((digest): CID => CID.createV0(digest)),
  fc.tuple(fc.nat(127), digests).map(([codec, digest]): CID => CID.createV1(codec, digest))
)

describe('parseCidLazily', () => {
  it('returns a CID that behaves like the decoded one', async () => {
    await fc.assert(
      fc.property(cids, (cid) => {
        const text = cid.toString()
        const lazy = parseCidLazily(text)
        expect(isCanonicalCid(text)).toBe(true)
        expect([cidToText(lazy), lazy.toString(), lazy.toJSON()]).toEqual([text, text, cid.toJSON()])
        expect([lazy.equals(cid), cid.equals(lazy), CID.asCID(lazy) === lazy]).toEqual([true, true, true])
        expect(lazy.toV1().toString(base36)).toBe(cid.toV1().toString(base36))
        expect([lazy.version, lazy.code, ...lazy.bytes]).toEqual([cid.version, cid.code, ...cid.bytes])
      })
    )
  })

  it('keeps only a text that is valid and canonical', async () => {
    const digits = fc.constantFrom(...'abefhiqrz127ANQZ')
    await fc.assert(
      fc.property(cids, fc.oneof(fc.nat(8), fc.constant(-1)), digits, (cid, at, digit) => {
        const text = [...cid.toString()].with(at, digit).join('')
        const decoded = tryParseCid(text)
        if (decoded === undefined) expect(() => parseCidLazily(text)).toThrow('invalid cid')
        else expect(cidToText(parseCidLazily(text))).toBe(cidToText(decoded))
      }),
      { numRuns: 1000 }
    )
  })

  it.each(['QmNLei78zWmzUdbeRB3CiUfAizWUrbeeZh5K1rhAQKCh4z', 'QmfZy5bvk7a3DQAjCbGNtmrPXWkyVvPrdnZMyBZ5q5ieKH'])(
    'rejects %s, which is next to the range of CIDv0',
    (text) => {
      expect(() => parseCid(text)).toThrow('invalid cid')
      expect(() => parseCidLazily(text)).toThrow('invalid cid')
    }
  )
})

it('withLazyCid reads and writes the same JSON', () => {
  const json = { cid: 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm', name: 'a' }
  const type = withLazyCid(Pin)
  expect(type.toLine(type.fromJSON(json))).toBe(Pin.toLine(Pin.fromJSON(json)))
  expect(() => type.fromJSON({ cid: 'Qm' })).toThrow('cid: invalid cid')
})
