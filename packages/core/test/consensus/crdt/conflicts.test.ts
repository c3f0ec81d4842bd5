import { controlOf, defaultPinOptions, Time, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { decodePin, encodePin } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import type { CrdtConsensus } from '@ipfs-cluster/core/consensus/crdt'
import {
  PEER_A,
  PEER_B,
  pinOf,
  TestBlocks,
  testReplica,
  TestTopic
} from '@ipfs-cluster/testing/core/consensus/crdt/support'
import type { TestReplica } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, describe, expect, it } from '@jest/globals'
import { mergeValues } from '../../../src/consensus/crdt/merge-values.ts'
import type { Cause } from '../../../src/consensus/interface.ts'
import { PinWriter } from '../../../src/consensus/pin-writer.ts'
import { reallocated } from '../../../src/controllers/placement/placement-rules.ts'
import { asRequested } from '../../../src/state/control.ts'
import { PERMANENT, retentionOf } from '../../../src/state/retention.ts'
import type { Retention } from '../../../src/state/retention.ts'
import { replacingPeer } from '../../controllers/retention/replacing-peer.ts'
import type { ReplacingPeer } from '../../controllers/retention/replacing-peer.ts'

const CID = testCid(1)
const running: TestReplica[] = []

afterEach(async () => {
  for (const replica of running.splice(0)) await replica.stop()
})

/** A replica that receives no broadcasts. */
async function start(deltas: TestBlocks): Promise<CrdtConsensus> {
  const replica = testReplica({}, { deltas, broadcaster: new TestTopic().broadcaster(PEER_A) })
  running.push(replica)
  await replica.start()
  deltas.peers.push(replica.consensus.set)
  return replica.consensus
}

const read = async (consensus: CrdtConsensus): Promise<Pin> => (await consensus.state.get(CID))!

async function rename(consensus: CrdtConsensus, name: string): Promise<void> {
  for (let isDone = false; !isDone;) {
    const pin = await read(consensus)
    isDone = await consensus.swapPin(pin, { ...pin, name })
  }
}

async function repin(consensus: CrdtConsensus, name: string): Promise<void> {
  await consensus.logPin({ ...(await read(consensus)), name }, { isRepin: true })
}

it('keeps a concurrent move if a re-pin arrives before the conflict is resolved', async () => {
  const deltas = new TestBlocks()
  const a = await start(deltas)
  const b = await start(deltas)
  await a.logPin({ ...pinOf(CID, 'old'), allocations: [PEER_A] })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  const pin = await read(a)
  await a.swapPin(pin, { ...pin, allocations: [PEER_B] }, { cause: 'placement' })
  for (const name of ['first', 'second']) await rename(b, name)
  await b.syncFrom(a.heads, PEER_A, 60_000)
  await repin(b, 'new')
  expect(await read(b)).toMatchObject({ name: 'new', allocations: [PEER_B] })
})

it.each([
  ['rename', rename],
  ['re-pin', repin]
])('keeps a %s that arrives between a merge and the resolution of its conflict', async (_, change) => {
  const deltas = new TestBlocks()
  const a = await start(deltas)
  const b = await start(deltas)
  await a.logPin({ ...pinOf(CID, 'old'), allocations: [PEER_A] })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  for (const name of ['first', 'second']) await rename(a, name)
  // The reallocation is higher in the DAG, so it hides the renames until the conflict is resolved.
  for (const n of [2, 3, 4]) await b.logPin(pinOf(testCid(n)))
  const pin = await read(b)
  await b.swapPin(pin, { ...pin, allocations: [PEER_B] }, { cause: 'placement' })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  await change(b, 'new')
  // A swap resolves the conflict first.
  await until('the conflict is resolved', async () => b.swapPin(await read(b), await read(b)))
  expect(await read(b)).toMatchObject({ name: 'new', allocations: [PEER_B] })
})

