import { browserClient } from '@ipfs-cluster/client/browser'
import type { ClusterClient } from '@ipfs-cluster/client'
import { randomBytes } from 'node:crypto'
import { nodeClient } from '@ipfs-cluster/client/node'
import { TestCluster } from './cluster.ts'
import { until } from './until.ts'
import { rawCid } from './cids.ts'

/** Names of the peers, with their regions. */
const PEERS = { berlin: 'eu-central', oslo: 'eu-north', porto: 'eu-west', dublin: 'eu-west', prague: 'eu-central' }

/** Space of each IPFS node, so little that the pins fill a part of it. */
const STORAGE_MAX = '250MB'

/** Names of pins with their size in kilobytes, and the indexes of the peers that store them. */
const PINS: Readonly<Record<string, readonly [size: number, peers: readonly number[]]>> = {
  'website-2026-12-14': [2_300, [0, 1]],
  'thesis-final.pdf': [8_100, [0, 3]],
  'photos-lofoten.tar': [31_000, [0, 1]],
  'postgres-2026-12-17.dump': [18_000, [0, 1]],
  'postgres-2026-12-18.dump': [18_200, [0, 2]],
  'postgres-2026-12-19.dump': [18_300, [1, 4]],
  'map-tiles-norway.pmtiles': [24_000, [0, 1]],
  'whisper-small.bin': [12_000, [1, 2]],
  'interviews-autumn.zip': [9_400, [3, 4]],
  'newsletter-december.html': [90, [0, 2]]
}

/** A table, so that the content of a pin can be seen. */
const TABLE = ['Bergen', 'Oslo', 'Tromsø', 'Bodø', 'Røros', 'Hamar']
  .map((station, index) => `${station},2026-12-01,${(4.2 - index * 1.3).toFixed(1)},${3 + index * 2}`)
  .join('\n')

/** Name of the pin with a text as its content. */
export const TEXT_PIN = 'weather-2026-12.csv'

/** Name of the erasure-coded pin. */
export const CODED_PIN = 'survey-raw-2026.tar'

const REMOVED_PINS = ['draft-report.pdf', 'site-photos-2025.tar']

/** The cluster of a small organization, for screenshots: five peers with pins, users, policies and a website. */
export async function exampleCluster(): Promise<TestCluster> {
  const cluster = new TestCluster({
    env: {
      CLUSTER_REPLICATIONFACTORMIN: '2',
      CLUSTER_REPLICATIONFACTORMAX: '2',
      CLUSTER_LIMITS_STORAGE: STORAGE_MAX,
      CLUSTER_TRASHRETENTION: '24h'
    }
  })
  for (const [name, region] of Object.entries(PEERS)) {
    await cluster.make(undefined, {
      ipfsPort: undefined,
      env: { CLUSTER_PEERNAME: name, CLUSTER_TAGS_TAGS: `group:default,region:${region}` }
    })
  }
  await cluster.joinAll(cluster.peers)
  const client = nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${cluster.at(0).restPort}`] })
  const add = async (name: string, content: Uint8Array, peers: readonly number[]): Promise<void> => {
    const userAllocations = peers.map((index) => cluster.at(index).id)
    await Array.fromAsync(client.add([{ type: 'file', name, content }], { name, userAllocations }))
  }
  for (const [name, [size, peers]] of Object.entries(PINS)) await add(name, randomBytes(size * 1000), peers)
  for (const name of REMOVED_PINS) await add(name, randomBytes(name.length * 9000), [0, 1])
  await add(TEXT_PIN, Buffer.from(`station,day,temperature,wind\n${TABLE}\n`), [0, 1])
  const coded = { name: CODED_PIN, redundancy: { data: 2, parity: 2 } }
  await Array.fromAsync(client.add([{ type: 'file', name: CODED_PIN, content: randomBytes(12_000_000) }], coded))
  await addRecords(client, new URL(cluster.at(0).rest))
  for await (const { cid, name } of client.allocations()) if (REMOVED_PINS.includes(name)) await client.unpin(cid)
  await client.close()
  return cluster
}

async function addRecords(client: ClusterClient, host: URL): Promise<void> {
  await client.policies.set({ name: 'archive', redundancy: 'standard' })
  await client.policies.set({
    name: 'two-regions',
    replicas: { min: 2, max: 3 },
    spread: { tag: 'region', atLeast: 2 }
  })
  for (const name of ['Launch', 'Winter program', 'New opening hours']) {
    const files = ['index.html', 'about.html', 'style.css'].map((file) => ({
      type: 'file' as const,
      name: file,
      content: Buffer.from(`<h1>${name}</h1>\n`.repeat(file.length * 20))
    }))
    await Array.fromAsync(
      client.add(files, { name, wrap: true, alias: { name: 'www' }, metadata: { policy: 'two-regions' } })
    )
    await until(async () => (await client.aliases.get('www')).versions[0]?.state === 'current')
  }
  await client.access.addUser('ops', { role: 'operator' })
  for (const [user, size] of [
    ['alice', 14_000_000],
    ['bob', 3_000_000]
  ] as const) {
    await client.access.addUser(user, { maxBytes: 20_000_000, policy: 'two-regions' })
    const { token } = await client.access.createToken({ user, name: 'laptop' })
    const name = `${user}-recordings.tar`
    await Array.fromAsync(
      browserClient({ host, auth: { token } }).add([{ type: 'file', name, content: randomBytes(size) }], {
        name,
        streamChannels: false
      })
    )
  }
  await client.access.createToken({ user: 'alice', name: 'website build', scope: 'deploy', expiresIn: 90 * 86_400 })
  await client.denylist.add(rawCid('denied'), { reason: 'Takedown notice 2026-114' })
  await client.webhooks.add({ name: 'deployments', url: 'http://127.0.0.1:1/hooks/cluster', events: ['alias:changed'] })
}
