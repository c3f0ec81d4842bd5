import { ClusterError, defaultAddParams } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, Pin } from '@ipfs-cluster/api'
import { adder } from '@ipfs-cluster/core/adder'
import type { AddOptions } from '@ipfs-cluster/core/adder'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import { decodeManifest } from '@ipfs-cluster/erasure'
import { file, MemorySink, noise, runAdd, toAsync } from '@ipfs-cluster/testing/core/content/import/support'
import { range } from '@ipfs-cluster/testing/erasure/shards'
import { describe, expect, it } from '@jest/globals'
import type { AddEntry } from '../../../../src/content/import/interface.ts'
import type { Block } from '../../../../src/ipfs/interface.ts'

const MIB = 1024 * 1024
const CODE = { data: 4, parity: 2 }

interface Result {
  outputs: AddedOutput[]
  /** Sinks of the shards, by group. */
  groups: MemorySink[][]
  loads: Record<string, number>[]
  /** Sinks of content in replicas, with the replication factors. */
  replicated: { sink: MemorySink; factors: [number, number]; roots: string[] }[]
  pins: Pin[]
  unpinned: Pin[]
  /** Excluded peers, and peers of the other shards, for each lost shard. */
  relocated: [string[], string[]][]
  local: Block[]
  error: unknown
}

function sinkOf(...allocations: string[]): MemorySink {
  return Object.assign(new MemorySink(), { allocations })
}

interface Options extends AddOptions {
  code?: ErasureCode
  params?: Partial<AddParams>
  onGroup?: (sinks: MemorySink[]) => void
  /** Throws for pins that are to fail. */
  fail?: (pin: Pin) => void
}

async function run(entries: AddEntry[], { params = {}, code = CODE, onGroup, fail }: Options = {}): Promise<Result> {
  const result: Result = {
    outputs: [],
    groups: [],
    loads: [],
    replicated: [],
    pins: [],
    unpinned: [],
    relocated: [],
    local: [],
    error: undefined
  }
  const component = adder()({
    openSink: async ({ replicationFactorMin, replicationFactorMax }) => {
      result.replicated.push({ sink: sinkOf('a'), factors: [replicationFactorMin, replicationFactorMax], roots: [] })
      return result.replicated.at(-1)!.sink
    },
    pin: async (roots) => void result.replicated.at(-1)!.roots.push(...roots.map(String)),
    shards: {
      openGroup: async (_, { code: { data, parity }, load = new Map() }) => {
        result.loads.push(Object.fromEntries(load))
        const sinks = range(0, data + parity).map((i) => sinkOf(`peer${i}`))
        result.groups.push([...sinks, sinkOf('peer0', 'peer1', 'peer2')])
        onGroup?.(result.groups.at(-1)!)
        return result.groups.at(-1)!
      },
      relocate: async (_, { exclude, held }) => {
        result.relocated.push([[...exclude], [...held]])
        return [`spare${result.relocated.length}`]
      },
      putLocal: async (blocks) => void result.local.push(...blocks),
      pinChild: async (pin) => {
        fail?.(pin)
        result.pins.push(pin)
        return true
      },
      pinRootPins: async (rootPins) => void result.pins.push(...rootPins),
      unpinChildren: async (pins) => void result.unpinned.push(...pins)
    }
  })
  try {
    for await (const output of component.add(
      toAsync(entries),
      { ...defaultAddParams(), name: 'big', ...params },
      { redundancy: { code, tolerates: { peers: code.parity, domains: 0 }, text: 'coded' } }
    )) {
      result.outputs.push(output)
    }
  } catch (err) {
    result.error = err
  }
  return result
}

