import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { SnapshotError } from '../../src/errors.ts'
import { chooseRecipients, isKey, NO_RECORD, RECIPIENT_STATES, withIndex, withStates } from '../../src/trust/index.ts'
import type { RecipientInputs, RecipientState } from '../../src/trust/index.ts'

interface Situation {
  to?: string[]
  drop?: string[]
  owner?: string
  recorded?: Record<string, RecipientState>
  /** The roles of the last authentic version, by key. */
  last?: Record<string, string>
  /** The names that another machine has left out of that version. */
  omitted?: string[]
  members?: string[]
  writers?: string[]
  published?: Record<string, string[]>
  trusted?: Record<string, string[]>
}

function inputsOf({
  to = [],
  drop = [],
  owner,
  recorded = {},
  last = {},
  members = [],
  writers = [],
  omitted = [],
  ...keys
}: Situation): RecipientInputs {
  const { published = { carol: ['age1carol'], dave: ['age1dave'] }, trusted = {} } = keys
  return {
    typed: { ownKeys: ['age1own'], to, drop, alias: owner === undefined ? 'home' : `${owner}:home` },
    recorded: { typed: Object.entries(recorded), omitted, userKeys: new Map(Object.entries(trusted)) },
    authenticated: Object.entries(last).map(([key, role]) => ({ key, role })),
    reported: { caller: 'bob', shares: { readers: members, writers }, userKeys: new Map(Object.entries(published)) }
  }
}

function choose(situation: Situation): ReturnType<typeof chooseRecipients> | SnapshotError {
  try {
    return chooseRecipients(inputsOf(situation))
  } catch (error) {
    if (error instanceof SnapshotError) return error
    throw error
  }
}

/** A short name for each refusal and warning, by a part of its text. */
const KINDS = {
  'is also encrypted for': 'not-typed',
  'last version is not encrypted for': 'revived',
  'cannot drop': 'contradiction',
  'no longer shared': 'share-ended',
  'reports no share': 'share-ended',
  'have changed': 'changed-keys',
  'does not know the key': 'unknown-owner',
  'no longer encrypted': 'dropped',
  'has no effect': 'not-a-recipient',
  'reports a share': 'unconfirmed',
  'no valid public key': 'no-keys'
}

const kindOf = (text: string): string => Object.entries(KINDS).find(([part]) => text.includes(part))?.[1] ?? text

/** Returns the chosen keys (except the user's own key) and the warnings, or else the refusal. */
function outcomeOf(situation: Situation): string {
  const choice = choose(situation)
  if (choice instanceof SnapshotError) return `refused: ${kindOf(choice.message)}`
  const keys = choice.recipients.map(({ key }) => key.slice('age1'.length)).filter((key) => key !== 'own')
  return [...keys, ...choice.warnings.map(({ text }) => `(${kindOf(text)})`)].join(' ')
}

const OWN = { age1own: 'writer' }
const WITH_OLD = { ...OWN, age1old: 'named' }
const OMITTED: Situation = { recorded: { age1old: 'named' }, omitted: ['age1old'], last: OWN }
const WITH_CAROL = { ...OWN, age1carol: 'user:carol' }

it.each<[string, Situation, string]>([
  [
    'a key that the peer also lists as a user',
    { to: ['age1a'], members: ['age1a'], published: { age1a: ['age1evil'] } },
    'a'
  ],
  ['a key that was typed earlier', { recorded: { age1old: 'named' }, last: WITH_OLD }, 'old'],
  ['another key', { to: ['age1new'], recorded: { age1old: 'named' }, last: WITH_OLD }, 'new (dropped)'],
  ['a user beside a key', { to: ['carol'], recorded: { age1old: 'named' } }, 'carol old'],
  [
    'another user, whatever the peer lists',
    { to: ['dave'], recorded: { carol: 'member' }, members: ['carol'] },
    'dave (unconfirmed)'
  ],
  ['a key that only the last version has', { last: WITH_OLD }, 'refused: not-typed'],
  ['that key beside another typed one', { to: ['age1new'], last: WITH_OLD }, 'refused: not-typed'],
  ['a user that only the last version has', { last: WITH_CAROL, members: ['carol'] }, 'refused: not-typed'],
  ['a drop', { drop: ['age1old'], last: WITH_OLD }, '(dropped)'],
  ['a mistyped drop', { drop: ['carl'], last: OWN }, '(not-a-recipient)'],
  ['a drop of the own key', { drop: ['age1own'] }, 'refused: contradiction'],
  ['a rollback to a dropped key', { recorded: { age1old: 'dropped' }, last: WITH_OLD }, '(dropped)'],
  ['a key that another machine has dropped', { ...OMITTED }, 'refused: revived'],
  ['that key, typed again', { ...OMITTED, to: ['age1old'] }, 'old'],
  ['that key, dropped here too', { ...OMITTED, drop: ['age1old'] }, ''],
  [
    'a user that another machine has dropped',
    { recorded: { carol: 'reader' }, members: ['carol'], omitted: ['carol'], last: OWN },
    'refused: revived'
  ],
  ['a writer, who has the key file', { writers: ['carol'] }, ''],
  ['an owner who shares the key file', { owner: 'carol', trusted: { carol: ['age1carol'] }, last: OWN }, ''],
  ['a new key file', { last: { age1stolen: 'writer' } }, '(dropped)'],
  [
    'a new key file without the recovery key',
    { last: { age1stolen: 'writer', age1old: 'named' } },
    'refused: not-typed'
  ],
  ['a key file that lacks one of its keys', { last: { ...OWN, age1second: 'writer' } }, 'refused: not-typed'],
  ['a share that only the peer reports', { members: ['carol'] }, '(unconfirmed)'],
  ['a share that the peer hides', { recorded: { carol: 'reader' }, last: WITH_CAROL }, '(share-ended)'],
  ['keys that the peer hides', { recorded: { carol: 'named' }, published: {} }, '(no-keys)'],
  [
    'a job that names a canceled user',
    { to: ['carol'], recorded: { carol: 'canceled' }, members: ['carol'] },
    'refused: share-ended'
  ],
  [
    'a job whose share another machine has canceled',
    { to: ['carol'], recorded: { carol: 'member' } },
    'refused: share-ended'
  ],
  ['the key of a canceled user', { recorded: { carol: 'canceled', age1carol: 'named' } }, 'refused: share-ended'],
  ['a changed key of a user', { to: ['carol'], trusted: { carol: ['age1real'] } }, 'refused: changed-keys'],
  [
    'a first use that differs from the last version',
    { to: ['carol'], last: { ...OWN, age1real: 'user:carol' } },
    'refused: changed-keys'
  ],
  ['a first use of a dropped key', { to: ['carol'], recorded: { age1carol: 'dropped' } }, 'refused: changed-keys'],
  ['an owner without a trusted key', { owner: 'carol' }, 'refused: unknown-owner'],
  ['an owner with a trusted key', { owner: 'carol', trusted: { carol: ['age1carol'] } }, 'carol']
])('decides on %s', (_, situation, outcome) => {
  expect(outcomeOf(situation)).toBe(outcome)
})

