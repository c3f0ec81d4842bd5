import { defaultAddParams } from '@ipfs-cluster/api'
import { adder } from '@ipfs-cluster/core/adder'
import { blockOf, carOf } from '@ipfs-cluster/testing/core/content/import/car/cars'
import { file, MemorySink, NO_SHARDS, noise, runAdd, toAsync } from '@ipfs-cluster/testing/core/content/import/support'
import { expect, it } from '@jest/globals'
import { encode, createNode } from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'

const DAG_PB = 0x70

const unixfs = (node: UnixFS): Uint8Array => encode(createNode(node.marshal(), []))

it('the roots are pinned, and their outputs have the bytes of all blocks and the size of the file', async () => {
  const blocks = [
    blockOf(unixfs(new UnixFS({ type: 'file', data: Buffer.from('twelve bytes') })), 'sha2-256', DAG_PB),
    blockOf(unixfs(new UnixFS({ type: 'directory' })), 'sha2-256', DAG_PB),
    blockOf('raw'),
    blockOf(Buffer.from('a0', 'hex'), 'sha2-256', 0x71),
    blockOf('{}', 'sha2-256', 0x0129)
  ]
  const car = await carOf(
    blocks,
    blocks.map(({ cid }) => cid)
  )
  const { outputs, pinned, sink, error } = await runAdd([file('x.car', car)], { format: 'car' })
  expect(error).toBeUndefined()
  const bytes = blocks.reduce((sum, { data }) => sum + data.length, 0)
  expect(outputs).toEqual(
    [12, 0, 3, 0, 0].map((size, i) => ({
      name: 'x.car',
      cid: blocks[i]?.cid,
      bytes,
      size,
      allocations: sink.allocations
    }))
  )
  expect(pinned.map(String)).toEqual(blocks.map(({ cid }) => cid.toString()))
  expect(sink.blocks.map(({ cid }) => cid.toString())).toEqual(blocks.map(({ cid }) => cid.toString()))
})

it('a root that is listed several times is pinned once', async () => {
  const one = blockOf('one')
  const two = blockOf('two')
  const { outputs, pinned } = await runAdd(
    [file('x.car', await carOf([one, two], [one.cid, two.cid, one.cid, one.cid]))],
    { format: 'car' }
  )
  expect(outputs).toHaveLength(4)
  expect(pinned.map(String)).toEqual([one.cid.toString(), two.cid.toString()])
})

it('roots are pinned in batches', async () => {
  const roots = Array.from({ length: 2500 }, (_, i) => blockOf(String(i)).cid)
  const calls: number[] = []
  const component = adder()({
    openSink: async () => new MemorySink(),
    pin: async (some) => void calls.push(some.length),
    shards: NO_SHARDS
  })
  const entries = toAsync([file('x.car', await carOf([blockOf('0')], roots))])
  expect(await Array.fromAsync(component.add(entries, { ...defaultAddParams(), format: 'car' }))).toHaveLength(2500)
  expect(calls).toEqual([1000, 1000, 500])
})

it('a CAR need not contain its root', async () => {
  const absent = blockOf('absent').cid
  const { outputs, pinned } = await runAdd([file('x', await carOf([blockOf('there')], [absent]))], {
    format: 'car',
    noPin: true
  })
  expect(outputs.map(({ cid, size }) => [String(cid), size])).toEqual([[absent.toString(), 0]])
  expect(pinned).toEqual([])
})

it.each([
  ['blocks', carOf([], [blockOf('x').cid]), {}, 'the CAR has no blocks'],
  ['roots', carOf([blockOf('x')], []), {}, 'empty car, no roots'],
  ['a directory around it', carOf([blockOf('x')]), { wrap: true }, 'cannot wrap a CAR file upload'],
  [
    'a single root for its shards',
    carOf([blockOf('x'), blockOf('y')], [blockOf('x').cid, blockOf('y').cid]),
    { shard: true, shardSize: 100 },
    'only CAR files with a single root can be sharded'
  ]
])('nothing is pinned without %s', async (_, car, params, message) => {
  const { error, pinned } = await runAdd([file('x.car', await car)], { format: 'car', ...params })
  expect((error as Error).message).toBe(message)
  expect(pinned).toEqual([])
})

it('nothing is pinned if the CAR is truncated', async () => {
  const car = await carOf([blockOf(noise(1000)), blockOf(noise(1000, 2))])
  const { error, outputs, pinned, sink } = await runAdd([file('x.car', car.subarray(0, -1))], { format: 'car' })
  expect((error as Error).message).toBe('unexpected EOF')
  expect([outputs, pinned]).toEqual([[], []])
  expect(sink.abortReason).toBe(error)
})

it.each([DAG_PB, 0x71, 0x72, 0x78, 0x85, 0x0200])(
  'a block that no node can pin as codec %i is refused',
  async (codec) => {
    const car = await carOf([blockOf('malformed', 'sha2-256', codec)])
    expect(await runAdd([file('x.car', car)], { format: 'car' })).toMatchObject({
      outputs: [],
      pinned: [],
      error: { code: 'ERR_BAD_CAR' }
    })
  }
)
