import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { ctl } from '../harness/peer.ts'
import { inRegion, isPinnedAt, read, untilTagged } from '../replication/policies.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { shardPins } from '../harness/replicas.ts'
import { until } from '../harness/until.ts'

const UNLIMITED = '--changes-per-hour 1000000'
const cluster = new TestCluster()

beforeAll(async () => {
  for (const region of ['us', 'eu', 'eu', 'eu', 'eu'])
    await cluster.make(OUR_BINS, { ipfsPort: undefined, env: inRegion(region) })
  await cluster.joinAll(cluster.peers)
  await untilTagged(cluster)
  await ctl(cluster.at(0), `policy add cold --redundancy standard --require region=eu ${UNLIMITED}`)
})
afterAll(() => cluster[Symbol.asyncDispose]())

async function add(command: string): Promise<{ cid: string; verify: () => Promise<void> }> {
  const peer = cluster.at(0)
  const path = join(peer.directory, 'file')
  const content = randomBytes(1_200_000)
  await writeFile(path, content)
  const cid = await ctl(peer, `${command} --quieter ${path}`)
  async function verify(): Promise<void> {
    await discardUnpinned(cluster.peers)
    const response = await fetch(`${peer.rest}/content/${cid}`)
    expect([response.status, content.equals(await response.bytes())]).toEqual([200, true])
  }
  return { cid, verify }
}

/** Reads the content in a loop until only its shards are left, and checks their placement. */
async function expectConversion({ cid, verify }: Awaited<ReturnType<typeof add>>): Promise<void> {
  const excluded = cluster.at(0)
  for (let isConverted = false; !isConverted;) {
    const isCoded = (await read(excluded, '/allocations?filter=meta-pin')).includes(cid)
    const replicas = await Promise.all(cluster.peers.map(({ ipfsRpc }) => isPinnedAt(ipfsRpc, cid)))
    isConverted = isCoded && !replicas.includes(true)
    await verify()
  }
  expect(await ctl(excluded, `status --why ${cid}`)).toContain('cold (satisfied)')
  for (const shard of await shardPins(excluded)) {
    expect(shard).toMatchObject({ metadata: { policy: 'cold' } })
    expect(await isPinnedAt(excluded.ipfsRpc, shard.cid)).toBe(false)
  }
}

it('keeps old content readable while it changes from replicas to an erasure code', async () => {
  await ctl(cluster.at(0), `policy add hot --rmin 1 --require region=us ${UNLIMITED} --after 90d=cold`)
  const added = await add('add --policy hot --wait')
  await Promise.all([expectConversion(added), ctl(cluster.at(0), 'policy set hot --after 1s=cold')])
})

it('erasure-codes an upload with a redundancy policy', async () => {
  await expectConversion(await add('add --policy cold'))
})

it('converts the upload of a user with a redundancy policy', async () => {
  const peer = cluster.at(0)
  await ctl(peer, 'user add alice --policy cold')
  const login = `--token ${await ctl(peer, 'token add --user alice')}`
  const added = await add(`${login} add`)
  await expectConversion(added)
  await until(async () => (await ctl(peer, `${login} status ${added.cid}`)).match(/PINNED|SHARDED/) !== null)
  await ctl(peer, `${login} get --output ${join(peer.directory, 'copy')} ${added.cid}`)
  expect(await ctl(peer, `${login} whoami`)).toMatch(/Size +1.2 MB/)
})
