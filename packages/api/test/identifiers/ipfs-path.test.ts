import { expect, it } from '@jest/globals'
import { bases } from 'multiformats/basics'
import { CID } from 'multiformats/cid'
import { parseCidOrRootPath, parseIpfsPath } from '../../src/identifiers/ipfs-path.ts'

const V0 = 'QmRzGhPn44cg7gV8sPKCw9afWknxERQtv5uAgQ7413hXpw'
/** Its base64 text has slashes. */
const V1 = CID.decode(Uint8Array.of(1, 0x55, 0, 6, 255, 255, 255, 255, 255, 1))

/** Go has all bases but the first three; `identity` is not text. */
const NAMES = Object.keys(bases).filter((name) => !['base8', 'base10', 'base32z', 'identity'].includes(name))

it.each(NAMES)('parses both CID versions in %s', (name) => {
  for (const { bytes } of [CID.parse(V0), V1]) {
    const text = bases[name as keyof typeof bases].encode(bytes)
    expect(parseIpfsPath(text).cid?.bytes).toEqual(bytes)
    expect(parseCidOrRootPath(text).bytes).toEqual(bytes)
  }
})

it.each([
  [`${V0}/a/`, `/ipfs/${V0}/a`],
  [`/${V0}`, `/ipfs/${V0}`],
  [`//ipld/${V0}/a/.././b`, `/ipld/${V0}/b`],
  [`ipfs://${V0}/a`, `/ipfs/${V0}/a`],
  ['IPNS:example.org', '/ipns/example.org']
])('normalizes %s', (text, expected) => {
  expect(parseIpfsPath(text).text).toBe(expected)
})

it.each([`${V0}/a`, `/ipns/${V0}`, `/other/${V0}`, `/ipfs/${V0}/..`, ''])('does not parse %j as a CID', (text) => {
  expect(() => parseCidOrRootPath(text)).toThrow('invalid cid')
})
