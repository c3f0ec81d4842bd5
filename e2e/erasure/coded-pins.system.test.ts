import { carOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import { file, noise, runAdd, toAsync } from '@ipfs-cluster/testing/core/content/import/support'
import { CodedPeer, FORGOTTEN, HOLDERS } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { PEER, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { isDeepStrictEqual } from 'node:util'
import { ClusterError, defaultPinOptions, PinTypeBits, Time, TrackerStatusBits } from '@ipfs-cluster/api'
import type { AddParams, GlobalPinInfo, Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { convertedPinsOf, leaseHolderOf, withAddLease } from '../../packages/core/src/state/child-pin-metadata.ts'
import type { AddEntry } from '../../packages/core/src/content/import/interface.ts'
import { readIndex, readLists } from '../../packages/lib/erasure/src/index.ts'
import { blockKey } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { isExpired } from '../../packages/core/src/state/index.ts'

const MIB = 1024 * 1024
const PARTS = ['shard-pin', 'clusterdag-pin'] as const

/** Content that is large enough for an erasure code. */
const big = (seed = 1): AddEntry[] => [file('f', noise(3 * MIB, seed))]

let peer: CodedPeer
/** Blocks of {@link big}. */
let blocks: readonly Block[]
let root: CID

beforeEach(async () => {
  peer = new CodedPeer()
  await peer.start()
  peer.ipfs.up()
  await peer.cluster.ready()
  blocks = (await runAdd(big())).sink.blocks
  root = blocks.at(-1)!.cid
})
afterEach(async () => {
  await peer.stop()
})

/** Waits until the parts of former forms are removed. */
async function untilPins(count: number): Promise<void> {
  await until(`${count} pins are left`, async () => (await peer.pinsOf()).size === count)
}

/** Shards without an erasure code, which pins can share. */
const SHARDED = { shard: true, shardSize: MIB } as const

/** Two files whose first shards are the same. */
const alike = (): [AddEntry[], AddEntry[]] => {
  const withEnd = (seed: number): AddEntry[] => [file('f', Buffer.concat([noise(1.5 * MIB), noise(MIB / 2, seed)]))]
  return [withEnd(2), withEnd(3)]
}

describe('the cluster DAG of an add', () => {
  it('survives a garbage collection before it is pinned', async () => {
    const { consensus, ipfs } = peer
    const logPin = consensus.logPin.bind(consensus)
    consensus.logPin = async (pin, options) => {
      if (pin.type === 'clusterdag-pin' && !ipfs.held.has(pin.cid.toString())) ipfs.blocks.clear()
      await logPin(pin, options)
    }
    await peer.add(big(), { redundancy: 'standard' })
    const clusterDag = String((await peer.cluster.pinGet(root)).reference)
    expect([ipfs.blocks.has(clusterDag), ipfs.held.get(clusterDag)]).toEqual([true, 'direct'])
    expect(await peer.read(root, blocks)).toBe(true)
  })
})

describe('the shards of an erasure-coded pin', () => {
  it("are kept when a partitioned peer's reallocation restores their pending add", async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const shards = await peer.pinsOf('shard-pin')
    const index = shards.values().find(({ reference }) => reference === null)!
    await peer.consensus.logPin(withAddLease(index, PEER))
    await peer.scanned()
    // A scan only queues the key for its controller.
    await until('the lease has ended', async () =>
      (await peer.pinsOf('shard-pin')).values().every((pin) => leaseHolderOf(pin) === undefined)
    )
    expect(await peer.pinsOf('shard-pin')).toEqual(shards)
  })
})

describe('content stored in replicas', () => {
  it('can be converted to an erasure code and back, with the same CID and options', async () => {
    const expireAt = Time.fromDate(new Date(Date.now() + 3_600_000)).truncate()
    await peer.add(big(), { name: 'n', metadata: { erasure: '0', pending: 'x' }, expireAt })
    const before = await peer.cluster.pinGet(root)
    expect(before).toMatchObject({ type: 'pin', allocations: { length: 3 } })

    const coded = await peer.convert(root, 'standard')
    expect(coded).toMatchObject({
      name: 'n',
      cid: root,
      redundancy: expect.stringContaining('tolerates the loss of any 2 peers')
    })
    const kept = { name: 'n', metadata: { erasure: '0', pending: 'x' }, expireAt, replicationFactorMin: 2 }
    expect(await peer.cluster.pinGet(root)).toMatchObject({ type: 'meta-pin', allocations: [], ...kept })
    expect((await peer.pinsOf('shard-pin')).size).toBe(7)
    expect(await peer.read(root, blocks)).toBe(true)

    const copied = await peer.convert(root, 'none')
    expect(copied.allocations).toHaveLength(3)
    expect(await peer.cluster.pinGet(root)).toMatchObject({
      type: 'pin',
      maxDepth: -1,
      replicationFactorMax: 3,
      ...kept
    })
    await untilPins(1)
  })

  /** The blocks that each data and parity shard lists. The CIDs of the shards themselves are salted. */
  async function shardBlocks(): Promise<string[][]> {
    const index = [...(await peer.pinsOf('shard-pin')).values()].find(({ reference }) => reference === null)
    if (index === undefined) return []
    const get = async (cid: CID): Promise<Uint8Array> => peer.stored.get(index.allocations![0]!)!.get(blockKey(cid))!
    const lists = await readLists(await readIndex(index.cid, get), get)
    return lists.map((list) => list.cids().map(blockKey))
  }

  const directory = (): AddEntry[] => [
    file('d/a', noise(MIB)),
    file('d/b/c', noise(2 * MIB, 2)),
    { path: 'd/b/empty', kind: 'directory' },
    { ...file('d/b/link', 'c'), kind: 'symlink' },
    file('d/z', 'text')
  ]

  it.each<[string, Partial<AddParams>, () => AddEntry[]]>([
    ['a file', {}, big],
    ['a file in several groups of shards', { shardSize: MIB }, (): AddEntry[] => [file('f', noise(9 * MIB))]],
    ['a file of 300 equal chunks', { chunker: 'size-10000' }, (): AddEntry[] => [file('f', new Uint8Array(3 * MIB))]],
    ['raw leaves', { rawLeaves: true, cidVersion: 1 }, big],
    ['the trickle layout', { layout: 'trickle', chunker: 'size-5000' }, big],
    ['rabin chunks', { chunker: 'rabin-16384-32768-65536' }, big],
    ['buzhash chunks', { chunker: 'buzhash' }, big],
    ['a directory around a file', { wrap: true }, big],
    ['a directory', {}, directory],
    ['a directory with preferred peers', { userAllocations: HOLDERS.slice(3) }, directory]
  ])('is converted to the same blocks as when it is added with a code: %s', async (_, params, entries) => {
    const { cid } = await peer.add(entries(), { ...params, redundancy: 'standard' })
    const added = await shardBlocks()
    // Equal chunks are stored once, which is too little for a code.
    expect(added).toHaveLength(params.chunker === 'size-10000' ? 0 : 6)
    await peer.cluster.unpin(cid!)
    expect((await peer.pinsOf()).size).toBe(0)
    expect(await peer.add(entries(), params)).toMatchObject({ cid })
    await peer.convert(cid!, 'standard')
    // A conversion always uses the default shard size.
    if (params.shardSize === undefined) expect(await shardBlocks()).toEqual(added)
  })

  it('is not pinned if it comes from a truncated CAR', async () => {
    const content = toAsync([(await carOf(blocks, [root])).subarray(0, 2 * MIB)])
    const car = { ...file('f', ''), content }
    await expect(peer.add([car], { format: 'car', redundancy: 'standard' })).rejects.toMatchObject({
      code: 'ERR_BAD_CAR'
    })
    expect((await peer.pinsOf()).size).toBe(0)
    const whole = { ...file('f', ''), content: toAsync([await carOf(blocks, [root])]) }
    expect(await peer.add([whole], { format: 'car', redundancy: 'standard' })).toMatchObject({ cid: root })
    expect(await peer.read(root, blocks)).toBe(true)
  })
})

describe('small content', () => {
  it('is replicated with equivalent fault tolerance', async () => {
    const added = await peer.add([file('f', noise(MIB / 2))])
    const { redundancy, allocations } = await peer.convert(added.cid!, 'strong')
    expect(redundancy).toContain('stored as 4 replicas: content under')
    expect(allocations).toEqual(expect.arrayContaining(added.allocations))
    expect(allocations).toHaveLength(4)
    expect(await peer.convert(added.cid!, 'standard')).toMatchObject({
      allocations,
      redundancy: /stored as 4 replicas/
    })
  })
})

describe('a conversion', () => {
  it('does nothing if the pin is stored that way already', async () => {
    await peer.add(big())
    expect(await peer.convert(root, 'none')).toMatchObject({ redundancy: 'unchanged: stored as replicas' })
    await peer.convert(root, 'max')
    const { timestamp } = await peer.cluster.pinGet(root)
    expect((await peer.convert(root, 'max')).redundancy).toContain('unchanged: 3 data and 4 parity shards')
    expect((await peer.cluster.pinGet(root)).timestamp).toEqual(timestamp)
  })

  it('to another code removes the old shards', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const first = await peer.pinsOf(...PARTS)
    await peer.convert(root, 'strong')
    await untilPins(9 + 1)
    const second = await peer.pinsOf(...PARTS)
    expect([...second.keys()].filter((cid) => first.has(cid))).toEqual([])
    expect(await peer.read(root, blocks)).toBe(true)
  })

  it('keeps the old shards during the grace period, unless the pin is unpinned', async () => {
    await peer.stop()
    peer = await new CodedPeer({ repair: {} }).start()
    peer.ipfs.up()
    await peer.cluster.ready()
    await peer.add(big(), { redundancy: 'standard' })
    await peer.convert(root, 'none')
    await peer.scanned()
    expect((await peer.pinsOf(...PARTS)).size).toBe(8)
    expect([...(await peer.pinsOf('clusterdag-pin')).values()].flatMap(convertedPinsOf)).toEqual([root])
    await peer.cluster.unpin(root)
    await untilPins(0)
  })

  it('that fails keeps the old pins, and removes the new ones', async () => {
    for (const [from, to] of [
      ['none', 'standard'],
      ['standard', 'none']
    ] as const) {
      await peer.add(big(), { redundancy: from })
      const before = await peer.pinsOf()
      const { swapPin } = peer.consensus
      peer.consensus.swapPin = async (old, pin) => {
        if (pin.cid.equals(root)) throw new Error('no leader')
        return swapPin.call(peer.consensus, old, pin)
      }
      await expect(peer.convert(root, to)).rejects.toThrow('no leader')
      peer.consensus.swapPin = swapPin
      // A part whose removal had begun is marked until the next scan.
      await until('the pinset is as before', async () => isDeepStrictEqual(await peer.pinsOf(), before))
      await peer.cluster.unpin(root)
    }
  })

  it('keeps concurrent changes, and does not restore a pin that is unpinned', async () => {
    await peer.add(big(), { name: 'before' })
    const changed = peer.cluster.convert(root, 'standard')
    for await (const { cid } of changed) if (cid === null) await peer.cluster.changePin(root, { name: 'changed' })
    expect(await peer.cluster.pinGet(root)).toMatchObject({ type: 'meta-pin', name: 'changed' })
    const unpinned = peer.cluster.convert(root, 'none')[Symbol.asyncIterator]()
    await unpinned.next()
    await peer.cluster.unpin(root)
    await expect(Array.fromAsync({ [Symbol.asyncIterator]: () => unpinned })).rejects.toThrow()
    expect((await peer.pinsOf()).size).toBe(0)
  })

  it('requires a recursive pin', async () => {
    await peer.cluster.pin(testCid(1), { ...defaultPinOptions(), mode: 'direct' })
    await expect(peer.convert(testCid(1), 'standard')).rejects.toMatchObject({ code: 'ERR_PIN_CONFLICT' })
    await expect(peer.convert(testCid(2), 'standard')).rejects.toMatchObject({ code: 'ERR_NOT_PINNED' })
  })
})

describe('adding pinned content', () => {
  it.each([
    ['standard', 'standard', 8],
    ['standard', 'strong', 9],
    ['none', 'standard', 8],
    ['standard', 'none', 0]
  ] as const)('with redundancy %s, then %s, keeps only the pins of the second add', async (first, second, parts) => {
    await peer.add(big(), { redundancy: first, name: 'first' })
    await peer.add(big(), { redundancy: second, name: 'second' })
    expect(await peer.cluster.pinGet(root)).toMatchObject({ name: 'second' })
    await untilPins(parts + 1)
    if (parts > 0) expect(await peer.read(root, blocks)).toBe(true)
    await peer.cluster.unpin(root)
    expect((await peer.pinsOf()).size).toBe(0)
  })
})

describe('two erasure-coded adds', () => {
  it('have no shard in common, even with the same content', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const first = await peer.pinsOf(...PARTS)
    await peer.cluster.unpin(root)
    await peer.add(big(), { redundancy: 'standard' })
    expect(new Set([...first.keys(), ...(await peer.pinsOf(...PARTS)).keys()]).size).toBe(2 * 8)
  })
})

