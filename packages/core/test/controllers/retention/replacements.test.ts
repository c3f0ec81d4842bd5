import { cidToText, controlKey, controlOf, defaultPinOptions, Time } from '@ipfs-cluster/api'
import type { Pin, PinChanges, PinOptions } from '@ipfs-cluster/api'
import { EventBus } from '@ipfs-cluster/runtime'
import { testCoordination } from '@ipfs-cluster/testing/core/controllers'
import { SyncingConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { reallocated } from '../../../src/controllers/placement/placement-rules.ts'
import type { Coordination } from '../../../src/members/coordination.ts'
import type { Confirmations } from '../../../src/operations/pin/confirmations.ts'
import type { ClusterEvents } from '../../../src/peer/index.ts'
import { pinKey } from '../../../src/state/codec/index.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'
import { replacingPeer } from './replacing-peer.ts'
import type { ReplacingPeer } from './replacing-peer.ts'

const A = testCid(1)
const B = testCid(2)
const C = testCid(3)
const CREATED = new Time(1_700_000_000)
const LATER = new Time(1_700_000_060)
const UNCONFIRMED = '0 of 1 (peer1: pinning)'

let consensus: SyncingConsensus
let events: EventBus<ClusterEvents>
let peer: ReplacingPeer
/** CIDs that have their minimum of replicas. */
let confirmed: CID[]
/** Runs during each request for a confirmation. */
let onConfirm: () => Promise<void>

function pinOf(cid: CID, fields: Partial<Pin> = {}): Pin {
  const placement = { replicationFactorMin: 1, replicationFactorMax: 2, allocations: [PEER] }
  return testPin(cid, { ...placement, timestamp: CREATED, ...fields })
}

function start(coordination?: Coordination): void {
  const confirm: Confirmations['confirm'] = async ({ cid }) => {
    await onConfirm()
    return confirmed.some((each) => each.equals(cid))
      ? undefined
      : { reason: UNCONFIRMED, state: 'pending', isRefused: false }
  }
  peer = replacingPeer(consensus, confirm, events, coordination)
}

const repin = (options: Partial<PinOptions> = {}): Promise<Pin> =>
  peer.pinning.pin(A, { ...defaultPinOptions(), ...options })

async function check(): Promise<void> {
  peer.runtime.run()
  await elapse(60_000)
}

async function restart(whileDown: () => unknown = () => {}): Promise<void> {
  await peer.runtime.stop()
  await whileDown()
  start()
}

function isPinned(cid: CID): boolean {
  return consensus.state.now(cid) !== undefined
}

/** Confirms all pins, and waits until no replacement is pending, in memory or in the pinset. */
async function settle(): Promise<void> {
  confirmed = [A, B, C]
  await check()
  expect(peer.replacements.list()).toEqual([])
  for (const cid of [A, B, C]) expect(controlOf(consensus.state.now(cid)).replacedBy).toBeUndefined()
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
  useFakeClock()
  start()
  await peer.replacements.start(A, B)
})

afterEach(async () => {
  await peer.runtime.stop()
  jest.useRealTimers()
})

