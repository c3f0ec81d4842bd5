import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { mapAhead } from '../../src/concurrency/map-ahead.ts'

describe('mapAhead', () => {
  it('yields results in the order of the items', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(fc.nat(5)), fc.integer({ min: 1, max: 8 }), async (turns, ahead) => {
        let running = 0
        let most = 0
        async function* source(): AsyncGenerator<number> {
          for (const turn of turns.keys()) yield turn
        }
        const change = async (item: number): Promise<number> => {
          most = Math.max(most, ++running)
          for (let i = 0; i < (turns[item] ?? 0); i++) await new Promise(setImmediate)
          running--
          return item
        }
        const given: number[] = []
        for await (const item of mapAhead(source(), ahead, change)) given.push(item)
        expect(given).toEqual([...turns.keys()])
        expect(most).toBeLessThanOrEqual(ahead)
      }),
      { numRuns: 50 }
    )
  })

  it('yields a result while the source is pending', async () => {
    async function* source(): AsyncGenerator<string> {
      yield 'a'
      await new Promise(() => {})
    }
    const results = mapAhead(source(), 10, async (item) => item.toUpperCase())
    expect((await results.next()).value).toBe('A')
  })

  it('throws an error of an item in order, and an error of the source', async () => {
    let hasEnded = false
    async function* source(): AsyncGenerator<string> {
      try {
        yield* ['a', 'b', 'c']
        throw new Error('no more')
      } finally {
        hasEnded = true
      }
    }
    const failing = mapAhead(source(), 2, async (item) => {
      if (item === 'b') throw new Error('no b')
      return item
    })
    expect((await failing.next()).value).toBe('a')
    await expect(failing.next()).rejects.toThrow('no b')
    expect(hasEnded).toBe(true)
    const results: string[] = []
    const broken = (async () => {
      for await (const item of mapAhead(source(), 2, async (text) => text)) results.push(item)
    })()
    await expect(broken).rejects.toThrow('no more')
    expect(results.slice(0, 2)).toEqual(['a', 'b'])
  })
})
