import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { sha256 } from 'multiformats/hashes/sha2'
import { assertPinnable, linksOf } from '../../src/read/index.ts'

/** Recorded from Kubo 0.40.1. `links` is the output of `ipfs refs`, or null if `ipfs pin add` fails. */
const BLOCKS = JSON.parse(readFileSync(new URL('../fixtures/kubo-links.json', import.meta.url), 'utf8')) as {
  name: string
  cid: string
  hex: string
  links: string[] | null
}[]

it.each(BLOCKS.filter(({ links }) => links !== null))(
  'finds the same links as Kubo in $name',
  ({ cid, hex, links }) => {
    const block = [CID.parse(cid), Buffer.from(hex, 'hex')] as const
    assertPinnable(...block)
    expect(Array.from(linksOf(...block), (link) => link.cid.toString())).toEqual(links)
  }
)

it.each(BLOCKS.filter(({ links }) => links === null))('refuses $name, as Kubo does', ({ cid, hex }) => {
  expect(() => assertPinnable(CID.parse(cid), Buffer.from(hex, 'hex'))).toThrow(`cannot decode ${cid}`)
})

it('refuses links to an unknown codec and to a malformed inline block', async () => {
  const hash = await sha256.digest(Uint8Array.of())
  for (const link of [CID.createV1(0x90, hash), CID.createV1(dagCbor.code, identity.digest(Uint8Array.of(0x82)))]) {
    expect(() => assertPinnable(CID.createV1(dagCbor.code, hash), dagCbor.encode([link]))).toThrow(link.toString())
  }
})