describe('an erasure-coded add', () => {
  it('reports a lower tolerance than planned if two shards share a peer', async () => {
    const { outputs } = await run([file('f', noise(3 * MIB))], { onGroup: (sinks) => (sinks[5] = sinkOf('peer0')) })
    expect(outputs.at(-1)?.redundancy).toContain('only 1 of these losses can currently be tolerated')
  })

  it('stores each block with one shard, and pins the shards on their peers', async () => {
    const { outputs, groups, pins, local, replicated, error } = await run([file('f', noise(3 * MIB))])
    expect(error).toBeUndefined()
    expect(replicated).toEqual([])
    const plain = await runAdd([file('f', noise(3 * MIB))])
    const [sinks = []] = groups
    const stored = [...sinks.slice(0, 4), sinks[6]!].flatMap(({ blocks }) => blocks.map(({ cid }) => cid.toString()))
    expect(stored).toEqual(expect.arrayContaining(plain.sink.blocks.map(({ cid }) => cid.toString())))
    expect(sinks.every(({ isClosed }) => isClosed)).toBe(true)

    const shards = sinks.map(({ blocks }) => blocks.at(-1)!.cid)
    const manifest = local[0]!
    expect(decodeManifest(manifest.data)).toEqual({ code: CODE, groups: [shards] })
    const root = plain.outputs.at(-1)!.cid
    expect(outputs).toMatchObject([{ name: 'f', cid: root, redundancy: 'coded' }])
    expect(pins[0]!.cid).toEqual(shards[6])
    expect([...pins.slice(1, 7), pins[0]]).toMatchObject(
      shards.map((cid, i) => ({
        cid,
        type: 'shard-pin',
        maxDepth: 1,
        mode: 'recursive',
        name: `big-shard-${i}`,
        metadata: { 'ipfs-cluster.tolerance': '2' },
        allocations: sinks[i]!.allocations,
        replicationFactorMin: i === 6 ? 3 : 1,
        replicationFactorMax: i === 6 ? 3 : 1,
        reference: i === 6 ? null : shards[6]!
      }))
    )
    expect(pins.slice(7)).toMatchObject([
      { cid: manifest.cid, type: 'clusterdag-pin', replicationFactorMin: -1, reference: root, mode: 'direct' },
      { cid: root, type: 'meta-pin', reference: manifest.cid, mode: 'recursive', maxDepth: -1 }
    ])
  })

  it('starts another group when the shards are full', async () => {
    const params = { shardSize: 600_000 }
    const { groups, pins, loads, error } = await run([file('a', noise(3 * MIB)), file('b', noise(MIB, 7))], { params })
    expect(error).toBeUndefined()
    expect(groups.length).toBe(2)
    expect(loads[1]).toEqual({ peer0: 2, peer1: 2, peer2: 2, peer3: 1, peer4: 1, peer5: 1 })
    expect(pins.filter(({ type }) => type === 'shard-pin').length).toBe(14)
    expect(pins.filter(({ type }) => type === 'meta-pin').length).toBe(2)
    expect(pins.find(({ type }) => type === 'clusterdag-pin')?.metadata).toMatchObject({ 'ipfs-cluster.roots': '2' })
  })

  it('pins nothing with noPin', async () => {
    const { groups, pins, outputs, error } = await run([file('f', noise(2 * MIB))], { params: { noPin: true } })
    expect(outputs.at(-1)!.redundancy).toContain('until garbage collection removes the unpinned content')
    expect(error).toBeUndefined()
    expect(pins).toEqual([])
    expect(groups.flat().flatMap(({ blocks }) => blocks.filter(({ pin }) => pin))).toEqual([])
  })

  it('removes its pins when it fails', async () => {
    const fail = ({ name }: Pin): void => {
      if (name === 'big-shard-3') throw new ClusterError('ERR_STREAM', 'gone')
    }
    const { pins, unpinned, error } = await run([file('f', noise(2 * MIB))], { fail })
    expect(error).toMatchObject({ message: 'gone' })
    expect(pins.length).toBe(4)
    expect(unpinned).toEqual(pins.toReversed())
  })

  /** Lets the sinks of some shards fail while the first group is being filled. */
  async function runWithout(lost: readonly number[], params: Partial<AddParams> = {}): Promise<Result> {
    let isFirst = true
    const onGroup = (sinks: MemorySink[]): void => {
      if (isFirst) setImmediate(() => lost.forEach((shard) => sinks[shard]!.fail(new Error('disk full'))))
      isFirst = false
    }
    const content = (async function* () {
      yield noise(2 * MIB)
      await new Promise(setImmediate)
      yield noise(2 * MIB, 3)
    })()
    return run([{ ...file('f', ''), content }], { onGroup, params })
  }

  it('allocates the shards of failed peers to others, as many as may be lost', async () => {
    const { error, groups, pins, relocated, outputs } = await runWithout([1, 5])
    expect(error).toBeUndefined()
    expect(relocated).toEqual([
      [
        ['peer1', 'peer5'],
        ['peer0', 'peer2', 'peer3', 'peer4']
      ],
      [
        ['peer1', 'peer5'],
        ['peer0', 'peer2', 'peer3', 'peer4', 'spare1']
      ]
    ])
    const nodes = groups[0]![6]!.blocks.slice(-7).map(({ cid }) => cid)
    const indexShard = nodes.pop()!
    const allocations = new Map(pins.map((pin) => [pin.cid.toString(), pin.allocations]))
    expect(nodes.map((cid) => allocations.get(cid.toString()))).toEqual(
      ['peer0', 'spare1', 'peer2', 'peer3', 'peer4', 'spare2'].map((peer) => [peer])
    )
    expect(allocations.get(indexShard.toString())).toEqual(['peer0', 'peer2', 'peer3'])
    expect(outputs.at(-1)!.redundancy).toBe(
      'coded; 2 shards are being rebuilt on other peers because peer1 stopped accepting blocks (disk full), ' +
        'peer5 stopped accepting blocks (disk full). The tolerance is lower until "ec show" reports the pin as healthy'
    )
  })

  it('fails when more peers fail than may be lost', async () => {
    expect((await runWithout([1, 3, 5])).error).toMatchObject({ message: 'disk full' })
    expect((await runWithout([6])).error).toMatchObject({ message: 'disk full' })
    expect((await runWithout([3], { noPin: true })).error).toMatchObject({ message: 'disk full' })
  })
})

describe('content is stored in replicas that tolerate the same losses', () => {
  it('if it is small', async () => {
    const { replicated, groups, outputs, error } = await run([file('d/f', noise(MIB - 1000)), file('d/g', 'text')])
    expect(error).toBeUndefined()
    expect(groups).toEqual([])
    const plain = await runAdd([file('d/f', noise(MIB - 1000)), file('d/g', 'text')])
    expect(replicated).toMatchObject([{ factors: [3, 3], roots: plain.pinned.map(String) }])
    expect(outputs.map(({ name, allocations }) => [name, allocations])).toEqual(
      plain.outputs.map(({ name }) => [name, ['a']])
    )
    expect(outputs.at(-1)!.redundancy).toContain('stored as 3 replicas')
    expect(replicated[0]!.sink.blocks.map(({ cid }) => cid)).toEqual(plain.sink.blocks.map(({ cid }) => cid))
  })

  it('if there are too few peers for a code', async () => {
    const { replicated, groups, error } = await run([file('f', noise(3 * MIB))], { code: { data: 1, parity: 2 } })
    expect(error).toBeUndefined()
    expect(groups).toEqual([])
    expect(replicated).toMatchObject([{ factors: [3, 3] }])
  })
})
