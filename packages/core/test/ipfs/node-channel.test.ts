import { timeSliced } from '@ipfs-cluster/runtime'
import { expect, it, jest } from '@jest/globals'
import { defaultAddParams } from '@ipfs-cluster/api'
import { importProfile, NodeBuilder, rawBlock } from '@ipfs-cluster/dag'
import { CallTimeout } from '../../src/ipfs/rpc/call-timeout.ts'
import type { Block, NodeChannel } from '../../src/ipfs/index.ts'
import { ChannelCalls } from '../../src/ipfs/node-channel.ts'

const never = (): Promise<never> => new Promise(() => {})
const blockOf = (size: number): Block => rawBlock(new Uint8Array(size).fill(size))

function callsOver(channel: Partial<NodeChannel>, timeout = 0): ChannelCalls {
  return new ChannelCalls(
    { async *readBlocks() {}, arePinned: never, putBlocks: never, ...channel },
    { startTimeout: (_, { signal }) => new CallTimeout('total', timeout, signal, () => new Error('timed out')) }
  )
}

it('sends the lookups of a burst in one message', async () => {
  const arePinned = jest.fn<NodeChannel['arePinned']>(async (pins) => pins.map(({ cid }) => cid === 'b'))
  const calls = callsOver({ arePinned })
  const results = await Promise.all(['a', 'b', 'c'].map((cid) => calls.isPinned({ cid, mode: 'recursive' }, {})))
  expect([results, arePinned.mock.calls.length]).toEqual([[false, true, false], 1])
})

it('leaves a large upload to HTTP with all its blocks, and ends the source if that ends early', async () => {
  const blocks = [blockOf(10), blockOf(300_000), blockOf(20), blockOf(30)]
  const state = { isEnded: false }
  function* source(): Generator<Block> {
    try {
      yield* blocks
    } finally {
      state.isEnded = true
    }
  }
  const seen: string[] = []
  for await (const { cid } of (await callsOver({}).put(source(), {})) ?? []) if (seen.push(String(cid)) === 3) break
  expect([seen, state.isEnded]).toEqual([blocks.slice(0, 3).map(({ cid }) => String(cid)), true])
})

it('leaves a pin of blocks outside of the message to HTTP, which can cancel it and has no total timeout', async () => {
  const nodes = new NodeBuilder(importProfile(defaultAddParams()))
  const leaf = nodes.leaf([Buffer.of(1)], 'file')
  const root = { ...nodes.inner([leaf]), pin: true }
  const calls = callsOver({ putBlocks: async () => {} })
  expect(await calls.put([leaf, root], {})).toBeUndefined()
  expect(await calls.put([root], {})).toHaveLength(1)
})

it('acknowledges nothing if the node dies during a call', async () => {
  const exit = (): Promise<never> => Promise.reject(new Error('the process has exited'))
  const calls = callsOver({ putBlocks: exit, arePinned: exit })
  expect(await calls.put([blockOf(10)], {})).toHaveLength(1)
  expect(await calls.isPinned({ cid: 'a', mode: 'recursive' }, {})).toBeUndefined()
})

it('fails the calls to a stalled node, and sends it at most 8 MiB', async () => {
  const putBlocks = jest.fn(never)
  const calls = callsOver({ putBlocks }, 1)
  const blocks = [blockOf(256 << 10)]
  for (let i = 0; i < 32; i++) await expect(calls.put(blocks, {})).rejects.toThrow('timed out')
  expect(await calls.put(blocks, {})).toHaveLength(1)
  expect(putBlocks).toHaveBeenCalledTimes(32)
  await expect(calls.isPinned({ cid: 'a', mode: 'recursive' }, {})).rejects.toThrow('timed out')
})

it('reads the blocks of a burst in one batch, and leaves only a missing and a corrupt one to HTTP', async () => {
  const blocks = [1, 2, 3, 4].map(blockOf)
  const readBlocks = jest.fn<NodeChannel['readBlocks']>(async function* () {
    yield [[3, blockOf(4).data]]
    yield [
      [0, blockOf(1).data],
      [1, Buffer.from('corrupt')]
    ]
  })
  const calls = callsOver({ readBlocks })
  const results = await Promise.all(blocks.map(({ cid }) => calls.read({ cid, isCheck: false })))
  expect(results).toEqual([blockOf(1).data, undefined, undefined, blockOf(4).data])
  expect(readBlocks).toHaveBeenCalledTimes(1)
})

it('leaves reads to HTTP while a batch hangs, and sends the next batch once it has ended', async () => {
  const { cid, data } = blockOf(1)
  const disk = Promise.withResolvers<void>()
  const readBlocks = jest.fn<NodeChannel['readBlocks']>(async function* () {
    await disk.promise
    yield [[0, data]]
  })
  const calls = callsOver({ readBlocks })
  for (let i = 0; i < 3; i++) expect(await calls.read({ cid, isCheck: true })).toBeUndefined()
  expect(readBlocks).toHaveBeenCalledTimes(1)
  disk.resolve()
  expect(await calls.read({ cid, isCheck: true })).toEqual(data)
})

it('keeps the batches of small blocks large while their caller waits for time slices', async () => {
  const { cid, data } = blockOf(1)
  const readBlocks = jest.fn<NodeChannel['readBlocks']>(async function* (reads) {
    // Uses up the slice of this turn.
    await timeSliced(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25))
    yield reads.map((_, index) => [index, data] as const)
  })
  const calls = callsOver({ readBlocks })
  const readTwice = async (): Promise<void> => {
    for (let i = 0; i < 2; i++) expect(await calls.read({ cid, isCheck: true })).toEqual(data)
  }
  await Promise.all(Array.from({ length: 100 }, readTwice))
  expect(readBlocks.mock.calls.map(([reads]) => reads.length)).toEqual([100, 100])
})