describe('an add whose shards are removed concurrently', () => {
  it('waits for delayed changes, and fails if shards are missing', async () => {
    const { state } = peer.consensus
    const has = state.has.bind(state)
    let late = 3
    state.has = async (cid) => (state.now(cid)?.type === 'clusterdag-pin' && late-- > 0 ? false : has(cid))
    await peer.add(big(), { redundancy: 'standard' })
    expect(late).toBeLessThan(1)
    await peer.cluster.unpin(root)
    state.has = async (cid) => state.now(cid)?.reference !== null && has(cid)
    await expect(peer.add(big(), { redundancy: 'standard' })).rejects.toMatchObject({ code: 'ERR_SHARDS_LOST' })
    state.has = has
    await until('no pins are left', async () => (await peer.pinsOf()).size === 0)
  })
})

describe('an add of shards that are being removed', () => {
  /** Calls `work` once, after a search for the pins that reference shards. */
  function afterSearch(work: () => Promise<unknown>): Promise<unknown> {
    const { state } = peer.consensus
    const list = state.list.bind(state)
    const done = Promise.withResolvers<unknown>()
    let isFirst = true
    state.list = async function* (options = {}) {
      yield* list(options)
      if (options.types !== (PinTypeBits['meta-pin'] | PinTypeBits['clusterdag-pin']) || !isFirst) return
      isFirst = false
      await work().then(done.resolve, done.reject)
    }
    return done.promise
  }

  it('keeps shards that a scan would remove as orphans of another add', async () => {
    await peer.add(big(), SHARDED)
    const before = await peer.pinsOf()
    const added = afterSearch(() => peer.add(big(), SHARDED))
    for (const pin of (await peer.pinsOf(...PARTS)).values()) peer.consensus.state.put(withAddLease(pin, PEER))
    peer.consensus.state.delete(root)
    await added
    await peer.scanned()
    expect([...(await peer.pinsOf()).keys()]).toEqual([...before.keys()])
  })

  it('keeps shards of a pin that is unpinned', async () => {
    const [one, two] = alike()
    const { cid } = await peer.add(one, SHARDED)
    const first = await peer.pinsOf('shard-pin')
    const added = afterSearch(() => peer.add(two, SHARDED))
    await peer.cluster.unpin(cid!)
    await added
    const left = [...(await peer.pinsOf('shard-pin')).keys()]
    expect(left).toHaveLength(3)
    expect(left.filter((shard) => first.has(shard))).toHaveLength(2)
  })

  it('keeps no shards if all pins that share them are unpinned in parallel', async () => {
    const [one, two] = alike()
    const roots = [await peer.add(one, SHARDED), await peer.add(two, SHARDED)].map(({ cid }) => cid!)
    expect((await peer.pinsOf('shard-pin')).size).toBe(4)
    await Promise.all(roots.map((cid) => peer.cluster.unpin(cid)))
    await peer.scanned()
    expect((await peer.pinsOf()).size).toBe(0)
  })
})

