import { afterAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { everyPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { NO_REPAIR } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'
import { CIDS, TWO_REPLICAS, succeeds } from './restore.shared.ts'

const directory = temporaryDirectory()
const backup = join(directory.path, 'backup.json')

afterAll(() => directory[Symbol.dispose]())

it('imports an export on new peers that start sequentially', async () => {
  {
    await using old = new TestCluster({ env: TWO_REPLICAS })
    const first = await old.add()
    await old.add()
    await old.settled()
    for (const cid of CIDS) await succeeds(first.ctl('pin', 'add', cid))
    await first.stop()
    await succeeds(first.service(['state', 'export', '--file', backup]))
  }

  // The import itself must reallocate the pins.
  await using cluster = new TestCluster({ env: { ...TWO_REPLICAS, ...NO_REPAIR } })
  const first = await cluster.make()
  const second = await cluster.make()
  for (const peer of [first, second]) await succeeds(peer.service(['state', 'import', '-f', backup]))
  await cluster.join(first)
  await everyPin(CIDS, { peers: [first], asked: first }, ({ live }) => live === 1)
  await cluster.join(second)
  await everyPin(CIDS, { peers: [first, second], asked: second }, ({ allocations, live }) => {
    return allocations.length === 2 && live === 2
  })
})

it('stores imported pins that have no allocations, also without repair', async () => {
  const file = join(directory.path, 'unallocated.json')
  const factors = [{ replication_factor_min: 2, replication_factor_max: 2 }, {}]
  writeFileSync(
    file,
    CIDS.map((cid, i) => JSON.stringify({ cid, type: 'pin', max_depth: -1, ...factors[i % 2] })).join('\n')
  )
  await using cluster = new TestCluster({ env: { ...TWO_REPLICAS, ...NO_REPAIR } })
  const first = await cluster.make()
  const second = await cluster.make()
  await succeeds(first.service(['state', 'import', '-f', file]))
  await cluster.join(first)
  await cluster.join(second)
  await everyPin(CIDS, { peers: [first, second], asked: second }, ({ live }) => live === 2)
})

it('restores the content from the follower of a pinning ring', async () => {
  await using stack = new AsyncDisposableStack()
  const env = { CLUSTER_IPFSNODE_PROFILE: 'loopback', CLUSTER_IPFSNODE_SWARMMULTIADDRESS: '/ip4/127.0.0.1/tcp/0' }
  const follower = new Follower({ directory: join(directory.path, 'follower'), env })
  stack.defer(() => follower.dispose())
  const content = randomBytes(300_000).toString('hex')
  const file = join(directory.path, 'content')
  const ringBackup = join(directory.path, 'ring.json')
  writeFileSync(file, content)
  let cid: string
  {
    await using old = new TestCluster()
    const peer = await old.add(OUR_BINS, { ipfsPort: undefined })
    await using publisher = await Publisher.start(join(directory.path, 'published'))
    cid = (await peer.ctl('add', '--quieter', '--wait', file)).stdout.trim()
    await follower.run('--embedded-ipfs', '--init', publisher.publish('service.json', templateOf(peer)))
    await until(async () => (await follower.pinned()).includes(cid))
    await succeeds(peer.ctl('backup', 'export', ringBackup))
  }

  await using cluster = new TestCluster()
  const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
  await succeeds(peer.ctl('backup', 'restore', ringBackup))
  const { ipfs } = JSON.parse((await follower.ctl('--enc', 'json', 'id')).stdout) as { ipfs: { addresses: string[] } }
  const rpc = (command: string): Promise<Response> => fetch(`${peer.ipfsRpc}/${command}`, { method: 'POST' })
  expect((await rpc(`swarm/connect?arg=${ipfs.addresses[0]}`)).status).toBe(200)
  await succeeds(peer.ctl('recover', '--local'))
  await until(async () => (await peer.ctl('status', cid)).stdout.includes('PINNED'))
  await follower.stop()
  await discardUnpinned([peer])
  await succeeds(peer.ctl('verify', '--all'))
  expect(await (await rpc(`cat?arg=${cid}`)).text()).toBe(content)
})
