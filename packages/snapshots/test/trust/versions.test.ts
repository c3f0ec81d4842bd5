import { expect, it } from '@jest/globals'
import type { Index } from '../../src/format/pages.ts'
import type { Protection } from '../../src/tree/index.ts'
import { acceptVersion, evidenceOf, NO_RECORD, withIndex } from '../../src/trust/index.ts'
import type { TrustRecord, Verdict, VersionInputs } from '../../src/trust/index.ts'

const RECORD: TrustRecord = { ...NO_RECORD, isEncrypted: true, history: 'one', counter: 5 }
const OPEN: TrustRecord = { ...RECORD, acceptsOtherKeys: true }

function snapshot(index: Partial<Index> = {}, isAuthentic = true): Protection {
  const header = { alias: 'home', owner: 'bob', history: 'one', counter: 6, recipients: [] }
  return { type: 'snapshot', index: { ...header, ...index } as Index, isAuthentic }
}

function verdictOf(
  protection: Protection,
  recorded: TrustRecord,
  typed: Partial<VersionInputs['typed']> = {}
): Verdict {
  const defaults = {
    alias: 'home',
    isOfOtherUser: false,
    isCurrent: true,
    requiresEncryption: false,
    allowsUnauthenticated: false
  }
  return acceptVersion({ typed: { ...defaults, ...typed }, recorded, ...evidenceOf(protection) })
}

const PLAIN: Protection = { type: 'plain' }
const THEIRS = { alias: 'bob:home', isOfOtherUser: true }
const FOREIGN = snapshot({}, false)

it.each<[string, Protection, TrustRecord, Partial<VersionInputs['typed']>, string]>([
  ['the next version', snapshot(), RECORD, {}, 'accepted'],
  ['an older version', snapshot({ counter: 4 }), RECORD, {}, 'accepted older'],
  ['the other form of the name', snapshot({ alias: 'bob:home' }), RECORD, {}, 'accepted'],
  ['the typed owner', snapshot(), NO_RECORD, { alias: 'bob:home' }, 'accepted'],
  ['another owner', snapshot({ owner: 'carol' }), NO_RECORD, { alias: 'bob:home' }, 'refused other-alias'],
  ['another alias', snapshot({ alias: 'work' }), OPEN, {}, 'refused other-alias'],
  ['another history', snapshot({ history: 'two' }), OPEN, {}, 'refused other-history'],
  [
    'an earlier version of another history',
    snapshot({ history: 'two' }),
    RECORD,
    { isCurrent: false },
    'accepted other-history'
  ],
  ['another key', FOREIGN, NO_RECORD, {}, 'refused other-key'],
  ['another key in an earlier version', FOREIGN, RECORD, { isCurrent: false }, 'refused other-key'],
  ['another key that is remembered', FOREIGN, OPEN, THEIRS, 'accepted other-key'],
  ['another key in an alias of the user', FOREIGN, OPEN, {}, 'refused other-key'],
  ['a lost index', { type: 'snapshot', index: undefined, isAuthentic: false }, OPEN, {}, 'refused no-index'],
  ['an age file', { type: 'age-file' }, NO_RECORD, {}, 'refused age-file'],
  ['plaintext without a record', PLAIN, NO_RECORD, {}, 'accepted'],
  ['plaintext that the user has ruled out', PLAIN, NO_RECORD, { requiresEncryption: true }, 'refused plaintext'],
  ['plaintext with a record', PLAIN, OPEN, { isCurrent: false }, 'refused plaintext']
])('decides on %s', (_, protection, recorded, typed, outcome) => {
  const { isAccepted, doubt = '', record } = verdictOf(protection, recorded, typed)
  expect(`${isAccepted ? 'accepted' : 'refused'} ${doubt}`.trim()).toBe(outcome)
  if (isAccepted) return
  expect(record).toBe(recorded)
  const overridden = verdictOf(protection, recorded, { ...typed, allowsUnauthenticated: true })
  const canOverride = ['other-key', 'other-history', 'plaintext'].includes(doubt)
  expect(overridden).toMatchObject({ isAccepted: canOverride, isOwn: false, doubt })
})

it('remembers the override only for the alias of another user, until a key of the reader writes it', () => {
  const remembers = (protection: Protection, typed: Partial<VersionInputs['typed']>): boolean =>
    verdictOf(protection, RECORD, { ...typed, allowsUnauthenticated: true }).record.acceptsOtherKeys
  expect(remembers(FOREIGN, THEIRS)).toBe(true)
  expect([remembers(FOREIGN, {}), remembers(FOREIGN, { alias: 'bob:home' }), remembers(PLAIN, THEIRS)]).toEqual([
    false,
    false,
    false
  ])
  expect(withIndex(OPEN, { history: 'one', counter: 6, recipients: [] }, 'read').acceptsOtherKeys).toBe(false)
})

it('takes neither a counter nor a recipient from a version that it has only accepted', () => {
  const forged = snapshot({ history: 'two', counter: 99, recipients: [{ key: 'age1evil', role: 'named' }] }, false)
  expect(verdictOf(forged, OPEN, THEIRS).record).toEqual(OPEN)
  expect(verdictOf(forged, NO_RECORD, { allowsUnauthenticated: true }).record).toEqual({
    ...NO_RECORD,
    isEncrypted: true,
    history: 'two'
  })
})
