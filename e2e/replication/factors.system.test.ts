/** Requested replication factors in the cluster of the guide for three machines, checked on the IPFS nodes. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { addRandomFile, replicasOf } from '../harness/replicas.ts'
import { until } from '../harness/until.ts'
import { inRegion, read, untilTagged } from './policies.shared.ts'

const cluster = new TestCluster()
let peer: Peer

type Outcome = Awaited<ReturnType<Peer['ctl']>>

const ctl = (line: string, stdin = ''): Promise<Outcome> =>
  peer.ctlWithInput(stdin, line.replaceAll("''", '').split(' '))
const add = (...flags: string[]): Promise<string> => addRandomFile(peer, join(peer.directory, 'file'), flags)
const pinOf = async (cid: string): Promise<unknown> => JSON.parse(await read(peer, `/allocations/${cid}`))
const liveReplicas = async (cid: string): Promise<number> =>
  (await replicasOf(cid, { peers: cluster.peers, asked: peer })).live

/** Runs the command line that an error quotes. */
async function follow({ code, stderr }: Outcome): Promise<void> {
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringContaining('"ipfs-cluster-ctl ') })
  const [, advice = ''] = /"(ipfs-cluster-ctl [^"]*)"/.exec(stderr) ?? []
  for (const command of advice.split(' && '))
    expect(await ctl(command.replace('ipfs-cluster-ctl ', ''))).toMatchObject({ code: 0 })
}

beforeAll(async () => {
  for (const region of ['us', 'eu', 'asia'])
    await cluster.make(OUR_BINS, { ipfsPort: undefined, env: inRegion(region) })
  await cluster.joinAll(cluster.peers)
  await untilTagged(cluster)
  peer = cluster.at(0)
  expect(await ctl('policy add regional --rmin 2 --rmax 2 --spread region=2 --default')).toMatchObject({ code: 0 })
})
afterAll(() => cluster[Symbol.asyncDispose]())

it('runs the command of the README on an upload with the default policy', async () => {
  const cid = await add()
  expect(await ctl(`pin add --rmin 2 --rmax 3 --wait ${cid}`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('replaced the default policy "regional"')
  })
  expect(await pinOf(cid)).toMatchObject({ replication_factor_min: 2, replication_factor_max: 3 })
  expect(await liveReplicas(cid)).toBeGreaterThanOrEqual(2)
  expect((await ctl(`pin set -r 9 ${cid}`)).stderr).toMatch(/Needed at least: [67]\..*-r is 9, but only 3 peers/s)
})

it('adds the replicas that a later import requests, and fails for a pin that no import has created', async () => {
  const own = await add('--no-pin', '--replication', '3')
  const other = await add('--replication', '1', '--wait')
  const list = `${own}\n${other}\n`
  expect(await ctl('pin import --from - -r 1 --wait', list)).toMatchObject({ code: 0 })
  const before = await pinOf(other)
  const outcome = await ctl('pin import --from - --rmin 2 --rmax 2 --wait', list)
  expect(outcome.stdout).toContain('1 complete, 0 pending, 1 missing')
  expect([await liveReplicas(own), await pinOf(other)]).toEqual([2, before])
  await follow(outcome)
  expect(await ctl('pin import --from - --rmin 2 --rmax 2 --wait', list)).toMatchObject({ code: 0 })
  expect(await liveReplicas(other)).toBe(2)
})

it.each(['pin add', 'pin set'])(
  '%s prints the commands that give an erasure-coded pin its factors',
  async (command) => {
    const path = join(peer.directory, 'large')
    writeFileSync(path, randomBytes(4_000_000))
    const cid = (await ctl(`add -Q --wait --data-shards 2 --parity-shards 1 ${path}`)).stdout.trim()
    const before = await pinOf(cid)
    expect(before).toMatchObject({ type: 'meta-pin' })
    const outcome = await ctl(`${command} --rmin 3 --rmax 3 ${cid}`)
    expect(await pinOf(cid)).toEqual(before)
    await follow(outcome)
    expect(await pinOf(cid)).toMatchObject({ type: 'pin', replication_factor_min: 3, replication_factor_max: 3 })
    await until(async () => (await liveReplicas(cid)) === 3)
  }
)

it('moves no pin when it refuses to remove a peer that is up', async () => {
  await add('--replication', '1', '--allocations', cluster.at(1).id, '--wait')
  const allocated = async (): Promise<number> =>
    (await read(peer, '/allocations?filter=pin')).split(cluster.at(1).id).length
  const before = await allocated()
  expect(await ctl(`peers rm ${cluster.at(1).id}`)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('peers drain')
  })
  expect(await allocated()).toBe(before)
})
