import { asVersion2, blockOf, carOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { readCar } from '../../../../src/content/import/car/car-reader.ts'
import type { Block } from '../../../../src/ipfs/interface.ts'

async function* pieces(bytes: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < bytes.length; i += size) yield bytes.subarray(i, i + size)
}

async function read(bytes: Uint8Array, size = 7): Promise<{ roots: CID[]; blocks: Block[] }> {
  const { roots, blocks } = await readCar(pieces(bytes, size))
  return { roots, blocks: await Array.fromAsync(blocks) }
}

const texts = (blocks: readonly Block[]): string[] => blocks.map(({ data }) => Buffer.from(data).toString())
const BLOCKS = ['one', 'two', '', 'three'].map((text) => blockOf(text))

describe('a CAR', () => {
  it('has roots, and blocks in order', async () => {
    const { roots, blocks } = await read(await carOf(BLOCKS))
    expect(roots.map(String)).toEqual([BLOCKS[0]!.cid.toString()])
    expect(texts(blocks)).toEqual(['one', 'two', '', 'three'])
  })

  it('may have several roots', async () => {
    const { roots } = await read(
      await carOf(
        BLOCKS,
        BLOCKS.map(({ cid }) => cid)
      )
    )
    expect(roots).toHaveLength(4)
  })

  it.each([{}, { padding: 13 }, { padding: 1000, index: Buffer.from('no sections') }])(
    'of version 2 with %j',
    async (form) => {
      const car = await carOf(BLOCKS)
      const { roots, blocks } = await read(asVersion2(car, form))
      expect({ roots, texts: texts(blocks) }).toEqual({ roots: (await read(car)).roots, texts: texts(BLOCKS) })
    }
  )

  it.each(['sha1', 'sha2-512', 'blake2b-256', 'blake3', 'sha3-256'])('may be hashed by %s', async (hash) => {
    expect(texts((await read(await carOf([blockOf('text', hash)]))).blocks)).toEqual(['text'])
  })

  it('may have truncated digests, and blocks inlined in their CIDs', async () => {
    const { cid, data } = blockOf('text')
    const cut = { cid: CID.createV1(0x55, Digest.create(0x12, cid.multihash.digest.subarray(0, 20))), data }
    const inline = { cid: CID.createV1(0x55, Digest.create(0, data)), data }
    expect(texts((await read(await carOf([cut, inline]))).blocks)).toEqual(['text', 'text'])
  })

  it('is the same in pieces of any size', async () => {
    const car = await carOf([blockOf(Buffer.alloc(300, 'a')), ...BLOCKS])
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 500 }), async (size) => {
        expect(texts((await read(car, size)).blocks).slice(1)).toEqual(texts(BLOCKS))
      })
    )
  })

  it('that is truncated anywhere but after a block is rejected', async () => {
    const car = await carOf([blockOf('one'), blockOf('two')])
    const ends = new Set<number>([car.length])
    for (const count of [0, 1])
      ends.add((await carOf([blockOf('one'), blockOf('two')].slice(0, count), [blockOf('one').cid])).length)
    for (let end = 0; end < car.length; end++) {
      if (ends.has(end)) continue
      await expect(read(car.subarray(0, end))).rejects.toMatchObject({ code: 'ERR_BAD_CAR', message: 'unexpected EOF' })
    }
  })

  it('that is damaged anywhere never yields a wrong block', async () => {
    const car = await carOf(BLOCKS)
    const whole = new Map(BLOCKS.map(({ cid, data }) => [cid.toString(), data.toString()]))
    await fc.assert(
      fc.property(fc.nat(car.length - 1), fc.integer({ min: 1, max: 255 }), async (at, change) => {
        const damaged = Buffer.from(car)
        damaged[at] = (damaged[at] ?? 0) ^ change
        const { blocks } = await read(damaged).catch((err: unknown) => {
          // A damaged length can exceed a limit.
          expect(err).toMatchObject({ code: expect.stringMatching(/^ERR_(BAD_CAR|TOO_LARGE)$/) })
          return { blocks: [] }
        })
        for (const { cid, data } of blocks) {
          // The damage may be in the codec of the CID.
          const texts = [...whole].filter(
            ([text]) => CID.parse(text).multihash.digest.join() === cid.multihash.digest.join()
          )
          expect(texts.map(([, text]) => text)).toEqual([data.toString()])
        }
      }),
      { numRuns: 300 }
    )
  })
})

describe('rejected are', () => {
  const refusal = (bytes: Uint8Array): Promise<unknown> =>
    read(bytes).then(
      () => 'none',
      (err: Error) => err.message
    )

  it('a block that does not match its CID', async () => {
    const { cid } = blockOf('right')
    expect(await refusal(await carOf([{ cid, data: Buffer.from('wrong') }]))).toBe(
      `mismatch in content integrity, name: ${cid.toString()}, data: ${blockOf('wrong').cid.toString()}`
    )
  })

  it('a block whose digest is too short to be secure', async () => {
    const { cid, data } = blockOf('right')
    const short = (size: number): CID =>
      CID.createV1(cid.code, Digest.create(cid.multihash.code, cid.multihash.digest.subarray(0, size)))
    expect(await refusal(await carOf([{ cid: short(20), data }]))).toBe('none')
    for (const size of [0, 1, 19]) {
      expect(await refusal(await carOf([{ cid: short(size), data }]))).toMatch(/a digest of \d+ bytes is too short/)
    }
  })

  it('a section that is too long', async () => {
    const car = await carOf([], [blockOf('x').cid])
    expect(await refusal(Buffer.concat([car, Buffer.from('ffffffff0f', 'hex')]))).toMatch(/beyond allowable maximum/)
  })

  it('a header that is too long', async () => {
    expect(await refusal(Buffer.from('ffffffff0f', 'hex'))).toMatch(/too large \(\d+ bytes\)/)
  })

  it('an invalid header', async () => {
    expect(await refusal(Buffer.from('03ffffff', 'hex'))).toMatch(/^invalid header/)
    expect(await refusal(Buffer.from('01f6', 'hex'))).toBe('invalid header: the header is null')
  })

  it('an unknown version', async () => {
    expect(await refusal(Buffer.from('0aa16776657273696f6e03', 'hex'))).toBe('invalid car version: 3')
  })

  it('unknown codecs and hash functions', async () => {
    expect(await refusal(await carOf([blockOf('x', 'sha2-256', 0x300000)]))).toMatch(/no decoder for codec 0x300000/)
    const { cid, data } = blockOf('x')
    const unknown = { cid: CID.createV1(0x55, Digest.create(0x9999, cid.multihash.digest)), data }
    expect(await refusal(await carOf([unknown]))).toMatch(/unknown hash function 0x9999/)
  })

  it('a CARv2 that was not finalized', async () => {
    const car = asVersion2(await carOf(BLOCKS))
    car.fill(0, 35, 43)
    expect(await refusal(car)).toMatch(/not finalized/)
  })

  it('a CARv2 whose data is shorter than its header says, even if it ends after a block', async () => {
    const car = asVersion2(await carOf(BLOCKS))
    car.writeBigUInt64LE(car.readBigUInt64LE(35) + 1n, 35)
    const end = Number(car.readBigUInt64LE(27) + car.readBigUInt64LE(35)) - 1
    expect(await refusal(car.subarray(0, end))).toBe('unexpected EOF')
  })
})
