import { afterAll, it } from '@jest/globals'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { everyPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { CIDS, TWO_REPLICAS, succeeds } from './restore.shared.ts'

const directory = temporaryDirectory()
const backup = join(directory.path, 'backup.json')

afterAll(() => directory[Symbol.dispose]())

it('restores a backup to new peers that start sequentially', async () => {
  {
    await using old = new TestCluster({ env: TWO_REPLICAS })
    const first = await old.add()
    await old.add()
    await old.settled()
    for (const cid of CIDS) await succeeds(first.ctl('pin', 'add', cid))
    await succeeds(first.ctl('state', 'export', '--file', backup))
  }

  await using cluster = new TestCluster({ env: TWO_REPLICAS })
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
