import { describe, expect, it } from '@jest/globals'
import { cidFromBytes, encodeBase32Upper } from '@ipfs-cluster/api'
import {
  cidTextOfKey,
  isPinKey,
  keyOfCidText,
  keyToText,
  pinKey,
  pinKeyToCid
} from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import * as fc from 'fast-check'

const sha256 = fc.uint8Array({ minLength: 32, maxLength: 32 })
const cids = fc.oneof(
  sha256.map((digest) => Uint8Array.of(0x12, 0x20, ...digest)),
  fc
    .tuple(fc.integer({ min: 0, max: 127 }), sha256)
    .map(([code, digest]) => Uint8Array.of(1, code, 0x12, 0x20, ...digest)),
  fc.uint8Array({ maxLength: 100 }).map((digest) => Uint8Array.of(1, 0x55, 0, digest.length, ...digest)),
  // Codes of two bytes: dag-json with blake2b-256.
  sha256.map((digest) => Uint8Array.of(1, 0xa9, 2, 0xa0, 0xe4, 2, 0x20, ...digest))
)

const isKeyOfSomeCid = (key: string): boolean => {
  try {
    return pinKey(pinKeyToCid(key)) === key
  } catch {
    return false
  }
}

describe('keys of pins', () => {
  it('match the keys of CIDs', async () => {
    await fc.assert(
      fc.property(cids, (bytes) => {
        const cid = cidFromBytes(bytes)
        const key = pinKey(cid)
        expect([isPinKey(key), keyToText(key), cidTextOfKey(key)]).toEqual([true, cid.toString(), cid.toString()])
        expect(keyOfCidText(cid.toString())).toBe(key)
      })
    )
  })

  it('exclude similar keys that encode no CID', async () => {
    const digit = fc.constantFrom(...'ABIQZ27abc018="\n/')
    const changed = fc.tuple(cids, fc.nat(200), digit).map(([bytes, at, character]) => {
      const key = encodeBase32Upper(bytes)
      return key.slice(0, at) + character + key.slice(at + 1)
    })
    const cut = fc.tuple(cids, fc.nat(100)).map(([bytes, length]) => encodeBase32Upper(bytes.subarray(0, length)))
    await fc.assert(
      fc.property(fc.oneof(changed, cut, fc.string()), (key) => expect(isPinKey(key)).toBe(isKeyOfSomeCid(key))),
      { numRuns: 2000 }
    )
  })

  it('are sanitized for logging if they are invalid', () => {
    expect(keyToText('a"b\n{}\u001b[31m')).toBe(String.raw`"a\"b\n{}\u001b[31m"`)
  })
})
