import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { base16 } from 'multiformats/bases/base16'
import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { base64url } from 'multiformats/bases/base64'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import {
  cidBytesToText,
  cidFromBytes,
  cidToText,
  isDefined,
  parseCid,
  tryParseCid,
  UNDEFINED_CID
} from '../../src/index.ts'

const TEXT = 'bafybeia5743r46dnk7y22e5xn66nmov7o3ci7pbn6igjxrxjwlk524o744'

const cids = fc
  .tuple(
    fc.constantFrom(0, 1),
    fc.constantFrom(0x55, 0x70, 0x71, 0x0129),
    fc.constantFrom(0x12, 0x1e, 0xb220),
    fc.uint8Array({ minLength: 32, maxLength: 32 })
  )
  .map(([version, codec, hash, bytes]) =>
    version === 0 ? CID.createV0(Digest.create(0x12, bytes)) : CID.createV1(codec, Digest.create(hash, bytes))
  )

describe('CIDs', () => {
  it('are parsed and formatted as by multiformats', async () => {
    await fc.assert(
      fc.property(cids, (cid) => {
        expect(cidToText(cid)).toBe(cid.toString())
        expect(cidBytesToText(cid.bytes)).toBe(cid.toString())
        for (const read of [parseCid(cid.toString()), cidFromBytes(cid.bytes)]) {
          expect(read.equals(cid)).toBe(true)
          expect([read.version, read.code, read.multihash.code, read.multihash.digest]).toEqual([
            cid.version,
            cid.code,
            cid.multihash.code,
            cid.multihash.digest
          ])
        }
      })
    )
  })

  it('are parsed in other bases', () => {
    const cid = CID.parse(TEXT)
    for (const base of [base16, base36, base58btc, base64url]) {
      expect(parseCid(cid.toString(base as typeof base58btc)).equals(cid)).toBe(true)
    }
    expect(parseCid(cid.toString().toUpperCase()).equals(cid)).toBe(true)
  })

  it.each([
    ['', 'invalid cid: cid too short'],
    ['a', 'invalid cid: cid too short'],
    ['abc', 'invalid cid: selected encoding not supported'],
    ['QmTooShort', 'invalid cid: selected encoding not supported'],
    ['bafybeia5743r46dnk7y22e5xn66nmov7o3ci7pbn6igjxrxjwlk524o74', 'invalid cid: '],
    ['bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdj', 'invalid cid: Unexpected end of data'],
    ['bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzd', 'invalid cid: Unexpected end of data'],
    ['🚀x', 'invalid cid: a character is not in the base256emoji alphabet'],
    ['bcaca', 'invalid cid: invalid cid: expected 1 as the cid version number, got: 16'],
    ['QmRzGhPn44cg7gV8sPKCw9afWknxERQtv5uAgQ7413hXp0', 'invalid cid: ']
  ])('refuses %j', (text, message) => {
    expect(() => parseCid(text)).toThrow(
      expect.objectContaining({ code: 'ERR_BAD_CID', message: expect.stringContaining(message) })
    )
    expect(tryParseCid(text)).toBeUndefined()
  })

  it('throw a ClusterError for any other bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        try {
          expect(cidFromBytes(bytes).bytes).toEqual(bytes)
        } catch (error) {
          expect(error).toHaveProperty('code', 'ERR_BAD_CID')
        }
      })
    )
  })

  it('do not keep the buffer that they were decoded from', () => {
    const source = Buffer.from(CID.parse('bafkqabtimvwgy3yk').bytes)
    const cid = cidFromBytes(source)
    source.fill(0)
    expect(cid.toString()).toBe('bafkqabtimvwgy3yk')
  })

  it('are compared with UNDEFINED_CID by identity, not by their bytes', () => {
    expect(isDefined(UNDEFINED_CID)).toBe(false)
    expect(isDefined(parseCid(UNDEFINED_CID.toString()))).toBe(true)
  })
})