const KEYS = ['age1a', 'age1b', 'age1c']
const USERS = ['carol', 'dave']
const names = fc.subarray([...KEYS, ...USERS])
const keysByUser = fc.dictionary(
  fc.constantFrom(...USERS, ...KEYS),
  fc.subarray([...KEYS, 'age1evil'], { minLength: 1 })
)
const situations = fc.record({
  to: names,
  drop: fc.oneof(fc.constant([]), names),
  recorded: fc
    .dictionary(fc.constantFrom(...KEYS, ...USERS), fc.constantFrom(...RECIPIENT_STATES))
    .map((states) =>
      Object.fromEntries(
        Object.entries(states).filter(([name, state]) => !isKey(name) || state === 'named' || state === 'dropped')
      )
    ),
  last: fc.dictionary(fc.constantFrom(...KEYS, 'age1evil'), fc.constantFrom('named', 'writer', 'user:carol')),
  members: names,
  published: keysByUser,
  trusted: keysByUser
}) as fc.Arbitrary<Required<Omit<Situation, 'owner' | 'omitted' | 'writers'>>>

it('adds only typed keys and the trusted keys of typed users, and keeps each typed key, whatever the peer reports', async () => {
  const property = fc.property(situations, (situation) => {
    const { to, drop, recorded, trusted } = situation
    const choice = choose(situation)
    if (choice instanceof SnapshotError) return
    const earlier = Object.keys(recorded).filter((name) => !['dropped', 'canceled'].includes(recorded[name]!))
    const typed = [...to, ...earlier].filter((name) => !drop.includes(name))
    const typedKeys = to.some(isKey) ? to.filter(isKey) : typed.filter(isKey)
    const ofUsers = typed
      .filter((name) => !isKey(name))
      .flatMap((user) => trusted[user] ?? choice.firstUses.get(user) ?? [])
    const keys = choice.recipients.map(({ key }) => key)
    expect(keys).toEqual(expect.arrayContaining(['age1own', ...typedKeys]))
    expect(['age1own', ...typedKeys, ...ofUsers]).toEqual(expect.arrayContaining(keys))
  })
  await fc.assert(property, { numRuns: 3000 })
})

it('names a value of "to" that ends the refusal, and replaces no recipient', () => {
  const situation: Situation = { recorded: { age1mine: 'named' }, last: { ...WITH_OLD, ...WITH_CAROL } }
  const to = [...(choose(situation) as SnapshotError).remedies[0]!.add!.recipients!]
  expect(outcomeOf({ ...situation, to })).toBe('carol mine old')
})

it('records a name that a version of another machine lacks, until it is typed again or a later version has it', () => {
  const shared = withStates(NO_RECORD, [['carol', 'reader']])
  const without = { history: 'one', counter: 1, recipients: [] }
  const record = withIndex(shared, without, 'read')
  const later = { ...without, counter: 2, recipients: [{ key: 'age1carol', role: 'user:carol' }] }
  expect(record.omitted).toEqual(['carol'])
  for (const each of [
    withIndex(shared, without, 'written'),
    withStates(record, [['carol', 'reader']]),
    withIndex(record, later, 'read')
  ])
    expect(each.omitted).toEqual([])
})