describe('a replacement', () => {
  it('removes the old pin only when the new one has its replicas', async () => {
    await check()
    expect(peer.replacements.list()).toEqual([{ from: A, to: B, reason: UNCONFIRMED }])
    expect(isPinned(A)).toBe(true)
    await settle()
    expect([A, B].map(isPinned)).toEqual([false, true])
  })

  it('continues after a restart', async () => {
    await restart()
    await check()
    expect(peer.replacements.list()).toMatchObject([{ from: A, to: B }])
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('waits while changes are missing', async () => {
    consensus.progress.missing = 1
    confirmed = [B]
    await check()
    expect(isPinned(A)).toBe(true)
    consensus.progress.missing = 0
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('is retried after a failed unpin', async () => {
    const { logUnpin } = consensus
    consensus.logUnpin = () => Promise.reject(new Error('no leader'))
    confirmed = [B]
    await check()
    expect(peer.replacements.list()).toMatchObject([{ reason: 'no leader' }])
    consensus.logUnpin = logUnpin
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it('is overridden by a later one for the same pin', async () => {
    await peer.replacements.start(A, C)
    await restart()
    await check()
    expect(peer.replacements.list()).toMatchObject([{ from: A, to: C }])
  })

  it('ends when the old pin is unpinned, so that a later pin stays', async () => {
    await consensus.logUnpin(pinOf(A))
    await consensus.logPin(pinOf(A, { name: 'new' }))
    await settle()
    expect(isPinned(A)).toBe(true)
  })

  it('removes nothing if its state is damaged', async () => {
    const pin = consensus.state.now(A)!
    await consensus.logPin({ ...pin, metadata: { ...pin.metadata, [controlKey('replacedBy')]: cidToText(B) } })
    await settle()
    expect(isPinned(A)).toBe(true)
  })

  it('is finished by another peer, after the coordinator has had its time', async () => {
    start(testCoordination(OTHER_PEER, () => [PEER], { consensus: { leader: PEER } }))
    confirmed = [B]
    peer.runtime.run()
    await elapse(2000)
    expect(isPinned(A)).toBe(true)
    await elapse(60_000)
    expect(isPinned(A)).toBe(false)
  })

  it.each([
    ['refers to itself', A, A],
    ['is part of a cycle', B, A],
    ['leads into a cycle', B, B]
  ])('removes nothing if it %s', async (_, from, to) => {
    await peer.replacements.start(from, to)
    confirmed = [A, B]
    await check()
    expect([A, B].map(isPinned)).toEqual([true, true])
    expect(peer.replacements.list()[0]?.reason).toContain('cycle')
  })
})

describe('a replacement is canceled', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['an identical re-pin', () => repin()],
    ['a re-pin on other peers', () => repin({ userAllocations: [OTHER_PEER] })],
    ['a re-pin with more replicas and another name', () => repin({ replicationFactorMax: 3, name: 'new' })],
    ['a re-pin that keeps the options', () => peer.pinning.change(A, {}, { create: true })],
    ['a re-pin on a Go peer', () => consensus.logPin(pinOf(A, { timestamp: LATER }))],
    ['a re-pin while this peer is down', () => restart(repin)],
    [
      'an unpin and another pin of the new CID',
      () => consensus.logUnpin(pinOf(B)).then(() => consensus.logPin(pinOf(B)))
    ],
    ['an unpin of the new pin', () => consensus.logUnpin(pinOf(B))],
    ['an unpin of the new pin while this peer is down', () => restart(() => consensus.logUnpin(pinOf(B)))],
    ['a re-pin during the request for a confirmation', async () => (onConfirm = async () => void (await repin()))]
  ])('by %s', async (_, change) => {
    await change()
    await settle()
    expect(isPinned(A)).toBe(true)
  })
})

describe('a replacement is not canceled', () => {
  it('by a reallocation, also after a restart', async () => {
    await peer.writer.update(A, 'placement', (pin) => reallocated(pin!, [OTHER_PEER]))
    await restart()
    await settle()
    expect(isPinned(A)).toBe(false)
  })

  it.each<PinChanges>([{ name: 'renamed' }, { metadata: null }, { replicationFactorMax: 3 }])(
    'by the change %j',
    async (changes) => {
      await peer.pinning.change(A, changes)
      await settle()
      expect(isPinned(A)).toBe(false)
    }
  )
})

describe('a chain of replacements', () => {
  beforeEach(async () => {
    await peer.replacements.start(B, C)
  })

  it('removes the first pin as soon as the second one has its replicas', async () => {
    confirmed = [B]
    await check()
    expect(isPinned(A)).toBe(false)
    expect(peer.replacements.list()).toMatchObject([{ from: B, to: C }])
    await settle()
    expect([A, B, C].map(isPinned)).toEqual([false, false, true])
  })

  it('ends with the last pin even if the second one never gets its replicas', async () => {
    confirmed = [C]
    await check()
    expect([A, B, C].map(isPinned)).toEqual([false, false, true])
  })

  it('ends with the last pin if the scan after a restart finds the first one late', async () => {
    await restart()
    const { state } = consensus
    const listLines = state.listLines.bind(state)
    state.listLines = async function* () {
      yield* listLines({ after: pinKey(A) })
      await new Promise((resolve) => setTimeout(resolve, 1000))
      yield* listLines({ limit: 1 })
    }
    confirmed = [C]
    await check()
    // A slow scan pauses on the real clock.
    await until('no replacement is pending', () => elapse(1000).then(() => peer.replacements.list().length === 0))
    expect([A, B, C].map(isPinned)).toEqual([false, false, true])
  })

  it('keeps the first pin if a user unpins the second one', async () => {
    await consensus.logUnpin(pinOf(B))
    await settle()
    expect([A, B, C].map(isPinned)).toEqual([true, false, true])
  })
})