describe('an add that fails in its last step', () => {
  it('keeps the shards if the root is pinned nevertheless, and removes them if not', async () => {
    const { logPin } = peer.consensus
    for (const isPinned of [true, false]) {
      peer.consensus.logPin = async (pin) => {
        if (!pin.cid.equals(root)) return logPin.call(peer.consensus, pin)
        if (isPinned) setTimeout(() => void logPin.call(peer.consensus, pin), 100)
        throw new ClusterError('ERR_NO_LEADER', 'the outcome is unknown')
      }
      await expect(peer.add(big(), { redundancy: 'standard' })).rejects.toMatchObject({ code: 'ERR_NO_LEADER' })
      peer.consensus.logPin = logPin
      await peer.scanned()
      expect((await peer.pinsOf()).size).toBe(isPinned ? 9 : 0)
      if (isPinned) await peer.cluster.unpin(root)
    }
  })
})

describe('a lost pin', () => {
  it('can be added again, with any redundancy', async () => {
    for (const redundancy of ['standard', 'strong', 'none'] as const) {
      await peer.add(big(), { redundancy: 'standard' })
      peer.ipfs.blocks.clear()
      for (const held of peer.stored.values()) held.clear()
      await peer.add(big(), { redundancy })
      if (redundancy !== 'none') expect(await peer.read(root, blocks)).toBe(true)
      expect((await peer.pinsOf('meta-pin', 'pin')).size).toBe(1)
    }
  })
})

