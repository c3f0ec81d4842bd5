import { defaultPinOptions, emptyPin, parseCid } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { EventBus, nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Startable } from '@ipfs-cluster/runtime'
import { openGate, testFreshness, testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import * as dagPb from '@ipld/dag-pb'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { Denials } from '../../src/access/denylist/index.ts'
import { Users } from '../../src/access/index.ts'
import { Policies } from '../../src/allocation/policies/index.ts'
import { Records } from '../../src/consensus/records/index.ts'
import { aliasController, aliasLookupController } from '../../src/controllers/aliases.ts'
import { aliasProblem } from '../../src/health/alias-check.ts'
import type { ClusterEvents } from '../../src/members/events.ts'
import type { Holders } from '../../src/content/replicas/index.ts'
import { Aliases, AliasTable, parseAliasName } from '../../src/operations/aliases/index.ts'
import type { Deployment } from '../../src/operations/aliases/index.ts'
import { Placements } from '../../src/operations/pin/placements.ts'
import { PinRequests } from '../../src/operations/requests/index.ts'
import { pinKey } from '../../src/state/codec/index.ts'
import { NO_ACCEPTED } from '../helpers/accepted.ts'

const A = parseCid('bafkqaalb')
const B = parseCid('bafkqaalc')
const SELF = 'QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc' as PeerId
const OTHER = 'QmUZ13osndQ5uL4tPWHXe3iBgBgq9gfewcBMSCAuMBsDJ6' as PeerId
const MINUTE = 60_000
const follow = { path: '/ipns/docs.example', interval: 600 }

const services: Startable[] = []

/** In steps, because a commit of the records takes several turns of the real event loop. */
async function advance(milliseconds: number): Promise<void> {
  for (let i = 0; i < 50; i++) {
    await jest.advanceTimersByTimeAsync(milliseconds / 50)
    await new Promise(setImmediate)
  }
}

beforeEach(() => void jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] }))
afterEach(async () => {
  await stopAll(services.splice(0))
  jest.useRealTimers()
})

/** Real records and requests. The test controls the replicas and the name. */
async function setUp(creator = SELF) {
  const datastore = memoryDatastore()
  const records = new Records({ datastore, logger: nullLogger })
  const events = new EventBus<ClusterEvents>(() => {})
  const getBlock = jest.fn(async (cid: CID): Promise<Uint8Array> => cid.multihash.digest)
  const world = {
    isDurable: true,
    replicated: [A, B],
    writers: [OTHER, SELF],
    resolve: jest.fn(async (): Promise<CID> => A),
    getBlock
  }
  const pinOf = async (cid: CID) => emptyPin(cid)
  const log = nullLogger.forComponent('')
  const policies = new Policies(records, () => new Map())
  const base = {
    records,
    placements: new Placements({ records, policies }, { replicationFactorMin: 1, replicationFactorMax: 1 }),
    denials: new Denials({ records, log }),
    users: new Users(records),
    policies,
    table: new AliasTable(records, events),
    state: { get: pinOf },
    pinning: {
      pinRequested: pinOf,
      tryRequested: async () => {},
      resolve: world.resolve,
      checkWritable: () => {},
      withFactors: <T>(options: T) => options
    }
  }
  const requests = new PinRequests({ ...base, accepted: NO_ACCEPTED })
  const confirm = async ({ cid }: { cid: CID }) =>
    world.replicated.some((each) => each.equals(cid))
      ? undefined
      : { reason: '1 of 2', state: 'pending' as const, isRefused: false }
  const holders = {
    hasAcceptedLoss: () => false,
    replicasOf: () => ({ held: [creator], presumed: [], unknown: [] })
  } as unknown as Holders
  const aliases = new Aliases({
    ...base,
    peerId: creator,
    livePeers: () => world.writers,
    isDurable: () => world.isDurable,
    holdings: { latest: () => holders, refresh: async () => holders },
    holders: { compare: async () => undefined, measure: () => Promise.reject(new Error('no blocks')) },
    content: { open: () => ({ getBlock: (cid) => world.getBlock(cid) }) },
    requests,
    confirmations: { confirm },
    removalGate: openGate()
  })
  services.push(datastore, records, base.table)
  await startAll(services)
  const runtime = new TestRuntime({
    freshness: testFreshness({ records }),
    coordination: testCoordination(SELF, () => world.writers)
  })
  services.push(runtime.run(aliasController({ ...base, aliases }), aliasLookupController({ ...base, aliases })))
  const changes: unknown[] = []
  events.on('alias:changed', ({ cid }) => changes.push(cid))
  const deploy = (cid: CID, settings: Partial<Deployment> = {}, name = 'www', allocations?: PeerId[]) =>
    aliases.deploy(parseAliasName(name), cid, { options: defaultPinOptions(), ...settings }, { allocations })
  const problem = async () => aliasProblem((await base.table.describe())[0]!)
  return { ...base, world, aliases, requests, changes, deploy, problem }
}

