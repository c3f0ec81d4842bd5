import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { DueTimes } from '../../src/concurrency/due-times.ts'

function drain(due: DueTimes<string>, now: number): string[] {
  const keys: string[] = []
  for (let key = due.shift(now); key !== undefined; key = due.shift(now)) keys.push(key)
  return keys
}

describe('DueTimes', () => {
  it('returns keys in the order of their times, and not before they are due', () => {
    const due = new DueTimes<string>()
    for (const [key, time] of Object.entries({ c: 3, a: 1, b: 2, d: 4 })) due.set(key, time)
    expect(due.next).toBe(1)
    expect(drain(due, 3)).toEqual(['a', 'b', 'c'])
    expect(due.next).toBe(4)
  })

  it('returns each key once, at its last time, unless it was deleted', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(12).map(String), fc.option(fc.nat(50))), { size: 'medium' }), (changes) => {
        const due = new DueTimes<string>()
        for (const [key, time] of changes) {
          if (time === null) due.delete(key)
          else due.set(key, time)
        }
        const last = new Map(changes)
        const times = [...last.values()].filter((time) => time !== null)
        expect(drain(due, 50).map((key) => last.get(key))).toEqual(times.sort((a, b) => a - b))
      })
    )
  })
})
