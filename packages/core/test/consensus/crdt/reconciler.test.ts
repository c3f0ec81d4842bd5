import { peerIdFromBytes, peerIdToBytes, Time } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { readBlock } from '@ipfs-cluster/merkle-crdt'
import { nullLogger } from '@ipfs-cluster/runtime'
import { dump, PEER_A, PEER_B } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { applyForeignBlocks } from '../../../../lib/merkle-crdt/src/set/apply.ts'
import { importBlocks } from '../../../../lib/merkle-crdt/src/set/import-blocks.ts'
import { Replica } from '../../../../lib/merkle-crdt/src/set/replica.ts'
import { Writer } from '../../../../lib/merkle-crdt/src/set/writer.ts'
import { decodePin, encodePin, pinKey } from '../../../src/state/codec/index.ts'
import { ContestedKeys } from '../../../src/consensus/crdt/contested-keys.ts'
import { setChange } from '../../../src/consensus/crdt/local-changes.ts'
import type { LocalChange } from '../../../src/consensus/crdt/local-changes.ts'
import { PinSetIndex } from '../../../src/consensus/crdt/pin-set-index.ts'
import { Reconciler } from '../../../src/consensus/crdt/reconciler.ts'
import { PinIndex } from '../../../src/state/index.ts'

const log = nullLogger.forComponent('')
const CIDS = [1, 2].map(testCid)
const KEYS = CIDS.map(pinKey)

const open: Peer[] = []

afterEach(async () => {
  for (const peer of open.splice(0)) await peer.close()
})

/** A replica that receives changes of others only when the test says so. */
class Peer {
  readonly datastore: Datastore
  readonly replica: Replica
  readonly #writer: Writer
  readonly #reconciler: Reconciler

  private constructor(datastore: Datastore, followerMode: boolean) {
    const fetchBlock = async (id: string): Promise<Uint8Array> => Promise.reject(new Error(`${id} is missing`))
    const contested = new ContestedKeys('/ts/crdt/c/contested/')
    const pins = new PinIndex('/ts/crdt/c/index/')
    const replica = new Replica({
      datastore,
      namespace: '/c',
      fetchBlock,
      onCommit: () => {},
      onMerge: (delta, merge, before) => contested.writesFor(delta, merge, before),
      index: new PinSetIndex({ datastore, pins, contested, outbox: () => [] }),
      log
    })
    const writer = new Writer({ replica, onHead: () => {} })
    const set = {
      get isComplete() {
        return replica.isComplete
      },
      commit: writer.commit.bind(writer)
    }
    this.datastore = datastore
    this.replica = replica
    this.#writer = writer
    this.#reconciler = new Reconciler({ datastore, set, contested, followerMode, log })
  }

  static async open(datastore = memoryDatastore(), followerMode = false): Promise<Peer> {
    const peer = new Peer(datastore, followerMode)
    open.push(peer)
    await peer.datastore.open()
    await peer.replica.open()
    peer.#writer.start()
    return peer
  }

  async close(): Promise<void> {
    await this.#reconciler.stop()
    await this.#writer.stop()
    await this.datastore.close()
  }

  async pin(key: number, fields: Partial<Pin>): Promise<void> {
    await this.#change({ type: 'add', key: KEYS[key]!, value: encodePin(testPin(CIDS[key]!, fields)) })
  }

  async unpin(key: number): Promise<void> {
    await this.#change({ type: 'remove', key: KEYS[key]! })
  }

