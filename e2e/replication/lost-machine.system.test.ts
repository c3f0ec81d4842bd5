import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { NO_REPAIR } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

it('restores the replicas of a removed machine with the recommended command, although repair is off', async () => {
  await using cluster = new TestCluster({ env: { ...NO_REPAIR, CLUSTER_MONITORPINGINTERVAL: '1s' } })
  const add = (): ReturnType<TestCluster['add']> => cluster.add(OUR_BINS, { ipfsPort: undefined })
  const first = await add()
  const spare = await add()
  const lost = await add()
  await cluster.settled()
  const file = join(first.directory, 'file')
  writeFileSync(file, randomBytes(10_000))
  const allocations = `--allocations=${first.id},${lost.id}`
  const added = await first.ctl('add', '--quieter', '--wait', '--rmin=2', '--rmax=2', allocations, file)
  await lost.killWithNode()
  await until(async () => (await first.ctl('peers', 'rm', lost.id)).code === 0)

  let advice: string | undefined
  await until(async () => {
    advice = /"ipfs-cluster-ctl (peers [^"]*)"/.exec((await first.ctl('health', 'checks')).stdout)?.[1]
    return advice !== undefined
  })
  expect(await first.ctl(...advice!.split(' '))).toMatchObject({ code: 0 })
  await until(() => storesIntact(spare, CID.parse(added.stdout.trim())))
  await until(async () => (await first.ctl('health', 'checks')).code === 0)
})
