import { describe, expect, it } from '@jest/globals'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { create as createDigest } from 'multiformats/hashes/digest'
import { assertDigestLimit, decodeBlock, parseCar } from '../src/index.ts'

const inline = (size: number): CID => CID.createV1(0x55, identity.digest(new Uint8Array(size)))

describe('the digest limit', () => {
  it('is that of Kubo 0.40, with its message', () => {
    assertDigestLimit(inline(128))
    expect(() => assertDigestLimit(inline(129))).toThrow('digest too large: identity digest got 129 bytes, maximum 128')
  })

  it('applies to the links of a block', () => {
    const long = CID.createV0(createDigest(0x12, new Uint8Array(129)))
    for (const link of [inline(129), long]) {
      expect(() => decodeBlock(dagCbor, dagCbor.encode({ a: [link] }))).toThrow('digest too large')
      expect(() => decodeBlock(dagPb, dagPb.encode({ Links: [{ Hash: link }] }))).toThrow('digest too large')
    }
    expect(decodeBlock(dagCbor, dagCbor.encode({ a: [inline(128)] })).links).toEqual([inline(128)])
  })

  it.each(['"/":"z', ' "\\/" : "Q', '"\\u002F":"\\u007a'])('applies to DAG-JSON before it decodes {%s', (start) => {
    const dagJson = { code: 0x0129, decode: () => 'decoded' }
    const link = (length: number): Uint8Array => Buffer.from(`[{${start}${'2'.repeat(length)}"}]`)
    expect(decodeBlock(dagJson, link(200)).value).toBe('decoded')
    expect(() => decodeBlock(dagJson, link(300))).toThrow('digest too large')
  })

  it('applies to the blocks of a CAR', async () => {
    const header = dagCbor.encode({ roots: [inline(0)], version: 1 })
    const { bytes } = inline(129)
    async function* car(): AsyncGenerator<Uint8Array> {
      yield Buffer.concat([Buffer.of(header.length), header, Buffer.of(bytes.length, 1), bytes])
    }
    await expect(Array.fromAsync((await parseCar(car())).blocks)).rejects.toThrow('digest too large')
  })
})