  /** Reallocates the pin to another peer, as repairs do. */
  async repair(key: number, allocations: string[]): Promise<void> {
    const pin = await this.get(key)
    if (pin === undefined) return
    const value = encodePin({ ...pin, allocations, timestamp: Time.now() })
    await this.#change({
      type: 'swap',
      key: KEYS[key]!,
      value,
      before: encodePin(pin),
      cause: 'placement',
      onChanged() {}
    })
  }

  /** Changes some fields of a pin as a user. */
  async edit(key: number, fields: Partial<Pin>, survivesUnpin = false): Promise<void> {
    const pin = await this.get(key)
    if (pin === undefined) return
    const before = encodePin(pin)
    const value = encodePin({ ...pin, ...fields })
    await this.#change({
      type: 'swap',
      key: KEYS[key]!,
      before,
      value,
      cause: survivesUnpin ? 'keep' : 'edit',
      onChanged: () => {}
    })
  }

  /** Changes the placement of a pin, as rebalancing does. */
  async correct(key: number, fields: Partial<Pin>): Promise<void> {
    const pin = await this.get(key)
    if (pin === undefined) return
    const before = encodePin(pin)
    const value = encodePin({ ...pin, ...fields })
    await this.#change({ type: 'swap', key: KEYS[key]!, before, value, cause: 'placement', onChanged: () => {} })
  }

  /** Pins a CID again with its current placement. */
  async repin(key: number, name: string): Promise<void> {
    const pin = await this.get(key)
    if (pin !== undefined)
      await this.#change({ type: 'add', key: KEYS[key]!, value: encodePin({ ...pin, name }), isRepin: true })
  }

  /** Changes a pin as a user, followed by a repair in the same group commit. */
  async changeTogether(pin: Pin, repaired: Pin): Promise<void> {
    const key = pinKey(pin.cid)
    const value = encodePin(pin)
    const changes: LocalChange[] = [
      { type: 'add', key, value },
      { type: 'swap', cause: 'placement', onChanged() {}, key, value: encodePin(repaired), before: value }
    ]
    await this.#writer.commit(async () => changes.map(setChange))
  }

  async get(key: number): Promise<Pin | undefined> {
    const value = await this.datastore.get(this.replica.keys.value(KEYS[key]!))
    return value && decodePin(value, CIDS[key])
  }

  /** Merges all changes of another replica. */
  async mergeFrom(other: Peer): Promise<void> {
    await importBlocks(this.replica, other.datastore)
  }

  /** Merges the latest blocks of another replica one by one from the top, as a DAG sync does. */
  async mergeLatest(other: Peer, count: number): Promise<void> {
    const stored = Object.values(await other.dump('/c/b/blocks/')).map((hex) => readBlock(Buffer.from(hex, 'hex')))
    for (const block of stored.sort((a, b) => b.delta.priority - a.delta.priority).slice(0, count)) {
      await this.replica.update((tx) => applyForeignBlocks(tx, [block], this.replica))
    }
  }

  reconcile(): Promise<number> {
    return this.#reconciler.reconcile()
  }

  async dump(prefix: string): Promise<Record<string, string>> {
    return dump(this.datastore, prefix)
  }

  async #change(change: LocalChange): Promise<void> {
    await this.#writer.add(setChange(change))
  }
}

async function peers(count: number): Promise<Peer[]> {
  return Promise.all(Array.from({ length: count }, async () => Peer.open()))
}

/** Lets all replicas exchange and reconcile their changes until none has anything left to do. */
async function agree(all: readonly Peer[]): Promise<void> {
  for (let round = 0; round < 5; round++) {
    for (const peer of all) for (const other of all) if (other !== peer) await peer.mergeFrom(other)
    const corrected = await Promise.all(all.map(async (peer) => peer.reconcile()))
    if (corrected.every((count) => count === 0)) return
  }
  throw new Error('the replicas do not converge')
}