describe('unpinning an erasure-coded pin', () => {
  it('keeps all shards of other content with the same prefix', async () => {
    const params = { redundancy: 'standard', shardSize: MIB } as const
    const start = noise(6 * MIB)
    const files = [noise(MIB, 2), noise(MIB, 3)].map((end) => file('f', Buffer.concat([start, end])))
    const one = await peer.add([files[0]!], params)
    const two = await peer.add([files[1]!], params)
    // The first two of three groups have the same blocks.
    expect((await peer.pinsOf('shard-pin')).size).toBe(6 * 7)
    await peer.cluster.unpin(one.cid!)
    expect((await peer.pinsOf('shard-pin')).size).toBe(3 * 7)
    await peer.cluster.unpin(two.cid!)
    expect((await peer.pinsOf()).size).toBe(0)
  })

  it('keeps all shards while another root references them', async () => {
    const one = [file('a', noise(2 * MIB)), file('b', noise(2 * MIB, 2))]
    await peer.add(one, { redundancy: 'standard' })
    const roots = [...(await peer.pinsOf('meta-pin')).values()].map(({ cid }) => cid)
    expect(roots).toHaveLength(2)
    await peer.cluster.unpin(roots[0]!)
    expect((await peer.pinsOf(...PARTS)).size).toBe(8)
    await peer.cluster.unpin(roots[1]!)
    expect((await peer.pinsOf()).size).toBe(0)
  })

  it('succeeds if some of its shards are not pinned', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    for (const { cid } of [...(await peer.pinsOf('shard-pin')).values()].slice(0, 3)) peer.consensus.state.delete(cid)
    await peer.cluster.unpin(root)
    expect((await peer.pinsOf()).size).toBe(0)
  })

  it('succeeds if its list of shards is unreadable, and removes them once it is readable', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const saved = new Map(peer.ipfs.blocks)
    peer.ipfs.blocks.clear()
    await peer.cluster.unpin(root)
    expect((await peer.pinsOf('meta-pin')).size).toBe(0)
    for (const [key, data] of saved) peer.ipfs.blocks.set(key, data)
    await untilPins(0)
  })

  it('does not list the pinset if no shards are shared', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const { state } = peer.consensus
    state.list = () => {
      throw new Error('unexpected listing')
    }
    await peer.cluster.unpin(root)
    expect(await state.count()).toBe(0)
  })
})

