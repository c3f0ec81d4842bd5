import { randomBytes } from 'node:crypto'
import { nodeClient } from '@ipfs-cluster/client/node'
import { TestCluster } from './cluster.ts'

const PEERS = ['berlin', 'oslo', 'porto']

/** Space of each IPFS node, so little that the pins fill a part of it. */
const STORAGE_MAX = '250MB'

/** Names of pins with their size in kilobytes, and the indexes of the peers that store them. */
const PINS: Readonly<Record<string, readonly [size: number, peers: readonly number[]]>> = {
  'website-2026-12-14': [2_300, [0, 1]],
  'thesis-final.pdf': [8_100, [0, 1]],
  'photos-lofoten.tar': [31_000, [0, 1]],
  'postgres-2026-12-17.dump': [18_000, [0, 1]],
  'postgres-2026-12-18.dump': [18_200, [0, 2]],
  'postgres-2026-12-19.dump': [18_300, [0, 1]],
  'map-tiles-norway.pmtiles': [24_000, [0, 1]],
  'whisper-small.bin': [12_000, [1, 2]],
  'interviews-autumn.zip': [9_400, [0, 1]],
  'newsletter-december.html': [90, [0, 2]]
}

/** A table, so that the content of a pin can be seen. */
const TABLE = ['Bergen', 'Oslo', 'Tromsø', 'Bodø', 'Røros', 'Hamar']
  .map((station, index) => `${station},2026-12-01,${(4.2 - index * 1.3).toFixed(1)},${3 + index * 2}`)
  .join('\n')

/** Name of the pin with a text as its content. */
export const TEXT_PIN = 'weather-2026-12.csv'

/** A cluster as a small organization may have it, to be looked at: three peers with named pins. */
export async function exampleCluster(): Promise<TestCluster> {
  const cluster = new TestCluster({
    env: { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2', CLUSTER_LIMITS_STORAGE: STORAGE_MAX }
  })
  for (const name of PEERS) await cluster.make(undefined, { ipfsPort: undefined, env: { CLUSTER_PEERNAME: name } })
  await cluster.joinAll(cluster.peers)
  const client = nodeClient({ hosts: [`/ip4/127.0.0.1/tcp/${cluster.at(0).restPort}`] })
  const add = async (name: string, content: Uint8Array, peers: readonly number[]): Promise<void> => {
    const userAllocations = peers.map((index) => cluster.at(index).id)
    await Array.fromAsync(client.add([{ type: 'file', name, content }], { name, userAllocations }))
  }
  for (const [name, [size, peers]] of Object.entries(PINS)) await add(name, randomBytes(size * 1000), peers)
  await add(TEXT_PIN, Buffer.from(`station,day,temperature,wind\n${TABLE}\n`), [0, 1])
  await client.close()
  return cluster
}
