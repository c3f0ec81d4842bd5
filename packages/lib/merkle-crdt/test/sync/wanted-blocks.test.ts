import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { CONTENDED_FETCH_TIMEOUT, MAX_WAITING_HEADS } from '../../src/defaults.ts'
import { WantedBlocks } from '../../src/sync/wanted-blocks.ts'
import type { WantKind } from '../../src/sync/wanted-blocks.ts'

/** Takes the next block. */
function next(wanted: WantedBlocks, kind: WantKind, now = 0): string | undefined {
  for (const { id } of wanted.waiting(kind, now)) {
    wanted.dequeue(kind, id)
    return id
  }
  return undefined
}

describe('WantedBlocks', () => {
  it('returns the newest head first, and drops the oldest beyond its limit', () => {
    const wanted = new WantedBlocks()
    for (let i = 0; i <= MAX_WAITING_HEADS; i++) wanted.addHead({ id: `head ${i}`, from: 'a' })
    const ids = Array.from({ length: MAX_WAITING_HEADS }, () => next(wanted, 'head'))
    expect([ids[0], ids.at(-1)]).toEqual([`head ${MAX_WAITING_HEADS}`, 'head 1'])
    expect(wanted.isWaiting('head')).toBe(false)
  })

  it('moves links that have waited for long to the unavailable ones', () => {
    const wanted = new WantedBlocks()
    wanted.addLink({ id: 'a', from: 'a' }, 0)
    wanted.addLink({ id: 'b', from: 'a' }, 0)
    wanted.addLink({ id: 'c', from: 'b' }, 1)
    expect(next(wanted, 'link', 1)).toBe('a')
    expect(next(wanted, 'link', CONTENDED_FETCH_TIMEOUT)).toBe('c')
    expect([...wanted.unavailable]).toEqual(['b'])
    expect(next(wanted, 'retry')).toBe('b')
  })

  it('gives every unavailable block a turn, however often it is restarted', async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.string(), { minLength: 1 }),
        fc.iterator(fc.boolean(), { minLength: Infinity }),
        (ids, chance) => {
          const wanted = new WantedBlocks()
          for (const id of ids) wanted.addUnavailable(id)
          wanted.retry()
          const taken = ids.map(() => {
            if (chance.next().value) wanted.retry()
            return next(wanted, 'retry')
          })
          expect(taken).toEqual(ids)
        }
      )
    )
  })

  it('holds back links that a range is about to deliver, until the range ends', () => {
    const wanted = new WantedBlocks()
    for (const id of ['a', 'b', 'c']) wanted.addLink({ id, from: 'x' }, 0)
    expect(wanted.startRange(2)).toEqual(['a', 'b'])
    wanted.expect({ id: 'd', from: 'x' })
    wanted.addLink({ id: 'd', from: 'y' }, 0)
    expect([next(wanted, 'link'), next(wanted, 'link')]).toEqual(['c', undefined])
    wanted.delete('a')
    expect([wanted.get('a'), wanted.get('d')]).toEqual([undefined, { id: 'd', from: 'x' }])
    wanted.endRange(CONTENDED_FETCH_TIMEOUT)
    expect(wanted.isRangeExpected).toBe(false)
    expect(['link', 'link'].map(() => next(wanted, 'link', CONTENDED_FETCH_TIMEOUT))).toEqual(['b', 'd'])
  })

  it('deletes a merged block from every queue', () => {
    const wanted = new WantedBlocks()
    wanted.addHead({ id: 'x', from: 'a' })
    wanted.addLink({ id: 'x', from: 'a' }, 0)
    wanted.addUnavailable('x')
    wanted.retry()
    wanted.delete('x')
    expect((['head', 'link', 'retry'] as const).map((kind) => next(wanted, kind))).toEqual([
      undefined,
      undefined,
      undefined
    ])
    expect(wanted.unavailable.size).toBe(0)
  })
})
