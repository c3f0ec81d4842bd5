import * as dagPb from '@ipld/dag-pb'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { codecByCode, isPbLeaf, linksOf, pbLink } from '@ipfs-cluster/dag/read'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import { digest, matches } from '../../src/store/hashes.ts'
import { KuboError } from '../../src/errors.ts'

const SHA2_256 = 0x12
const cidOf = (bytes: Uint8Array, code = 0x55): CID => CID.createV1(code, digest(bytes, SHA2_256))

describe('isPbLeaf', () => {
  it('is true exactly for blocks without links', async () => {
    const links = fc.array(fc.uint8Array({ maxLength: 8 }), { maxLength: 3 })
    const data = fc.option(fc.uint8Array({ maxLength: 40_000 }), { nil: undefined })
    await fc.assert(
      fc.property(data, links, (Data, targets) => {
        const Links = targets.map((target) => ({ Name: '', Hash: cidOf(target), Tsize: 1 }))
        const bytes = dagPb.encode({ ...(Data === undefined ? {} : { Data }), Links })
        expect(isPbLeaf(bytes)).toBe(Links.length === 0)
      })
    )
  })

  it('detects links after the data, as written by old versions', () => {
    const { Links, Data } = {
      Links: [{ Name: 'a', Hash: cidOf(Buffer.from('x')), Tsize: 1 }],
      Data: Buffer.from('data')
    }
    const dataOnly = dagPb.encode({ Data, Links: [] })
    const linksOnly = dagPb.encode({ Links })
    const bytes = Buffer.concat([dataOnly, linksOnly])
    expect(isPbLeaf(bytes)).toBe(false)
  })
})

describe('linksOf', () => {
  it('finds links at any depth of a value', () => {
    const a = cidOf(Buffer.from('a'))
    const b = cidOf(Buffer.from('b'))
    const cbor = codecByCode(0x71)
    const bytes = cbor.encode({ list: [a, { deep: b }], again: a, text: 'x', none: null })
    const found = [...linksOf(cidOf(bytes, 0x71), bytes)].map(({ cid }) => cid.toString())
    expect(found.sort()).toEqual([a, a, b].map(String).sort())
    expect([...linksOf(cidOf(bytes), bytes)]).toEqual([])
  })

  it('has the same result for dag-pb as @ipld/dag-pb, also for damaged blocks', async () => {
    const links = fc.array(fc.record({ Name: fc.string(), target: fc.nat(9) }), { maxLength: 5 })
    const damage = fc.option(fc.record({ at: fc.nat(), byte: fc.nat(255) }), { nil: undefined })
    await fc.assert(
      fc.property(fc.uint8Array(), links, fc.boolean(), damage, (Data, entries, dataFirst, change) => {
        const Links = entries.map(({ Name, target }) => ({ Name, Hash: cidOf(Buffer.from(`${target}`)), Tsize: 1 }))
        const parts = [dagPb.encode(dagPb.prepare({ Links })), dagPb.encode({ Data, Links: [] })]
        const bytes = Buffer.concat(dataFirst ? parts.reverse() : parts)
        if (change !== undefined) bytes[change.at % bytes.length] = change.byte
        const cid = cidOf(bytes, dagPb.code)
        const outcome = (read: () => { name: string; cid: CID }[]): string => {
          try {
            return read()
              .map((link) => `${link.cid.toString()} ${link.name}`)
              .join('\n')
          } catch {
            return 'malformed'
          }
        }
        const expected = outcome(() =>
          dagPb.decode(bytes).Links.map(({ Name = '', Hash }) => ({ name: Name, cid: Hash }))
        )
        expect(outcome(() => [...linksOf(cid, bytes)])).toBe(expected)
      }),
      { numRuns: 500 }
    )
  })

  it("reports an unknown codec with Kubo's message", () => {
    const bytes = Buffer.from('x')
    expect(() => [...linksOf(cidOf(bytes, 0x12c), bytes)]).toThrow(
      'no decoder registered for multicodec code 300 (0x12c)'
    )
  })
})