describe.each([0, 1])('a replacement, if replica %d has the longer history,', (longer) => {
  const NEXT = testCid(9)
  const confirm = async (): Promise<undefined> => undefined
  const replace = ({ replacements }: ReplacingPeer): Promise<void> => replacements.start(CID, NEXT)
  const edit = ({ pinning }: ReplacingPeer): Promise<Pin> => pinning.change(CID, { name: 'new' })
  const pin = ({ pinning }: ReplacingPeer): Promise<Pin> => pinning.pin(CID, defaultPinOptions())
  const move = ({ writer }: ReplacingPeer): Promise<unknown> =>
    writer.update(CID, 'placement', (old) => reallocated(old!, [PEER_B]))
  const cancel = ({ replacements }: ReplacingPeer): Promise<void> =>
    replacements.cancel({ from: CID, to: NEXT, reason: '' }, '')
  const renew = ({ pinning }: ReplacingPeer): Promise<Pin> =>
    pinning.pin(CID, { ...defaultPinOptions(), replicationFactorMax: 3 })
  const resize = ({ pinning }: ReplacingPeer): Promise<Pin> => pinning.change(CID, { replicationFactorMax: 3 })
  const keep = ({ replacements }: ReplacingPeer): Promise<void> => {
    replacements.index(CID, withControl(pinOf(CID), { replacedBy: { cid: NEXT, timesPinned: 1, timestamp: 0 } }))
    return replacements.keepPredecessors(NEXT)
  }
  const finish = async ({ pinning, writer }: ReplacingPeer): Promise<void> =>
    expect(await writer.removePin(await pinning.get(CID), { ifUnchanged: true })).toBe(true)
  const loop = ({ replacements }: ReplacingPeer): Promise<boolean> =>
    replacements.redirect({ from: CID, to: NEXT, reason: '' }, CID)
  type Step = (peer: ReplacingPeer) => Promise<unknown>

  it.each<[string, Step[], Partial<Pin>, boolean]>([
    ['survives a concurrent edit', [pin, replace, edit], { name: 'new' }, false],
    ['survives a concurrent move', [pin, replace, move], { allocations: [PEER_B] }, false],
    ['is canceled by a concurrent re-pin', [pin, replace, pin], {}, true],
    ['is canceled by a concurrent re-pin with other factors', [pin, replace, renew], {}, true],
    ['is undone if the successor is unpinned concurrently', [replace, keep, finish], {}, true],
    ['ends if it leads back to the old pin', [replace, loop, edit], {}, true],
    ['stays canceled despite a concurrent edit', [replace, cancel, edit], { name: 'new' }, true],
    ['stays canceled despite a concurrent move', [replace, cancel, move], { allocations: [PEER_B] }, true],
    ['stays canceled despite a concurrent change of factors', [replace, cancel, resize], {}, true],
    ['survives a concurrent change of factors', [pin, replace, resize], { replicationFactorMax: 3 }, false],
    ['stays canceled by a re-pin despite a concurrent move', [replace, pin, move], {}, true],
    ['stays canceled by a re-pin despite a concurrent change of factors', [replace, pin, resize], {}, true]
  ])('%s', async (_, [before, onA, onB], merged, isKept) => {
    const deltas = new TestBlocks()
    const a = await start(deltas)
    const b = await start(deltas)
    const first = replacingPeer(a, confirm)
    const second = replacingPeer(b, confirm)
    for (const cid of [CID, NEXT]) await first.pinning.pin(cid, defaultPinOptions())
    await before!(first)
    await b.syncFrom(a.heads, PEER_A, 60_000)
    for (const n of [2, 3]) await [a, b][longer]!.logPin(pinOf(testCid(n)))
    await onA!(first)
    await onB!(second)
    await a.syncFrom(b.heads, PEER_A, 60_000)
    // A swap resolves the conflict first, even if it is refused.
    await a.swapPin(pinOf(CID, 'outdated'), pinOf(CID))
    expect(await read(a)).toMatchObject(merged)
    // The commit itself refuses to remove a pin that was pinned again.
    if (onA === replace && onB === pin)
      expect(await a.logUnpin((await a.state.get(CID))!, { ifUnchanged: true })).toBe(false)
    first.runtime.run()
    await until('the replacement has ended', async () => controlOf(await a.state.get(CID)).replacedBy === undefined)
    await first.runtime.stop()
    await b.syncFrom(a.heads, PEER_A, 60_000)
    expect([await a.state.has(CID), await b.state.has(CID)]).toEqual([isKept, isKept])
  })
})

