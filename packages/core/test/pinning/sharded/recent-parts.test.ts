import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import { file, noise } from '../../adder/support.ts'
import { until } from '../../../../runtime/test/helpers/until.ts'
import { CodedPeer } from '../../peer/coded-peer.ts'

const PARTS = ['shard-pin', 'clusterdag-pin'] as const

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

it('pins parts of a new item again that another peer removes', async () => {
  const before = await peer.pinsOf(...PARTS)
  const parts = [...before.values()]
  const first = parts.find(({ type, reference }) => type === 'shard-pin' && reference === null)!
  const second = parts.find(({ reference }) => reference?.equals(first.cid))!
  const clusterDag = parts.find(({ type }) => type === 'clusterdag-pin')!
  for (const lost of [[second], [first], [clusterDag], parts]) {
    for (const { cid } of lost) peer.consensus.state.delete(cid)
    await until('all are pinned as before', async () => {
      const now = await peer.pinsOf(...PARTS)
      return parts.every(({ cid, allocations, metadata }) => {
        const pin = now.get(cidToText(cid))
        return pin?.allocations?.join() === allocations?.join() && pin?.metadata?.pending === metadata?.pending
      })
    })
  }
})

it('leaves those of an item alone that is unpinned', async () => {
  await peer.cluster.unpin(root)
  await peer.scanned()
  expect((await peer.pinsOf()).size).toBe(0)
})