describe('a peer that is killed', () => {
  /** Restarts the peer with the pinset of an earlier moment. */
  async function restart(pins: ReadonlyMap<string, Pin>): Promise<void> {
    const { stored, ipfs } = peer
    await peer.stop()
    peer = new CodedPeer()
    for (const [holder, held] of stored) for (const [key, data] of held) peer.stored.get(holder)!.set(key, data)
    for (const [key, data] of ipfs.blocks) peer.ipfs.blocks.set(key, data)
    for (const pin of pins.values()) peer.consensus.state.put(pin)
    await peer.start()
    peer.ipfs.up()
    await peer.cluster.ready()
  }

  /** Records the pinset before each of its changes by `work`. */
  async function momentsOf(work: () => Promise<unknown>): Promise<Map<string, Pin>[]> {
    const moments: Map<string, Pin>[] = []
    const { consensus } = peer
    const { logPin, logUnpin } = consensus
    consensus.logPin = async (pin, options) => {
      moments.push(await peer.pinsOf())
      await logPin.call(consensus, pin, options)
    }
    consensus.logUnpin = async (pin, options) => {
      moments.push(await peer.pinsOf())
      return logUnpin.call(consensus, pin, options)
    }
    await work()
    Object.assign(consensus, { logPin, logUnpin })
    return moments
  }

  it.each([
    ['adding', 'none', async () => peer.add(big(), { redundancy: 'standard' })],
    ['converting', 'replicas', async () => peer.convert(root, 'standard')],
    ['unpinning', 'code', async () => peer.cluster.unpin(root)],
    ['converting back', 'code', async () => peer.convert(root, 'none')]
  ] as const)('at any point while %s cleans up after a restart', async (_, before, work) => {
    if (before !== 'none') await peer.add(big(), { redundancy: before === 'code' ? 'standard' : 'none' })
    const moments = await momentsOf(async () => {
      await work()
      await untilPins(
        peer.consensus.state.now(root)?.type === 'meta-pin' ? 9 : Number(await peer.cluster.state.has(root))
      )
    })
    expect(moments.length).toBeGreaterThan(8)
    for (const moment of moments) {
      await restart(moment)
      const isWhole = async (): Promise<boolean> => {
        const rootPin = peer.consensus.state.now(root)
        const parts = [...(await peer.pinsOf(...PARTS)).values()]
        const isSettled = parts.every(({ metadata }) => metadata?.['ipfs-cluster.adding'] === undefined)
        return isSettled && parts.length === (rootPin?.type === 'meta-pin' ? 8 : 0)
      }
      await until('either all parts are left or none', isWhole)
      if (before !== 'none' && work.toString().includes('convert')) expect(peer.consensus.state.now(root)).toBeDefined()
    }
  })
})

