import { testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { ClusterError, defaultAddParams } from '@ipfs-cluster/api'
import type { AddParams, PeerId } from '@ipfs-cluster/api'
import { NO_GROUPS } from '../../../src/allocation/allocator/index.ts'
import { openGroup, openSink, planAdd } from '../../../src/operations/add/adding.ts'
import type { AddingComponents } from '../../../src/operations/add/adding.ts'
import { NO_NETWORK } from '../../../src/members/member.ts'
import type { Block } from '../../../src/ipfs/interface.ts'

const PEERS = ['a', 'b', 'c', 'd', 'e']

let logs: ReturnType<typeof memoryLogger>
let received: Map<PeerId, Block[]>
let broken: Set<PeerId>
/** Peers of the Go release. */
let old: Set<PeerId>
let untrusted: Set<PeerId>
let volunteers: PeerId[]

/** A cluster whose allocator takes the first peers that are not excluded. */
function cluster(
  peerId: PeerId,
  { replicas, min = replicas, peers = PEERS }: { replicas: number; min?: number; peers?: readonly PeerId[] }
): AddingComponents {
  return {
    canPin: () => true,
    groupsOf: NO_GROUPS,
    livePeers: () => [...new Set([peerId, ...peers])],
    peerId,
    ipfs: { id: async () => ({ id: '', addresses: null, error: '' }) },
    log: logs.logger.forComponent('cluster'),
    metrics: {
      latest: (name: string) => (name === 'volunteer' ? volunteers : peers).map((peer) => ({ peer })),
      names: () => ['ping']
    } as unknown as AddingComponents['metrics'],
    pinning: {
      allocate: async ({ replicationFactorMax }, _cid, { exclude = [] } = {}) => {
        const isSingle = replicationFactorMax === 1
        const left = peers.filter((peer) => !exclude.includes(peer)).slice(0, isSingle ? 1 : replicas)
        if (left.length < (isSingle ? 1 : min)) throw new ClusterError('ERR_NOT_ENOUGH_PEERS', 'not enough peers')
        return left
      }
    },
    canRebuild: (peer) => !old.has(peer),
    isExposed: () => false,
    confirmRecipient: async () => {},
    isTrustedToStore: (peer) => !untrusted.has(peer),
    onCutOff: () => {},
    member: (peer) => ({
      ...NO_NETWORK.member(peer),
      putBlocks: async (blocks) => {
        const taken: Block[] = []
        received.set(peer, taken)
        for await (const block of blocks) {
          if (broken.has(peer)) throw new Error('no space left')
          taken.push(block)
        }
      }
    })
  }
}

const params = (change: Partial<AddParams> = {}): AddParams => ({ ...defaultAddParams(), ...change })

beforeEach(() => {
  logs = memoryLogger()
  received = new Map()
  broken = new Set()
  old = new Set()
  untrusted = new Set()
  volunteers = []
})

describe('openSink', () => {
  it('sends blocks to all allocated peers in parallel', async () => {
    const sink = await openSink(cluster('a', { replicas: 3 }), params(), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1) })
    await sink.close()
    expect(sink.allocations).toEqual(['a', 'b', 'c'])
    expect([...received].map(([peer, blocks]) => [peer, blocks.length])).toEqual([
      ['a', 1],
      ['b', 1],
      ['c', 1]
    ])
  })

  it('does not send content for every peer to volunteers', async () => {
    volunteers = ['b', 'd']
    const sink = await openSink(cluster('a', { replicas: 0 }), params(), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1) })
    await sink.close()
    expect([...received.keys()].sort()).toEqual(['a', 'c', 'e'])
  })

  it('stores blocks only on this peer with `local`, which then is one of the allocated peers', async () => {
    const sink = await openSink(cluster('e', { replicas: 2 }), params({ local: true }), {})
    await sink.close()
    expect(sink.allocations).toEqual(['a', 'e'])
    expect([...received.keys()]).toEqual(['e'])
  })

  it('does not pin on this peer with `local` if the user prefers other peers', async () => {
    const sink = await openSink(cluster('e', { replicas: 2 }), params({ local: true, userAllocations: ['a'] }), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1), pin: true })
    await sink.close()
    expect(sink.allocations).toEqual(['a', 'b'])
    expect(received.get('e')).toMatchObject([{ pin: false }])
  })

  it('continues without a failed peer, and logs the failure', async () => {
    broken.add('b')
    const sink = await openSink(cluster('a', { replicas: 2 }), params(), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1) })
    await sink.close()
    expect(logs.lines.join('\n')).toContain('adding: b failed to store blocks: no space left')
    expect(received.get('a')).toHaveLength(1)
  })

  it('fails if all peers fail', async () => {
    broken = new Set(PEERS)
    const sink = await openSink(cluster('a', { replicas: 2 }), params(), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1) })
    await expect(sink.close()).rejects.toMatchObject({
      code: 'ERR_BLOCK_PUT',
      message: 'failed to put block on all destinations: no space left'
    })
  })
})

