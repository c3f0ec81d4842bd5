import { describe, expect, it } from '@jest/globals'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { testRecovery } from '../storage/damage.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { COMPACTING, compactStore, historyCheck, openStore, storeOf, syncState } from '../harness/history.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, pinMany, pinnedCids, unpin, untilHeld } from '../harness/pins.ts'
import { seeds } from '../harness/seeds.ts'
import { until } from '../harness/until.ts'

const TIMEOUT = 600_000
const env = { ...COMPACTING, CLUSTER_CRDT_REPAIRINTERVAL: '5s' }

describe('two compacted peers, one with a damaged datastore', () => {
  testRecovery(
    seeds({ first: 0, count: 50 }).map((seed) => [seed, seed % 2 === 0 ? 'killed' : 'stopped']),
    { isCompacted: true }
  )
})

describe('a damaged history base', () => {
  it(
    'is replaced by the base of another peer, whose removals still apply',
    async () => {
      await using cluster = new TestCluster({ env })
      const damaged = await cluster.add()
      const healthy = await cluster.add()
      const cids = await pinMany(damaged, 'shared', 300)
      await untilHeld(cluster.peers, cids)
      await damaged.stop()
      await Promise.all(cids.splice(0, 50).map((cid) => unpin(healthy, cid)))
      await healthy.stop()
      for (const peer of cluster.peers) await compactStore(storeOf(peer))
      await dropAddition(damaged)

      await cluster.join(damaged)
      await damaged.daemon.waitFor(/rebuilt the datastore/)
      await cluster.join(healthy)
      await untilHeld(cluster.peers, cids)
      await until(async () => (await syncState(damaged)) === 'complete' && (await historyCheck(damaged)) === 'ok')
      await untilHeld(cluster.peers, cids)
    },
    TIMEOUT
  )

  it(
    'of a lone peer keeps its intact pins, which replicate again after state accept-loss',
    async () => {
      await using cluster = new TestCluster({ env })
      const peer = await cluster.add()
      const cids = await pinMany(peer, 'alone', 400)
      await Promise.all(cids.splice(0, 50).map((cid) => unpin(peer, cid)))
      await untilHeld([peer], cids)
      await peer.stop()
      await compactStore(storeOf(peer))
      await flipBitInBase(peer)

      await peer.start()
      const left = await pinnedCids(peer)
      expect(left.isSubsetOf(new Set(cids))).toBe(true)
      // One block of a table has 4 KiB.
      expect(left.size).toBeGreaterThan(cids.length - 50)
      await peer.daemon.waitFor(new RegExp(`\\b${cids.length - left.size} pins were lost`))
      await until(async () => (await historyCheck(peer)).includes('accept-loss'))

      await until(async () => (await syncState(peer)) === 'incomplete', TIMEOUT / 2)
      expect(await peer.ctl('state', 'accept-loss', '--force')).toMatchObject({ code: 0 })
      await until(async () => (await syncState(peer)) === 'complete' && (await historyCheck(peer)) === 'ok')
      await untilHeld([await cluster.add()], [...left])
      expect(await pinnedCids(peer)).toEqual(left)
      expect(new Set(await ipfsPins(peer.ipfsRpc))).toEqual(new Set(cids))
    },
    TIMEOUT
  )
})

/** Damage that only the checksum of the base reveals. */
async function dropAddition(peer: Peer): Promise<void> {
  await using store = await openStore(storeOf(peer))
  const { datastore, consensus } = store
  for await (const keys of datastore.keys({ prefix: `${consensus.set.keys.base(0)}r/a/`, limit: 1 })) {
    await datastore.delete(keys[0]!)
  }
}

/** Rewrites the datastore as one table, and flips a bit in the middle of the additions of the base. */
async function flipBitInBase(peer: Peer): Promise<void> {
  const location = storeOf(peer)
  const offset = await offsetOfAdditions(location)
  const tables = readdirSync(location).filter((name) => name.endsWith('.ldb'))
  expect(tables).toHaveLength(1)
  const path = join(location, tables[0]!)
  const bytes = readFileSync(path)
  bytes[offset]! ^= 1
  writeFileSync(path, bytes)
}

async function offsetOfAdditions(location: string): Promise<number> {
  await using store = await openStore(location)
  const { datastore } = store
  const prefix = `${store.consensus.set.keys.base(0)}r/a/`
  await datastore.reclaim?.({})
  return (await datastore.approximateSize({ lt: prefix })) + ((await datastore.approximateSize({ prefix })) >> 1)
}
