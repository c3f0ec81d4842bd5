import { hash, randomBytes } from 'node:crypto'
import { zstdCompressSync } from 'node:zlib'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Cutter, SHARED_PIECE, startsPiece } from '../../src/format/boundaries.ts'
import { compress, decompress, padme } from '../../src/format/compression.ts'

const KIB = 1024
const MIB = 1024 * KIB
const KEY = Buffer.alloc(32, 7)

/** The same bytes in each run. */
const noise = (size: number, seed = ''): Buffer =>
  hash('shake256', seed, { outputEncoding: 'buffer', outputLength: size })

async function piecesOf(content: Buffer, { chunk = 256 * KIB, key = KEY } = {}): Promise<string[]> {
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < content.length; at += chunk) yield content.subarray(at, at + chunk)
  }
  const pieces: Buffer[] = []
  for await (const piece of new Cutter(key).cut(chunks())) pieces.push(Buffer.from(piece))
  expect(Buffer.concat(pieces).equals(content)).toBe(true)
  return pieces.map((piece) => `${piece.length} ${hash('md5', piece)}`)
}

describe('the cuts of a large file', () => {
  const content = noise(16 * MIB)

  it('are about 512 KiB apart, and do not depend on how the content arrives', async () => {
    const pieces = await piecesOf(content)
    expect(Math.abs(pieces.length - 32)).toBeLessThan(8)
    for (const chunk of [1021, 3 * MIB, content.length]) expect(await piecesOf(content, { chunk })).toEqual(pieces)
  })

  it('stay the same after an insertion, but not with another key', async () => {
    const pieces = new Set(await piecesOf(content))
    const grown = Buffer.concat([content.subarray(0, 3 * MIB), Buffer.from('inserted'), content.subarray(3 * MIB)])
    expect(new Set(await piecesOf(grown)).difference(pieces).size).toBe(1)
    expect(new Set(await piecesOf(content, { key: Buffer.alloc(32, 8) })).intersection(pieces).size).toBe(0)
  })

  it('are at most 2 MiB apart in uniform content', async () => {
    expect((await piecesOf(Buffer.alloc(5 * MIB))).map((piece) => Number.parseInt(piece))).toEqual([
      2 * MIB,
      2 * MIB,
      MIB
    ])
  })
})

it.each([2 * KIB, 9000, 64 * KIB])('starts a shared piece after about 128 KiB of files with %d bytes', (size) => {
  const paths = Array.from({ length: 20_000 }, (_, i) => `file${i}`)
  const pieces = paths.filter((path) => startsPiece(KEY, path, size)).length
  expect(Math.abs(Math.log2((paths.length * size) / pieces / SHARED_PIECE.average))).toBeLessThan(0.5)
})

describe('compression', () => {
  it('returns the content, from data of a Padmé length', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 300_000 }), fc.boolean(), (size, isRandom) => {
        const content = isRandom ? randomBytes(size) : Buffer.alloc(size, 'text')
        const data = compress(content)
        expect(padme(data.length)).toBe(data.length)
        expect(decompress(data, size).equals(content)).toBe(true)
      })
    )
  })

  it('has the lengths of the Padmé paper, which add at most 3.2% to a piece of a large file', async () => {
    expect([8, 9, 11, 17, 1000, 65_537].map(padme)).toEqual([8, 10, 12, 18, 1024, 67_584])
    await fc.assert(fc.property(fc.integer({ min: 64 * KIB, max: 3 * MIB }), (size) => padme(size) <= 1.032 * size))
  })

  it('stops at the declared size, even for data that expands to 64 GiB', () => {
    const frame = zstdCompressSync(Buffer.alloc(16 * MIB))
    expect(() => decompress(Buffer.concat(Array<Buffer>(4096).fill(frame)), MIB)).toThrow('expands beyond')
    expect(() => decompress(Buffer.from('text'), MIB)).toThrow('not valid Zstandard')
  })
})
