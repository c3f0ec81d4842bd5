import { TestPeer } from '@ipfs-cluster/testing/core/peer/fakes'
import { collect, IPFS_ID, OTHER_PEER, PEER, testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { defaultPinOptions, Id, joinRepoGc, Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PinOptions, PinResult, TrackerStatus } from '@ipfs-cluster/api'
import * as dagCbor from '@ipld/dag-cbor'
import type { CID } from 'multiformats/cid'
import { removalOf } from '../../src/state/child-pin-metadata.ts'
import { cborBlock } from '@ipfs-cluster/dag'

const DOWN = 'Post "http://127.0.0.1:5001/api/v0/pin/ls": dial tcp 127.0.0.1:5001: connect: connection refused'
const FOLLOWER = 'this peer is configured to be in follower mode. Write operations are disabled'

let peer: TestPeer

beforeEach(async () => {
  peer = await new TestPeer().start()
  peer.ipfs.up()
  await peer.cluster.ready()
  await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
})

afterEach(async () => {
  await peer.stop()
})

function pinOptions(fields: Partial<PinOptions> = {}): PinOptions {
  return { ...defaultPinOptions(), ...fields }
}

async function statusBecomes(cid: CID, status: TrackerStatus): Promise<void> {
  await until(`it is ${status}`, async () => (await peer.cluster.status(cid)).peerMap[PEER]?.status === status)
}

describe('pin', () => {
  it('stores a pin for all peers without allocations', async () => {
    const pin = await peer.cluster.pin(testCid(1), pinOptions({ name: 'one', metadata: {} }))
    expect(pin).toMatchObject({
      replicationFactorMin: -1,
      replicationFactorMax: -1,
      name: 'one',
      mode: 'recursive',
      maxDepth: -1,
      type: 'pin',
      allocations: [],
      userAllocations: null,
      metadata: {},
      origins: null,
      reference: null
    })
    expect(pin.timestamp.nanoseconds).not.toBe(0)
    await statusBecomes(testCid(1), 'pinned')
    expect(await peer.cluster.pinGet(testCid(1))).toMatchObject({ metadata: null, origins: [], allocations: [] })
  })

  it('allocates a pin with replication factors', async () => {
    const options = pinOptions({ replicationFactorMin: 1, replicationFactorMax: 3, userAllocations: [PEER] })
    expect(await peer.cluster.pin(testCid(1), options)).toMatchObject({ allocations: [PEER], userAllocations: [PEER] })
  })

  it('uses the configured default for each replication factor', async () => {
    await peer.stop()
    peer = await new TestPeer({ init: { replicationFactorMin: 1, replicationFactorMax: 2 } }).start()
    await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
    expect(await peer.cluster.pin(testCid(1), pinOptions())).toMatchObject({
      replicationFactorMin: 1,
      replicationFactorMax: 2
    })
    const options = pinOptions({ replicationFactorMax: 1 })
    expect(await peer.cluster.pin(testCid(2), options)).toMatchObject({
      replicationFactorMin: 1,
      replicationFactorMax: 1
    })
  })

  it('supports direct pins', async () => {
    expect(await peer.cluster.pin(testCid(1), pinOptions({ mode: 'direct' }))).toMatchObject({
      mode: 'direct',
      maxDepth: 0
    })
    await statusBecomes(testCid(1), 'pinned')
    expect(peer.ipfs.held.get(testCid(1).toString())).toBe('direct')
  })

  it.each<[string, Partial<PinOptions>]>([
    ['cluster.replication_factor_min is larger than max', { replicationFactorMin: 3, replicationFactorMax: 2 }],
    ['cluster.replication_factor_min is larger than max', { replicationFactorMin: 2 }],
    ['cluster.replication_factor_min is wrong', { replicationFactorMin: -2, replicationFactorMax: 2 }],
    ['cluster.replication_factor_min is wrong', { replicationFactorMin: -3, replicationFactorMax: -2 }],
    [
      'cluster.replication_factor_min and max must be -1 when one of them is',
      { replicationFactorMin: -1, replicationFactorMax: 2 }
    ],
    [
      'not enough peers to allocate CID. Needed at least: 2. Wanted at most: 3. Available candidates: 1. See logs for more info.',
      { replicationFactorMin: 2, replicationFactorMax: 3 }
    ],
    ['pin.ExpireAt set before current time', { expireAt: new Time(978307200) }],
    ['pin is not part of the pinset', { pinUpdate: testCid(99) }]
  ])('throws "%s"', async (message, options) => {
    await expect(peer.cluster.pin(testCid(1), pinOptions(options))).rejects.toThrow(message)
    expect(await peer.cluster.state.count()).toBe(0)
  })

  it('replaces the options of an existing pin, and keeps valid allocations', async () => {
    const once = pinOptions({ replicationFactorMin: 1, replicationFactorMax: 1 })
    await peer.cluster.pin(testCid(1), once)
    expect((await peer.cluster.pin(testCid(1), { ...once, name: 'again' })).allocations).toEqual([PEER])
    expect((await peer.cluster.pinGet(testCid(1))).name).toBe('again')
  })

  it('does not change a recursive pin to a direct one, or the type of a pin', async () => {
    await peer.cluster.pin(testCid(1), pinOptions())
    await expect(peer.cluster.pin(testCid(1), pinOptions({ mode: 'direct' }))).rejects.toThrow(
      'cannot repin a CID which is already pinned in recursive mode (new pin is pinned as direct). Unpin it first.'
    )
    peer.consensus.state.put(testPin(testCid(2), { type: 'shard-pin', maxDepth: 1 }))
    await expect(peer.cluster.pin(testCid(2), pinOptions())).rejects.toThrow(
      'cannot repin CID with different tracking method, clear state with pin rm to proceed. New: pin. Was: shard-pin'
    )
    await peer.cluster.pin(testCid(3), pinOptions({ mode: 'direct' }))
    expect(await peer.cluster.pin(testCid(3), pinOptions())).toMatchObject({ mode: 'recursive' })
  })

  it('copies the options of the pin that it updates, except for name and expiry', async () => {
    const old = pinOptions({ replicationFactorMin: 1, replicationFactorMax: 1, name: 'old', metadata: { a: '1' } })
    await peer.cluster.pin(testCid(1), old)
    const expireAt = new Time(4070908800)
    const update = pinOptions({
      pinUpdate: testCid(1),
      name: 'new',
      expireAt,
      metadata: { z: '1' },
      replicationFactorMax: 7
    })
    expect(await peer.cluster.pin(testCid(2), update)).toMatchObject({
      replicationFactorMin: 1,
      replicationFactorMax: 1,
      name: 'new',
      metadata: { a: '1' },
      expireAt,
      allocations: [PEER]
    })
    expect((await peer.cluster.pinGet(testCid(2))).pinUpdate?.toString()).toBe(testCid(1).toString())
    const past = pinOptions({ pinUpdate: testCid(1), expireAt: new Time(1) })
    expect(await peer.cluster.pin(testCid(3), past)).toMatchObject({ name: 'old', expireAt: Time.ZERO })
    expect(await peer.cluster.pin(testCid(4), pinOptions({ pinUpdate: testCid(4) }))).toMatchObject({ type: 'pin' })
    peer.consensus.state.put(testPin(testCid(5), { type: 'meta-pin', maxDepth: 0 }))
    await expect(peer.cluster.pin(testCid(6), pinOptions({ pinUpdate: testCid(5) }))).rejects.toThrow(
      'this pin type cannot be updated'
    )
  })

  it('resolves paths', async () => {
    peer.ipfs.paths.set('/ipfs/bafy/a', testCid(1))
    expect((await peer.cluster.pinPath('/ipfs/bafy/a', pinOptions())).cid).toEqual(testCid(1))
    expect((await peer.cluster.unpinPath('/ipfs/bafy/a')).cid).toEqual(testCid(1))
    await expect(peer.cluster.unpinPath('/ipfs/bafy/a')).rejects.toThrow('pin is not part of the pinset')
    await expect(peer.cluster.pinPath('/ipfs/xyz', pinOptions())).rejects.toMatchObject({
      message: 'error parsing path: invalid path "/ipfs/xyz": invalid cid',
      status: 400
    })
  })
})

describe('changePin', () => {
  const options = pinOptions({
    replicationFactorMin: 1,
    replicationFactorMax: 1,
    name: 'film',
    metadata: { app: 'films', year: '1972' },
    expireAt: new Time(4_070_908_800)
  })

  it('keeps all other fields', async () => {
    await peer.cluster.pin(testCid(1), options)
    const before = await peer.cluster.pinGet(testCid(1))
    const metadata = { year: null, seen: 'yes' }
    expect(await peer.cluster.changePin(testCid(1), { metadata })).toEqual({
      ...before,
      metadata: { app: 'films', seen: 'yes' }
    })
    await peer.cluster.changePin(testCid(1), { name: 'other' })
    expect(await peer.cluster.pinGet(testCid(1))).toEqual({
      ...before,
      name: 'other',
      metadata: { app: 'films', seen: 'yes' }
    })
  })

  it('reallocates the pin only if the number of replicas changes', async () => {
    // That peer is offline, so a new allocation would exclude it.
    peer.consensus.state.put(testPin(testCid(1), { ...options, allocations: [OTHER_PEER] }))
    expect(await peer.cluster.changePin(testCid(1), { name: 'a' })).toMatchObject({ allocations: [OTHER_PEER] })
    const same = { replicationFactorMin: 1, replicationFactorMax: 1 }
    expect(await peer.cluster.changePin(testCid(1), same)).toMatchObject({ allocations: [OTHER_PEER] })
    const more = await peer.cluster.changePin(testCid(1), { replicationFactorMax: 2 })
    expect(more).toMatchObject({ replicationFactorMin: 1, replicationFactorMax: 2, allocations: [PEER] })
    const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1 }
    expect(await peer.cluster.changePin(testCid(1), everywhere)).toMatchObject({ name: 'a', allocations: [] })
  })

  it('refuses preferred peers that would have no effect', async () => {
    await peer.cluster.pin(testCid(1), options)
    const prefer = (id: string): Promise<unknown> => peer.cluster.changePin(testCid(1), { userAllocations: [id] })
    await expect(prefer(OTHER_PEER)).rejects.toThrow('the preferred peers would be ignored')
    expect(await prefer(PEER)).toMatchObject({ allocations: [PEER] })
  })

  it('warns of preferred peers that an existing pin does not get', async () => {
    const pin = (id: string): Promise<PinResult> => peer.cluster.pin(testCid(1), { ...options, userAllocations: [id] })
    const keep = (id: string): Promise<PinResult> =>
      peer.cluster.changePin(testCid(1), { userAllocations: [id] }, { create: true })
    await peer.cluster.pin(testCid(1), options)
    for (const repin of [pin, keep]) {
      const warning = expect.stringContaining('the preferred peers were ignored')
      expect(await repin(OTHER_PEER)).toMatchObject({ allocations: [PEER], warning })
      expect(await repin(PEER)).not.toHaveProperty('warning')
    }
  })

  it('warns of preferred peers that a new pin does not get', async () => {
    const pin = (n: number, id: string): Promise<PinResult> =>
      peer.cluster.pin(testCid(n), { ...options, userAllocations: [id] })
    const warning = expect.stringContaining(`preferred peers that are unavailable: ${OTHER_PEER}`)
    expect(await pin(1, OTHER_PEER)).toMatchObject({ allocations: [PEER], warning })
    expect(await pin(2, PEER)).not.toHaveProperty('warning')
  })

  it('keeps concurrent changes', async () => {
    await peer.cluster.pin(testCid(1), options)
    const entries = Array.from({ length: 20 }, (_, i) => ({ [`key${i}`]: 'set' }))
    await Promise.all([
      ...entries.map((metadata) => peer.cluster.changePin(testCid(1), { metadata })),
      peer.cluster.changePin(testCid(1), { name: 'other' })
    ])
    expect(await peer.cluster.pinGet(testCid(1))).toMatchObject({
      name: 'other',
      expireAt: options.expireAt,
      metadata: Object.assign({ ...options.metadata }, ...entries) as object
    })
  })

  it('requires a pin, unless `create` is set', async () => {
    await expect(peer.cluster.changePin(testCid(1), { name: 'a' })).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
    expect(await peer.cluster.changePin(testCid(1), { name: 'a' }, { create: true })).toMatchObject({
      type: 'pin',
      name: 'a',
      replicationFactorMin: -1,
      mode: 'recursive'
    })
    const kept = await peer.cluster.changePin(testCid(1), { metadata: { k: 'v' } }, { create: true })
    expect(kept).toMatchObject({ name: 'a', metadata: { k: 'v' } })
  })

  it('changes a sharded pin only as a whole, and not its replicas', async () => {
    const shard = testPin(testCid(1), { type: 'shard-pin', maxDepth: 1 })
    const sharded = testPin(testCid(2), { type: 'meta-pin', reference: testCid(3) })
    for (const pin of [shard, sharded]) peer.consensus.state.put(pin)
    await expect(peer.cluster.changePin(testCid(1), { name: 'a' })).rejects.toThrow('Change the pin of the root CID')
    await expect(peer.cluster.changePin(testCid(2), { replicationFactorMax: 3 })).rejects.toThrow(
      'ec convert --redundancy none'
    )
    expect(await peer.cluster.changePin(testCid(2), { name: 'a' })).toMatchObject({ type: 'meta-pin', name: 'a' })
  })
})