describe.each([0, 1])('the retention of a pin, if replica %i has the longer history,', (longer) => {
  type Step = (writer: PinWriter) => Promise<unknown>
  const at = (n: number): Time => (n === Infinity ? Time.ZERO : new Time(4_000_000_000 + n))
  const add =
    (n: number, fields: Partial<Pin> = {}): Step =>
    (writer) =>
      writer.put({ ...pinOf(CID), expireAt: at(n), ...fields })
  const edit =
    (change: (pin: Pin) => Pin, cause: Cause = 'edit'): Step =>
    (writer) =>
      writer.update(CID, cause, (pin) => change(pin!))
  const shorten = (n: number): Step => edit((pin) => ({ ...pin, expireAt: at(n) }))
  const extend = (n: number): Step => edit((pin) => ({ ...pin, expireAt: at(n) }), 'keep')
  const name = (text: string): Step => edit((pin) => ({ ...pin, name: text }))
  const move = edit((pin) => ({ ...pin, allocations: [PEER_B] }), 'placement')
  const request: Step = (writer) => writer.put(asRequested(pinOf(CID)))
  const remove =
    (cid = CID): Step =>
    (writer) =>
      writer.removePin(pinOf(cid))
  const DAG = testCid(77)
  const sharded = [add(Infinity, { cid: DAG, type: 'clusterdag-pin' }), add(1, { type: 'meta-pin', reference: DAG })]
  const until = (n: number): Partial<Retention> => ({ end: 4_000_000_000 + n })

  /** Runs each pair of step lists concurrently, and merges after it. */
  async function outcome(...rounds: Step[][][]): Promise<Retention | undefined> {
    const deltas = new TestBlocks()
    const replicas = [await start(deltas), await start(deltas)]
    for (const round of rounds) {
      for (let i = 0; i < 4; i++) await replicas[longer]!.logPin(pinOf(testCid(50 + i)))
      for (const [i, steps] of round.entries()) for (const step of steps) await step(new PinWriter(replicas[i]!))
      for (const i of [0, 1, 0]) {
        await replicas[i]!.syncFrom(replicas[1 - i]!.heads, PEER_A, 60_000)
        await replicas[i]!.set.settled()
        // A swap resolves the conflicts of its key before it fails.
        await replicas[i]!.swapPin(pinOf(CID, 'no such version'), pinOf(CID))
      }
    }
    const [a, b] = await Promise.all(replicas.map((replica) => replica.state.get(CID)))
    expect(a).toEqual(b)
    return a && retentionOf(a)
  }

  it.each<[string, Step[], Step[], Step[], Partial<Retention>]>([
    ['keeps an extension beside renames', [add(1)], [extend(Infinity)], [name('a'), name('b')], PERMANENT],
    ['keeps a shortening beside a rename and a move', [add(9)], [shorten(1)], [name('a'), move], until(1)],
    ['is the later of two shortenings', [add(9)], [shorten(1)], [shorten(2)], until(2)],
    ['follows a re-pin that a shortening has not seen', [add(9)], [shorten(1)], [extend(9)], until(9)],
    ['is the later of two new pins', [], [add(1)], [add(2, { allocations: [PEER_B] })], until(2)],
    ['is permanent if one new pin is', [], [add(1)], [add(Infinity)], PERMANENT],
    ['is recursive if one new pin is', [], [add(Infinity, { mode: 'direct', maxDepth: 0 })], [add(1)], PERMANENT],
    ['keeps the claim of the operator beside a request', [], [add(Infinity)], [request], PERMANENT],
    ['keeps a request beside an expiring claim', [], [add(1)], [request], { claim: at(1).seconds, end: Infinity }],
    [
      'does not revive a claim that was removed',
      [add(Infinity), move],
      [edit(asRequested, 'keep')],
      [name('a')],
      { claim: -Infinity }
    ],
    ['ignores the move of a pin that was removed', [add(Infinity)], [remove(), add(1)], [move], until(1)],
    ['keeps an extended sharded pin whose shards remain', sharded, [remove()], [extend(5)], until(5)]
  ])('%s', async (_, common, a, b, expected) => {
    expect(await outcome([common], [a, b])).toMatchObject(expected)
  })

  it('can be shortened below all writes that were merged', async () => {
    expect(await outcome([[add(5)], [add(9)]], [[shorten(1)], [move]])).toMatchObject(until(1))
  })

  it('does not keep a sharded pin whose shards were removed', async () => {
    expect(await outcome([sharded], [[remove(), remove(DAG)], [extend(5)]])).toBeUndefined()
  })
})

it('lets a Go peer shorten the expiry of a pin', () => {
  const permanent = pinOf(CID)
  const expiring = { ...pinOf(CID), expireAt: new Time(4_000_000_000) }
  const merged = mergeValues([permanent, expiring].map((pin, priority) => ({ value: encodePin(pin), priority })))
  expect(decodePin(merged!).expireAt).toEqual(expiring.expireAt)
})