/** A directory with a `_redirects` file and a page `i`, inline in its CID. */
function siteWith(rules: string): CID {
  const Hash = CID.createV1(0x55, identity.digest(Buffer.from(rules)))
  const Links = [
    { Name: '_redirects', Hash },
    { Name: 'i', Hash: A }
  ]
  return CID.createV1(dagPb.code, identity.digest(dagPb.encode({ Data: Uint8Array.of(8, 1), Links })))
}

it('prunes for a version whose blocks nobody flushes only after a minute', async () => {
  const { world, deploy, table } = await setUp()
  const first = siteWith('/a /i 200')
  const second = siteWith('/b /i 200')
  world.isDurable = false
  world.replicated = [first, second]
  await deploy(first, { retention: { keep: 1 } })
  await advance(2 * MINUTE)
  await deploy(second)
  await advance(MINUTE / 2)
  expect(table.history('www').current?.cid).toEqual(second)
  expect(table.history('www').versions).toHaveLength(2)
  await advance(2 * MINUTE)
  expect(table.history('www').versions).toHaveLength(1)
})

it('never switches to a site that a gateway cannot serve', async () => {
  const { world, deploy, changes, table } = await setUp()
  const valid = siteWith('/* /i 200')
  const invalid = siteWith('/a /b 301!')
  world.replicated = [valid, invalid]
  await deploy(valid)
  await expect(deploy(invalid, {}, 'www', [SELF])).rejects.toThrow('_redirects: line 1: forced redirects')
  expect(table.history('www').versions).toHaveLength(1)

  // Content that cannot be read is not known to be valid.
  world.getBlock.mockRejectedValue(new Error('unreachable'))
  await deploy(invalid)
  await advance(MINUTE)
  expect(table.history('www').pending).toHaveLength(1)
  world.getBlock.mockImplementation(async (cid) => cid.multihash.digest)
  await advance(MINUTE)
  expect((await table.describe())[0]?.versions[0]).toMatchObject({
    state: 'failed',
    reason: expect.stringContaining('line 1')
  })
  expect(changes).toEqual([valid])
})

it.each([
  ['/* https://a.example/:splat 200', 'not a proxy'],
  ['/* /missing 200', 'does not exist']
])('refuses a site whose routes all depend on the rule %s', async (rules, problem) => {
  const { deploy } = await setUp()
  await expect(deploy(siteWith(rules), {}, 'www', [SELF])).rejects.toThrow(problem)
})

it.each(['/a/* https://a.example 200\n/* /%69?x 200', '/* /:splat.html 200', '/* / 200', '/* /missing 404'])(
  'accepts a site with the rules %j',
  async (rules) => {
    const { world, deploy, changes } = await setUp()
    world.replicated = [siteWith(rules)]
    await deploy(siteWith(rules), {}, 'www', [SELF])
    expect(changes).toEqual(world.replicated)
  }
)

it('explains a version that cannot be read, and prunes it after the next one', async () => {
  const { world, deploy, aliases, table } = await setUp()
  const unreadable = siteWith('/a /b')
  world.replicated = [A, B, unreadable]
  world.getBlock.mockImplementation(async (cid) =>
    cid.equals(unreadable) ? Promise.reject(new Error('unreachable')) : cid.multihash.digest
  )
  await deploy(A)
  await deploy(unreadable)
  expect((await aliases.get(parseAliasName('www'))).versions[0]).toMatchObject({
    state: 'retrying',
    reason: expect.stringContaining('unreachable')
  })
  await deploy(B, { retention: { keep: 1 } })
  await advance(MINUTE)
  expect(table.history('www').versions.map(({ cid }) => cid)).toEqual([B])
})

