import { readFileSync } from 'node:fs'
import type { AliasRules } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { History } from '../../../src/operations/aliases/history.ts'
import { retain } from '../../../src/operations/aliases/retention.ts'
import { isReady, withTag } from '../../../src/operations/aliases/version.ts'
import type { Version } from '../../../src/operations/aliases/version.ts'
import { DAY, rules, version } from './versions.ts'

const START = Date.UTC(2024, 11, 20)

/** @param times - of the runs, oldest first */
const runsAt = (times: readonly (number | string)[]): Version[] => times.map((time, i) => version(String(i + 1), time))

function kept(all: readonly Version[], settings: AliasRules, now = 0): string[] {
  const history = new History(all, settings)
  return history.without(history.obsolete(now)).versions.map(({ id }) => id)
}

/** The meaning of the rules, by the names of the periods. It shares no code with the peer. @param all - oldest first */
function model(all: readonly Version[], settings: AliasRules): string[] {
  const date = ({ created }: Version): Date => new Date(created.toMilliseconds())
  const monday = (day: Date): Date => (day.getUTCDay() === 1 ? day : monday(new Date(day.getTime() - DAY)))
  const periods: [count: number, nameOf: (each: Version) => string][] = [
    [settings.keep, ({ alias }) => String(alias.number).padStart(9, '0')],
    [settings.keepDaily, (each) => date(each).toISOString().slice(0, 10)],
    [settings.keepWeekly, (each) => monday(date(each)).toISOString().slice(0, 10)],
    [settings.keepMonthly, (each) => date(each).toISOString().slice(0, 7)],
    [settings.keepYearly, (each) => date(each).toISOString().slice(0, 4)]
  ]
  const isKept = (subject: Version): boolean => {
    const ready = all.filter((each) => isReady(each) || each === subject)
    const hasUnused = periods.slice(1).some(([count, nameOf]) => new Set(ready.map(nameOf)).size < count)
    if (hasUnused && subject === all.find(isReady)) return true
    return periods.some(([count, nameOf]) => {
      const groups = Map.groupBy(ready, nameOf)
      const last = [...groups.keys()].sort().reverse().slice(0, count)
      return last.some((name) => groups.get(name)?.at(-1) === subject)
    })
  }
  return all
    .filter(isKept)
    .map(({ id }) => id)
    .reverse()
}

const count = fc.nat(4)
const anyRules = fc
  .record({
    keep: fc.integer({ min: 1, max: 4 }),
    keepDaily: count,
    keepWeekly: count,
    keepMonthly: count,
    keepYearly: count
  })
  .map(rules)

/** Gaps from hours to years, and sometimes a wrong clock. */
const gap = fc.oneof(...[0.5, 3, 40, 400].map((days) => fc.nat(days * DAY)))
const anyTimes = fc.array(gap, { maxLength: 40, size: 'max' }).map((gaps) => {
  let time = START
  return gaps.map((each) => (time += each))
})
const wrongTime = fc.integer({ min: DAY, max: Date.UTC(2100) })
const anyVersions = fc
  .tuple(
    anyTimes,
    fc.iterator(fc.record({ skew: fc.option(wrongTime, { freq: 2 }), kind: fc.nat(5) }), { minLength: Infinity })
  )
  .map(([times, choices]) =>
    times.map((time, i) => {
      const { skew, kind } = choices.next().value ?? { skew: null, kind: 0 }
      return version(`${i + 1}${kind === 0 ? '?' : ''}`, kind === 1 ? (skew ?? time) : time)
    })
  )

it('names the rules that keep each version', () => {
  const times = [
    '2025-12-31T23:59:59Z',
    '2026-01-04T23:00Z',
    '2026-01-05T01:00Z',
    '2026-01-05T02:00Z',
    '2026-01-09T00:00Z'
  ]
  const settings = rules({ keepDaily: 2, keepWeekly: 2, keepYearly: 5 })
  expect([...retain(runsAt(times).reverse(), settings, 0).values()].map(String)).toEqual([
    'current,last,daily,weekly,yearly',
    'daily',
    '',
    'weekly',
    'yearly'
  ])
})

it('keeps the oldest replicated version until the calendar rules are used up', () => {
  const all = [version('1?', DAY), version('2', DAY), version('3', DAY), version('4', 2 * DAY)].reverse()
  const reasons = (keepDaily: number): string[] => [...retain(all, rules({ keepDaily }), 0).values()].map(String)
  expect(reasons(3)).toEqual(['current,last,daily', 'daily', 'oldest', ''])
  expect(reasons(2)).toEqual(['current,last,daily', 'daily', '', ''])
})

it('lets no incomplete version push out a complete one', async () => {
  await fc.assert(
    fc.property(
      anyVersions,
      anyRules,
      fc.iterator(fc.boolean(), { minLength: Infinity }),
      (versions, settings, marks) => {
        const all = versions.map((each) => withTag(each, { isIncomplete: marks.next().value }))
        const complete = all.filter(({ alias }) => !alias.isIncomplete)
        expect(kept(all, settings)).toEqual(expect.arrayContaining(kept(complete, settings)))
      }
    )
  )
})