describe('a repair', () => {
  it('does not restore concurrently removed pins', async () => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.repair(0, [PEER_B])
    await west.repair(0, [PEER_A, PEER_B])
    await east.repair(0, [PEER_A])
    await east.unpin(0)
    await agree([east, west])
    expect([await east.get(0), await west.get(0)]).toEqual([undefined, undefined])
    expect(await west.dump('/c/s/')).toEqual({})
    expect(await west.dump('/ts/crdt/c/contested/')).toEqual({})
  })

  it('does not restore concurrently removed pins, even if the peer is offline', async () => {
    const [east, west, third] = (await peers(3)) as [Peer, Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.repair(0, [PEER_B])
    await east.unpin(0)
    await east.mergeFrom(west)
    await third.mergeFrom(east)
    await agree([east, third])
    expect([await east.get(0), await third.get(0)]).toEqual([undefined, undefined])
  })

  it('is left to others by a follower, which keeps no marks', async () => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    const follower = await Peer.open(memoryDatastore(), true)
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.repair(0, [PEER_B])
    await east.unpin(0)
    await follower.mergeFrom(west)
    await follower.mergeFrom(east)
    const before = await follower.dump('/c/')
    expect(await follower.dump('/ts/crdt/c/contested/')).not.toEqual({})
    expect(await follower.reconcile()).toBe(0)
    expect(await follower.dump('/c/')).toEqual(before)
    expect(await follower.dump('/ts/crdt/c/contested/')).toEqual({})
    await agree([east, west])
    await follower.mergeFrom(west)
    expect(await follower.get(0)).toBeUndefined()
  })

  it.each([
    ['a restart', '/none'],
    ['the loss of all entries that Go peers do not know', '/ts/']
  ])('is checked against changes of users also after %s', async (_, lost) => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.repair(0, [PEER_B])
    await east.unpin(0)
    await west.mergeFrom(east)
    await west.datastore.deleteRange({ prefix: lost })
    const restarted = await Peer.open(west.datastore)
    expect([await restarted.reconcile(), await restarted.reconcile()]).toEqual([1, 0])
    expect(await restarted.get(0)).toBeUndefined()
  })

  it('yields to a concurrent change, however many other changes there are', async () => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.pin(0, { name: 'changed', replicationFactorMax: 5 })
    for (let i = 0; i < 5; i++) await east.pin(1, { name: `${i}` })
    await east.repair(0, [PEER_B])
    await west.mergeFrom(east)
    expect(await west.get(0)).toMatchObject({ name: 'x' })
    await agree([east, west])
    expect(await west.get(0)).toMatchObject({ name: 'changed', replicationFactorMax: 5 })
    expect(await east.get(0)).toEqual(await west.get(0))
  })

  it('stays when a reallocation of an older pin hides it', async () => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    await west.pin(0, { name: 'changed', allocations: [PEER_A] })
    await west.repair(0, [PEER_B])
    for (let i = 0; i < 5; i++) await east.pin(1, { name: `${i}` })
    await east.repair(0, [PEER_A])
    await agree([east, west])
    for (const peer of [east, west]) expect(await peer.get(0)).toMatchObject({ name: 'changed', allocations: [PEER_B] })
  })

  it('in the same group as a change of a user is merged into that', async () => {
    const [east, west] = (await peers(2)) as [Peer, Peer]
    await east.pin(0, { name: 'x' })
    await west.mergeFrom(east)
    const user = testPin(CIDS[0]!, { name: 'changed' })
    const repaired = { ...user, allocations: [PEER_B] }
    await east.changeTogether(user, repaired)
    await agree([east, west])
    expect(await west.get(0)).toMatchObject({ name: 'changed', allocations: [PEER_B] })
  })

  it('is not checked again by a peer that merges its blocks in any order', async () => {
    const [first, second, joiner] = (await peers(3)) as [Peer, Peer, Peer]
    await first.pin(0, { name: 'x' })
    await first.repair(0, [PEER_A])
    await first.repair(0, [PEER_B])
    await second.mergeFrom(first)
    expect(await second.dump('/ts/crdt/c/contested/')).toEqual({})
    for (let blocks = 1; blocks <= 3; blocks++) await joiner.mergeLatest(first, blocks)
    expect(await joiner.dump('/ts/crdt/c/contested/')).toEqual({})
    expect(await joiner.get(0)).toEqual(await first.get(0))
  })
})

describe.each(['first', 'second'] as const)('concurrent changes, where the %s is higher in the DAG', (higher) => {
  const CODED: Partial<Pin> = { type: 'meta-pin', reference: testCid(9), allocations: [] }
  const CORRECTED: Partial<Pin> = { replicationFactorMin: 1, replicationFactorMax: 4 }
  const LATER = new Time(2_000_000_000)
  const CHANGES = {
    'a rename': (peer) => peer.edit(0, { name: 'new' }),
    'a re-pin': (peer) => peer.repin(0, 'new'),
    'an extension': (peer) => peer.edit(0, { expireAt: LATER }, true),
    'a conversion': (peer) => peer.edit(0, CODED),
    'a reallocation': (peer) => peer.repair(0, [PEER_B]),
    'a policy correction': (peer) => peer.correct(0, CORRECTED),
    'an unpin': (peer) => peer.unpin(0)
  } satisfies Record<string, (peer: Peer) => Promise<void>>

  it.each<[keyof typeof CHANGES, keyof typeof CHANGES, Partial<Pin> | undefined]>([
    ['a rename', 'a reallocation', { name: 'new', allocations: [PEER_B] }],
    ['a re-pin', 'a reallocation', { name: 'new', allocations: [PEER_B] }],
    ['an extension', 'a reallocation', { expireAt: LATER, allocations: [PEER_B] }],
    ['a rename', 'a conversion', { ...CODED, name: 'new' }],
    ['a re-pin', 'a conversion', { ...CODED, name: 'new' }],
    ['a reallocation', 'a conversion', CODED],
    ['a policy correction', 'a reallocation', CORRECTED],
    ['a policy correction', 'a conversion', CODED],
    ['an unpin', 'a rename', undefined],
    ['an unpin', 'a conversion', undefined],
    ['an unpin', 'a reallocation', undefined],
    ['an unpin', 'a re-pin', { name: 'new' }],
    ['an unpin', 'an extension', { expireAt: LATER }]
  ])('merge %s with %s', async (first, second, expected) => {
    const all = (await peers(2)) as [Peer, Peer]
    const fields = { name: 'old', allocations: [PEER_A], expireAt: new Time(1_900_000_000), timestamp: new Time(1) }
    await all[0].pin(0, fields)
    await all[1].mergeFrom(all[0])
    for (let i = 0; i < 3; i++) await all[higher === 'first' ? 0 : 1].pin(1, { name: `${i}` })
    await CHANGES[first](all[0])
    await CHANGES[second](all[1])
    await agree(all)
    const wanted = expected && { ...testPin(CIDS[0]!, { ...fields, ...expected }), timestamp: expect.any(Time) }
    for (const peer of all) expect(await peer.get(0)).toEqual(wanted)
  })
})

