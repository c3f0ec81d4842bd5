/** The size of a pin through the trash and `pin update`, and the totals that include it. */
import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const cluster = new TestCluster({ env: LONG_TRASH_RETENTION })
let peer: Peer
let metrics: string

beforeAll(async () => {
  const [port] = await freePorts(1)
  metrics = `http://127.0.0.1:${port}/metrics`
  const env = { CLUSTER_METRICS_ENABLESTATS: 'true', CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` }
  peer = await cluster.make(OUR_BINS, { ipfsPort: undefined, env })
  for (let i = 0; i < 2; i++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
  await cluster.joinAll(cluster.peers)
})
afterAll(() => cluster[Symbol.asyncDispose]())

/** Uses the REST API, because the CLI cannot shard content. */
async function add(content: Uint8Array<ArrayBuffer>, query: string): Promise<string> {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const lines = await (await fetch(`${peer.rest}/add?${query}`, { method: 'POST', body })).text()
  const root = lines.split('\n').find((line) => line.includes('"name":"file"'))
  const { cid } = JSON.parse(root!) as { cid: string }
  if (!query.includes('no-pin'))
    await until(async () => !/QUEUED|PINNING|UNPINNED/.test(await ctl(peer, `status ${cid}`)))
  return cid
}

async function sizeOf(cid: string): Promise<number> {
  let size: number | undefined
  await until(async () => {
    ;({ size } = JSON.parse(await ctl(peer, `--enc=json pin ls --size ${cid}`)) as { size?: number })
    return size !== undefined
  })
  return size!
}

async function expectTotal(bytes: number): Promise<void> {
  const overview: unknown = await (await fetch(`${peer.rest}/overview`)).json()
  expect(overview).toMatchObject({ size: { bytes } })
  expect(await gauge('pins_bytes')).toBe(bytes)
}

async function gauge(pattern: string): Promise<number> {
  return Number(new RegExp(`^ipfscluster_${pattern}\\S* (.*)`, 'm').exec(await (await fetch(metrics)).text())?.[1])
}

/** Removes a pin, and waits until the record of its size is deleted. */
async function remove(cid: string): Promise<void> {
  await ctl(peer, `pin rm --wait ${cid}`)
  await expectTotal(0)
  await until(async () => (await gauge('worker_queue_length\\S*size-writes')) === 0)
  await expectTotal(0)
}

it.each([
  ['a replicated pin that is restored', 'replication=2', 'trash restore'],
  ['a replicated pin that is added again', 'replication=-1', 'pin add --replication=-1'],
  ['a sharded pin that is restored', 'shard=true&shard-size=400000&replication=2', 'trash restore'],
  ['an erasure-coded pin that is restored', 'redundancy=standard', 'trash restore']
])('%s has its size', async (_, query, command) => {
  // The repeated blocks count once.
  const part = randomBytes(1 << 20)
  const cid = await add(Buffer.concat([part, part]), query)
  const size = await sizeOf(cid)
  await expectTotal(size)
  await remove(cid)
  await ctl(peer, `${command} ${cid}`)
  expect(await sizeOf(cid)).toBe(size)
  await expectTotal(size)
  await remove(cid)
})

it('the result of pin update has its own size', async () => {
  const from = await add(randomBytes(1000), 'raw-leaves=true&replication=2')
  const to = await add(randomBytes(5000), 'raw-leaves=true&replication=-1&no-pin=true')
  await ctl(peer, `pin update --wait ${from} ${to}`)
  expect([await sizeOf(from), await sizeOf(to)]).toEqual([1000, 5000])
  await expectTotal(6000)
  await ctl(peer, `pin rm --wait ${from}`)
  await expectTotal(5000)
  await remove(to)
})
