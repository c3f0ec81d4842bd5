import { describe, expect, it } from '@jest/globals'
import { Alias, AliasVersion, Time, TokenInfo } from '@ipfs-cluster/api'
import type { UsedToken } from '../../src/access/token-use.ts'
import { Deadlines } from '../../src/health/deadlines.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const NOW = Date.UTC(2030, 0, 1)
const at = (offset: number): Time => Time.fromDate(new Date(NOW + offset))

function deadlines(tokens: UsedToken[] = [], aliases: Alias[] = []): Deadlines {
  return new Deadlines({ tokens: { recentlyUsed: async () => tokens }, aliases: { describe: async () => aliases } })
}

/** Times are relative to now. */
function token(id: string, created: number, expires: number | undefined, used: number): UsedToken {
  const times = { created: at(created), expires: expires === undefined ? Time.ZERO : at(expires) }
  return { token: { ...TokenInfo.zero(), id, user: 'dana', ...times }, usedAt: NOW + used }
}

describe('the deadlines that are due', () => {
  it.each<[string, number, number, string | undefined, boolean]>([
    ['a month left', -DAY, 30 * DAY, undefined, false],
    ['a week left', -300 * DAY, 7 * DAY, undefined, true],
    ['no time left', -365 * DAY, -1000, undefined, true],
    ['half of 12 hours left', -6 * HOUR, 6 * HOUR, undefined, false],
    ['one of 12 hours left', -11 * HOUR, HOUR, undefined, true],
    ['a start in the future', HOUR, 365 * DAY, undefined, true],
    ['unreadable files', -DAY, 365 * DAY, 'no such file', true]
  ])('judge a certificate with %s', async (_, from, to, error, isDue) => {
    const all = deadlines()
    all.setCertificate('restapi', { notBefore: NOW + from, notAfter: NOW + to, error })
    expect(await all.due(NOW)).toHaveLength(Number(isDue))
  })

  it.each<[string, UsedToken[], string[]]>([
    ['a nightly job with a week left', [token('a', -90 * DAY, 7 * DAY, -DAY)], ['dana/a']],
    ['a job that is locked out', [token('a', -90 * DAY, -DAY, -HOUR)], ['dana/a']],
    ['a month left', [token('a', -90 * DAY, 30 * DAY, -DAY)], []],
    ['no expiry', [token('a', -90 * DAY, undefined, -DAY)], []],
    ['a token for one hour that was used once', [token('a', -0.9 * HOUR, 0.1 * HOUR, -0.9 * HOUR)], []],
    ['a replaced token', [token('a', -90 * DAY, DAY, -2 * DAY), token('b', -DAY, undefined, -HOUR)], []],
    ['a second job', [token('a', -90 * DAY, DAY, -2 * HOUR), token('b', -DAY, undefined, -HOUR)], ['dana/a']]
  ])('judge the tokens of %s', async (_, tokens, names) => {
    expect((await deadlines(tokens).due(NOW)).map(({ name }) => name)).toEqual(names)
  })

  it.each([
    [0, 100 * DAY, false],
    [26 * 3600, DAY, false],
    [26 * 3600, 2 * DAY, true]
  ])('judge an alias with a maximum age of %d s, and a run %d ms ago', async (maxAge, age, isDue) => {
    const alias = { ...Alias.zero(), name: 'photos', maxAge, lastSuccess: at(-age) }
    expect(await deadlines([], [alias]).due(NOW)).toHaveLength(Number(isDue))
  })

  it('give no grace to an alias that has only incomplete versions, because each run prunes the oldest', async () => {
    const versions = [{ ...AliasVersion.zero(), created: at(-1000), isIncomplete: true }]
    const alias = { ...Alias.zero(), name: 'photos', maxAge: 26 * 3600, versions }
    expect(await deadlines([], [alias]).due(NOW)).toMatchObject([{ error: 'its newest version is incomplete' }])
  })
})
