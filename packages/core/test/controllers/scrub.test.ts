import { ClusterError } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { CodedCluster } from '@ipfs-cluster/testing/core/content/shards/support'
import { TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { until } from '@ipfs-cluster/testing/until'
import { beforeEach, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import type { LocalReplicas } from '../../src/content/verify/index.ts'
import { Scrub } from '../../src/controllers/scrub.ts'
import { holderOf, LEAF, replicate, TOP } from '../content/verify/support.ts'
import type { Holder } from '../content/verify/support.ts'

let cluster: CodedCluster
let holder: Holder
let datastore: Datastore
/** Pins that were read. */
const read: string[] = []

beforeEach(async () => {
  cluster = new CodedCluster({ blocks: 12 })
  datastore = memoryDatastore()
  await datastore.open()
  holder = holderOf(cluster, 'b')
  read.length = 0
})

function scrubOf({ scrubsItself = false, interval }: { scrubsItself?: boolean; interval?: number } = {}): Scrub {
  const components = {
    log: cluster.components().logger.forComponent('cluster'),
    peerId: 'b',
    state: cluster.state,
    ipfs: { ...cluster.components('b').ipfs, scrubsItself: async () => scrubsItself },
    replicas: {
      verify: async (...args: Parameters<LocalReplicas['verify']>) => {
        read.push(args[0].toString())
        return holder.replicas.verify(...args)
      },
      isDamaged: (cid: CID) => holder.replicas.isDamaged(cid),
      damaged: () => holder.replicas.damaged()
    },
    damaged: holder.damaged,
    datastore
  }
  return new Scrub(components, { interval })
}

/** Deletes a block on peer b. @returns a function that returns true once the block is restored */
function loseBlock(key = [...cluster.coded.groups[0]![1]!.keys()][0]!): () => boolean {
  cluster.blocksOf('b').delete(key)
  return () => cluster.blocksOf('b').has(key)
}

it('verifies the shards of this peer once a month, across restarts, and rebuilds damaged blocks', async () => {
  const isBack = loseBlock()
  await scrubOf().run()
  expect(read.toSorted()).toEqual([cluster.shards[1]!.toString(), cluster.shards[6]!.toString()].toSorted())
  expect(isBack()).toBe(true)
  await scrubOf().run()
  expect(read).toHaveLength(2)
  await scrubOf({ interval: 1 }).run()
  expect(read).toHaveLength(4)
})

it.each(['pin', 'shard-pin'] as const)('repairs a replicated %s from the second round on', async (type) => {
  replicate(cluster, ['a', 'b'], { type })
  const isBack = loseBlock(blockKey(LEAF.cid))
  await scrubOf().run()
  expect(read).not.toContain(TOP.cid.toString())
  await scrubOf({ interval: 1 }).run()
  expect(isBack()).toBe(true)
  expect(cluster.lines).toEqual([expect.stringContaining('repaired 1 of 1')])
})

it.each(['a shutdown', 'an outage of the IPFS node'])('continues where %s interrupted it', async (cause) => {
  const stop = new AbortController()
  const { shards } = holder
  const { check } = shards
  shards.check = async (...args) => {
    if (read.length === 2 && cause === 'a shutdown') stop.abort()
    else if (read.length === 2) throw new ClusterError('ERR_IPFS_UNAVAILABLE', 'connection refused')
    return check.apply(shards, args)
  }
  await expect(scrubOf().run({ signal: stop.signal })).rejects.toThrow()
  await scrubOf().run()
  expect(read).toHaveLength(3)
  expect(read[2]).toBe(read[1])
})

it.each([[{ interval: 0 }], [{ scrubsItself: true }]])(
  'with %j verifies nothing, but repairs damage that a check has found',
  async (init) => {
    const isBack = loseBlock()
    const scrub = scrubOf(init)
    const runtime = new TestRuntime().run(scrub)
    await Promise.all([scrub.run(), runtime.resync()])
    expect({ read, isBack: isBack() }).toEqual({ read: [], isBack: false })
    await holder.shards.check(cluster.shards[1]!)
    await Promise.all([scrub.run(), runtime.resync(), until(isBack)])
    await runtime.stop()
    expect({ read, isBack: isBack() }).toEqual({ read: [cluster.shards[1]!.toString()], isBack: true })
  }
)

it('backs off from damage that cannot be repaired', async () => {
  replicate(cluster, ['b'])
  loseBlock(blockKey(LEAF.cid))
  await holder.replicas.verify(TOP.cid)
  const runtime = new TestRuntime().run(scrubOf())
  await until(() => read.length > 0)
  await runtime.resync()
  await runtime.stop()
  expect(read).toHaveLength(1)
})
