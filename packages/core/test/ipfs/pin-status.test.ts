import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { base58btc } from 'multiformats/bases/base58'
import { create } from 'multiformats/hashes/digest'
import { parsePinList } from '../../src/ipfs/pin-status.ts'

const cids = fc
  .tuple(fc.constantFrom(0, 0x55, 0x70, 0x0129), fc.uint8Array({ minLength: 32, maxLength: 32 }))
  .map(([codec, bytes]) => (codec === 0 ? CID.createV0(create(0x12, bytes)) : CID.createV1(codec, create(0x12, bytes))))

const types = fc.constantFrom('recursive', 'direct')

/** Lines in the forms of several releases of Kubo. */
const lines = fc.tuple(cids, types, fc.nat(5), fc.string()).map(([cid, type, form, name]) => {
  const text = form === 1 && cid.version === 1 ? cid.toString(base58btc) : cid.toString()
  const forms = [
    JSON.stringify({ Cid: text, Type: type }),
    JSON.stringify({ Cid: text, Name: name, Type: type }),
    JSON.stringify({ Type: type, Cid: text }),
    ` ${JSON.stringify({ Cid: text, Type: type })} `
  ]
  return { line: `${forms[form] ?? forms[0]}\n`, pin: `${cid.toString()} ${type}` }
})

async function parse(text: string, cuts: readonly number[]): Promise<string[]> {
  const bytes = Buffer.from(text)
  const ends = [...cuts.map((cut) => cut % (bytes.length + 1)), bytes.length].sort((a, b) => a - b)
  const chunks = ends.map((end, i) => bytes.subarray(ends[i - 1] ?? 0, end))
  return (await Array.fromAsync(parsePinList('pin/ls', chunks))).flat().map(({ cid, status }) => `${cid} ${status}`)
}

describe('parsePinList', () => {
  it('parses lines of any form, split anywhere', async () => {
    await fc.assert(
      fc.property(fc.array(lines), fc.array(fc.nat(2000)), async (items, cuts) => {
        expect(await parse(items.map(({ line }) => line).join(''), cuts)).toEqual(items.map(({ pin }) => pin))
      })
    )
  })

  it('parses the map of older nodes, and indirect pins', async () => {
    const a = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
    const b = 'bafkqabtimvwgy3yk'
    expect(await parse(`{"Keys":{"${a}":{"Type":"recursive"},"${b}":{"Type":"direct"}}}`, [20, 40])).toEqual([
      `${a} recursive`,
      `${b} direct`
    ])
    expect(await parse(`{"Cid":"${b}","Type":"indirect through ${a}"}\n`, [])).toEqual([`${b} indirect`])
  })

  it.each([
    ['an invalid CID', '{"Cid":"bafnone","Type":"recursive"}\n'],
    ['an invalid character in a CID', `{"Cid":"b${'A'.repeat(58)}","Type":"recursive"}\n`],
    ['an incomplete line', '{"Cid":"bafkqabtimvwgy3yk","Ty'],
    ['text', 'no pins\n'],
    ['an endless line', '{"Cid":"'.padEnd(3 << 20, 'a')]
  ])('rejects %s', async (_, text) => {
    await expect(parse(text, [100])).rejects.toMatchObject({ code: 'ERR_IPFS' })
  })
})
