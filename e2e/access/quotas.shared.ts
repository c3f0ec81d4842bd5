import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readableSize } from '@ipfs-cluster/api'
import { clusterClient, endpointOf } from '@ipfs-cluster/client'
import type { ClusterClient } from '@ipfs-cluster/client'
import { socketTransport } from '@ipfs-cluster/client/node'
import { carOf, falseRoot } from '@ipfs-cluster/testing/core/controllers/sizes/dags'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const CHUNK_SIZE = 256 * 1024

function clientOf(peer: Peer, username = 'root', password = 'secret'): ClusterClient {
  const transport = socketTransport({ endpoint: endpointOf(new URL(peer.rest)) })
  return clusterClient({ auth: { username, password } })({ transport })
}

function* distinctChunks(bytes: number): Generator<Uint8Array> {
  for (let left = bytes; left > 0; left -= CHUNK_SIZE) yield Buffer.alloc(Math.min(left, CHUNK_SIZE), randomBytes(16))
}

async function add(client: ClusterClient, bytes: number, noPin = false): Promise<CID> {
  const outputs = await Array.fromAsync(
    client.add([{ type: 'file', name: 'file', content: distinctChunks(bytes) }], { local: true, noPin })
  )
  return outputs.at(-1)!.cid!
}

/** Quotas on three peers with embedded IPFS nodes. @param maxBytes - the quota of each user, a multiple of 4 */
export function quotaSuite(maxBytes: number): void {
  let cluster: TestCluster
  let root: ClusterClient

  beforeAll(async () => {
    const replicas = { CLUSTER_REPLICATIONFACTORMIN: '1', CLUSTER_REPLICATIONFACTORMAX: '1' }
    cluster = new TestCluster({ env: { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret', ...replicas } })
    for (let i = 0; i < 3; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined })
    root = clientOf(cluster.at(0))
    // Each peer allocates with its own metrics.
    for (const client of cluster.peers.map((peer) => clientOf(peer))) {
      for (const name of ['freespace', 'tag:group']) await until(async () => (await client.metrics(name)).length === 3)
    }
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  /** @returns the token, and a client for each peer */
  async function addUser(user: string): Promise<{ token: string; clients: ClusterClient[] }> {
    await root.access.addUser(user, { maxBytes })
    const { token } = await root.access.createToken({ user })
    for (const { access } of cluster.peers.map((peer) => clientOf(peer)))
      await until(async () => (await Array.fromAsync(access.tokens())).some((each) => each.user === user))
    return { token, clients: cluster.peers.map((peer) => clientOf(peer, user, token)) }
  }

  it('cuts off an add of twice the quota, and ctl prints the reason', async () => {
    const { token } = await addUser('large')
    const path = join(cluster.at(0).directory, 'upload')
    // A repeated block would be sent and charged once.
    await writeFile(path, distinctChunks(2 * maxBytes))
    const { code, stdout, stderr } = await cluster
      .at(0)
      .ctl('--force-http', '--basic-auth', `large:${token}`, 'add', '--local', path)
    expect(stdout + stderr).toContain(
      `quota exceeded: 0 bytes of ${readableSize(maxBytes)} are in use, and the upload needs`
    )
    expect(code).not.toBe(0)
    expect((await root.access.user('large')).usage).toMatchObject({ pins: 0, bytes: 0 })
  })

  it.each([1, 3])('keeps 20 parallel adds within one quota for each of %i peers', async (peers) => {
    const name = `parallel${peers}`
    const { clients } = await addUser(name)
    const results = await Promise.allSettled(
      Array.from({ length: 20 }, (_, i) => add(clients[i % peers]!, maxBytes / 4))
    )
    const errors = results.flatMap((result) => (result.status === 'rejected' ? String(result.reason) : []))
    for (const error of errors) expect(error).toContain('quota exceeded')
    await until(async () => (await root.access.user(name)).usage.pins === 20 - errors.length)
    const { bytes } = (await root.access.user(name)).usage
    expect(bytes).toBeGreaterThan(maxBytes / 4)
    expect(bytes).toBeLessThanOrEqual(peers * maxBytes)
  })

  it('fails a pin of twice the quota whose root claims one byte', async () => {
    const client = (await addUser('liar')).clients[1]!
    const block = falseRoot([{ cid: await add(root, 2 * maxBytes, true) }])
    const car = { type: 'file', name: 'car', content: carOf(block) } as const
    await Array.fromAsync(root.add([car], { format: 'car', local: true, noPin: true }))
    await client.pin(block.cid)
    await until(async () => (await client.access.user('liar')).usage.inProgress === 0)
    const { peerMap } = await client.status(block.cid)
    expect(Object.values(peerMap)).toMatchObject([
      { status: 'pin_error', error: expect.stringContaining('quota exceeded') }
    ])
  })

  it('reports the size of the pins that a drain or a plan would move', async () => {
    const pins = await Array.fromAsync(root.allocations(['all'], { size: true }))
    const bytesOf = (some: typeof pins): number => some.reduce((sum, { size = 0 }) => sum + size, 0)
    const { id } = cluster.at(0)
    expect((await root.peerDrainProgress(id)).size?.bytes).toBe(
      bytesOf(pins.filter((pin) => pin.allocations?.includes(id)))
    )
    const { moves, size } = await root.rebalancePlan()
    expect(size?.bytes).toBe(bytesOf(moves.flatMap(({ cid }) => pins.filter((pin) => cid.equals(pin.cid)))))
  })
}
