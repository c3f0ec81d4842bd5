import { FakeConsensus } from '@ipfs-cluster/testing/core/peer/fakes'
import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { beforeEach, expect, it, jest } from '@jest/globals'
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
