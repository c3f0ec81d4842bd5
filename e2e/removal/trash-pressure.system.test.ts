import { randomBytes } from 'node:crypto'
import { expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call } from '../harness/public-network.ts'
import { LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const MB = 1_000_000

async function add(peer: Peer, bytes: Uint8Array): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([Buffer.from(bytes)]))
  const response = await fetch(`${peer.rest}/add?stream-channels=false`, { method: 'POST', body })
  const added = (await response.json()) as [{ cid: string }]
  expect(added).toMatchObject([{ cid: expect.any(String) }])
  return added[0].cid
}

async function statusOf(url: string, method: string): Promise<number> {
  const response = await fetch(url, { method })
  await response.bytes()
  return response.status
}

it('does not serve trash, and evicts it for an upload that exceeds the free space', async () => {
  await using cluster = new TestCluster()
  const env = {
    CLUSTER_LIMITS_STORAGE: '50MB',
    ...LONG_TRASH_RETENTION,
    CLUSTER_IPFSNODE_GATEWAY_SERVE: 'pinned'
  }
  const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined, env })
  const nodePins = async (): Promise<string> => String(await call(peer.ipfsRpc, 'pin/ls?type=recursive'))
  const trash: string[] = []
  while (trash.length < 10) {
    const cid = await add(peer, randomBytes(4 * MB))
    const url = `${peer.gateway}/ipfs/${cid}`
    await until(async () => (await statusOf(url, 'HEAD')) === 200)
    expect(await statusOf(`${peer.rest}/pins/${cid}`, 'DELETE')).toBe(200)
    await until(async () => (await statusOf(url, 'HEAD')) === 404)
    trash.push(cid)
  }
  expect(await nodePins()).toContain(trash[0])

  const upload = randomBytes(25 * MB)
  const cid = await add(peer, upload)
  expect(upload.equals(await call(peer.ipfsRpc, `cat?offline=true&arg=${cid}`))).toBe(true)
  expect(await nodePins()).not.toContain(trash[0])
  expect(await nodePins()).toContain(trash.at(-1))
})