describe('shards of one add', () => {
  /** Opens a sink for each of some shards, and counts those of each peer. */
  async function countsOf(
    shards: number,
    components: AddingComponents,
    change: Partial<AddParams> = {}
  ): Promise<Record<PeerId, number>> {
    const load = new Map<PeerId, number>()
    for (let i = 0; i < shards; i++) {
      const { allocations } = await openSink(components, params({ shard: true, ...change }), { load })
      for (const peer of allocations) load.set(peer, (load.get(peer) ?? 0) + 1)
    }
    return Object.fromEntries(load)
  }

  it('are spread evenly over all peers', async () => {
    expect(await countsOf(10, cluster('a', { replicas: 1 }))).toEqual({ a: 2, b: 2, c: 2, d: 2, e: 2 })
    expect(await countsOf(10, cluster('a', { replicas: 2 }))).toEqual({ a: 4, b: 4, c: 4, d: 4, e: 4 })
    expect(await countsOf(10, cluster('a', { replicas: 3 }))).toEqual({ a: 6, b: 6, c: 6, d: 6, e: 6 })
  })

  it('have the maximum number of replicas if there are enough peers', async () => {
    const counts = await countsOf(3, cluster('a', { replicas: 2, min: 1, peers: ['a', 'b', 'c'] }))
    expect(counts).toEqual({ a: 2, b: 2, c: 2 })
  })

  it('are allocated to the peers that the user prefers', async () => {
    expect(await countsOf(4, cluster('a', { replicas: 1 }), { userAllocations: ['a'] })).toEqual({ a: 4 })
  })

  it('are allocated to all peers with a replication factor of -1', async () => {
    expect(await countsOf(2, cluster('a', { replicas: 0, min: 0 }))).toEqual({ a: 2, b: 2, c: 2, d: 2, e: 2 })
  })
})

describe('planAdd', () => {
  const tags: Record<string, string> = { a: 'eu', b: 'eu', c: 'us', d: 'us', e: 'asia' }

  async function plan(
    values: Record<string, string>,
    redundancy: AddParams['redundancy']
  ): Promise<string | undefined> {
    const { pinning } = cluster('a', { replicas: 5 })
    const latest = (name: string): object[] =>
      name === 'tag:group' ? PEERS.map((peer) => ({ peer, value: values[peer] ?? 'default' })) : []
    const metrics = { names: () => ['freespace', 'tag:group'], latest } as unknown as AddingComponents['metrics']
    return (await planAdd({ pinning, metrics, isTrustedToStore: () => true }, params({ redundancy }), {}))?.text
  }

  it('selects a code by the number of peers and their tags', async () => {
    expect(await plan({}, 'none')).toBeUndefined()
    expect(await plan({}, 'standard')).toMatch(/^3 data and 2 parity shards, .*: tolerates the loss of any 2 peers$/)
    expect(await plan(tags, 'standard')).toMatch(/tolerates the loss of any 2 peers, or any 1 of 3 failure domains$/)
  })

  it('throws if there are too few peers', async () => {
    const { metrics } = cluster('a', { replicas: 5 })
    const { pinning } = cluster('a', { replicas: 2 })
    const named = { ...metrics, names: () => [] }
    await expect(
      planAdd({ pinning, metrics: named, isTrustedToStore: () => true }, params({ redundancy: 'standard' }), {})
    ).rejects.toMatchObject({
      code: 'ERR_NOT_ENOUGH_PEERS'
    })
  })
})

