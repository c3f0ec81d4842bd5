import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { History, MAX_FAILED } from '../../../src/operations/aliases/history.ts'
import { merge, NOT_RESTORED, SPARED_PERIOD } from '../../../src/operations/aliases/merge.ts'
import { isLive, withTag } from '../../../src/operations/aliases/version.ts'
import { DAY, idsOf, rules, version, versions } from './versions.ts'

const NOW = 100 * DAY

const pruned = (history: History, now = NOW): History => history.without(history.obsolete(now))

it.each([
  ['1a 2b 3c', '3c', '3c 2b', '2b'],
  ['1a 2b 3c? 4c!', '2b', '4c! 3c? 2b 1a', '1a'],
  ['1a 2b? 3b! 4c', '4c', '4c 2b? 1a', '1a'],
  ['1a? 2b 3c', '3c', '3c 2b', '2b'],
  ['1a 2bx 3c', '3c', '3c 2bx 1a', '1a'],
  ['1a 2b 3cx', undefined, '3cx 2b 1a', '2b'],
  ['1a?', undefined, '1a?', undefined]
])('of the versions %s, serves %s, keeps %s and rolls back to %s', (all, current, kept, target) => {
  const history = new History(versions(all), { keep: 2 })
  expect(history.current?.id).toBe(current)
  expect(idsOf(pruned(history).versions)).toBe(kept)
  expect(history.rollbackTarget(undefined)?.id).toBe(target)
})

it('removes nothing if the record of its rule is lost', () => {
  expect(new History(versions('1 2 3 4 5 6 7 8')).obsolete(NOW)).toEqual([])
})

it('lists a bounded number of failed deployments', () => {
  const failed = Array.from({ length: 30 }, (_, i) => version(`${i + 2}!`))
  expect(pruned(new History([version('1'), ...failed], { keep: 1 })).versions).toHaveLength(MAX_FAILED + 1)
})

describe('the order of runs', () => {
  const run = (history: History, text: string, order: ReturnType<History['nextOrder']>): History =>
    history.with([version(text, DAY, { order })])

  it('lets a run beat every earlier version, whatever the clocks show', async () => {
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 20 })), (clocks) => {
        let history = new History()
        for (const [i, now] of clocks.entries()) {
          history = run(history, String(i), history.nextOrder(now))
          expect(history.current?.id).toBe(String(i))
        }
      })
    )
  })

  it.each([10, 1e12])('orders overlapping runs by their starts, after a version from the time %d', (time) => {
    const first = run(new History(), '1', { epoch: 0, started: time })
    const slow = first.nextOrder(20)
    const fast = first.nextOrder(30)
    expect(idsOf(run(run(first, '2', fast), '3', slow).versions)).toBe('2 3 1')
  })
})

describe('a merge', () => {
  const merged = (live: string, saved: string, keep = 9) =>
    merge(new History(versions(live), { keep }), { versions: versions(saved), rules: rules({ keep }) }, NOW)

  it.each([
    ['', '1a 2b 3c?', '3c? 2b 1a', '2b'],
    ['3c', '1a 2b', '3c 2b 1a', '3c'],
    ['1a 3c', '1a 2b', '3c 2b 1a', '3c'],
    ['1a 2b', '3c? 4a', '2b 4a 3c? 1a', '2b'],
    ['2bx', '3c', '2bx 3c', undefined],
    ['5a?', '7c', '5a? 7c', '7c']
  ])('into "%s" of %s gives %s, and serves %s', (live, saved, result, current) => {
    const { history } = merged(live, saved)
    expect([idsOf(history.versions), history.current?.id]).toEqual([result, current])
  })

  it('revives a version that an operator has taken down', () => {
    const live = new History(versions('1a 2bx'), { keep: 9 })
    const { history } = merge(live, { versions: [{ ...version('2bx'), failure: '' }], rules: undefined }, NOW)
    expect(history.current?.id).toBe('2bx')
  })

  it('publishes no older version in place of one whose content is missing, until that returns too', () => {
    const saved = { versions: [version('1a'), { ...version('2b'), failure: NOT_RESTORED }], rules: rules({ keep: 9 }) }
    const { history } = merge(new History(), saved, NOW)
    expect(history.current).toBeUndefined()
    expect(merge(history, { ...saved, versions: versions('1a 2b') }, NOW).history.current?.id).toBe('2b')
  })

  it('raises each rule, and restores the rule of encryption', () => {
    const live = new History(versions('5'), { keep: 7, keepDaily: 1 })
    const { history } = merge(live, { versions: [], rules: rules({ keep: 2, keepDaily: 30, encrypt: true }) }, NOW)
    expect(history.rules).toEqual(rules({ keep: 7, keepDaily: 30, encrypt: true }))
  })

  it('spares for a day what retention would remove, including a live version that it displaces', () => {
    const { history, spared } = merged('2a 4b', '1a 3c', 2)
    expect(idsOf(spared)).toBe('2a 1a')
    expect(history.obsolete(NOW + SPARED_PERIOD - 1)).toEqual([])
    // Only its replicas let a restored version displace another.
    expect(idsOf(history.obsolete(NOW + SPARED_PERIOD))).toBe('1a')
    const confirmed = history.with(history.versions.map((each) => withTag(each, { isRestored: false })))
    expect(idsOf(confirmed.obsolete(NOW + SPARED_PERIOD))).toBe('2a 1a')
  })

  it('puts an older history behind one that was started after a total loss', () => {
    const at = (text: string, epoch: number, started: number) => version(text, DAY, { order: { epoch, started } })
    const live = new History([at('1a', 0, 50), at('2b', 1, 60)], { keep: 9 })
    const { history } = merge(live, { versions: [at('1c', 3, 10), at('2c', 4, 20)], rules: undefined }, NOW)
    expect(idsOf(history.versions)).toBe('2b 1a 2c 1c')
    expect(idsOf(history.named('1'))).toBe('1a 1c')
  })

  it('loses no version, keeps the current one, and can be repeated', async () => {
    const entry = fc.record({
      text: fc.stringMatching(/^[1-9][abc][?!x]?$/),
      epoch: fc.nat(2),
      started: fc.integer({ min: 1, max: 9 }),
      isSaved: fc.boolean()
    })
    await fc.assert(
      fc.property(
        fc.uniqueArray(entry, { selector: ({ text }) => text }),
        fc.integer({ min: 1, max: 4 }),
        (all, keep) => {
          const part = (isSaved: boolean) =>
            all
              .filter((each) => each.isSaved === isSaved)
              .map(({ text, epoch, started }) => withTag(version(text), { order: { epoch, started } }))
          const live = pruned(new History(part(false), { keep }))
          const saved = { versions: part(true), rules: rules({}) }
          const { history } = merge(live, saved, NOW)
          const kept = pruned(history).versions.map(({ id }) => id)
          expect(kept).toEqual(
            expect.arrayContaining([...live.versions, ...saved.versions].filter(isLive).map(({ id }) => id))
          )
          expect(history.published?.id).toBe(live.published?.id ?? history.published?.id)
          expect(merge(history, saved, NOW).restored).toEqual([])
        }
      )
    )
  })
})