describe('unpin', () => {
  it('returns the former pin', async () => {
    await peer.cluster.pin(testCid(1), pinOptions({ name: 'one', metadata: {} }))
    await statusBecomes(testCid(1), 'pinned')
    expect(await peer.cluster.unpin(testCid(1))).toMatchObject({ name: 'one', metadata: null })
    await until('the IPFS node has unpinned it', () => !peer.ipfs.held.has(testCid(1).toString()))
    await expect(peer.cluster.unpin(testCid(1))).rejects.toMatchObject({ code: 'ERR_NOT_PINNED', status: 404 })
    await expect(peer.cluster.pinGet(testCid(1))).rejects.toThrow('pin is not part of the pinset')
  })

  it('does not unpin single child pins of a sharded pin', async () => {
    peer.consensus.state.put(testPin(testCid(1), { type: 'shard-pin', maxDepth: 1 }))
    peer.consensus.state.put(testPin(testCid(2), { type: 'clusterdag-pin', maxDepth: 0 }))
    await expect(peer.cluster.unpin(testCid(1))).rejects.toThrow(
      'cannot unpin a shard directly. Unpin content root CID instead'
    )
    await expect(peer.cluster.unpin(testCid(2))).rejects.toThrow(
      'cannot unpin a Cluster DAG directly. Unpin content root CID instead'
    )
  })

  it('unpins all child pins of a sharded pin, including shards that are linked indirectly', async () => {
    const root = testCid(1)
    const shards = [testCid(10), testCid(11), testCid(12)]
    const clusterDag = putNode([shards[0], putNode([shards[1], shards[2]]), testCid(77)])
    peer.consensus.state.put(testPin(root, { type: 'meta-pin', maxDepth: 0, reference: clusterDag }))
    peer.consensus.state.put(testPin(clusterDag, { type: 'clusterdag-pin', maxDepth: 0, reference: root }))
    for (const shard of shards) peer.consensus.state.put(testPin(shard, { type: 'shard-pin', maxDepth: 1 }))
    peer.consensus.state.put(testPin(testCid(50)))
    await peer.cluster.unpin(root)
    expect((await collect(peer.cluster.state.list())).map(({ cid }) => cid)).toEqual([testCid(50)])
  })

  it('keeps shards that another sharded pin has as well', async () => {
    const first = testCid(1)
    const second = testCid(2)
    const shards = [testCid(10), testCid(11), testCid(12)]
    for (const shard of shards) peer.consensus.state.put(testPin(shard, { type: 'shard-pin', maxDepth: 1 }))
    putSharded(first, [shards[0], shards[1]])
    const clusterDag = putSharded(second, [shards[0], shards[2]])
    await peer.cluster.unpin(first)
    const left = (await collect(peer.cluster.state.list())).map(({ cid }) => cid.toString())
    expect(new Set(left)).toEqual(new Set([second, clusterDag, shards[0], shards[2]].map(String)))
    await peer.cluster.unpin(second)
    expect(await collect(peer.cluster.state.list())).toEqual([])
  })

  it.each([
    ['missing', undefined],
    ['damaged', dagCbor.encode({ 0: testCid(11) })]
  ])(
    'unpins a sharded pin, but none of its child pins, while the cluster DAG of another one is %s',
    async (_, block) => {
      peer.consensus.state.put(testPin(testCid(10), { type: 'shard-pin', maxDepth: 1 }))
      const own = putSharded(testCid(1), [testCid(10)])
      const other = putSharded(testCid(2), [testCid(10), testCid(12)]).toString()
      if (block === undefined) peer.ipfs.blocks.delete(other)
      else peer.ipfs.blocks.set(other, block)
      await peer.cluster.unpin(testCid(1))
      const left = (await collect(peer.cluster.state.list())).map(({ cid }) => cid.toString())
      expect(new Set(left)).toEqual(new Set([testCid(10), own, testCid(2), other].map(String)))
      expect(removalOf(await peer.cluster.pinGet(own))).toBeDefined()
    }
  )

  /** @returns the cluster DAG */
  function putSharded(root: CID, shards: readonly (CID | undefined)[]): CID {
    const clusterDag = putNode(shards)
    peer.consensus.state.put(testPin(root, { type: 'meta-pin', maxDepth: 0, reference: clusterDag }))
    peer.consensus.state.put(testPin(clusterDag, { type: 'clusterdag-pin', maxDepth: 0, reference: root }))
    return clusterDag
  }

  it.each([
    ['refers to no cluster DAG', null],
    ['has no pin of its cluster DAG', testCid(2)]
  ])('removes a sharded pin that %s', async (_, reference) => {
    peer.consensus.state.put(testPin(testCid(1), { type: 'meta-pin', maxDepth: 0, reference }))
    expect(await peer.cluster.unpin(testCid(1))).toMatchObject({ type: 'meta-pin' })
    expect(await collect(peer.cluster.state.list())).toEqual([])
  })

  it('removes a sharded pin whose cluster DAG is unreadable, and marks its child pins for a later scan', async () => {
    peer.consensus.state.put(testPin(testCid(10), { type: 'shard-pin', maxDepth: 1 }))
    const clusterDag = putSharded(testCid(1), [testCid(10)])
    peer.ipfs.blocks.clear()
    await peer.cluster.unpin(testCid(1))
    expect(await peer.cluster.state.has(testCid(1))).toBe(false)
    expect(removalOf(await peer.cluster.pinGet(clusterDag))).toBeDefined()
    expect(peer.lines).toContainEqual(expect.stringContaining('retrying later: error reading clusterDAG block'))
  })
})

