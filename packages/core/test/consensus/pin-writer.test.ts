import { LIMITS, withControl } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { FakeConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { beforeEach, describe, expect, it, jest } from '@jest/globals'
import { PinWriter } from '../../src/consensus/index.ts'
import type { Consensus } from '../../src/consensus/index.ts'

const PIN = testPin(testCid(1), { name: '' })
let consensus: FakeConsensus
let writer: PinWriter

beforeEach(() => {
  consensus = new FakeConsensus()
  consensus.state.put(PIN)
  writer = new PinWriter(consensus)
})

it('loses none of several concurrent edits', async () => {
  await Promise.all(
    [1, 2, 3].map(() => writer.update(PIN.cid, 'edit', (pin) => pin && { ...pin, name: `${pin.name}x` }))
  )
  expect(consensus.state.now(PIN.cid)?.name).toBe('xxx')
})

it.each([
  ['edit', 'pin', []],
  ['placement', 'pin', []],
  ['keep', 'pin', ['keep']],
  ['keep', 'meta-pin', ['keep']]
] as const)('for the cause %s, writes an unchanged %s as %j', async (cause, type, causes) => {
  consensus.state.put({ ...PIN, type })
  const { calls } = jest.spyOn(consensus as Consensus, 'swapPin').mock
  expect(await writer.update(PIN.cid, cause, (pin) => pin)).toMatchObject({ isWritten: causes.length > 0 })
  expect(calls.map((call) => call[2]?.cause)).toEqual(causes)
})

it('swaps only the pin that was read', async () => {
  const swap = (name: string): Promise<boolean> => writer.swap(PIN, { ...PIN, name }, 'edit')
  expect(await Promise.all(['a', 'b'].map(swap))).toEqual([true, false])
  consensus.state.delete(PIN.cid)
  expect([await swap('c'), await consensus.state.has(PIN.cid)]).toEqual([false, false])
})

it('gives up if the conflicts do not end', async () => {
  consensus.swapPin = async () => false
  await expect(writer.update(PIN.cid, 'keep', () => PIN)).rejects.toMatchObject({ code: 'ERR_BUSY' })
})

describe('the size of a pin', () => {
  const TOO_LARGE = { code: 'ERR_TOO_LARGE', status: 413 }
  const PEER = '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
  const ORIGIN = `/ip4/10.0.0.1/tcp/4001/p2p/${PEER}`
  /** Each field that can grow, at its limit plus some bytes or entries. */
  const GROWN: Readonly<Record<string, (excess: number) => Partial<Pin>>> = {
    name: (excess) => ({ name: 'é'.repeat(LIMITS.pinLabels / 2) + 'x'.repeat(excess) }),
    'metadata value': (excess) => ({ metadata: { k: 'x'.repeat(LIMITS.pinLabels - 1 + excess) } }),
    'metadata key': (excess) => ({ metadata: { ['k'.repeat(LIMITS.pinLabels - 1 + excess)]: 'x' } }),
    'false policy': (excess) => ({ metadata: { policy: 'x'.repeat(LIMITS.pinLabels - 6 + excess) } }),
    origins: (excess) => ({
      origins: Array<string>(Math.floor(LIMITS.pinLabels / ORIGIN.length) + excess).fill(ORIGIN)
    }),
    allocations: (excess) => ({ allocations: Array<string>(LIMITS.allocations + excess).fill(PEER) })
  }
  const WRITES: Readonly<Record<string, (pin: Pin) => Promise<unknown>>> = {
    put: (pin) => writer.put(pin),
    update: (pin) => writer.update(pin.cid, 'edit', () => pin)
  }
  const CASES = Object.entries(WRITES).flatMap(([method, write]) =>
    Object.entries(GROWN).map(([field, grown]) => ({ method, field, write, grown }))
  )

  it.each(CASES)('is limited in $method for the $field', async ({ write, grown }) => {
    await expect(write({ ...PIN, ...grown(1) })).rejects.toMatchObject(TOO_LARGE)
    expect(consensus.state.now(PIN.cid)).toEqual(PIN)
    await write({ ...PIN, ...grown(0) })
    expect(consensus.state.now(PIN.cid)).toMatchObject(grown(0))
  })

  it.each(CASES)('can stay or shrink in $method if the stored $field is too large', async ({ write, grown }) => {
    consensus.state.put({ ...PIN, ...grown(2) })
    await expect(write({ ...PIN, ...grown(3) })).rejects.toMatchObject(TOO_LARGE)
    await write(withControl({ ...PIN, ...grown(2), replicationFactorMax: 7 }, { leaving: [PEER] }))
    expect(consensus.state.now(PIN.cid)?.replicationFactorMax).toBe(7)
    await write({ ...PIN, ...grown(1) })
    expect(consensus.state.now(PIN.cid)).toMatchObject(grown(1))
  })

  it('leaves out the name of a policy, and the suffix of a child pin', async () => {
    const name = 'x'.repeat(LIMITS.pinLabels)
    await writer.put({ ...PIN, name, metadata: { policy: 'archive' } })
    const shard: Pin = { ...PIN, cid: testCid(2), type: 'shard-pin', maxDepth: 1 }
    await expect(writer.put({ ...shard, name: `x${name}-shard-0` })).rejects.toMatchObject(TOO_LARGE)
    await writer.put({ ...shard, name: `${name}-shard-39999` })
  })

  it.each([{ isRestore: true }, { restores: PIN }])('is not limited in a restore (%#)', async (options) => {
    const pin = { ...PIN, cid: testCid(2), name: 'x'.repeat(10 * LIMITS.pinLabels) }
    expect(await writer.update(pin.cid, 'keep', () => pin, options)).toMatchObject({ isWritten: true })
  })
})
