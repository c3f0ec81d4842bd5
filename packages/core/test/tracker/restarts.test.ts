import {
  collect,
  FakeState,
  IPFS_ID,
  OTHER_PEER,
  PEER,
  testCid,
  testPin
} from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { abortable, nullLogger } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import * as fc from 'fast-check'
import { encodePin, pinKey } from '../../src/state/codec/index.ts'
import type { IpfsPin, IpfsPinStatus } from '../../src/ipfs/interface.ts'
import type { PinTrackerComponents } from '../../src/tracker/index.ts'
import { operationFor } from '../../src/tracker/placement.ts'
import { StatelessTracker } from '../../src/tracker/tracker.ts'

/** CIDs of the cluster. The user has pinned others on the same IPFS node. */
const CIDS = 4
const FOREIGN = [100, 101].map((n) => testCid(n).toString())

/** Number of event loop turns without a call after which the peer is idle. */
const QUIET_TURNS = 20

const CHANGES = ['here', 'elsewhere', 'sharded', 'unpin'] as const

type Command =
  | { change: (typeof CHANGES)[number]; cid: number; isKilledBeforeHook: boolean }
  | { node: 'hang' | 'resume' }
  /** `isDone`: the IPFS node completes the pending call although the peer was killed. */
  | { restart: 'stop' | 'kill'; isDone: boolean }
  | { pause: true }
  | { isConfirmed: boolean }

const command: fc.Arbitrary<Command> = fc.oneof(
  { weight: 5, arbitrary: changes() },
  fc.record({ node: fc.constantFrom('hang' as const, 'resume' as const) }),
  fc.record({ restart: fc.constantFrom('stop' as const, 'kill' as const), isDone: fc.boolean() }),
  fc.record({ isConfirmed: fc.boolean() }),
  fc.record({ pause: fc.constant(true as const) })
)

function changes(): fc.Arbitrary<Command> {
  const change = fc.constantFrom(...CHANGES)
  const isKilledBeforeHook = fc.integer({ min: 0, max: 9 }).map((n) => n === 0)
  return fc.record({ change, cid: fc.nat(CIDS - 1), isKilledBeforeHook })
}

/** An IPFS node that keeps running when the peer is killed, and can hang. */
class Node {
  readonly held = new Set(FOREIGN)
  /** True if the other peers confirm their replicas. */
  isConfirmed = true
  #hanging: PromiseWithResolvers<void> | undefined

  set isHanging(isHanging: boolean) {
    if (!isHanging) this.#hanging?.resolve()
    this.#hanging = isHanging ? (this.#hanging ?? Promise.withResolvers()) : undefined
  }