describe('a pin that supersedes another', () => {
  const old = testCid(1)
  const next = testCid(2)

  beforeEach(async () => {
    peer.emitChanges()
    await peer.cluster.pin(old, pinOptions())
    await statusBecomes(old, 'pinned')
    peer.ipfs.immediate = false
    await peer.cluster.pin(next, pinOptions(), { supersedes: old })
    await until('the IPFS node is pinning it', () => peer.ipfs.isWaiting('pin', next))
    peer.ipfs.immediate = true
  })

  it('removes that one once it is pinned itself', async () => {
    await until('it was checked', () => peer.cluster.replacements()[0]?.reason.includes('pinning') === true)
    expect(await peer.cluster.state.has(old)).toBe(true)
    peer.ipfs.finish('pin', next)
    await until('the IPFS node has unpinned the old one', () => !peer.ipfs.held.has(old.toString()))
    expect((await collect(peer.cluster.state.list())).map(({ cid }) => cid)).toEqual([next])
  })

  it.each<[string, () => Promise<unknown>]>([
    ['pinned again', () => peer.cluster.pin(old, pinOptions({ name: 'again' }))],
    ['created again', () => peer.cluster.changePin(old, { name: 'again' }, { create: true })]
  ])('keeps that one if it is %s', async (_, repin) => {
    expect(peer.cluster.replacements()).toMatchObject([{ from: old, to: next }])
    await repin()
    expect(peer.cluster.replacements()).toEqual([])
  })

  it('does not supersede itself, and fails without a change if the other CID is not pinned', async () => {
    await peer.cluster.pin(testCid(3), pinOptions(), { supersedes: testCid(3) })
    await expect(peer.cluster.pin(testCid(4), pinOptions(), { supersedes: testCid(5) })).rejects.toMatchObject({
      code: 'ERR_NOT_PINNED'
    })
    expect(await peer.cluster.state.has(testCid(4))).toBe(false)
    expect(peer.cluster.replacements()).toHaveLength(1)
  })
})

