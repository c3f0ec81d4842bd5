import { file, noise } from '@ipfs-cluster/testing/core/content/import/support'
import { CodedPeer } from '@ipfs-cluster/testing/core/peer/coded-peer'
import { until } from '@ipfs-cluster/testing/until'
import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

const CHILD_PINS = ['shard-pin', 'clusterdag-pin'] as const

let peer: CodedPeer
let root: CID

beforeEach(async () => {
  peer = new CodedPeer()
  await peer.start()
  peer.ipfs.up()
  await peer.cluster.ready()
  root = (await peer.add([file('f', noise(3 * 1024 * 1024))], { shard: true, shardSize: 1024 * 1024 })).cid!
})
afterEach(async () => {
  await peer.stop()
})

it('restores child pins of a new pin that another peer removes', async () => {
  const before = await peer.pinsOf(...CHILD_PINS)
  const childPins = [...before.values()]
  const first = childPins.find(({ type, reference }) => type === 'shard-pin' && reference === null)!
  const second = childPins.find(({ reference }) => reference?.equals(first.cid))!
  const clusterDag = childPins.find(({ type }) => type === 'clusterdag-pin')!
  for (const lost of [[second], [first], [clusterDag], childPins]) {
    for (const { cid } of lost) peer.consensus.state.delete(cid)
    await until('all are pinned as before', async () => {
      const now = await peer.pinsOf(...CHILD_PINS)
      return childPins.every(({ cid, allocations, metadata }) => {
        const pin = now.get(cidToText(cid))
        return (
          pin?.allocations?.join() === allocations?.join() &&
          pin?.metadata?.['ipfs-cluster.adding'] === metadata?.['ipfs-cluster.adding']
        )
      })
    })
  }
})

it('does not restore the child pins of a removed pin', async () => {
  await peer.cluster.unpin(root)
  await peer.scanned()
  expect((await peer.pinsOf()).size).toBe(0)
})
