import { AliasTag, parseCid, PinRequest, Time } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import fc from 'fast-check'
import { History, MAX_UNFINISHED } from '../../../src/operations/aliases/history.ts'
import type { Version } from '../../../src/operations/aliases/history.ts'

const CIDS = { a: parseCid('bafkqaalb'), b: parseCid('bafkqaalc'), c: parseCid('bafkqaald') }

/** @param text - the number, the content, and `?` for a pending, `!` for a failed or `x` for a removed version, such as `2b?` */
function version(text: string, keep: number, id = text): Version {
  const readyAt = /[?!]$/.test(text) ? Time.ZERO : Time.now()
  return {
    ...PinRequest.zero(),
    id,
    cid: CIDS[text[1] as keyof typeof CIDS],
    failure: /[!x]$/.test(text) ? 'failed' : '',
    alias: { ...AliasTag.zero(), number: Number(text[0]), keep, readyAt }
  }
}

const pruned = ({ versions, obsolete }: History): Version[] => versions.filter((each) => !obsolete.includes(each))

it.each([
  ['1a 2b 3c', '3c', '3c 2b', '2b'],
  ['1a 2b 3c? 4c!', '2b', '4c! 3c? 2b 1a', '1a'],
  ['1a 2b? 3b! 4c', '4c', '4c 1a', '1a'],
  ['1a 2b 3b 4b', '4b', '4b 1a', '1a'],
  ['1a 2b 2c', '2c', '2c 2b', '2b'],
  ['1a 2b 3cx', undefined, '3cx 2b 1a', '2b'],
  ['1a?', undefined, '1a?', undefined]
])('of the versions %s, serves %s, keeps %s and rolls back to %s', (all, current, kept, target) => {
  const history = new History(all.split(' ').map((text) => version(text, 2)))
  expect(history.current?.id).toBe(current)
  expect(pruned(history).map(({ id }) => id)).toEqual(kept.split(' '))
  expect(history.rollbackTarget(undefined)?.id).toBe(target)
})

it('ignores the retention of a version until it is current', () => {
  expect(new History([version('1a', 2), version('2b', 2), version('3c?', 1)]).obsolete).toEqual([])
})

it('keeps the current version and bounds the history, whichever versions a pruning peer has seen', () => {
  const entry = fc.tuple(fc.stringMatching(/^[1-9][abc][?!]?$/), fc.integer({ min: 1, max: 4 }), fc.boolean())
  fc.assert(
    fc.property(fc.array(entry, { maxLength: 40, size: 'max' }), (entries) => {
      const versions = entries.map(([text, keep], i) => version(text, keep, String(i)))
      const all = new History(versions)
      expect(new History(versions.toReversed()).versions).toEqual(all.versions)
      expect(new History(versions.filter((_, i) => entries[i]![2])).obsolete).not.toContain(all.current)
      expect(pruned(all).length).toBeLessThanOrEqual(all.keep + MAX_UNFINISHED)
      expect(new History(pruned(all)).obsolete).toEqual([])
    })
  )
})

it('keeps the latest deployment although an outdated peer has given it a low number', () => {
  const late = version('1c', 1, '9')
  const history = new History([
    version('5a', 1),
    version('6b', 1),
    { ...late, alias: { ...late.alias, peer: 'other' } }
  ])
  expect(pruned(history).map(({ id }) => id)).toEqual(['6b', '9'])
})

it.each(['2b', '2b?'])('keeps the version %s that another peer has deployed concurrently', (text) => {
  const other = version(text, 1)
  const history = new History([
    version('1a', 1),
    { ...other, alias: { ...other.alias, peer: 'other' } },
    version('2c', 1)
  ])
  expect(pruned(history).map(({ id }) => id)).toEqual(['2c', text])
})
