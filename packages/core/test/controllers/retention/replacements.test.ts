import { cidToText, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { EventBus } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { MAX_STATE_LAG } from '../../../src/operations/pin/defaults.ts'
import type { ClusterEvents } from '../../../src/peer/index.ts'
import { Replacements } from '../../../src/controllers/retention/replacements.ts'
import { memoryLogger } from '../../../../lib/runtime/test/helpers/memory-logger.ts'
import { until } from '../../../../lib/runtime/test/helpers/until.ts'
import { OTHER_PEER, PEER, testCid, testPin } from '../../tracker/fakes.ts'
import { SyncingConsensus } from '../../peer/fakes.ts'

const [A, B, C] = [testCid(1), testCid(2), testCid(3)]
const [CREATED, LATER] = [new Time(1_700_000_000), new Time(1_700_000_060)]
const UNCONFIRMED = '0 of 1 (peer1: pinning)'

let consensus: SyncingConsensus
let events: EventBus<ClusterEvents>
let datastore: Datastore
let replacements: Replacements
let lines: string[]
/** CIDs that have their minimum of replicas. */
let confirmed: CID[]
/** Runs during each request for a confirmation. */
let onConfirm: () => Promise<void>

function pinOf(cid: CID, fields: Partial<Pin> = {}): Pin {
  const placement = { replicationFactorMin: 1, replicationFactorMax: 2, allocations: [PEER] }
  return testPin(cid, { ...placement, timestamp: CREATED, ...fields })
}

async function start(): Promise<void> {
  const { logger, lines: logged } = memoryLogger()
  lines = logged
  replacements = new Replacements({
    log: logger.forComponent('cluster'),
    consensus,
    events,
    datastore,
    confirmations: {
      confirm: async ({ cid }) => {
        await onConfirm()
        return confirmed.some((each) => each.equals(cid)) ? undefined : { reason: UNCONFIRMED, isRefused: false }
      }
    },
    retire: (cid) => consensus.logUnpin(pinOf(cid)).then(() => false)
  })
  await replacements.start()
}

async function restart(whileDown: () => unknown = () => {}): Promise<void> {
  await replacements.stop()
  await whileDown()
  await start()
}

function isPinned(cid: CID): boolean {
  return consensus.state.now(cid) !== undefined
}

/** Confirms all pins, and waits until no replacement is pending, in memory or on disk. */
async function settle(): Promise<void> {
  confirmed = [A, B, C]
  replacements.beginChecks()
  await until('no replacement is pending', () => replacements.list().length === 0)
  await restart()
  expect(replacements.list()).toEqual([])
}

beforeEach(async () => {
  confirmed = []
  onConfirm = async () => {}
  events = new EventBus()
  consensus = new SyncingConsensus()
  consensus.hooks = {
    onPut: (pin) => void events.emit('pin:put', { pin }),
    onDelete: (cid) => void events.emit('pin:delete', { cid })
  }
  for (const cid of [A, B, C]) consensus.state.put(pinOf(cid))
  datastore = memoryDatastore()
  await datastore.open()
  await start()
  await replacements.add(pinOf(A), B)
})

afterEach(async () => {
  await replacements.stop()
  await datastore.close()
  jest.restoreAllMocks()
})

describe('a replacement', () => {
  it('removes the old pin only when the new one has its replicas', async () => {
    replacements.beginChecks()
    await until('it was checked', () => replacements.list()[0]?.reason !== '')
    expect(replacements.list()).toEqual([{ from: A, to: B, reason: UNCONFIRMED }])
    expect(isPinned(A)).toBe(true)
    await settle()
    expect([A, B].map(isPinned)).toEqual([false, true])
  })

  it('continues after a restart', async () => {
    await restart()
    expect(replacements.list()).toEqual([{ from: A, to: B, reason: '' }])
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('waits while changes are missing', async () => {
    let rounds = 0
    const { progress } = consensus
    consensus.progress = {
      ...progress,
      get missing() {
        return ++rounds
      }
    }
    confirmed = [B]
    replacements.beginChecks()
    await until('a second round has begun', () => rounds > 1)
    expect(isPinned(A)).toBe(true)
    consensus.progress = progress
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('is retried after a failed unpin', async () => {
    const { logUnpin } = consensus
    consensus.logUnpin = () => Promise.reject(new Error('no leader'))
    confirmed = [B]
    replacements.beginChecks()
    await until('the failure is listed', () => replacements.list()[0]?.reason === 'no leader')
    consensus.logUnpin = logUnpin
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('is overridden by a later one for the same pin', async () => {
    await replacements.add(pinOf(A), C)
    await restart()
    expect(replacements.list()).toMatchObject([{ from: A, to: C }])
  })

  it('ends when the old pin is unpinned, so that a later pin stays', async () => {
    await consensus.logUnpin(pinOf(A))
    await consensus.logPin(pinOf(A, { name: 'new' }))
    await settle()
    expect(isPinned(A)).toBe(true)
  })

  it('is ignored if its record is damaged', async () => {
    await restart(() => datastore.put(`/ts/replacing/${cidToText(A)}`, Uint8Array.of(0xff)))
    expect(replacements.list()).toEqual([])
    expect(lines).toEqual([expect.stringContaining('damaged replacement record')])
  })
})

describe('a replacement is canceled', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['a re-pin on this peer', () => replacements.cancel(A)],
    ['a re-pin on another peer', () => consensus.logPin(pinOf(A, { timestamp: LATER }))],
    ['a re-pin in the same second', () => consensus.logPin(pinOf(A))],
    ['a re-pin on other peers', () => consensus.logPin(pinOf(A, { timestamp: LATER, allocations: [OTHER_PEER] }))],
    [
      'a re-pin with more replicas and another name',
      () => consensus.logPin(pinOf(A, { timestamp: LATER, allocations: [PEER, OTHER_PEER], name: 'new' }))
    ],
    ['a re-pin while this peer is down', () => restart(() => consensus.logPin(pinOf(A, { timestamp: LATER })))],
    [
      'an unpin and another pin of the new CID while this peer is down',
      () => restart(() => consensus.logPin(pinOf(B, { timestamp: LATER, name: 'unrelated' })))
    ],
    ['an unpin of the new pin', () => consensus.logUnpin(pinOf(B))],
    [
      'an unpin of the new pin while this peer is down',
      async () => {
        await restart(() => consensus.logUnpin(pinOf(B)))
        const now = performance.now.bind(performance)
        jest.spyOn(performance, 'now').mockImplementation(() => now() + MAX_STATE_LAG)
      }
    ],
    [
      'a re-pin during the request for a confirmation',
      async () => (onConfirm = () => consensus.logPin(pinOf(A, { timestamp: LATER })))
    ]
  ])('by %s', async (_, change) => {
    await change()
    await settle()
    expect(isPinned(A)).toBe(true)
  })
})

describe('a replacement is not canceled', () => {
  it('by a reallocation, also after a restart', async () => {
    await consensus.logPin(pinOf(A, { timestamp: LATER, allocations: [PEER, OTHER_PEER] }))
    await consensus.logPin(pinOf(A, { timestamp: new Time(LATER.seconds + 60), allocations: [OTHER_PEER] }))
    await restart()
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('by a rename', async () => {
    await consensus.logPin(pinOf(A, { name: 'renamed' }))
    await settle()
    expect(isPinned(A)).toBe(false)
  })
})

describe('a chain of replacements', () => {
  beforeEach(async () => {
    await replacements.add(pinOf(B), C)
  })

  it('removes the first pin as soon as the second one has its replicas', async () => {
    confirmed = [B]
    replacements.beginChecks()
    await until('the first pin is removed', () => !isPinned(A))
    expect(replacements.list()).toMatchObject([{ from: B, to: C }])
    await settle()
    expect([A, B, C].map(isPinned)).toEqual([false, false, true])
  })

  it('ends with the last pin even if the second one never gets its replicas', async () => {
    confirmed = [C]
    replacements.beginChecks()
    await until('no replacement is pending', () => replacements.list().length === 0)
    expect([A, B, C].map(isPinned)).toEqual([false, false, true])
  })

  it('keeps the first pin if a user unpins the second one', async () => {
    await consensus.logUnpin(pinOf(B))
    await settle()
    expect([A, B, C].map(isPinned)).toEqual([true, false, true])
  })
})
