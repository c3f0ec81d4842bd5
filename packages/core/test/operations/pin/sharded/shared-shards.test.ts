import { file, noise } from '@ipfs-cluster/testing/core/content/import/support'
import { CodedPeer } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it, jest } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Three shards, of which only the last one differs between seeds. */
const PARAMS = { shard: true, shardSize: 10_000, chunker: 'size-4000', replicationFactorMin: 1 }
const PINS = 30

let peer: CodedPeer

beforeEach(async () => {
  peer = new CodedPeer()
  await peer.start()
  peer.ipfs.up()
  await peer.cluster.ready()
})
afterEach(async () => {
  await peer.stop()
})

async function addPins(expireAt = Time.ZERO): Promise<CID[]> {
  const roots: CID[] = []
  for (let seed = 2; seed < 2 + PINS; seed++) {
    const content = Buffer.concat([noise(16_000), noise(4000, seed)])
    roots.push((await peer.add([file('f', content)], { ...PARAMS, expireAt })).cid!)
  }
  return roots
}

it('reads the shards of each pin a few times when many are unpinned together', async () => {
  await addPins()
  const roots = Array.from((await peer.pinsOf('meta-pin')).values(), ({ cid }) => cid)
  expect(roots).toHaveLength(PINS)
  const getBlock = jest.spyOn(peer.ipfs, 'getBlock')
  await Promise.all(roots.map((root) => peer.cluster.unpin(root)))
  await until('nothing is left', async () => (await peer.pinsOf()).size === 0)
  expect(getBlock.mock.calls.length).toBeLessThan(5 * PINS)
})

it('reads them a few times when they expire one after the other', async () => {
  await addPins()
  const roots = Array.from((await peer.pinsOf('meta-pin')).values(), ({ cid }) => cid)
  const getBlock = jest.spyOn(peer.ipfs, 'getBlock')
  for (const root of roots) await peer.cluster.unpin(root)
  await until('nothing is left', async () => (await peer.pinsOf()).size === 0)
  expect(getBlock.mock.calls.length).toBeLessThan(5 * PINS)
})