describe('openGroup', () => {
  const code = { data: 2, parity: 1 }

  async function holders(components: AddingComponents, group = 0): Promise<string[]> {
    const sinks = await openGroup(components, params(), { code, group })
    return sinks.map(({ allocations }) => allocations.join(''))
  }

  it('allocates each shard to another peer, the index shard to one more than may be lost, and rotates the roles', async () => {
    expect(await holders(cluster('a', { replicas: 3 }))).toEqual(['a', 'b', 'c', 'ab'])
    expect(await holders(cluster('a', { replicas: 3 }), 1)).toEqual(['b', 'c', 'a', 'bc'])
  })

  it('allocates several shards to one peer if there are too few', async () => {
    const components = cluster('a', { replicas: 3, min: 1, peers: ['a', 'b'] })
    expect(await holders(components)).toEqual(['a', 'b', 'a', 'ab'])
  })

  it('sends each shard to its peer', async () => {
    const sinks = await openGroup(cluster('a', { replicas: 3 }), params(), { code, group: 0 })
    for (const [i, sink] of sinks.entries()) await sink.put({ cid: testCid(i), data: new Uint8Array(i) })
    await Promise.all(sinks.map((sink) => sink.close()))
    // For a peer with two shards, only the blocks of the last one are recorded.
    expect([...received].map(([peer, blocks]) => [peer, blocks.map(({ data }) => data.length)])).toEqual([
      ['a', [3]],
      ['b', [3]],
      ['c', [2]]
    ])
  })
})

describe('with untrusted peers that rank first', () => {
  const allocationsOf = async (change: Partial<AddParams>, replicas = 2): Promise<readonly PeerId[]> =>
    (await openSink(cluster('e', { replicas }), params(change), {})).allocations

  beforeEach(() => {
    untrusted = new Set(['a', 'b', 'c'])
  })

  it.each<[string, Partial<AddParams>, PeerId[]]>([
    ['one replica goes to a trusted peer', {}, ['d', 'a']],
    ['a peer that the user names is kept', { userAllocations: ['b'] }, ['d', 'b']],
    ['the user can name untrusted peers only', { userAllocations: ['a', 'b'] }, ['a', 'b']],
    ['all replicas of a shard go to trusted peers', { shard: true }, ['d', 'e']]
  ])('%s', async (_, change, expected) => {
    expect(await allocationsOf(change)).toEqual(expected)
  })

  it('gives a shard one trusted replica if there are too few trusted peers for all', async () => {
    expect(await allocationsOf({ shard: true }, 3)).toEqual(['d', 'a', 'b'])
  })

  it('refuses an add that no trusted peer can store', async () => {
    untrusted = new Set(PEERS)
    await expect(allocationsOf({})).rejects.toThrow('untrusted peers (5) were excluded')
  })

  it('places erasure-coded shards on trusted peers', async () => {
    untrusted = new Set(['a', 'b'])
    const group = { code: { data: 2, parity: 1 }, group: 0 }
    const sinks = await openGroup(cluster('e', { replicas: 5, min: 3 }), params(), group)
    expect(new Set(sinks.flatMap(({ allocations }) => allocations))).toEqual(new Set(['c', 'd', 'e']))
  })

  it('fails if only an untrusted peer has accepted the blocks', async () => {
    broken.add('d')
    const sink = await openSink(cluster('e', { replicas: 2 }), params(), {})
    await sink.put({ cid: testCid(1), data: new Uint8Array(1) })
    await expect(sink.close()).rejects.toThrow('no space left')
  })
})
