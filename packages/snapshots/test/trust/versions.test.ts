import { expect, it } from '@jest/globals'
import type { Index } from '../../src/format/pages.ts'
import type { Protection } from '../../src/tree/index.ts'
import { acceptVersion, evidenceOf, NO_RECORD, withStates } from '../../src/trust/index.ts'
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
  const defaults = { alias: 'home', isCurrent: true, requiresEncryption: false, allowsUnauthenticated: false }
  return acceptVersion({ typed: { ...defaults, ...typed }, recorded, ...evidenceOf(protection) })
}

const PLAIN: Protection = { type: 'plain' }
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
  ['another key that is remembered', FOREIGN, OPEN, {}, 'accepted other-key'],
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
  expect(overridden).toMatchObject({ isAccepted: true, isOwn: false, doubt })
})

it('remembers the override only for a typed owner, or until the last writer is canceled, and never for plaintext', () => {
  const shared = withStates(RECORD, [['carol', 'writer']])
  const remembers = (protection: Protection, recorded: TrustRecord, alias = 'home'): boolean =>
    verdictOf(protection, recorded, { alias, allowsUnauthenticated: true }).record.acceptsOtherKeys
  expect([remembers(FOREIGN, RECORD, 'bob:home'), remembers(FOREIGN, shared)]).toEqual([true, true])
  expect([remembers(FOREIGN, RECORD), remembers(FOREIGN, withStates(RECORD, [['carol', 'reader']]))]).toEqual([
    false,
    false
  ])
  expect(remembers(PLAIN, shared, 'bob:home')).toBe(false)
  expect(withStates({ ...shared, acceptsOtherKeys: true }, [['carol', 'canceled']]).acceptsOtherKeys).toBe(false)
})

it('takes neither a counter nor a recipient from a version that it has only accepted', () => {
  const forged = snapshot({ history: 'two', counter: 99, recipients: [{ key: 'age1evil', role: 'named' }] }, false)
  expect(verdictOf(forged, OPEN).record).toEqual(OPEN)
  expect(verdictOf(forged, NO_RECORD, { allowsUnauthenticated: true }).record).toEqual({
    ...NO_RECORD,
    isEncrypted: true,
    history: 'two'
  })
})
