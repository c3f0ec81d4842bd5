import { expect } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { code as RAW } from 'multiformats/codecs/raw'
import { sha256 } from 'multiformats/hashes/sha2'
import { TestCluster } from '../harness/cluster.ts'
import type { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'
import { proxyPort } from './proxy.shared.ts'

async function statusesOf({ rest }: Peer, cid: string): Promise<string[]> {
  const info = (await (await fetch(`${rest}/pins/${cid}`)).json()) as { peer_map: Record<string, { status: string }> }
  return Object.values(info.peer_map)
    .map(({ status }) => status)
    .sort()
}

async function untilStatuses(peer: Peer, cid: string, ...wanted: string[]): Promise<void> {
  await until(async () => (await statusesOf(peer, cid)).join() === wanted.join())
}

/** Checks that a parent peer that runs `bins` reports a pin as pinned only when its child cluster has the replicas. */
export async function checkComposedCluster(bins: string, namespace?: Namespace): Promise<void> {
  const env = {
    CLUSTER_IPFSPROXY_WAITFORPINS: 'true',
    CLUSTER_REPLICATIONFACTORMIN: '2',
    CLUSTER_REPLICATIONFACTORMAX: '2'
  }
  await using children = new TestCluster({ namespace, env, intervals: 'default' })
  await using parents = new TestCluster({ namespace, intervals: 'default' })
  const child = await children.make(undefined, { ipfsPort: undefined })
  // The mock IPFS node of the second peer pins anything at once, which is one of the two replicas.
  await children.joinAll([child, await children.make()])
  const parent = await parents.add(bins, { ipfsPort: proxyPort(child) })
  const listing = async (): Promise<string> => (await fetch(`${child.ipfsProxy}/pin/ls`, { method: 'POST' })).text()

  async function pinMissing(content: string): Promise<string> {
    const cid = CID.createV1(RAW, await sha256.digest(Buffer.from(content))).toString()
    await fetch(`${parent.rest}/pins/${cid}`, { method: 'POST' })
    await untilStatuses(child, cid, 'pinned', 'pinning')
    expect(await listing()).not.toContain(cid)
    expect(await statusesOf(parent, cid)).toEqual(['pinning'])
    return cid
  }

  const cid = await pinMissing('late')
  const body = new FormData()
  body.append('file', new Blob(['late']), 'file')
  await fetch(`${child.ipfsRpc}/block/put`, { method: 'POST', body })
  await untilStatuses(parent, cid, 'pinned')
  expect(await statusesOf(child, cid)).toEqual(['pinned', 'pinned'])
  expect(await listing()).toContain(cid)

  const { cid: added } = (await (await fetch(`${parent.rest}/add`, { method: 'POST', body })).json()) as { cid: string }
  await untilStatuses(parent, added, 'pinned')
  expect(await statusesOf(child, added)).toEqual(['pinned', 'pinned'])

  const removed = await pinMissing('never')
  await fetch(`${child.rest}/pins/${removed}`, { method: 'DELETE' })
  // The error or the retry, whichever the poll finds.
  await until(async () =>
    /"pin_error"|"attempt_count":[2-9]/.test(await (await fetch(`${parent.rest}/pins/${removed}`)).text())
  )
}