describe('pbLink', () => {
  const names = fc.oneof(fc.constantFrom('a', 'b', 'ab', ''), fc.string({ unit: 'grapheme' }))

  it('finds the same link as @ipld/dag-pb', async () => {
    const links = fc.array(fc.record({ Name: fc.option(names, { nil: undefined }), target: fc.nat(9) }))
    await fc.assert(
      fc.property(fc.uint8Array(), links, fc.boolean(), names, (Data, entries, dataFirst, name) => {
        const Links = entries.map(({ Name, target }) => ({ Name, Hash: cidOf(Buffer.from(`${target}`)), Tsize: 1 }))
        const parts = [dagPb.encode(dagPb.prepare({ Links })), dagPb.encode({ Data, Links: [] })]
        const bytes = Buffer.concat(dataFirst ? parts.reverse() : parts)
        const expected = dagPb.decode(bytes).Links.find((link) => link.Name === name)?.Hash
        expect(pbLink(cidOf(bytes, dagPb.code), bytes, name)?.toString()).toBe(expected?.toString())
      })
    )
  })

  it('does not decode other links', () => {
    const good = dagPb.encode(dagPb.prepare({ Links: [{ Name: 'good', Hash: cidOf(Buffer.from('x')), Tsize: 1 }] }))
    // A link with an invalid CID.
    const bad = Buffer.from([0x12, 8, 0x0a, 1, 0xff, 0x12, 3, ...Buffer.from('bad')])
    const bytes = Buffer.concat([bad, good])
    expect(pbLink(cidOf(bytes, dagPb.code), bytes, 'good')).toEqual(cidOf(Buffer.from('x')))
    expect(() => pbLink(cidOf(bytes, dagPb.code), bytes, 'bad')).toThrow(KuboError)
  })

  it('throws only KuboErrors for damaged blocks', async () => {
    const block = dagPb.encode(dagPb.prepare({ Links: [{ Name: 'name', Hash: cidOf(Buffer.from('x')), Tsize: 1 }] }))
    await fc.assert(
      fc.property(fc.nat(block.length - 1), fc.nat(255), fc.nat(block.length), (at, byte, length) => {
        const bytes = Uint8Array.from(block).subarray(0, length)
        if (at < length) bytes[at] = byte
        try {
          pbLink(cidOf(bytes, dagPb.code), bytes, 'name')
        } catch (err) {
          expect(err).toBeInstanceOf(KuboError)
        }
      }),
      { numRuns: 1000 }
    )
  })
})

describe('hashes', () => {
  it('detect whether a block matches a CID', () => {
    const bytes = Buffer.from('abc')
    for (const code of [0x11, 0x12, 0x13, 0x16, 0x1b, 0x1e, 0x56, 0xb220, 0xb240]) {
      const cid = CID.createV1(0x55, digest(bytes, code))
      expect(matches(cid, bytes)).toBe(true)
      expect(matches(cid, Buffer.from('abd'))).toBe(false)
    }
    const short = CID.createV1(0x55, digest(bytes, 0x12, 20))
    expect(matches(short, bytes)).toBe(true)
    expect(() => digest(bytes, 0x9999)).toThrow('unknown multihash code')
  })

  it('match their multicodec codes', () => {
    const hex = (code: number): string => Buffer.from(digest(Buffer.from('abc'), code).digest).toString('hex')
    expect(hex(0x12)).toBe('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad')
    expect(hex(0xb220)).toBe('bddd813c634239723171ef3fee98579b94964e3bb1cb3e427262c8c068d52319')
    expect(hex(0x1e)).toBe('6437b3ac38465133ffb63b75273a8db548c558465d79db03fd359c6cd5bd9d85')
    expect(hex(0x1b)).toBe('4e03657aea45a94fc7d47ba826c8d667c0d1e6e33a64a036ec44f58fa12d6c45')
  })
})

describe('FingerprintSet', () => {
  it('behaves as a set', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 6 }), { maxLength: 400 }), (entries) => {
        const set = new FingerprintSet()
        const reference = new Set<string>()
        for (const entry of entries) {
          const key = Buffer.from(entry).toString('hex')
          expect(set.has(entry)).toBe(reference.has(key))
          expect(set.add(entry)).toBe(!reference.has(key))
          reference.add(key)
        }
        expect(set.size).toBe(reference.size)
      })
    )
  })

  it('adds all entries of another set', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(500)), fc.array(fc.nat(500)), (own, others) => {
        const set = new FingerprintSet()
        const other = new FingerprintSet()
        for (const entry of own) set.add(Buffer.from(`${entry}`))
        for (const entry of others) other.add(Buffer.from(`${entry}`))
        for (const _ of set.addAll(other));
        const all = new Set([...own, ...others])
        expect(set.size).toBe(all.size)
        const found = Array.from({ length: 501 }, (_, entry) => entry).filter((entry) =>
          set.has(Buffer.from(`${entry}`))
        )
        expect(found).toEqual([...all].sort((a, b) => a - b))
      })
    )
  })

  it('has no false positives among a hundred thousand entries', () => {
    const set = new FingerprintSet()
    for (let i = 0; i < 100_000; i++) set.add(Buffer.from(String(i)))
    expect(set.size).toBe(100_000)
    expect(set.has(Buffer.from('100001'))).toBe(false)
  })
})