describe("orphaned shards from another peer's operation", () => {
  it('are kept while that peer may continue', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const indexShard = [...(await peer.pinsOf('shard-pin')).values()].find(({ reference }) => reference === null)!
    const pending = peer.consensus.state.put(withAddLease(indexShard, HOLDERS[0]!))
    peer.consensus.state.delete(root)
    await peer.scanned()
    expect(peer.consensus.state.now(indexShard.cid)).toEqual(pending)
  })

  it('are removed if that peer is not expected back', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    peer.consensus.state.delete(root)
    for (const pin of (await peer.pinsOf(...PARTS)).values()) {
      if (pin.reference === null || pin.type === 'clusterdag-pin')
        peer.consensus.state.put(withAddLease(pin, FORGOTTEN))
    }
    await until('no pins are left', async () => (await peer.pinsOf()).size === 0)
  })
})

describe('an unreadable list of shards', () => {
  it('does not prevent the removal of other shards', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const parts = [...(await peer.pinsOf(...PARTS)).values()]
    const clusterDag = parts.find(({ type }) => type === 'clusterdag-pin')!
    peer.consensus.state.put(withAddLease({ ...clusterDag, cid: testCid(1) }, PEER))
    for (const pin of parts) if (pin.reference === null) peer.consensus.state.put(withAddLease(pin, PEER))
    peer.consensus.state.put(withAddLease(clusterDag, PEER))
    peer.consensus.state.delete(root)
    await until('the others are removed', async () => (await peer.pinsOf()).size === 1)
  })
})

describe('the expiry of a pin', () => {
  const inSeconds = (seconds: number): Time => new Time(Math.floor(Date.now() / 1000) + seconds)

  it('applies to all of its shards', async () => {
    await peer.add(big(), { redundancy: 'standard', expireAt: inSeconds(3600) })
    await peer.cluster.changePin(root, { expireAt: inSeconds(1) })
    expect((await peer.pinsOf()).size).toBe(9)
    await until('all parts are removed', async () => (await peer.pinsOf()).size === 0)
  })

  it('can be extended for all shards', async () => {
    // Parts that a Go peer has pinned have their own expiry.
    await peer.add(big(), { shard: true, shardSize: MIB, expireAt: inSeconds(1) })
    const { size } = await peer.pinsOf()
    await peer.cluster.changePin(root, { expireAt: inSeconds(3600) })
    const parts = [...(await peer.pinsOf(...PARTS)).values()]
    await until('the parts have expired', () => parts.every((pin) => isExpired(pin, Time.now())))
    await peer.scanned()
    expect((await peer.pinsOf()).size).toBe(size)
  })
})