  async answer(options: AbortOptions = {}): Promise<void> {
    await abortable(Promise.resolve(this.#hanging?.promise), options)
  }
}

/** A process. Once killed, it has no more effects. */
class Life {
  readonly tracker: StatelessTracker
  readonly #datastore: Datastore
  readonly #node: Node
  readonly #calls = new Set<() => void>()
  #isKilled = false

  constructor(state: FakeState, datastore: Datastore, node: Node) {
    this.#datastore = datastore
    this.#node = node
    const ipfs: PinTrackerComponents['ipfs'] = {
      ready: (options) => node.answer(options),
      pin: (pin, options) => this.#call(() => node.held.add(pin.cid.toString()), options),
      unpin: (cid, options) => this.#call(() => node.held.delete(cid.toString()), options),
      pinStatus: async (pin) => this.#statusOf(pin.cid),
      findPins: async (_type, cids) => new Set(cids.filter((cid) => node.held.has(cid))),
      pins: () => this.#pins(),
      getBlock: () => Promise.reject(new Error('block was not found locally'))
    }
    this.tracker = new StatelessTracker({
      ...{ logger: nullLogger, peerId: PEER, peername: '', state, ipfs },
      checkRelease: async () => (node.isConfirmed ? undefined : 'not confirmed'),
      ipfsIdentity: () => ({ id: IPFS_ID, addresses: [] }),
      datastore: {
        entries: (range, options) => datastore.entries(range, options),
        get: (key) => datastore.get(key),
        put: (key, value) => this.write([{ type: 'put', key, value }]),
        delete: (key) => this.write([{ type: 'del', key }]),
        batch: (writes) => this.write(writes)
      }
    })
  }

  async write(writes: Parameters<Datastore['batch']>[0]): Promise<void> {
    if (!this.#isKilled) await this.#datastore.batch(writes)
  }

  async kill(isDone: boolean): Promise<void> {
    this.#isKilled = true
    if (isDone) for (const effect of this.#calls) effect()
    await this.tracker.stop()
  }

  /** Resolves when the peer is idle. No timers are involved. */
  async settled(): Promise<void> {
    for (let turns = 0; turns < QUIET_TURNS; turns = this.#calls.size > 0 ? 0 : turns + 1) {
      await new Promise(setImmediate)
    }
  }

  async #call(effect: () => void, options?: AbortOptions): Promise<void> {
    this.#calls.add(effect)
    try {
      await this.#node.answer(options)
      if (!this.#isKilled) effect()
    } finally {
      this.#calls.delete(effect)
    }
  }

  #statusOf(cid: CID): IpfsPinStatus {
    return this.#node.held.has(cid.toString()) ? 'recursive' : 'unpinned'
  }

  async *#pins(): AsyncGenerator<readonly IpfsPin[]> {
    await this.#node.answer()
    for (let n = 0; n < CIDS; n++) yield [{ cid: testCid(n).toString(), status: this.#statusOf(testCid(n)) }]
  }
}

/** Successive peers with the same directory and IPFS node. */
class Peer {
  readonly node = new Node()
  readonly state = new FakeState()
  readonly #datastore: Datastore
  life: Life

  constructor(datastore: Datastore) {
    this.#datastore = datastore
    this.life = this.#newLife()
  }

  async run(command: Command): Promise<void> {
    if ('change' in command) await this.#change(command)
    else if ('node' in command) this.node.isHanging = command.node === 'hang'
    else if ('isConfirmed' in command) this.node.isConfirmed = command.isConfirmed
    else if ('restart' in command) await this.restart(command)
    else await new Promise(setImmediate)
  }

  async restart({ restart, isDone }: Extract<Command, { restart: string }>): Promise<void> {
    await (restart === 'kill' ? this.life.kill(isDone) : this.life.tracker.stop())
    this.life = this.#newLife()
    await this.life.tracker.start()
  }

  /** Like a consensus: writes the change and the outbox in one batch, then calls the hook. */
  async #change({ change, cid: n, isKilledBeforeHook }: Extract<Command, { change: string }>): Promise<void> {
    const cid = testCid(n)
    const old = await this.state.get(cid)
    const elsewhere = { replicationFactorMin: 1, replicationFactorMax: 1, allocations: [OTHER_PEER] }
    const fields = { here: {}, elsewhere, sharded: { type: 'meta-pin', mode: 'direct' } as const }
    const pin = change === 'unpin' ? undefined : testPin(cid, fields[change])
    if (old === undefined && pin === undefined) return
    const { tracker } = this.life
    const written = this.life.write(tracker.outbox([{ key: pinKey(cid), before: stored(old), after: stored(pin) }]))
    if (pin === undefined) this.state.delete(cid)
    else this.state.put(pin)
    await written
    if (isKilledBeforeHook) await this.restart({ restart: 'kill', isDone: false })
    else if (pin === undefined) tracker.untrack(cid)
    else tracker.track(pin)
  }

  #newLife(): Life {
    return new Life(this.state, this.#datastore, this.node)
  }
}

function stored(pin: Pin | undefined): Uint8Array | undefined {
  return pin && encodePin(pin)
}

const datastore = memoryDatastore()
beforeAll(async () => datastore.open())
afterAll(async () => datastore.close())

it('the IPFS node converges on the pinset and keeps foreign pins across any restarts', async () => {
  await fc.assert(
    fc.property(fc.array(command, { maxLength: 40, size: 'max' }), async (commands) => {
      await datastore.deleteRange({ prefix: '/' })
      const peer = new Peer(datastore)
      await peer.life.tracker.start()
      for (const each of commands) await peer.run(each)
      peer.node.isHanging = false
      peer.node.isConfirmed = true
      const { tracker } = peer.life
      await collect(tracker.recoverAll())
      const wanted = new Set(FOREIGN)
      for await (const pin of peer.state.list()) if (operationFor(pin, PEER) === 'pin') wanted.add(pin.cid.toString())
      await peer.life.settled()
      // A check that was running during the recover may have been refused, and its retry would need a timer.
      if (tracker.operationTotals().retained > 0) await collect(tracker.recoverAll())
      await peer.life.settled()
      expect(peer.node.held).toEqual(wanted)
      await tracker.stop()
      expect((await Array.fromAsync(datastore.keys({ prefix: '/ts/status/' }))).flat()).toEqual([])
    }),
    { numRuns: 60 }
  )
})
