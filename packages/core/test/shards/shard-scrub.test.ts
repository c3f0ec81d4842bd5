import { beforeEach, expect, it } from '@jest/globals'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { LocalShards, ShardFinder } from '../../src/shards/index.ts'
import { ShardScrub } from '../../src/shards/shard-scrub.ts'
import { memoryLogger } from '../../../runtime/test/helpers/memory-logger.ts'
import { CodedCluster } from './support.ts'

let cluster: CodedCluster
let shards: LocalShards
let datastore: Datastore
/** Shards that were read. */
const read: string[] = []

beforeEach(async () => {
  cluster = new CodedCluster({ blocks: 12 })
  const components = cluster.components('b')
  shards = new LocalShards(components, new ShardFinder(components))
  datastore = memoryDatastore()
  await datastore.open()
  read.length = 0
})

function scrubOf({ agent = 'kubo/0.44.0', interval }: { agent?: string; interval?: number } = {}): ShardScrub {
  const components = {
    log: memoryLogger().logger.forComponent('shards'),
    peerId: 'b',
    state: cluster.state,
    ipfs: { agentVersion: async () => agent },
    shards: {
      check: async (...args: Parameters<LocalShards['check']>) => {
        read.push(args[0].toString())
        return shards.check(...args)
      },
      repair: async (...args: Parameters<LocalShards['repair']>) => shards.repair(...args),
      get damaged() {
        return shards.damaged
      }
    },
    datastore
  }
  return new ShardScrub(components, interval === undefined ? {} : { interval })
}

/** Deletes a block on peer b. @returns a function that returns true once the block is restored */
function loseBlock(): () => boolean {
  const [key = ''] = cluster.item.groups[0]![1]!.keys()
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

it('continues where it was interrupted', async () => {
  const stop = new AbortController()
  const { check } = shards
  shards.check = async (...args) => {
    if (read.length === 2) stop.abort()
    return check.apply(shards, args)
  }
  await expect(scrubOf().run({ signal: stop.signal })).rejects.toThrow()
  await scrubOf().run()
  expect(read).toHaveLength(3)
  expect(read[2]).toBe(read[1])
})

it.each([[{ interval: 0 }], [{ agent: 'ipfs-cluster-node/0.1.0' }]])(
  'with %j verifies nothing, but repairs damage that a check has found',
  async (init) => {
    const isBack = loseBlock()
    await scrubOf(init).run()
    expect({ read, isBack: isBack() }).toEqual({ read: [], isBack: false })
    await shards.check(cluster.shards[1]!)
    await scrubOf(init).run()
    expect({ read, isBack: isBack() }).toEqual({ read: [], isBack: true })
  }
)
