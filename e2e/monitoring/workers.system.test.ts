import { mkdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { temporaryDirectory } from '../harness/directory.ts'
import { Peer } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { childOf } from '../harness/processes.ts'
import { until } from '../harness/until.ts'
import { scrape } from './metrics.shared.ts'

interface Worker {
  name: string
  failing: number
  last_error?: string
}

const directory = temporaryDirectory()
let peer: Peer

beforeAll(async () => {
  const [port] = await freePorts(1)
  const env = { CLUSTER_METRICS_ENABLESTATS: 'true', CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` }
  peer = await Peer.init({ directory: directory.path, env })
  await peer.start()
})
afterAll(async () => {
  await peer.kill()
  directory[Symbol.dispose]()
})

async function workers(): Promise<Worker[]> {
  return (await peer.ctl('--enc', 'json', 'health', 'workers')).stdout
    .split(/^(?=\{)/m)
    .map((text) => JSON.parse(text) as Worker)
}

async function worker(name: string): Promise<Worker | undefined> {
  return (await workers()).find((each) => each.name === name)
}

it('lists the workers of the daemon, the peer and the embedded node once each', async () => {
  const expected = ['facts', 'pins-sync', 'records-sync', 'node-gc', 'node-scrub']
  const names = (await workers()).map(({ name }) => name)
  expect(names).toEqual(expect.arrayContaining(expected))
  expect(names).toEqual([...new Set(names)].sort())
  const metrics = await scrape(peer)
  for (const name of expected)
    expect(metrics).toContain(`ipfscluster_worker_last_error_timestamp_seconds{worker="${name}"} 0\n`)
})

it('reports a worker as failing until its fault is fixed', async () => {
  const path = join(directory.path, 'peer', 'facts.json')
  mkdirSync(path)
  expect(await peer.ctl('peers', 'set', peer.id, '--tag', 'region=eu')).toMatchObject({ code: 2 })
  await until(async () => (await scrape(peer)).includes('ipfscluster_worker_failing{worker="facts"} 1\n'))
  rmdirSync(path)
  await until(async () => (await worker('facts'))?.failing === 0)
  expect((await worker('facts'))?.last_error).toContain(path)
})

it('responds while the embedded node hangs', async () => {
  const node = childOf(peer.daemon.pid)
  process.kill(node, 'SIGSTOP')
  try {
    const [status, metrics] = await Promise.all([worker('node-status'), scrape(peer)])
    expect(status).toMatchObject({ failing: 1, last_error: expect.stringContaining('embedded IPFS node') })
    expect(metrics).toContain('ipfscluster_worker_failing{worker="node-status"} 1\n')
  } finally {
    process.kill(node, 'SIGCONT')
  }
  await until(async () => (await worker('node-gc')) !== undefined)
})
