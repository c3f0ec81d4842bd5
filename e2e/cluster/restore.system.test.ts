import { afterAll, it } from '@jest/globals'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { everyPin } from '../harness/copies.ts'
import { temporaryFolder } from '../harness/folder.ts'
import { CIDS, TWO_COPIES, succeeds } from './restore.shared.ts'

const folder = temporaryFolder()
const backup = join(folder.path, 'backup.json')

afterAll(() => folder[Symbol.dispose]())

it('a backup is restored to new peers, which are started one after the other', async () => {
  {
    await using old = new TestCluster({ env: TWO_COPIES })
    const first = await old.add()
    await old.add()
    await old.settled()
    for (const cid of CIDS) await succeeds(first.ctl('pin', 'add', cid))
    await succeeds(first.ctl('state', 'export', '--file', backup))
  }

  await using cluster = new TestCluster({ env: TWO_COPIES })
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
