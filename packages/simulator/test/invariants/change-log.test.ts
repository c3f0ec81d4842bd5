import { emptyPin } from '@ipfs-cluster/api'
import { rawBlock } from '@ipfs-cluster/dag'
import { CrdtKeys, DEFAULT_NAMESPACE } from '@ipfs-cluster/merkle-crdt'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import type { Machine } from '../../src/cluster/machine.ts'
import { World } from '../../src/cluster/world.ts'
import { ChangeLog, checkPin } from '../../src/invariants/change-log.ts'
import type { Change } from '../../src/invariants/change-log.ts'
import { SCENARIO } from '../../src/scenario/scenario.ts'
import { serviceConfigOf } from '../../src/scenario/service-config.ts'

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

it('allows a re-pin to keep a removed update only if its peer has merged the update, and not the unpin', () => {
  const update = change('update', 1, pin)
  const unpin = change('unpin', 2, pin, update)
  const repin = change('pin', 3, pin)
  const changes = [pin, update, unpin, repin]
  expect(allowedStates(changes)).not.toContain('v1')
  update.appliedOn.add(repin.origin)
  expect(allowedStates(changes)).toContain('v1')
  unpin.appliedOn.add(repin.origin)
  expect(allowedStates(changes)).not.toContain('v1')
})

it.each(['unpin', 'update'] as const)('lets a conversion undo only a concurrent %s', (kind) => {
  const conversion = change('conversion', 1, pin)
  expect(allowedStates([pin, conversion, change(kind, 2, pin)])).toContain('v0')
  expect(allowedStates([pin, conversion, change(kind, 2, pin, conversion)])).not.toContain('v0')
})

it('allows only the result of the last of sequential changes', async () => {
  await fc.assert(
    fc.property(fc.array(fc.constantFrom('pin', 'unpin'), { minLength: 1 }), (kinds) => {
      const changes: Change[] = []
      for (const [time, kind] of kinds.entries()) changes.push(change(kind, time, ...changes))
      expect(allowedStates(changes)).toEqual([kinds.at(-1) === 'pin' ? changes.at(-1)!.name : 'absent'])
    })
  )
})

describe('a removed pin that is back', () => {
  const keys = new CrdtKeys(DEFAULT_NAMESPACE)
  const cid = 'cid'

  /** Acts out a history on two machines without peers. Both machines have applied a pin and its removal. */
  async function isAccepted(consensus: string, history: string): Promise<boolean> {
    const scenario = SCENARIO.parse({ consensus })
    const world = new World(scenario, serviceConfigOf(scenario), {})
    const log = new ChangeLog(world)
    const origin = await world.addMachine()
    const other = await world.addMachine()
    function request(kind: Change['kind'], machine: Machine): Change {
      const made = log.begin(0, kind, machine)
      log.acknowledge(0, made)
      for (const each of [origin, other]) made.appliedOn.add(each)
      return made
    }
    const restore = (hasFailed: boolean): void =>
      world.events.emit('backup:restored', { cid, content: { requests: [] } as never, origin, hasFailed })
    const steps: Record<string, () => unknown> = {
      restore: () => restore(false),
      failedRestore: () => restore(true),
      acceptLoss: () => {
        origin.database.tree.set(`${keys.skipped}lost`, '')
        world.events.emit('loss:accepted', { cid, origin })
      },
      merge: () => other.database.tree.set(keys.processedBlock('head'), ''),
      gap: () => other.database.tree.set(`${keys.missing}ancestor`, ''),
      unpin: () => request('unpin', origin),
      unpinElsewhere: () => request('unpin', other),
      failedUnpin: () => log.fail(0, log.begin(0, 'unpin', origin))
    }
    for (const key of [keys.head('head'), keys.processedBlock('head')]) origin.database.tree.set(key, '')
    log.identify(0, cid)
    const { name } = request('pin', origin)
    for (const step of ['unpin', ...history.split(' ')]) steps[step]!()
    return [...log.check(new Map([[cid, { ...emptyPin(rawBlock(Uint8Array.of(0)).cid), name }]]))].length === 0
  }

  it.each([
    ['raft', 'restore', true],
    ['raft', 'restore unpinElsewhere', false],
    ['raft', 'restore failedUnpin', true],
    ['raft', 'restore unpin restore', true],
    ['raft', 'failedRestore unpin', true],
    ['crdt', 'merge', false],
    ['crdt', 'restore unpin', false],
    ['crdt', 'failedRestore unpin', false],
    ['crdt', 'restore unpinElsewhere', true],
    ['crdt', 'restore merge unpinElsewhere', false],
    ['crdt', 'restore merge gap unpinElsewhere', true],
    ['crdt', 'restore unpinElsewhere merge', true],
    ['crdt', 'acceptLoss', true],
    ['crdt', 'acceptLoss unpin', false]
  ])('with %s, after "%s", is accepted: %s', async (consensus, history, expected) => {
    expect(await isAccepted(consensus, history)).toBe(expected)
  })
})
