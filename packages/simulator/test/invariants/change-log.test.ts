import { expect, it } from '@jest/globals'
import fc from 'fast-check'
import type { Machine } from '../../src/cluster/machine.ts'
import { checkPin } from '../../src/invariants/change-log.ts'
import type { Change } from '../../src/invariants/change-log.ts'

/** An acknowledged change that is named after its time, such as `v1`. */
function change(kind: Change['kind'], time: number, ...overrides: Change[]): Change {
  const times = { startedAt: time, acknowledgedAt: time + 0.5, endedAt: time + 0.5 }
  return {
    kind,
    name: `v${time}`,
    origin: {} as Machine,
    ...times,
    overrides: new Set(overrides),
    appliedOn: new Set()
  }
}

function failed({ endedAt: _endedAt, ...original }: Change): Change {
  return { ...original, acknowledgedAt: undefined }
}

/** Returns the final states that pass the check. */
function allowedStates(changes: Change[]): string[] {
  const names = changes.filter(({ kind }) => kind !== 'unpin').map(({ name }) => name)
  return [...names, 'foreign', undefined].flatMap((name) => (checkPin(changes, name) ? [] : (name ?? 'absent')))
}

const pin = change('pin', 0)

it.each([
  ['a failed pin', ['v0', 'absent'], [failed(pin)]],
  ['a failed unpin', ['v0', 'absent'], [pin, failed(change('unpin', 1, pin))]],
  ['a failed update', ['v0', 'v1'], [pin, failed(change('update', 1, pin))]],
  ['concurrent updates', ['v1', 'v2'], [pin, change('update', 1, pin), change('update', 2, pin)]],
  ['an unpin and a concurrent pin', ['v1', 'absent'], [pin, change('pin', 1, pin), change('unpin', 2, pin)]],
  ['an unpin and a concurrent update', ['absent'], [pin, change('update', 1, pin), change('unpin', 2, pin)]],
  [
    'a failed unpin and a concurrent update',
    ['v1', 'absent'],
    [pin, change('update', 1, pin), failed(change('unpin', 2, pin))]
  ],
  [
    'a lost unpin and a concurrent update',
    ['v0', 'v1', 'absent'],
    [pin, change('update', 1, pin), { ...failed(change('unpin', 2, pin)), isLost: true }]
  ],
  ['a conversion', ['v0', 'v1'], [pin, change('conversion', 1, pin)]]
])('after %s, allows %j', (_, expected, changes) => {
  expect(allowedStates(changes)).toEqual(expected)
})

it('allows an unpin to defeat a concurrent update, even if another pin request survives', () => {
  const rival = change('pin', 1)
  const update = change('update', 2, pin, rival)
  expect(allowedStates([pin, rival, update, change('unpin', 3, pin)])).toContain('v1')
  expect(allowedStates([pin, rival, update, change('unpin', 3)])).not.toContain('v1')
  expect(allowedStates([pin, rival, update, failed(change('unpin', 3, pin, rival))])).not.toContain('v1')
  const repin = change('pin', 1, pin)
  expect(allowedStates([pin, repin, change('update', 2, pin, repin), change('unpin', 3, pin)])).not.toContain('v1')
})

it.each(['unpin', 'update'] as const)('lets a conversion undo only a concurrent %s', (kind) => {
  const conversion = change('conversion', 1, pin)
  expect(allowedStates([pin, conversion, change(kind, 2, pin)])).toContain('v0')
  expect(allowedStates([pin, conversion, change(kind, 2, pin, conversion)])).not.toContain('v0')
})

it('allows only the result of the last of sequential changes', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom('pin', 'unpin'), { minLength: 1 }), (kinds) => {
      const changes: Change[] = []
      for (const [time, kind] of kinds.entries()) changes.push(change(kind, time, ...changes))
      expect(allowedStates(changes)).toEqual([kinds.at(-1) === 'pin' ? changes.at(-1)!.name : 'absent'])
    })
  )
})
