import type { Pin } from '@ipfs-cluster/api'
import { cborBlock } from '@ipfs-cluster/dag'
import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { openGate, testFreshness, testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { FakeIpfsNode, SyncingConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { PinWriter } from '../../../src/consensus/index.ts'
import type { Unconfirmed } from '../../../src/operations/pin/confirmations.ts'
import { unusedShardsController } from '../../../src/controllers/retention/unused-shards.ts'
import { ChildPins } from '../../../src/operations/pin/sharded/child-pins.ts'
import type { ClusterEvents } from '../../../src/peer/index.ts'
import { convertedPinsOf, withAddLease, withOwnShards } from '../../../src/state/child-pin-metadata.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'

const GRACE_PERIOD = 60_000
/** Milliseconds in which each candidate is checked during its grace period. */
const CHECK = 2500
const ROOT = testCid(1)
const SECOND_ROOT = testCid(2)
const SHARDS = [testCid(11), testCid(12)] as const
const BLOCK = cborBlock({ ...SHARDS })
const CHILD_PINS = [...SHARDS, BLOCK.cid]

let consensus: SyncingConsensus
let childPins: ChildPins
let runtime: TestRuntime
let start: () => void
let isOurs: boolean
let isConfirmed: boolean
/** Pins that a confirmation was requested for. */
let checked: Pin[]

beforeEach(async () => {
  isOurs = true
  isConfirmed = true
  checked = []
  useFakeClock()
  const events = new EventBus<ClusterEvents>()
  const ipfs = new FakeIpfsNode()
  const log = nullLogger.forComponent('cluster')
  await ipfs.putBlocks([BLOCK])
  consensus = new SyncingConsensus()
  consensus.hooks.onPut = (pin) => void events.emit('pin:put', { pin })
  childPins = new ChildPins({
    peerId: PEER,
    consensus,
    writer: new PinWriter(consensus),
    ipfs,
    log,
    hasGoPeers: () => false
  })
  const confirm = async (pin: Pin): Promise<Unconfirmed | undefined> => {
    checked.push(pin)
    return isConfirmed ? undefined : { reason: '0 of 1', state: 'pending', isRefused: false }
  }
  const { state } = consensus
  const coordination = testCoordination(PEER, () => (isOurs ? [] : [OTHER_PEER]), {
    consensus: { leader: OTHER_PEER }
  })
  start = () => {
    runtime = new TestRuntime({ state, events, coordination, freshness: testFreshness({ consensus }) })
    runtime.run(
      unusedShardsController({ removalGate: openGate(), state, childPins, confirmations: { confirm } }, GRACE_PERIOD)
    )
  }
  start()
})

afterEach(async () => {
  await runtime.stop()
  jest.useRealTimers()
})

/** Pins an erasure-coded form with its roots, and returns its cluster DAG. */
function putForm(roots: readonly CID[] = [ROOT]): Pin {
  const { state } = consensus
  state.put(testPin(SHARDS[0], { type: 'shard-pin' }))
  state.put(testPin(SHARDS[1], { type: 'shard-pin', reference: SHARDS[0] }))
  for (const root of roots) state.put(testPin(root, { type: 'meta-pin', reference: BLOCK.cid }))
  return state.put(withOwnShards(testPin(BLOCK.cid, { type: 'clusterdag-pin', reference: ROOT }), roots.length))
}

/** Stores content in replicas, as a conversion does. */
async function convert(root = ROOT): Promise<Pin> {
  await childPins.recordConverted(BLOCK.cid, [root])
  return consensus.state.put(testPin(root))
}

/** Advances the clock, waits for a complete round of checks, and returns the number of pinned child pins. */
async function childPinsAfter(milliseconds: number): Promise<number> {
  await elapse(milliseconds + CHECK)
  return CHILD_PINS.filter((cid) => consensus.state.now(cid) !== undefined).length
}

describe('a replaced form', () => {
  it('is removed after the grace period', async () => {
    putForm()
    const current = await convert()
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    expect(await childPinsAfter(CHECK)).toBe(0)
    expect(consensus.state.now(ROOT)).toEqual(current)
  })

  it('stays until the current form is confirmed', async () => {
    isConfirmed = false
    putForm()
    const current = await convert()
    expect(await childPinsAfter(10 * GRACE_PERIOD)).toBe(3)
    expect(new Set(checked)).toEqual(new Set([current]))
    isConfirmed = true
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(0)
  })

  it('keeps its child pins and loses its mark if a concurrent change restores it', async () => {
    const clusterDag = putForm()
    const rootPin = consensus.state.now(ROOT)!
    await convert()
    consensus.state.put(rootPin)
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    expect(consensus.state.now(BLOCK.cid)).toEqual(clusterDag)
  })

  it('is removed at once when the pin is unpinned', async () => {
    isConfirmed = false
    putForm()
    await convert()
    consensus.state.delete(ROOT)
    expect(await childPinsAfter(0)).toBe(0)
  })

  it('stays while changes are missing, or another peer is responsible', async () => {
    putForm()
    await convert()
    consensus.state.delete(ROOT)
    consensus.progress.missing = 1
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    consensus.progress.missing = 0
    isOurs = false
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    isOurs = true
    expect(await childPinsAfter(0)).toBe(0)
  })

  it('is found by a scan after a restart, with a new grace period', async () => {
    await runtime.stop()
    putForm()
    await convert()
    jest.advanceTimersByTime(10 * GRACE_PERIOD)
    start()
    expect(await childPinsAfter(0)).toBe(3)
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(0)
  })

  it('stays if an add has begun to use it again', async () => {
    putForm()
    await convert()
    consensus.state.put(withAddLease(consensus.state.now(BLOCK.cid)!, OTHER_PEER))
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
  })
})

describe('an unmarked form', () => {
  it('is removed after the grace period if its conversion lost against another form', async () => {
    const clusterDag = putForm()
    const current = consensus.state.put(testPin(ROOT))
    consensus.hooks.onPut(clusterDag)
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    expect(await childPinsAfter(CHECK)).toBe(0)
    expect(checked).toEqual([current])
  })

  it('is removed after the grace period if its conversion lost against an unpin', async () => {
    const clusterDag = putForm()
    consensus.state.delete(ROOT)
    consensus.hooks.onPut(clusterDag)
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    expect(await childPinsAfter(CHECK)).toBe(0)
  })

  it('stays if its pin arrives within the grace period', async () => {
    const clusterDag = putForm()
    consensus.state.delete(ROOT)
    consensus.hooks.onPut(clusterDag)
    await childPinsAfter(0)
    putForm()
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
  })

  it.each<[string, (clusterDag: Pin) => Pin]>([
    ['is being added by this peer', (pin) => childPins.leaseForAdd(pin)],
    ['is being added by another peer', (pin) => withAddLease(pin, OTHER_PEER)],
    ['was added by a Go peer', (pin) => ({ ...pin, metadata: null })],
    ['only has similar metadata of a user', (pin) => ({ ...pin, metadata: { roots: '1', 'ipfs-cluster.roots': '1' } })]
  ])('stays without a pin if it %s', async (_, change) => {
    const clusterDag = consensus.state.put(change(putForm()))
    consensus.state.delete(ROOT)
    consensus.hooks.onPut(clusterDag)
    expect(await childPinsAfter(10 * GRACE_PERIOD)).toBe(3)
  })
})

describe('a form with several roots', () => {
  it('stays when the root that it refers to is unpinned', async () => {
    const clusterDag = putForm([ROOT, SECOND_ROOT])
    consensus.state.delete(ROOT)
    consensus.hooks.onPut(clusterDag)
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
  })

  it('stays until its last root is converted', async () => {
    putForm([ROOT, SECOND_ROOT])
    await convert()
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    expect(convertedPinsOf(consensus.state.now(BLOCK.cid)!)).toEqual([])
    await convert(SECOND_ROOT)
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    expect(await childPinsAfter(CHECK)).toBe(0)
  })

  it('waits for each root that was converted within the grace period', async () => {
    putForm([ROOT, SECOND_ROOT])
    await convert()
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    await convert(SECOND_ROOT)
    expect(await childPinsAfter(GRACE_PERIOD - 2 * CHECK)).toBe(3)
    expect(await childPinsAfter(CHECK)).toBe(0)
    expect(checked.map(({ cid }) => cid)).toEqual([ROOT, SECOND_ROOT])
  })

  it('waits for each converted root after a restart', async () => {
    await runtime.stop()
    putForm([ROOT, SECOND_ROOT])
    await convert()
    await convert(SECOND_ROOT)
    start()
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(0)
    expect(checked.map(({ cid }) => cid)).toEqual([ROOT, SECOND_ROOT])
  })

  it('stays for an unconfirmed root when the last root that uses it is unpinned', async () => {
    isConfirmed = false
    putForm([ROOT, SECOND_ROOT])
    await convert()
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    await childPins.removeWith(consensus.state.now(SECOND_ROOT)!, () => consensus.logUnpin(testPin(SECOND_ROOT)), {})
    await childPins.sweep([consensus.state.now(SHARDS[0])!, consensus.state.now(BLOCK.cid)!], {})
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    isConfirmed = true
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(0)
  })

  it('stays for a converted root when another one is unpinned', async () => {
    isConfirmed = false
    putForm([ROOT, SECOND_ROOT])
    await convert()
    await convert(SECOND_ROOT)
    consensus.state.delete(ROOT)
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(3)
    consensus.state.delete(SECOND_ROOT)
    expect(await childPinsAfter(GRACE_PERIOD)).toBe(0)
  })
})
