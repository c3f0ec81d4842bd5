import { expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { addBytes, call } from '../harness/public-network.ts'
import { until } from '../harness/until.ts'
import { scrape } from '../monitoring/metrics.shared.ts'

const MB = 1_000_000

it('serves 2 GB of foreign content within a storage limit of 500 MB, and loses no pinned block', async () => {
  await using cluster = new TestCluster()
  const [port] = await freePorts(1)
  const env = {
    CLUSTER_LIMITS_STORAGE: '500MB',
    CLUSTER_METRICS_ENABLESTATS: 'true',
    CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`
  }
  const holder = await cluster.add(OUR_BINS, { ipfsPort: undefined })
  const reader = await cluster.add(OUR_BINS, { ipfsPort: undefined, env })
  const own = randomBytes(50 * MB)
  const pinned = await addBytes(reader.ipfsRpc, own)

  let peak = 0
  for (let i = 0; i < 100; i++) {
    const content = randomBytes(20 * MB)
    const response = await fetch(`${reader.gateway}/ipfs/${await addBytes(holder.ipfsRpc, content)}`)
    expect(content.equals(await response.bytes())).toBe(true)
    peak = Math.max(peak, JSON.parse(String(await call(reader.ipfsRpc, 'repo/stat'))).RepoSize)
  }
  console.log(`highest storage usage: ${peak} bytes`)
  expect(peak).toBeLessThanOrEqual(500 * MB)
  expect(own.equals(await call(reader.ipfsRpc, `cat?arg=${pinned}&offline=true`))).toBe(true)

  await (await fetch(`${reader.gateway}/ipfs/${pinned}`)).bytes()
  for (const name of ['hits', 'misses', 'evictions']) {
    await until(async () => new RegExp(`^ipfscluster_ipfs_cache_${name}_total [1-9]`, 'm').test(await scrape(reader)))
  }
}, 900_000)
