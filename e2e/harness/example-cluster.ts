import { Time } from '@ipfs-cluster/api'
import { browserClient } from '@ipfs-cluster/client/browser'
import type { ClusterClient } from '@ipfs-cluster/client'
import { randomBytes } from 'node:crypto'
import { TestCluster } from './cluster.ts'
import { until } from './until.ts'

/** Names of the peers, with their regions. */
const PEERS = { berlin: 'eu-central', oslo: 'eu-north', porto: 'eu-west', dublin: 'eu-west', prague: 'eu-central' }

/** Space of each IPFS node, so little that the pins fill a part of it. */
const STORAGE_MAX = '250MB'

/** Names of pins with their size in kilobytes. */
const PINS: Readonly<Record<string, number>> = {
  'thesis-final.pdf': 8_100,
  'photos-lofoten.tar': 31_000,
  'postgres-2026-12-17.dump': 18_000,
  'postgres-2026-12-18.dump': 18_200,
  'postgres-2026-12-19.dump': 18_300,
  'map-tiles-norway.pmtiles': 24_000,
  'whisper-small.bin': 12_000,
  'interviews-autumn.zip': 9_400,
  'weather-2026-12.csv': 640,
  'newsletter-december.html': 90
}

/** Days for which a database dump is kept. */
const DUMP_DAYS = 30

/** Credentials of the administrator. */
export const ADMIN = { username: 'ingrid', password: 'only-for-screenshots' }

/** The well-configured cluster of a small organization, for screenshots: five peers with pins, users and a website. */
export async function exampleCluster(): Promise<TestCluster> {
  const cluster = new TestCluster({
    intervals: 'default',
    env: {
      CLUSTER_REPLICATIONFACTORMIN: '2',
      CLUSTER_REPLICATIONFACTORMAX: '3',
      // The screenshots show the shipped periods.
      CLUSTER_REPAIR_AFTER: '10m',
      CLUSTER_LIMITS_STORAGE: STORAGE_MAX,
      CLUSTER_TRASHRETENTION: '24h',
      ...Object.fromEntries(
        ['RESTAPI', 'PINSVCAPI', 'IPFSPROXY'].map((api) => [
          `CLUSTER_${api}_BASICAUTHCREDENTIALS`,
          `${ADMIN.username}:${ADMIN.password}`
        ])
      ),
      CLUSTER_IPFSHTTP_AUTHSECRET: `bearer:${ADMIN.password}`
    }
  })
  for (const [name, region] of Object.entries(PEERS)) {
    await cluster.make(undefined, {
      ipfsPort: undefined,
      env: { CLUSTER_PEERNAME: name, CLUSTER_TAGS_TAGS: `group:default,region:${region}` }
    })
  }
  for (const peer of cluster.peers) peer.env['CLUSTER_CRDT_TRUSTEDPEERS'] = cluster.peers.map(({ id }) => id).join()
  for (const peer of cluster.peers) await cluster.join(peer)
  const host = new URL(cluster.at(0).rest)
  const client = browserClient({ host, auth: ADMIN })
  for (const metric of ['freespace', 'tag:group', 'tag:region'])
    await until(async () => (await client.metrics(metric)).length === cluster.peers.length)
  // The charts need a sample from before the uploads.
  await until(async () => (await client.trends()).some(({ written }) => written !== undefined))
  for (const [name, size] of Object.entries(PINS)) {
    const expireAt = name.endsWith('.dump') ? Time.fromDate(new Date(Date.now() + DUMP_DAYS * 86_400_000)) : Time.ZERO
    await Array.fromAsync(
      client.add([{ type: 'file', name, content: randomBytes(size * 1000) }], { name, expireAt, streamChannels: false })
    )
  }
  await addRecords(client, host)
  await client.close()
  return cluster
}

async function addRecords(client: ClusterClient, host: URL): Promise<void> {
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
      client.add(files, {
        name,
        streamChannels: false,
        wrap: true,
        alias: { name: 'www' },
        metadata: { policy: 'two-regions' }
      })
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
}
