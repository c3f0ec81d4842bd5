import { describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { coalesce } from '../../src/add/coalesce.ts'

async function* from(pieces: Iterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* pieces
}

describe('coalesce', () => {
  it('yields the same bytes in fewer chunks, and never overwrites one', async () => {
    const piece = fc.oneof(
      fc.uint8Array({ maxLength: 20 }),
      fc.nat(20_000).map((size) => new Uint8Array(size).fill(size))
    )
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 30 }), async (pieces) => {
        const chunks = await Array.fromAsync(coalesce(from(pieces)))
        expect(Buffer.concat(chunks).equals(Buffer.concat(pieces))).toBe(true)
        expect(chunks.length).toBeLessThanOrEqual(Math.max(1, pieces.length))
      })
    )
    const many = await Array.fromAsync(coalesce(from(Array.from({ length: 10_000 }, () => new Uint8Array(13)))))
    expect(many.map(({ length }) => length)).toEqual([65_533, 64_467])
  })

  it('yields a partial chunk when the source waits', async () => {
    const more = Promise.withResolvers<void>()
    const chunks = coalesce(
      (async function* () {
        yield Buffer.from('a')
        yield Buffer.from('b')
        await more.promise
        yield Buffer.from('c')
      })()
    )
    expect(Buffer.from((await chunks.next()).value!).toString()).toBe('ab')
    more.resolve()
    expect(Buffer.from((await chunks.next()).value!).toString()).toBe('c')
    expect((await chunks.next()).done).toBe(true)
  })

  it('leaves no timers that retain the pieces of a source that never waits', async () => {
    jest.useFakeTimers()
    try {
      await Array.fromAsync(coalesce(from([10, 40_000, 10, 40_000].map((size) => new Uint8Array(size)))))
      expect(jest.getTimerCount()).toBe(0)
    } finally {
      jest.useRealTimers()
    }
  })

  it('passes on errors of the source, also between two reads', async () => {
    const chunks = coalesce(
      (async function* () {
        yield Buffer.from('a')
        await new Promise((resolve) => setTimeout(resolve, 5))
        throw new Error('disk on fire')
      })()
    )
    expect((await chunks.next()).done).toBe(false)
    await new Promise((resolve) => setTimeout(resolve, 20))
    await expect(chunks.next()).rejects.toThrow('disk on fire')
  })

  it('can be ended while the source hangs', async () => {
    const chunks = coalesce(
      (async function* () {
        yield Buffer.from('a')
        await new Promise(() => {})
      })()
    )
    await chunks.next()
    expect(await chunks.return()).toMatchObject({ done: true })
  })
})