describe('changing an erasure-coded pin', () => {
  beforeEach(async () => {
    await peer.add(big(), { redundancy: 'standard', name: 'n' })
  })

  it('keeps its shards, and throws an error with the command for replicas', async () => {
    const parts = await peer.pinsOf(...PARTS)
    await peer.cluster.changePin(root, { name: 'other', metadata: { erasure: 'x', 0: 'y' } })
    await expect(peer.cluster.changePin(root, { replicationFactorMin: 3 })).rejects.toThrow('ec convert')
    expect(await peer.pinsOf(...PARTS)).toEqual(parts)
    expect(await peer.read(root, blocks)).toBe(true)
  })

  const update = (from: CID, to: CID): Promise<Pin> => peer.cluster.pin(to, { ...defaultPinOptions(), pinUpdate: from })

  it('by pinning it again sets its name, metadata and expiry, and keeps its code', async () => {
    const parts = await peer.pinsOf(...PARTS)
    const { reference } = await peer.cluster.pinGet(root)
    const fields = { name: 'again', metadata: { k: 'v' }, expireAt: new Time(Math.floor(Date.now() / 1000) + 3600) }
    await peer.cluster.pin(root, { ...defaultPinOptions(), ...fields })
    expect(await peer.cluster.pinGet(root)).toMatchObject({ type: 'meta-pin', maxDepth: -1, reference, ...fields })
    await peer.cluster.pin(root, defaultPinOptions())
    expect(await peer.cluster.pinGet(root)).toMatchObject({ reference, name: '', metadata: null, expireAt: Time.ZERO })
    expect(await peer.pinsOf(...PARTS)).toEqual(parts)
  })

  it('by pinning it again fails with replication options or the mode direct', async () => {
    const before = await peer.pinsOf()
    for (const options of [
      { replicationFactorMin: 1, replicationFactorMax: 1 },
      { replicationFactorMin: -1, replicationFactorMax: -1 },
      { userAllocations: HOLDERS.slice(0, 1) },
      { mode: 'direct' as const }
    ]) {
      await expect(peer.cluster.pin(root, { ...defaultPinOptions(), ...options })).rejects.toMatchObject({
        code: 'ERR_BAD_REQUEST',
        message: expect.stringContaining('ec convert')
      })
    }
    expect(await peer.pinsOf()).toEqual(before)
  })

  it('by pinning it again stores replicas if it is unpinned meanwhile', async () => {
    const { swapPin } = peer.consensus
    peer.consensus.swapPin = async (before, pin) => {
      peer.consensus.swapPin = swapPin
      await peer.cluster.unpin(root)
      return peer.consensus.swapPin(before, pin)
    }
    await peer.cluster.pin(root, { ...defaultPinOptions(), name: 'again' })
    expect([...(await peer.pinsOf()).values()]).toMatchObject([{ type: 'pin', reference: null, name: 'again' }])
  })

  it('by an update from another pin keeps its code', async () => {
    const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
    await peer.cluster.pin(testCid(1), { ...defaultPinOptions(), ...once, name: 'old' })
    const parts = await peer.pinsOf(...PARTS)
    const { reference } = await peer.cluster.pinGet(root)
    expect(await update(testCid(1), root)).toMatchObject({ type: 'meta-pin', reference, name: 'old' })
    expect(await peer.pinsOf(...PARTS)).toEqual(parts)
  })

  it('to another CID stores that in replicas, and keeps the pin', async () => {
    const rootPin = await peer.cluster.pinGet(root)
    expect(await update(root, testCid(2))).toMatchObject({
      type: 'pin',
      reference: null,
      name: 'n',
      allocations: { length: 3 }
    })
    expect(await peer.cluster.pinGet(root)).toEqual(rootPin)
  })
})