describe('an unreadable pin', () => {
  beforeEach(() => {
    const { state } = peer.consensus
    const get = state.get.bind(state)
    state.put(testPin(testCid(1), { name: 'unreadable' }))
    state.get = async (cid) => {
      const pin = await get(cid)
      return pin?.name === 'unreadable' ? undefined : pin
    }
    state.lookup = async (cid) => (await state.get(cid)) ?? (state.now(cid) && 'damaged')
  })

  it('is not mistaken for one that arrives during a read', async () => {
    const { state } = peer.consensus
    const lookup = state.lookup.bind(state)
    state.lookup = (cid) => lookup(cid).finally(() => state.put(testPin(cid)))
    await expect(peer.cluster.pinGet(testCid(2))).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
    expect((await peer.cluster.status(testCid(3))).peerMap[PEER]?.status).toBe('unpinned')
  })

  it('is reported as such', async () => {
    await expect(peer.cluster.pinGet(testCid(1))).rejects.toMatchObject({ code: 'ERR_PIN_UNREADABLE' })
    for (const info of [await peer.cluster.status(testCid(1)), await peer.cluster.recover(testCid(1))]) {
      expect(info.peerMap[PEER]).toMatchObject({
        status: 'cluster_error',
        error: expect.stringContaining('cannot be read')
      })
    }
  })

  it('can be unpinned, and replaced', async () => {
    expect(await peer.cluster.unpin(testCid(1))).toMatchObject({ cid: testCid(1), type: 'bad-type' })
    await expect(peer.cluster.unpin(testCid(1))).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
    peer.consensus.state.put(testPin(testCid(1), { name: 'unreadable' }))
    await peer.cluster.pin(testCid(1), pinOptions({ name: 'new' }))
    expect((await peer.cluster.pinGet(testCid(1))).name).toBe('new')
  })

  it('can be unpinned, and replaced, if only its type is invalid', async () => {
    for (const n of [2, 3]) peer.consensus.state.put(testPin(testCid(n), { type: 'bad-type' }))
    expect(await peer.cluster.unpin(testCid(2))).toMatchObject({ type: 'bad-type' })
    expect(await peer.cluster.pin(testCid(3), pinOptions())).toMatchObject({ type: 'pin' })
  })
})