it('ages an incomplete version out as if it were complete', async () => {
  await fc.assert(
    fc.property(
      anyVersions,
      anyRules,
      fc.iterator(fc.boolean(), { minLength: Infinity }),
      (versions, settings, marks) => {
        const all = versions.map((each) => withTag(each, { isIncomplete: marks.next().value }))
        const isIncomplete = (id: string): boolean => all.some((each) => each.id === id && each.alias.isIncomplete)
        expect(kept(all, settings).filter(isIncomplete)).toEqual(model(versions, settings).filter(isIncomplete))
      }
    )
  )
})

it('ages incomplete edits out with any complete version, and incomplete snapshots with no edit', () => {
  const incomplete = [
    version('1', DAY, { isIncomplete: true }),
    version('2', DAY, { isIncomplete: true, isEdit: true })
  ]
  expect(kept([...incomplete, version('3', DAY, { isEdit: true })], rules({}))).toEqual(['3', '1'])
  expect(kept([...incomplete, version('3')], rules({}))).toEqual(['3'])
})

it('keeps what the model keeps, at any time', async () => {
  await fc.assert(
    fc.property(anyVersions, anyRules, wrongTime, (all, settings, now) => {
      expect(kept(all, settings, now)).toEqual(model(all, settings))
    }),
    { numRuns: 300 }
  )
})

it('keeps the same if it prunes after each run, or only at the end', async () => {
  await fc.assert(
    fc.property(anyTimes, anyRules, (times, settings) => {
      let history = new History()
      for (const next of runsAt(times)) {
        history = history.with([next], settings)
        history = history.without(history.obsolete(0))
      }
      expect(history.versions.map(({ id }) => id)).toEqual(kept(runsAt(times), settings))
    })
  )
})

it('removes no more on a peer that lacks some versions', async () => {
  await fc.assert(
    fc.property(anyVersions, anyRules, fc.iterator(fc.boolean(), { minLength: Infinity }), (all, settings, isSeen) => {
      const removed = new History(
        all.filter(() => isSeen.next().value),
        settings
      ).obsolete(0)
      expect(removed.filter(({ id }) => kept(all, settings).includes(id))).toEqual([])
    })
  )
})

it('gives up at most one version for each rule because of a wrong clock', async () => {
  await fc.assert(
    fc.property(anyTimes, anyRules, fc.nat(), wrongTime, (times, settings, position, wrong) => {
      const all = runsAt(times.toSpliced(position % (times.length + 1), 0, wrong))
      const others = all.toSpliced(position % (times.length + 1), 1)
      const [before, after] = [others, all].map((each) => new History(each, settings).reasons(0))
      const lost = others.flatMap((each) => before!.get(each)!.filter((reason) => !after!.get(each)!.includes(reason)))
      expect(lost).toEqual([...new Set(lost)])
    })
  )
})

it('loses no more calendar versions to 500 versions on one day than to one', async () => {
  await fc.assert(
    fc.property(anyTimes, anyRules, fc.nat(3), (times, settings, days) => {
      const midnight = (Math.ceil((times.at(-1) ?? START) / DAY) + days) * DAY
      const survivors = (added: number): string[] => {
        const flood = Array.from({ length: added }, (_, i) => midnight + i * 100_000)
        const reasons = new History(runsAt([...times, ...flood]), settings).reasons(0)
        const old = [...reasons].filter(([{ alias }]) => alias.number <= times.length)
        return old.flatMap(([{ id }, list]) =>
          list.filter((reason) => reason !== 'last').map((reason) => `${id} ${reason}`)
        )
      }
      expect(survivors(500)).toEqual(survivors(1))
    }),
    { numRuns: 30 }
  )
})

interface Recording {
  times: string[]
  cases: { rules: Partial<AliasRules>; kept: Record<string, string> }[]
}

/** The output of `restic forget --dry-run` (0.18.1, in UTC) for two years of snapshots with gaps. */
const restic = JSON.parse(
  readFileSync(new URL('../../fixtures/restic-forget.json', import.meta.url), 'utf8')
) as Recording

it.each(restic.cases)('keeps the snapshots that restic keeps with $rules', (recorded) => {
  const reasons = new History(runsAt(restic.times), rules(recorded.rules)).reasons(0)
  const ours = [...reasons].map(([{ alias }, list]) => [
    restic.times[alias.number - 1],
    list.filter((each) => each !== 'current').join()
  ])
  // restic names each rule that has periods left for the oldest snapshot, even if another rule keeps it.
  const theirs = Object.entries(recorded.kept).map(([time, list]) => [
    time,
    list
      .split(',')
      .filter((each) => !each.startsWith('oldest'))
      .join() || 'oldest'
  ])
  expect(ours.filter(([, list]) => list !== '')).toEqual(theirs.filter(([, list]) => list !== ''))
})