describe('the status of an erasure-coded pin', () => {
  const { pinned, pin_error: pinError, sharded } = TrackerStatusBits

  beforeEach(async () => {
    await peer.add(big(), { redundancy: 'standard', name: 'n' })
  })

  /** Deletes data or parity shards from their peers. */
  async function lose(count: number): Promise<void> {
    const shards = [...(await peer.pinsOf('shard-pin')).values()].filter(({ reference }) => reference !== null)
    for (const { cid, allocations } of shards.slice(0, count)) peer.stored.get(allocations![0]!)!.delete(blockKey(cid))
  }

  /** The different statuses of the members. */
  function statusesOf({ peerMap }: GlobalPinInfo): string[] {
    expect(Object.keys(peerMap)).toHaveLength(1 + HOLDERS.length)
    return [...new Set(Object.values(peerMap).map(({ status, error }) => `${status} ${error}`.trim()))]
  }

  async function listed(filter: number): Promise<string[][]> {
    const infos = await Array.fromAsync(peer.cluster.statusAll(filter))
    return infos.filter(({ cid }) => cid.equals(root)).map(statusesOf)
  }

  it.each([
    [0, 'pinned', pinned],
    [1, 'pinned degraded: tolerates the loss of 1 peer. Run "ipfs-cluster-ctl ec show CID"', pinned],
    [2, 'pinned degraded: tolerates the loss of 0 peers. Run "ipfs-cluster-ctl ec show CID"', pinned],
    [3, 'pin_error unreadable: too many shards are lost. Run "ipfs-cluster-ctl ec show CID"', pinError]
  ])('without %i shards is the same on all members, and selects it in listings', async (lost, text, filter) => {
    const expected = text.replace('CID', String(root))
    await lose(lost)
    expect(statusesOf(await peer.cluster.status(root))).toEqual([expected])
    expect(statusesOf(await peer.cluster.recover(root))).toEqual([expected])
    expect(await listed(0)).toEqual([[expected]])
    expect(await listed(filter)).toEqual([[expected]])
    expect(await listed(pinned + pinError - filter)).toEqual([])
    expect(await listed(sharded)).toEqual([])
  })

  it('stays sharded for other peers, so that it confirms no replica', async () => {
    expect(await peer.cluster.local.status(root)).toMatchObject({ status: 'sharded' })
  })

  it('does not apply to pins without an erasure code', async () => {
    const { cid } = await peer.add(big(2), SHARDED)
    const infos = await Array.fromAsync(peer.cluster.statusAll(sharded))
    expect(infos.map((info) => [info.cid, info.peerMap[PEER]?.status])).toEqual([[cid, 'sharded']])
  })
})

describe('peers whose disk is full', () => {
  it('are replaced during an add, which reports that', async () => {
    for (const holder of HOLDERS.slice(1, 3)) peer.full.add(holder)
    const { redundancy } = await peer.add(big(), { redundancy: 'standard' })
    expect(redundancy).toContain('no space left on device')
    const allocations = [...(await peer.pinsOf('shard-pin')).values()].flatMap((pin) => pin.allocations)
    expect(allocations.filter((holder) => peer.full.has(holder!))).toEqual([])
    expect(await peer.read(root, blocks)).toBe(true)
  })

  it('get no new pins or shards once they report it', async () => {
    peer.reportedFull.add(HOLDERS[0]!)
    await peer.cluster.holdings.refresh()
    await peer.add(big(), { redundancy: 'standard' })
    await peer.cluster.pin(testCid(1), { ...defaultPinOptions(), replicationFactorMin: 1, replicationFactorMax: 7 })
    const allocations = [...(await peer.pinsOf()).values()].flatMap((pin) => pin.allocations)
    expect(new Set(allocations)).toEqual(new Set(HOLDERS.slice(1)))
  })

  it('make a conversion fail without a loss of redundancy', async () => {
    await peer.add(big(), { redundancy: 'standard' })
    const before = await peer.pinsOf(...PARTS)
    for (const holder of HOLDERS.slice(1)) peer.full.add(holder)
    await expect(peer.convert(root, 'none')).rejects.toMatchObject({ code: 'ERR_BLOCK_PUT' })
    expect(await peer.pinsOf(...PARTS)).toEqual(before)
  })
})