describe('status', () => {
  it('is unpinned for a CID that is not in the pinset', async () => {
    const global = await peer.cluster.status(testCid(1))
    expect(global).toMatchObject({ name: '', allocations: [], origins: null, metadata: null })
    expect(global.created.isZero).toBe(false)
    expect(global.peerMap[PEER]).toMatchObject({
      peername: 'peer0',
      ipfsPeerId: IPFS_ID,
      status: 'unpinned',
      error: ''
    })
    const local = await peer.cluster.local.status(testCid(1))
    expect(local).toMatchObject({ status: 'unpinned', allocations: null, origins: null, created: Time.ZERO })
  })

  it('contains the addresses of the IPFS node that other hosts can reach', async () => {
    const { peerMap } = await peer.cluster.status(testCid(1))
    expect(peerMap[PEER]?.ipfsPeerAddresses).toEqual([`/ip4/10.1.2.3/tcp/4001/p2p/${IPFS_ID}`])
  })

  it('is remote on other peers, and cluster_error on unreachable ones', async () => {
    const fields = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER], name: 'there' }
    peer.consensus.state.put(testPin(testCid(1), fields))
    const { name, peerMap } = await peer.cluster.status(testCid(1))
    expect(name).toBe('there')
    expect(peerMap[PEER]?.status).toBe('remote')
    expect(peerMap[OTHER_PEER]).toMatchObject({ status: 'cluster_error', error: 'failed to find any peer in table' })
  })

  it('is cluster_error while the IPFS node is down', async () => {
    peer.consensus.state.put(testPin(testCid(1), { name: 'one' }))
    peer.ipfs.down = DOWN
    const { peerMap, name, allocations } = await peer.cluster.status(testCid(1))
    expect([name, allocations]).toEqual(['one', null])
    expect(peerMap[PEER]).toMatchObject({ status: 'cluster_error', error: DOWN })
  })

  it('is unpinned if the configuration forbids unpins, so that clients stop waiting', async () => {
    await peer.cluster.pin(testCid(1), pinOptions())
    await statusBecomes(testCid(1), 'pinned')
    peer.ipfs.unpin = () => Promise.reject(new Error('ipfs unpinning is disallowed by configuration on this peer'))
    await peer.cluster.unpin(testCid(1))
    await until('the unpin fails', async () => (await peer.cluster.local.status(testCid(1))).status === 'unpin_error')
    expect((await peer.cluster.status(testCid(1))).peerMap[PEER]).toMatchObject({ status: 'unpinned', error: '' })
  })

  it('is unpin_error for a failed unpin, until that is recovered', async () => {
    await peer.cluster.pin(testCid(1), pinOptions())
    await statusBecomes(testCid(1), 'pinned')
    peer.ipfs.down = DOWN
    await peer.cluster.unpin(testCid(1))
    await statusBecomes(testCid(1), 'unpin_error')
    expect((await collect(peer.cluster.statusAll(0))).map(({ peerMap }) => peerMap[PEER]?.status)).toEqual([
      'unpin_error'
    ])
    peer.ipfs.down = undefined
    const { peerMap } = await peer.cluster.recover(testCid(1))
    expect(['unpinning', 'unpin_queued', 'unpinned']).toContain(peerMap[PEER]?.status)
    await until('the IPFS node has unpinned it', () => !peer.ipfs.held.has(testCid(1).toString()))
    await statusBecomes(testCid(1), 'unpinned')
  })

  it('can be listed with a filter', async () => {
    await peer.cluster.pin(testCid(1), pinOptions())
    await statusBecomes(testCid(1), 'pinned')
    peer.consensus.state.put(testPin(testCid(2)))
    const statuses = async (filter: number): Promise<(string | undefined)[]> =>
      (await collect(peer.cluster.statusAll(filter))).map(({ peerMap }) => peerMap[PEER]?.status)
    expect(await statuses(0)).toEqual(['pinned', 'unexpectedly_unpinned'])
    expect(await statuses(TrackerStatusBits.unexpectedly_unpinned)).toEqual(['unexpectedly_unpinned'])
    expect(await collect(peer.useCases.local.statusAll(TrackerStatusBits.pinned))).toHaveLength(1)
  })

  it('is listed as cluster_error for all local pins while the IPFS node is down', async () => {
    peer.consensus.state.put(testPin(testCid(1)))
    const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    peer.consensus.state.put(testPin(testCid(2), elsewhere))
    peer.ipfs.down = DOWN
    for (const filter of [0, TrackerStatusBits.cluster_error]) {
      const all = await collect(peer.cluster.statusAll(filter))
      expect(all.map(({ cid }) => cid)).toEqual([testCid(1)])
      expect(all[0]?.peerMap[PEER]).toMatchObject({
        status: 'cluster_error',
        error: `could not get pinset from IPFS: ${DOWN}`
      })
    }
    await peer.cluster.pin(testCid(3), pinOptions())
    await statusBecomes(testCid(3), 'pin_error')
    expect((await collect(peer.cluster.statusAll(0))).map(({ peerMap }) => peerMap[PEER]?.status)).toEqual([
      'cluster_error',
      'pin_error'
    ])
    const listings: AsyncIterable<unknown>[] = [
      peer.cluster.statusAll(TrackerStatusBits.pinned),
      peer.useCases.local.statusAll(0),
      peer.useCases.local.statusAll(TrackerStatusBits.cluster_error)
    ]
    for (const listing of listings) {
      await expect(collect(listing)).rejects.toThrow(`could not get pinset from IPFS: ${DOWN}`)
    }
  })
})