it.each([SELF, OTHER])('switches only when a version of the peer %s is replicated', async (creator) => {
  const { world, deploy, changes, table, problem } = await setUp(creator)
  world.replicated = [A]
  await deploy(A)
  await deploy(B, { retention: { keep: 1 } })
  await advance(11 * MINUTE)
  expect(changes).toEqual([A])
  expect(await problem()).toMatch(/been pending/)
  world.replicated = [A, B]
  await advance(MINUTE)
  expect(changes).toEqual([A, B])
  expect(table.history('www').versions).toHaveLength(1)
})

it('keeps the current version if a replicated one turns out to exceed the quota', async () => {
  const { users, requests, deploy, changes, problem } = await setUp()
  await users.add('ci', { maxBytes: 10 })
  for (const cid of [A, B]) {
    await deploy(cid, { retention: { keep: 1 } }, 'ci:www')
    await advance(MINUTE)
    await requests.charge(pinKey(cid), 8)
    await advance(MINUTE)
  }
  expect(changes).toEqual([A])
  expect(await problem()).toMatch(/quota exceeded/)
})

it('does not switch to a version while it is denied', async () => {
  const { world, denials, deploy, changes } = await setUp()
  world.replicated = [A]
  await deploy(A)
  await deploy(B, { retention: { keep: 1 } })
  await denials.add(B, undefined)
  world.replicated = [A, B]
  await advance(MINUTE)
  expect(changes).toEqual([A])
  await denials.remove(B)
  await advance(MINUTE)
  expect(changes).toEqual([A, B])
})

it('follows a change within two intervals, but not a single stale response', async () => {
  const { world, deploy, changes } = await setUp()
  await deploy(A, { follow })
  await advance(MINUTE)
  world.resolve.mockResolvedValue(B)
  await advance(20 * MINUTE)
  expect(changes).toEqual([A, B])
  world.resolve.mockResolvedValueOnce(A)
  await advance(60 * MINUTE)
  expect(changes).toEqual([A, B])
})

it('changes nothing during an hour without DNS, and reports the failure while it lasts', async () => {
  const { world, deploy, changes, problem, records } = await setUp()
  await deploy(A, { follow })
  const writes = jest.spyOn(records, 'change')
  world.resolve.mockRejectedValue(new Error('ETIMEOUT'))
  await advance(60 * MINUTE)
  expect(await problem()).toBe('cannot follow /ipns/docs.example: ETIMEOUT')
  expect(writes).toHaveBeenCalledTimes(1)
  world.resolve.mockResolvedValue(A)
  await advance(20 * MINUTE)
  expect(await problem()).toBeUndefined()
  expect(changes).toEqual([A])
})

it('takes over a name from a peer that is down, until a deployment ends the following', async () => {
  const { world, deploy, changes } = await setUp(OTHER)
  await deploy(A, { follow })
  world.resolve.mockResolvedValue(B)
  await advance(30 * MINUTE)
  expect(world.resolve).not.toHaveBeenCalled()
  world.writers = [SELF]
  await advance(20 * MINUTE)
  await deploy(A)
  await advance(30 * MINUTE)
  expect(changes).toEqual([A, B, A])
})

it('orders a version only after the missing records have arrived', async () => {
  jest.useRealTimers()
  const { deploy, records, requests, table } = await setUp()
  await deploy(A)
  const first = table.history('www').current!
  const isComplete = jest.spyOn(records, 'isComplete', 'get').mockReturnValue(false)
  const deployment = deploy(B)
  const alias = { ...first.alias, number: 5, order: { epoch: 5, started: 1 } }
  await requests.put(first.owner, A, () => first, { version: { repeats: undefined, tagFor: () => alias, related: [] } })
  isComplete.mockRestore()
  await deployment
  expect(await table.resolve('www')).toEqual(B)
})

it('serves a removed version while its successor can be among the missing records', async () => {
  const { deploy, records, requests, table } = await setUp()
  await deploy(A)
  const isComplete = jest.spyOn(records, 'isComplete', 'get').mockReturnValue(false)
  await requests.remove(table.history('www').versions)
  await advance(1000)
  expect(await table.resolve('www')).toEqual(A)
  isComplete.mockRestore()
  await advance(1000)
  expect(await table.resolve('www')).toBeUndefined()
})