type Step =
  | { do: 'pin'; at: number; key: number; name: string }
  | { do: 'unpin' | 'reconcile'; at: number; key: number }
  | { do: 'repair'; at: number; key: number; allocations: string[] }
  | { do: 'merge'; at: number; from: number; blocks: number }

const at = fc.nat(2)
const key = fc.nat(1)
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ do: fc.constant('pin' as const), at, key, name: fc.constantFrom('a', 'b', 'c') }),
  fc.record({ do: fc.constantFrom('unpin' as const, 'reconcile' as const), at, key }),
  fc.record({ do: fc.constant('repair' as const), at, key, allocations: fc.subarray([PEER_A, PEER_B]) }),
  fc.record({ do: fc.constant('merge' as const), at, from: at, blocks: fc.constantFrom(1, 2, 100) })
)

/** The pin of a user, with its position among all changes. */
interface Put {
  readonly key: number
  readonly name: string
  readonly block: string
  readonly height: number
  readonly value: Uint8Array
}

/** The pins of users, without those removed by a user who knew them: the expected pinset without repairs. */
class Users {
  readonly #puts: Put[] = []
  readonly #removed = new Set<Put>()

  async pin(peer: Peer, key: number, name: string): Promise<void> {
    // Distinct times, because equal changes in the same second result in the same block.
    const fields = { name, timestamp: new Time(1_795_253_800 + this.#puts.length) }
    await peer.pin(key, fields)
    const [block = ''] = peer.replica.heads.ids()
    const value = encodePin(testPin(CIDS[key]!, fields))
    this.#puts.push({ key, name, block, height: peer.replica.heads.maxHeight, value })
  }

  async unpin(peer: Peer, key: number): Promise<void> {
    const known = await peer.replica.filterMerged(this.#puts.map(({ block }) => block))
    for (const put of this.#puts) if (put.key === key && known.has(put.block)) this.#removed.add(put)
    await peer.unpin(key)
  }

  name(key: number): string | undefined {
    const left = this.#puts.filter((put) => put.key === key && !this.#removed.has(put))
    return left.sort((a, b) => b.height - a.height || Buffer.compare(b.value, a.value))[0]?.name
  }
}

async function perform(one: Step, all: readonly Peer[], users: Users): Promise<void> {
  const peer = all[one.at]!
  if (one.do === 'pin') await users.pin(peer, one.key, one.name)
  if (one.do === 'unpin') await users.unpin(peer, one.key)
  if (one.do === 'repair') await peer.repair(one.key, one.allocations)
  if (one.do === 'reconcile') await peer.reconcile()
  if (one.do === 'merge' && one.at !== one.from) await peer.mergeLatest(all[one.from]!, one.blocks)
}

describe('replicas with repairs, once all has been exchanged', () => {
  it('have the pins that users requested, as if there had been none', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 3, maxLength: 25 }), async (steps) => {
        const all = await peers(3)
        const users = new Users()
        for (const one of steps) await perform(one, all, users)
        await agree(all)
        const wanted = KEYS.map((_, i) => users.name(i))
        for (const peer of all) {
          const pins = await Promise.all(KEYS.map(async (_, i) => peer.get(i)))
          expect(pins.map((pin) => pin?.name)).toEqual(wanted)
          expect(await peer.dump('/c/s/')).toEqual(await all[0]!.dump('/c/s/'))
          expect(await peer.dump('/ts/crdt/c/contested/')).toEqual({})
        }
        for (const peer of open.splice(0)) await peer.close()
      }),
      { numRuns: 200 }
    )
  })
})