describe('explain', () => {
  it('returns the status on each peer with its reason, and the allocation', async () => {
    await peer.cluster.pin(testCid(1), pinOptions({ replicationFactorMin: 1, replicationFactorMax: 1 }))
    await statusBecomes(testCid(1), 'pinned')
    const { info, allocation } = await peer.cluster.explain(testCid(1))
    expect(info.peerMap[PEER]?.detail?.reason).toBe('the content is pinned on the IPFS node of this peer')
    expect(allocation).toMatchObject({
      outcome: 'kept',
      allocations: [PEER],
      peers: [{ peer: PEER, chosen: true, reason: 'current' }]
    })
  })

  it('returns the allocation that a new pin would get', async () => {
    await peer.stop()
    peer = await new TestPeer({ init: { replicationFactorMin: 1, replicationFactorMax: 1 } }).start()
    await until('all metrics have arrived', () => peer.cluster.metrics.names().length === 4)
    const { info, allocation } = await peer.cluster.explain(testCid(1))
    expect(info.peerMap[PEER]).toMatchObject({ status: 'unpinned', detail: { reason: 'the CID is not in the pinset' } })
    expect(allocation).toMatchObject({ outcome: 'extended', allocations: [PEER] })
    await peer.cluster.repair.cordon(PEER)
    expect((await peer.cluster.explain(testCid(1))).allocation).toMatchObject({
      outcome: 'short',
      allocations: [],
      peers: [{ peer: PEER, reason: 'excluded', because: 'cordoned' }]
    })
  })

  it('returns no allocation for a pin on all peers', async () => {
    await peer.cluster.pin(testCid(1), pinOptions())
    expect(await peer.cluster.explain(testCid(1))).not.toHaveProperty('allocation')
  })
})

describe('recover', () => {
  it('returns "unpinned" on all peers for an unknown CID, and throws on one', async () => {
    const { peerMap } = await peer.cluster.recover(testCid(1))
    expect(peerMap[PEER]?.status).toBe('unpinned')
    await expect(peer.cluster.recoverLocal(testCid(1))).rejects.toThrow('pin is not part of the pinset')
  })

  it('retries a failed pin', async () => {
    peer.ipfs.down = DOWN
    await peer.cluster.pin(testCid(1), pinOptions())
    await statusBecomes(testCid(1), 'pin_error')
    peer.ipfs.down = undefined
    expect((await peer.cluster.recoverLocal(testCid(1))).attemptCount).toBeLessThanOrEqual(2)
    await statusBecomes(testCid(1), 'pinned')
    expect(await collect(peer.cluster.recoverAll())).toEqual([])
  })

  it('pins all missing content', async () => {
    peer.consensus.state.put(testPin(testCid(1)))
    expect((await collect(peer.cluster.recoverAll())).map(({ cid }) => cid)).toEqual([testCid(1)])
    await statusBecomes(testCid(1), 'pinned')
    peer.ipfs.held.clear()
    expect(await collect(peer.cluster.local.recoverAll())).toHaveLength(1)
    await statusBecomes(testCid(1), 'pinned')
  })

  it('returns cluster_error if the queue is full, and throws on one peer', async () => {
    await peer.stop()
    peer = await new TestPeer({ tracker: { concurrentPins: 1, maxPinQueueSize: 1 } }).start()
    peer.ipfs.immediate = false
    for (const n of [1, 2, 3]) await peer.cluster.pin(testCid(n), pinOptions({ name: `n${n}` }))
    await statusBecomes(testCid(3), 'pin_error')
    const full = 'pin/unpin operation queue is full. Try increasing max_pin_queue_size'
    const global = await peer.cluster.recover(testCid(3))
    expect(global).toMatchObject({ name: 'n3', allocations: null, origins: null, created: Time.ZERO, metadata: null })
    expect(global.peerMap[PEER]).toMatchObject({ status: 'cluster_error', error: full, attemptCount: 0 })
    await expect(peer.cluster.recoverLocal(testCid(3))).rejects.toThrow(full)
  })

  it('recovers the child pins of a sharded pin', async () => {
    const shard = testCid(3)
    const clusterDag = putNode([shard])
    peer.consensus.state.put(testPin(testCid(1), { type: 'meta-pin', maxDepth: 0, reference: clusterDag }))
    peer.consensus.state.put(testPin(clusterDag, { type: 'clusterdag-pin', maxDepth: 0, reference: testCid(1) }))
    peer.consensus.state.put(testPin(shard, { type: 'shard-pin', maxDepth: 1 }))
    expect((await peer.cluster.recoverLocal(testCid(1))).status).toBe('sharded')
    await statusBecomes(shard, 'pinned')
    await statusBecomes(clusterDag, 'pinned')
  })
})

