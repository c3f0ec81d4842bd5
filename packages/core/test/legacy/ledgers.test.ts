import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/peers'
import { expect, it } from '@jest/globals'
import { migrateLedgers } from '../../src/legacy/ledgers.ts'
import { SchedulingStates } from '../../src/members/scheduling-states.ts'
import { Facts } from '../../src/members/trust/facts.ts'
import { killedAfter } from './interrupted.ts'

const log = nullLogger.forComponent('cluster')
const MEMBER = { id: OTHER_PEER, peername: 'other', lastSeen: 1000 }

async function stored(entries: Record<string, unknown>): Promise<Datastore> {
  const datastore = scratchDatastore()
  await datastore.open()
  for (const [key, value] of Object.entries(entries)) await datastore.put(key, Buffer.from(JSON.stringify(value)))
  return datastore
}

async function start(datastore: Datastore): Promise<SchedulingStates> {
  const facts = new Facts(
    {
      log,
      peerId: PEER,
      datastore,
      consensus: { isTrusted: () => true },
      remembers: () => true,
      connections: undefined
    },
    { trustedPeers: [], interval: 1000, isFollower: false }
  )
  await facts.start()
  await migrateLedgers({ log, datastore, facts })
  return new SchedulingStates(facts)
}

async function membersOf(datastore: Datastore): Promise<unknown> {
  return JSON.parse(String(Buffer.from((await datastore.get('/ts/members/all')) ?? [])))
}

it.each([0, 1, 2, 3, 4, 5])('keeps all states and members if it is killed after %d writes', async (writes) => {
  const datastore = await stored({
    [`/ts/marks/${PEER}`]: { peer: PEER, kind: 'cordon', at: 1000, until: 0, toMinimum: false },
    [`/ts/scheduling/${OTHER_PEER}`]: { peer: OTHER_PEER, kind: 'drain', at: 2000, until: 0, toMinimum: true, pins: 7 },
    '/ts/scheduling/malformed': 'text',
    '/ts/members': [MEMBER]
  })
  await start(killedAfter(writes, datastore))
  const states = await start(datastore)
  expect(states.get(PEER)).toMatchObject({ kind: 'cordon', at: 1000 })
  expect(states.get(OTHER_PEER)).toMatchObject({ kind: 'drain', toMinimum: true, pins: 7 })
  expect(await membersOf(datastore)).toEqual([MEMBER])
  expect((await Array.fromAsync(datastore.keys({ prefix: '/ts/' }))).flat()).toEqual([
    '/ts/members/all',
    '/ts/members/facts'
  ])
})

it('does not bring back a state that was canceled later', async () => {
  const datastore = await stored({})
  await (await start(datastore)).set({ peer: PEER, kind: 'none', until: 0, toMinimum: false })
  await datastore.put(`/ts/scheduling/${PEER}`, Buffer.from(JSON.stringify({ kind: 'drain', at: 1000, until: 0 })))
  expect((await start(datastore)).kindOf(PEER)).toBe('none')
})

it('keeps the role of a member, and prefers the later list', async () => {
  const datastore = await stored({ '/ts/members': [], '/ts/members/all': [{ ...MEMBER, role: 'follower' }] })
  await start(datastore)
  expect(await membersOf(datastore)).toEqual([{ ...MEMBER, declaration: { role: 'follower' } }])
})
