import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { CreationPlace } from '@ipfs-cluster/core/internal-do-not-import/state'
import { compareNewest, TopK, pageOf } from '../../src/pinset/creation-order.ts'

const pins = fc.uniqueArray(fc.record({ created: fc.nat(20), key: fc.string({ minLength: 1, maxLength: 4 }) }), {
  selector: ({ key }) => key
})

function newestOf(items: readonly CreationPlace[], size: number): readonly CreationPlace[] {
  const newest = new TopK<CreationPlace>(size, compareNewest)
  for (const item of items) newest.add(item)
  return newest.items
}

describe('TopK', () => {
  it('keeps the first items in order', async () => {
    await fc.assert(
      fc.property(pins, fc.nat(10), (items, size) => {
        expect(newestOf(items, size)).toEqual([...items].sort(compareNewest).slice(0, size))
      })
    )
  })
})

describe('pageOf', () => {
  it('lets clients page by the time of the last pin, unless more pins than fit on a page share a time', async () => {
    await fc.assert(
      fc.property(pins, fc.integer({ min: 1, max: 8 }), (items, limit) => {
        const perTime = new Map<number, number>()
        for (const { created } of items) perTime.set(created, (perTime.get(created) ?? 0) + 1)
        fc.pre(Math.max(0, ...perTime.values()) <= limit)
        const seen: CreationPlace[] = []
        let before = Infinity
        for (;;) {
          const rest = items.filter(({ created }) => created < before)
          const page = pageOf(newestOf(rest, limit + 1), limit)
          expect(page.length).toBeLessThanOrEqual(limit)
          const last = page.at(-1)
          if (last === undefined) break
          seen.push(...page)
          before = last.created
        }
        expect(seen).toEqual([...items].sort(compareNewest))
      })
    )
  })

  it('returns a full page if all its pins share a time', () => {
    const items = ['a', 'b', 'c'].map((key) => ({ created: 1, key }))
    expect(pageOf(items, 2)).toEqual(items.slice(0, 2))
  })
})
