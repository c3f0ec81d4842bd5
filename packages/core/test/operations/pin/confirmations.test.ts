import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin, PinInfo } from '@ipfs-cluster/api'
import { FakeIpfsNode, TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { FakeState, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { EventBus } from '@ipfs-cluster/runtime'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { sha256 } from 'multiformats/hashes/sha2'
import { withRemovalLease, removalLease, withConvertedPins } from '../../../src/state/child-pin-metadata.ts'
import { storageTrust, withChosenPeers } from '../../../src/allocation/allocator/index.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import { SettlingReplicas } from '../../../src/members/status/settling-replicas.ts'
import { Confirmations, releaseCheck } from '../../../src/operations/pin/confirmations.ts'
import { cborBlock } from '@ipfs-cluster/dag'
import { pingFrom } from '../../peer/ping.ts'

const REFUSAL = new ClusterError('ERR_NOT_TRUSTED', 'client does not have permissions to this method')

let state: FakeState
let ipfs: FakeIpfsNode
let live: PeerId[]
let asked: PeerId[]
/** Answers by peer. All other peers return `pinned`. */
let answers: Record<PeerId, Partial<PinInfo> | Error>
let confirmations: Confirmations
/** The peers whose blocks nobody flushes. */
let unflushed: PeerId[]
let events: EventBus<ClusterEvents>

beforeEach(() => {
  state = new FakeState()
  ipfs = new FakeIpfsNode()
  live = ['a', 'b', 'c', 'follower']
  asked = []
  answers = {}
  unflushed = []
  events = new EventBus()
  confirmations = new Confirmations({
    accepted: { onStatus() {} },
    settling: new SettlingReplicas({ isDurable: (peer) => !unflushed.includes(peer), events }),
    state,
    ipfs,
    livePeers: () => live,
    volunteers: () => ['volunteer'],
    isTrusted: (peer) => peer !== 'follower',
    isTrustedToStore: storageTrust((peer) => peer !== 'follower'),
    nameOf: (peer) => peer.toUpperCase(),
    member: (peer) => ({
      status: async (cid) => {
        asked.push(peer)
        const answer = answers[peer]
        if (answer instanceof Error) throw answer
        return { cid, status: 'pinned', error: '', ...answer } as PinInfo
      }
    })
  })
})

function allocated(min: number, allocations: PeerId[], cid = testCid(1)): Pin {
  return testPin(cid, { replicationFactorMin: min, replicationFactorMax: allocations.length, allocations })
}

async function reasonOf(pin: Pin): Promise<string | undefined> {
  return (await confirmations.confirm(pin))?.reason
}

describe('a trusted volunteer', () => {
  it('confirms only the pins that are allocated to it by name', async () => {
    live = ['volunteer']
    expect(await reasonOf(testPin(testCid(1)))).toBe('0 of 1 replicas')
    expect(await reasonOf(allocated(1, ['volunteer']))).toBeUndefined()
  })
})

describe('an allocated pin', () => {
  it('counts a shared IPFS node once, and is not released from it', async () => {
    answers = { a: { ipfsPeerId: 'node' }, b: { ipfsPeerId: 'node' } }
    expect(await reasonOf(allocated(2, ['a', 'b']))).toBe('1 of 2 replicas (B: shares its IPFS node with another peer)')
    const release = await confirmations.confirm(allocated(1, ['a', 'c']), { releasingNode: 'node' })
    expect(release?.reason).toMatch('uses the IPFS node of this peer')
  })

  it('is confirmed by its minimum of replicas', async () => {
    const pin = allocated(2, ['a', 'b', 'c'])
    answers.c = { status: 'pinning' }
    expect(await confirmations.confirm(pin)).toBeUndefined()
    answers.b = { status: 'pin_error', error: 'disk full' }
    expect(await confirmations.confirm(pin)).toEqual({
      reason: '1 of 2 replicas (B: disk full; C: pinning)',
      state: 'pending',
      isRefused: false,
      hasError: true
    })
    answers.c = answers.b
    expect(await confirmations.confirm(pin)).toMatchObject({ state: 'failed' })
  })

  it.each(['remote', 'pin_queued', 'pinning', 'unpinned', 'unexpectedly_unpinned', 'sharded'] as const)(
    'is not confirmed by the status %s',
    async (status) => {
      answers.a = { status }
      expect(await reasonOf(allocated(1, ['a']))).toBe(`0 of 1 replicas (A: ${status})`)
    }
  )

  it('is not confirmed by the status of another CID, or by a failed call', async () => {
    answers = { a: { cid: testCid(2) }, b: new Error('stream reset') }
    expect(await confirmations.confirm(allocated(1, ['a', 'b']))).toEqual({
      reason: '0 of 1 replicas (A: returned the status of another CID; B: stream reset)',
      state: 'unknown',
      isRefused: false
    })
  })

  it('is not confirmed by untrusted peers alone', async () => {
    expect(await reasonOf(allocated(2, ['a', 'follower']))).toBeUndefined()
    answers.a = { status: 'pinning' }
    expect(await reasonOf(allocated(1, ['a', 'follower']))).toBe(
      '0 of 1 replicas (A: pinning; FOLLOWER: an untrusted peer counts only beside a trusted one)'
    )
  })

  it('is confirmed by an untrusted peer only if the user has chosen that one', async () => {
    const chosen = (userAllocations: PeerId[]): Pin =>
      withChosenPeers({ ...allocated(1, ['follower']), userAllocations }, (peer) => peer !== 'follower')
    expect(await reasonOf(chosen(['follower']))).toBeUndefined()
    expect(await reasonOf(chosen(['offline']))).toMatch('FOLLOWER: an untrusted peer')
  })

  it('counts a peer once, and needs at least one replica', async () => {
    expect(await reasonOf(allocated(2, ['a', 'a']))).toBe('2 needed, 1 up')
    expect(await reasonOf({ ...allocated(0, []), replicationFactorMax: 1 })).toBe('1 needed, 0 up')
  })

  it('does not call peers that are down, nor any peer if too few are up', async () => {
    live = ['a']
    expect(await reasonOf(allocated(2, ['a', 'b', 'c']))).toBe('2 needed, 1 up (B: down; C: down)')
    expect(asked).toEqual([])
    expect(await reasonOf(allocated(1, ['a', 'b', 'c']))).toBeUndefined()
    expect(asked).toEqual(['a'])
  })

  it('throws the reason of an abort', async () => {
    const reason = new Error('stopped')
    answers.a = reason
    await expect(confirmations.confirm(allocated(1, ['a']), { signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
  })
})

it('confirms a pin for every peer by one replica on a trusted peer', async () => {
  const pin = testPin(testCid(1))
  answers.a = { status: 'pinning' }
  expect(await reasonOf(pin)).toBeUndefined()
  expect(asked).toEqual(['a', 'b'])
  live = ['a', 'follower']
  expect(await reasonOf(pin)).toBe('0 of 1 replicas (A: pinning)')
})

describe('a replica that nobody flushes', () => {
  const pin = allocated(1, ['a'])
  const release = (released = pin): Promise<string | undefined> =>
    releaseCheck(confirmations, undefined)(released, { retainedFor: 0 })
  let now: number

  beforeEach(() => {
    unflushed = ['a']
    now = 0
    jest.spyOn(performance, 'now').mockImplementation(() => now)
  })
  afterEach(() => void jest.restoreAllMocks())

  it('counts at once for a client, and after a minute for a release', async () => {
    expect(await reasonOf(pin)).toBeUndefined()
    expect(await release()).toContain('may not be on disk yet')
    now = 59_000
    expect(await release()).toContain('may not be on disk yet')
    now = 60_000
    expect(await release()).toBeUndefined()
  })

  it('delays no release that durable replicas justify', async () => {
    expect(await release(allocated(1, ['a', 'b']))).toBeUndefined()
  })

  it.each(['is incomplete', 'is unreachable', 'has moved away'])('waits again after it %s', async (event) => {
    await release()
    if (event === 'has moved away') events.emit('pin:put', { pin: allocated(1, ['b']) })
    else {
      answers.a = event === 'is incomplete' ? { status: 'pinning' } : new Error('stream reset')
      await release()
    }
    answers = {}
    now = 60_000
    expect(await release()).toContain('may not be on disk yet')
  })

  it('waits for all shards of a pin at the same time', async () => {
    const shards = Array.from({ length: 30 }, (_, i) => testCid(100 + i))
    const block = cborBlock({ ...shards })
    await ipfs.putBlocks([block])
    state.put({ ...allocated(1, ['a'], block.cid), type: 'clusterdag-pin', reference: pin.cid })
    for (const cid of shards) state.put({ ...allocated(1, ['a'], cid), type: 'shard-pin' })
    const sharded = testPin(pin.cid, { type: 'meta-pin', reference: block.cid })
    expect(await release(sharded)).toContain('may not be on disk yet')
    now = 60_000
    expect(await release(sharded)).toBeUndefined()
  })
})

describe('a sharded pin', () => {
  const shards = [testCid(11), testCid(12)] as const
  const block = cborBlock({ ...shards })
  const sharded = testPin(testCid(1), { type: 'meta-pin', reference: block.cid })
  const clusterDag = testPin(block.cid, { type: 'clusterdag-pin', reference: sharded.cid })
  const putShard = (cid: CID, peer: PeerId): Pin => state.put({ ...allocated(1, [peer], cid), type: 'shard-pin' })

  beforeEach(async () => {
    await ipfs.putBlocks([block])
    state.put(clusterDag)
    putShard(shards[0], 'b')
    putShard(shards[1], 'c')
  })

  it('is confirmed only when all of its shards are', async () => {
    answers.c = { status: 'pinning' }
    expect(await reasonOf(sharded)).toBe(`shard ${cidToText(shards[1])}: 0 of 1 replicas (C: pinning)`)
    answers = {}
    expect(await reasonOf(sharded)).toBeUndefined()
  })

  it('can be confirmed by fewer replicas than the minimum of its shards', async () => {
    state.put({ ...allocated(3, ['b', 'down', 'lost'], shards[0]), type: 'shard-pin' })
    expect(await reasonOf(sharded)).toContain('3 needed, 1 up')
    expect(await confirmations.confirm(sharded, { replicas: 1 })).toBeUndefined()
  })

  it('is not confirmed if a shard is missing from the pinset', async () => {
    state.delete(shards[1])
    expect(await reasonOf(sharded)).toContain('block was not found locally')
    const leaf = cborBlock({})
    const listing = cborBlock({ 0: shards[0], 1: leaf.cid })
    await ipfs.putBlocks([leaf, listing])
    state.put({ ...clusterDag, cid: listing.cid })
    expect(await reasonOf({ ...sharded, reference: listing.cid })).toBe(`shard ${cidToText(leaf.cid)}: not pinned`)
  })

  it('is not confirmed without a replica of its cluster DAG on a trusted peer', async () => {
    for (const shard of shards) {
      state.put({
        ...allocated(1, ['follower'], shard),
        type: 'shard-pin',
        metadata: { 'ipfs-cluster.cid': cidToText(shard), 'ipfs-cluster.chosen': 'follower' }
      })
    }
    live = ['follower']
    expect(await reasonOf(sharded)).toBe('0 of 1 replicas')
  })

  it('is not confirmed if its cluster DAG is unreadable or not pinned', async () => {
    ipfs.blocks.clear()
    expect(await reasonOf(sharded)).toContain('error reading clusterDAG block')
    state.delete(block.cid)
    expect(await reasonOf(sharded)).toBe('its list of shards is not pinned')
  })

  it.each([
    ['replaced', withConvertedPins(clusterDag, [sharded.cid])],
    ['being removed', withRemovalLease(clusterDag, removalLease('a'))]
  ])('is not confirmed by a form that is marked as %s', async (_, marked) => {
    state.put(marked)
    expect(await reasonOf(sharded)).toBe('its shards are marked for removal')
  })

  it('reports the refusal of a peer that holds a shard', async () => {
    answers.b = REFUSAL
    expect(await confirmations.confirm(sharded)).toMatchObject({ isRefused: true })
  })
})

describe('releaseCheck', () => {
  const pin = allocated(1, ['a'])
  const GRACE_PERIOD = 60_000

  it('lets a follower release after the grace period if it is refused', async () => {
    const check = releaseCheck(confirmations, GRACE_PERIOD)
    expect(await check(pin, { retainedFor: 0 })).toBeUndefined()
    answers.a = REFUSAL
    expect(await check(pin, { retainedFor: 0 })).toContain('in 60 s')
    expect(await check(pin, { retainedFor: GRACE_PERIOD - 1 })).toContain('in 1 s')
    expect(await check(pin, { retainedFor: GRACE_PERIOD })).toBeUndefined()
  })

  it('does not let a follower release if the peers are down or lack the content', async () => {
    const check = releaseCheck(confirmations, GRACE_PERIOD)
    answers.a = { status: 'pinning' }
    expect(await check(pin, { retainedFor: 100 * GRACE_PERIOD })).toBe('0 of 1 replicas (A: pinning)')
    live = []
    expect(await check(pin, { retainedFor: 100 * GRACE_PERIOD })).toBe('1 needed, 0 up (A: down)')
  })

  it('never lets another peer release after a refusal', async () => {
    answers.a = REFUSAL
    const check = releaseCheck(confirmations, undefined)
    expect(await check(pin, { retainedFor: 100 * GRACE_PERIOD })).toBe('0 of 1 replicas (A: does not trust this peer)')
  })
})

it('keeps both replicas if two peers each allocate a pin to the other, until they agree', async () => {
  // Both test peers have the ID `PEER`, and address the other one as `OTHER_PEER`.
  const metrics = {
    latest: () => [pingFrom(OTHER_PEER, '{"ipfs_durable":true}')],
    names: () => ['ping'],
    alerts: () => []
  }
  const peers: TestPeer[] = [1, 0].map(
    (other) => new TestPeer({ metrics, network: { member: () => peers[other]!.useCases.local } })
  )
  const [one, two] = peers as [TestPeer, TestPeer]
  const data = Buffer.from('content')
  const cid = CID.createV1(0x55, await sha256.digest(data))
  const here = allocated(1, [PEER], cid)
  const there = allocated(1, [OTHER_PEER], cid)
  const holds = ({ ipfs: node }: TestPeer): boolean => node.held.has(here.cid.toString())
  const retains = async ({ useCases }: TestPeer): Promise<boolean> =>
    (await useCases.local.holdings())?.retained.length === 1
  try {
    for (const peer of peers) {
      await peer.start()
      peer.ipfs.up()
      peer.ipfs.blocks.set(cid.toString(), data)
      await peer.cluster.ready()
      await peer.consensus.logPin(here)
      await until('the peer has pinned it', async () => (await peer.cluster.local.status(here.cid)).status === 'pinned')
    }
    await Promise.all(peers.map(({ consensus }) => consensus.logPin(there)))
    await until('both peers retain it', async () => (await retains(one)) && retains(two))
    for (const { useCases } of peers) expect(await useCases.checkRelease(there, { retainedFor: 0 })).toMatch(/^0 of 1 /)
    expect(peers.map(holds)).toEqual([true, true])

    await two.consensus.logPin(here)
    await until('the first peer has released it', () => !holds(one))
    expect(holds(two)).toBe(true)
  } finally {
    for (const peer of peers) await peer.stop()
  }
})