describe('a peer', () => {
  it('is ready once the IPFS node is, and accepts pins before', async () => {
    await peer.stop()
    peer = new TestPeer()
    const ids: string[] = []
    peer.events.on('ready', ({ peerId, ipfsId }) => ids.push(peerId, ipfsId))
    peer.ipfs.down = DOWN
    await peer.start()
    await until('it waits for the IPFS node', () => peer.lines.includes('Waiting for IPFS to be ready...'))
    await peer.cluster.pin(testCid(1), pinOptions())
    await expect(peer.cluster.ready({ signal: AbortSignal.timeout(5) })).rejects.toThrow()
    expect(await peer.cluster.local.id()).toMatchObject({ ipfs: { id: '', addresses: null, error: DOWN } })
    peer.ipfs.down = undefined
    peer.ipfs.up()
    await peer.cluster.ready()
    expect(peer.lines.filter((line) => /Peers|peers|IPFS (is|Cluster|to)/.test(line))).toEqual([
      'Cluster Peers (without including ourselves):',
      '    - No other peers',
      'Waiting for IPFS to be ready...',
      `IPFS is ready. Peer ID: ${IPFS_ID}`,
      '** IPFS Cluster is READY **'
    ])
    expect(ids).toEqual([PEER, IPFS_ID])
    // The pin that failed while the node was down is retried.
    await statusBecomes(testCid(1), 'pinned')
  })

  it('logs the other peers', async () => {
    await peer.stop()
    peer = new TestPeer()
    peer.consensus.members = [OTHER_PEER, PEER]
    await peer.start()
    await until('it waits for the IPFS node', () => peer.lines.includes('Waiting for IPFS to be ready...'))
    expect(peer.lines).toContain(`    - ${OTHER_PEER}`)
  })

  it('rejects `ready` when it stops', async () => {
    await peer.stop()
    peer = await new TestPeer().start()
    const ready = peer.cluster.ready()
    await peer.stop()
    await expect(ready).rejects.toThrow('the peer is shutting down')
  })

  it('rejects `ready` if the consensus fails', async () => {
    await peer.stop()
    peer = new TestPeer()
    peer.consensus.isReady = Promise.reject(new Error('timed out waiting for leader'))
    await peer.start()
    await expect(peer.cluster.ready()).rejects.toThrow('timed out waiting for leader')
    expect(peer.lines).toContain('timed out waiting for leader')
  })

  it('unpins expired pins', async () => {
    await peer.stop()
    peer = new TestPeer({ init: { stateSyncInterval: 5 } })
    const past = new Time(Math.floor(Date.now() / 1000) - 10)
    peer.consensus.state.put(testPin(testCid(1), { expireAt: past }))
    peer.consensus.state.put(testPin(testCid(2), { expireAt: new Time(past.seconds + 3600) }))
    peer.consensus.state.put(testPin(testCid(3), { expireAt: new Time(0) }))
    await peer.start()
    peer.ipfs.up()
    await until('the expired pin is removed', async () => (await peer.cluster.state.count()) === 2)
    expect(await peer.cluster.state.has(testCid(1))).toBe(false)
  })

  it('leaves the cluster when it stops with `leaveOnShutdown`', async () => {
    await peer.stop()
    peer = await new TestPeer({ init: { leaveOnShutdown: true } }).start()
    peer.ipfs.up()
    await peer.cluster.ready()
    await peer.stop()
    expect(peer.lines).toContain('attempting to leave the cluster. This may take some seconds')
    expect(peer.lines).toContain('leaving cluster: crdt consensus component cannot remove peers')
  })
})

