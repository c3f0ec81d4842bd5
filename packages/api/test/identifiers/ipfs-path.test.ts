import { expect, it } from '@jest/globals'
import { bases } from 'multiformats/basics'
import { CID } from 'multiformats/cid'
import { parseCidOrRootPath, parseIpfsPath, parseTypedPath } from '../../src/identifiers/ipfs-path.ts'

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

const BASE32 = CID.parse(V0).toV1().toString()

it.each([
  [`https://ipfs.io/ipfs/${V0}`, V0],
  [`HTTP://user:secret@127.0.0.1:8080/ipfs/${V0}/?filename=a.png#top`, V0],
  [`https://gateway.ipfs.io/ipfs/${V0}`, V0],
  [`https://${BASE32}.ipfs.dweb.link`, BASE32],
  [`http://${BASE32}.ipfs.localhost:8080/?format=car`, BASE32],
  [`ipfs://${BASE32}/?filename=a.png`, BASE32]
])('reads the CID in %s', (text, cid) => {
  expect([parseCidOrRootPath(text).toString(), parseTypedPath(text).text]).toEqual([cid, `/ipfs/${cid}`])
})

it.each([
  [`https://ipfs.io/ipfs/${V0}/a%20b/%C3%A9%3F/100%?download=true`, `/ipfs/${V0}/a b/é?/100%`],
  [`https://${BASE32}.ipfs.dweb.link/ipfs/${V0}`, `/ipfs/${BASE32}/ipfs/${V0}`],
  ['https://ipfs.io/ipns/example.org/a', '/ipns/example.org/a'],
  ['https://en-wikipedia--on--ipfs-org.ipns.dweb.link/wiki/', '/ipns/en.wikipedia-on-ipfs.org/wiki']
])('reads %s as a path, and not as a CID', (text, path) => {
  expect(parseTypedPath(text).text).toBe(path)
  expect(() => parseCidOrRootPath(text)).toThrow('not only a CID')
})

it.each([
  [`https://example.org/${V0}`, 'a gateway URL has the form'],
  [`https://${BASE32}x.ipfs.dweb.link/ipfs/${V0}`, 'invalid cid'],
  [`https://ipfs.io/ipfs/${V0}/caf%E9`, 'not UTF-8']
])('refuses %s', (text, reason) => {
  expect(() => parseTypedPath(text)).toThrow(reason)
})