const EDITS = ['rename', 'repin', 'extend', 'convert', 'move'] as const

type Edit = { do: (typeof EDITS)[number]; at: number }

const edit: fc.Arbitrary<Edit> = fc.record({ do: fc.constantFrom(...EDITS), at })
const exchange: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ do: fc.constant('merge' as const), at, from: at, blocks: fc.constantFrom(1, 2, 100) }),
  fc.record({ do: fc.constant('reconcile' as const), at, key })
)

/** Three replicas that change one pin. Each change writes a name or an allocation that no other one has. */
class EditedPin {
  /** Names and allocations that a change has replaced. */
  readonly replaced = new Set<string>()
  /** Blocks of the requests to keep the pin, without those that an unpin has seen. */
  readonly requests = new Set<string>()
  readonly #all: readonly Peer[]
  #changes = 0

  private constructor(all: readonly Peer[]) {
    this.#all = all
  }

  /** @returns the pin that all replicas converge on */
  static async after(steps: readonly (Edit | Step)[]): Promise<{ pin: Pin | undefined; history: EditedPin }> {
    const all = (await peers(3)) as [Peer, Peer, Peer]
    const history = new EditedPin(all)
    await all[0].pin(1, { name: 'cluster DAG' })
    await all[0].pin(0, { name: 'first', allocations: [PEER_A] })
    history.requests.add(all[0].replica.heads.ids()[0]!)
    await agree(all)
    for (const one of steps) await history.#perform(one)
    await agree(all)
    const pin = await all[0].get(0)
    for (const peer of all) {
      expect(await peer.get(0)).toEqual(pin)
      expect(await peer.dump('/ts/crdt/c/contested/')).toEqual({})
    }
    for (const peer of open.splice(0)) await peer.close()
    return { pin, history }
  }

  async #perform(one: Edit | Step): Promise<void> {
    const peer = this.#all[one.at]!
    if (one.do === 'merge' || one.do === 'reconcile') return perform(one, this.#all, new Users())
    const pin = await peer.get(0)
    if (pin === undefined) return
    if (one.do === 'unpin') {
      for (const block of await peer.replica.filterMerged([...this.requests])) this.requests.delete(block)
      return peer.unpin(0)
    }
    const name = `name ${++this.#changes}`
    const allocations = [peerIdFromBytes(Buffer.from(peerIdToBytes(PEER_A)).fill(this.#changes, 6))]
    if (one.do === 'move') await peer.repair(0, allocations)
    else if (one.do === 'convert') await peer.edit(0, { type: 'meta-pin', reference: CIDS[1]!, allocations })
    else if (one.do === 'repin') await peer.repin(0, name)
    else await peer.edit(0, { name, expireAt: new Time(1_900_000_000 + this.#changes) }, one.do === 'extend')
    this.replaced.add(one.do === 'move' || one.do === 'convert' ? String(pin.allocations) : pin.name)
    if (one.do === 'repin' || one.do === 'extend') this.requests.add(peer.replica.heads.ids()[0]!)
  }
}

describe('replicas with edits, conversions and reallocations, once all has been exchanged', () => {
  it('never have a name, allocations or a form that a change has replaced', async () => {
    await fc.assert(
      fc.property(fc.array(fc.oneof(edit, exchange), { minLength: 3, maxLength: 20 }), async (steps) => {
        const { pin, history } = await EditedPin.after(steps)
        expect([...history.replaced]).not.toContain(pin!.name)
        expect([...history.replaced]).not.toContain(String(pin!.allocations))
        expect(pin!.type).toBe(steps.some((one) => one.do === 'convert') ? 'meta-pin' : 'pin')
      }),
      { numRuns: 60 }
    )
  })

  it('have the pin only if a user requested it, and no unpin has seen that request', async () => {
    const unpin = fc.record({ do: fc.constant('unpin' as const), at, key })
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(edit, edit, exchange, exchange, unpin), { minLength: 3, maxLength: 20 }),
        async (steps) => {
          const { pin, history } = await EditedPin.after(steps)
          expect(pin !== undefined).toBe(history.requests.size > 0)
        }
      ),
      { numRuns: 60 }
    )
  })
})