describe('a follower', () => {
  beforeEach(async () => {
    await peer.stop()
    peer = await new TestPeer({ init: { followerMode: true, stateSyncInterval: 5 } }).start()
  })

  it('rejects all changes', async () => {
    peer.consensus.state.put(testPin(testCid(1)))
    await expect(peer.cluster.pin(testCid(2), pinOptions())).rejects.toThrow(FOLLOWER)
    await expect(peer.cluster.unpin(testCid(1))).rejects.toThrow(FOLLOWER)
    const nothing = (async function* () {})() as AsyncIterable<never>
    await expect(collect(peer.cluster.add(nothing, {} as never))).rejects.toThrow(FOLLOWER)
  })

  it('queries no other peers for a status', async () => {
    peer.consensus.members = [PEER, OTHER_PEER]
    peer.consensus.state.put(testPin(testCid(1)))
    expect(Object.keys((await peer.cluster.status(testCid(1))).peerMap)).toEqual([PEER])
    expect((await collect(peer.cluster.statusAll(0))).map(({ peerMap }) => Object.keys(peerMap))).toEqual([[PEER]])
    const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    peer.consensus.state.put(testPin(testCid(2), elsewhere))
    expect((await peer.cluster.status(testCid(2))).peerMap).toMatchObject({ [PEER]: { status: 'remote' } })
  })
})

describe('the components of a cluster', () => {
  it('return the ID of the peer', async () => {
    const id = {
      id: PEER,
      peername: 'peer0',
      addresses: [],
      clusterPeers: [PEER],
      clusterPeersAddresses: [],
      commit: '',
      error: '',
      rpcProtocolVersion: '/ipfscluster/1.0/rpc',
      version: peer.cluster.local.version(),
      ipfs: { id: IPFS_ID, addresses: peer.ipfs.addresses, error: '' },
      distrusts: [],
      refusedBy: []
    }
    expect(await peer.cluster.local.id()).toEqual(id)
    expect(Id.toJSON(id)).not.toHaveProperty('distrusts')
    expect(Id.toJSON(id)).not.toHaveProperty('refused_by')
    expect(await collect(peer.cluster.local.peers())).toEqual([id])
  })

  it('list unreachable peers with an error', async () => {
    peer.consensus.members = [PEER, OTHER_PEER]
    const ids = await collect(peer.cluster.local.peers())
    expect(ids.find(({ id }) => id === OTHER_PEER)).toMatchObject({
      error: 'failed to find any peer in table',
      addresses: null
    })
    await expect(peer.cluster.members.add(OTHER_PEER)).rejects.toThrow('failed to find any peer in table')
    expect((await peer.cluster.members.add(PEER)).clusterPeers).toEqual([PEER, OTHER_PEER])
    await expect(peer.cluster.members.remove(OTHER_PEER)).rejects.toThrow(
      'crdt consensus component cannot remove peers'
    )
  })

  it('return the metrics', () => {
    expect(peer.cluster.metrics.names().sort()).toEqual(['freespace', 'ping', 'pinqueue', 'tag:group'])
    expect(peer.cluster.metrics.latest('ping')[0]).toMatchObject({
      peer: PEER,
      valid: true,
      weight: 0n,
      partitionable: false,
      value: `{"peer_name":"peer0","ipfs_id":"${IPFS_ID}","ipfs_addresses":["/ip4/10.1.2.3/tcp/4001/p2p/${IPFS_ID}"],"ipfs_durable":true}`
    })
    expect(peer.cluster.metrics.latest('freespace')[0]).toMatchObject({ value: '4000', weight: 4000n })
    expect(peer.cluster.metrics.latest('tag:group')[0]).toMatchObject({
      value: 'default',
      weight: 0n,
      partitionable: true
    })
    expect(peer.cluster.metrics.latest('pinqueue')[0]).toMatchObject({ value: '0', weight: 0n })
    expect(peer.cluster.metrics.latest('unknown')).toEqual([])
    expect(peer.cluster.metrics.alerts()).toEqual([])
    expect(peer.cluster.local.bandwidthByProtocol()).toEqual({})
  })

  it('return the connections between peers', async () => {
    peer.consensus.members = [PEER, OTHER_PEER]
    expect(await peer.cluster.members.connectGraph()).toEqual({
      clusterId: PEER,
      idToPeername: { [PEER]: 'peer0' },
      ipfsLinks: { [IPFS_ID]: ['QmNeighbour'] },
      clusterLinks: { [PEER]: [], [OTHER_PEER]: [] },
      clusterTrustLinks: { [PEER]: true, [OTHER_PEER]: true },
      clusterToIpfs: { [PEER]: IPFS_ID }
    })
  })

  it('return the results of a garbage collection', async () => {
    peer.ipfs.blocks.set(testCid(1).toString(), new Uint8Array())
    const keys = [{ key: testCid(1), error: '' }]
    expect(joinRepoGc(await Array.fromAsync(peer.cluster.members.repoGc()))).toEqual({
      peerMap: { [PEER]: { peer: PEER, peername: 'peer0', keys, error: '' } }
    })
    peer.ipfs.down = DOWN
    const { peerMap } = joinRepoGc(await Array.fromAsync(peer.cluster.members.repoGc()))
    expect(peerMap[PEER]).toEqual({ peer: PEER, peername: 'peer0', keys: [], error: expect.stringContaining(DOWN) })
    await expect(Array.fromAsync(peer.cluster.local.repoGc())).rejects.toThrow(DOWN)
  })
})

/** Stores a block with links in the IPFS node. */
function putNode(links: readonly (CID | undefined)[]): CID {
  const { cid, data } = cborBlock(Object.fromEntries(links.map((link, i) => [i, link])))
  peer.ipfs.blocks.set(cid.toString(), data)
  return cid
}
