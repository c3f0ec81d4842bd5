import { expect, it } from '@jest/globals'
import fc from 'fast-check'
import { chooseRecipients, isKey, RECIPIENT_STATES } from '../../src/trust/index.ts'
import type { RecipientInputs, RecipientState } from '../../src/trust/index.ts'

interface Situation {
  to?: string[]
  drop?: string[]
  owner?: string
  recorded?: Record<string, RecipientState>
  /** The roles of the last authentic version, by key. */
  last?: Record<string, string>
  members?: string[]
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
  ...keys
}: Situation): RecipientInputs {
  const { published = { carol: ['age1carol'], dave: ['age1dave'] }, trusted = {} } = keys
  return {
    typed: { ownKeys: ['age1own'], to, drop, owner },
    recorded: { typed: Object.entries(recorded), userKeys: new Map(Object.entries(trusted)) },
    authenticated: Object.entries(last).map(([key, role]) => ({ key, role })),
    reported: { caller: 'bob', members, userKeys: new Map(Object.entries(published)) }
  }
}

/** Returns the chosen keys (except the user's own key) and the notices, or else the refusal. */
function outcomeOf(situation: Situation): string {
  const choice = chooseRecipients(inputsOf(situation))
  if ('refusal' in choice) return `refused: ${choice.refusal}`
  const keys = choice.recipients.map(({ key }) => key.slice('age1'.length)).filter((key) => key !== 'own')
  return [...keys, ...choice.notices.map(({ type }) => `(${type})`)].join(' ')
}

const OWN = { age1own: 'writer' }
const WITH_OLD = { ...OWN, age1old: 'named' }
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
  ['a key that another machine has dropped', { recorded: { age1old: 'named' }, last: OWN }, 'old (added-again)'],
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
  ['the key of a canceled user', { recorded: { carol: 'canceled', age1carol: 'named' } }, 'refused: canceled-key'],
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
}) as fc.Arbitrary<Required<Omit<Situation, 'owner'>>>

it('adds only typed keys and the trusted keys of typed users, and keeps each typed key, whatever the peer reports', () => {
  const property = fc.property(situations, (situation) => {
    const { to, drop, recorded, trusted } = situation
    const choice = chooseRecipients(inputsOf(situation))
    if ('refusal' in choice) return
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
  fc.assert(property, { numRuns: 3000 })
})

it('names a value of "to" that ends the refusal, and replaces no recipient', () => {
  const situation: Situation = { recorded: { age1mine: 'named' }, last: { ...WITH_OLD, ...WITH_CAROL } }
  const { to } = chooseRecipients(inputsOf(situation)) as unknown as { to: string[] }
  expect(outcomeOf({ ...situation, to })).toBe('carol mine old')
})
