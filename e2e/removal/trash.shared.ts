import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { inspect } from 'node:util'
import { clientMetadata, Time } from '@ipfs-cluster/api'
import type { AddParams } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import { expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { clientOf } from '../harness/client.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const ENV = {
  ...LONG_TRASH_RETENTION,
  CLUSTER_REPLICATIONFACTORMIN: '2',
  CLUSTER_REPLICATIONFACTORMAX: '2',
  CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s',
  // Shards need all three peers, so no metric may expire on a busy machine.
  CLUSTER_MONITORPINGINTERVAL: '15s',
  CLUSTER_DISK_METRICTTL: '30s',
  CLUSTER_TAGS_METRICTTL: '30s'
}
const EVERYWHERE = { replicationFactorMin: -1, replicationFactorMax: -1 }

const KINDS = {
  recursive: { metadata: { project: 'atlas' } },
  direct: { ...EVERYWHERE, noPin: true, chunker: 'size-262144' },
  everywhere: EVERYWHERE,
  expired: {},
  sharded: { shard: true, shardSize: 3000 },
  coded: { redundancy: { data: 2, parity: 1 }, chunker: 'size-262144' },
  user: {},
  alias: {}
} satisfies Record<string, Partial<AddParams>>
type Kind = keyof typeof KINDS

interface Content {
  readonly kind: Kind
  readonly name: string
  readonly cid: CID
  readonly digest: string
}

/** Removes and restores pins of all kinds on three peers. */
export function trashSuite(count: number): void {
  const title = `restores ${count} removed pins after garbage collection and a restart`

  it(`${title}, with embedded nodes`, async () => {
    await using cluster = new TestCluster({ env: ENV })
    for (let i = 0; i < 3; i++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await removeAndRestore(cluster, count, [])
  })

  needs('kubo').describe('with Kubo', () => {
    it(title, async () => {
      await using stack = new AsyncDisposableStack()
      const { path } = stack.use(temporaryDirectory())
      const namespace = stack.use(await Namespace.open())
      const cluster = stack.use(new TestCluster({ namespace, env: ENV }))
      const kubos = await inParallel(['a', 'b', 'c'], async (name) => {
        mkdirSync(join(path, name))
        return stack.adopt(await startKubo(pathOf('kubo'), join(path, name), namespace), (kubo) => kubo.kill())
      })
      for (const { port } of kubos) await cluster.make(OUR_BINS, { ipfsPort: port })
      await removeAndRestore(cluster, count, kubos)
    })
  })
}

async function removeAndRestore(cluster: TestCluster, count: number, kubos: readonly Kubo[]): Promise<void> {
  const { peers } = cluster
  for (const { directory } of peers) {
    const path = join(directory, 'peer/service.json')
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), access: { unpin_after: '1s' } }))
  }
  await cluster.joinAll(peers)
  const root = clientOf(cluster.at(0))
  const other = clientOf(cluster.at(1))
  await root.access.addUser('alice')
  const alice = clientOf(cluster.at(0), (await root.access.createToken({ user: 'alice' })).token)
  const ownerOf = (kind: Kind): ClusterClient => (kind === 'user' ? alice : root)
  const kinds = Object.keys(KINDS) as Kind[]
  const wanted = Array.from({ length: count }, (_, i) => kinds[i % kinds.length]!)
  const contents = await inParallel([...wanted.entries()], ([i, kind]) => add(ownerOf(kind), kind, `${kind}-${i}`))
  await untilPinned(root)
  const pinset = await pinsetOf(root)
  expect(pinset.filter(({ type }) => type === 'meta-pin')).toHaveLength(count / 4)
  const purged = await add(root, 'everywhere', 'purged')
  const denied = await add(root, 'everywhere', 'denied')
  await untilPinned(root)

  await inParallel([...contents, purged, denied], (content) => remove(ownerOf(content.kind), content))
  for (const client of peers.map((peer) => clientOf(peer)))
    await untilNone(async () => (await client.allocationPage()).items)
  await until(async () => (await Array.fromAsync(root.trash.list())).length === count + 2)
  await root.trash.empty(purged.cid)
  await root.denylist.add(denied.cid, { unpin: true })
  // Proves that garbage collection deletes content that the trash does not keep.
  await until(async () => {
    await Array.fromAsync(root.repoGc())
    return !(await inParallel(peers, (peer) => readOffline(peer, purged.cid))).includes(purged.digest)
  })

  await inParallel(peers, (peer) => peer.stop())
  await inParallel(kubos, (kubo) => kubo.stop().then(() => kubo.start()))
  await inParallel(peers, (peer) => peer.start())
  await cluster.settled()
  expect((await cluster.at(1).ctl('ipfs', 'gc')).stderr.match(/the trash still holds/g)).toHaveLength(3)

  const refused = await cluster.at(1).ctl('trash', 'restore', purged.cid.toString(), denied.cid.toString())
  expect(refused.code).toBe(2)
  expect(refused.stderr).toMatch(new RegExp(`${purged.cid.toString()}: .*purged`))
  expect(refused.stderr).toMatch(new RegExp(`${denied.cid.toString()}: .*(denied|denylist)`))
  expect(await pinsetOf(other)).toEqual([])

  const { code, stderr } = await cluster.at(1).ctl('trash', 'restore', '--all')
  expect({ code, stderr }).toEqual({ code: 0, stderr: `Restored ${count} of ${count} pins.\n` })
  await untilPinned(other)
  expect(await pinsetOf(other)).toEqual(pinset)
  // From here on, only the restored pins protect the blocks.
  await other.trash.empty('all')
  await Array.fromAsync(other.repoGc())
  // Sharded content is read from several IPFS nodes.
  await until(async () => (await connectionCount(cluster.at(1))) >= peers.length - 1)
  await inParallel(contents, (content) => expectStored(peers, other, content))
}

function inParallel<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  return Readable.from(items).map(work, { concurrency: 8 }).toArray()
}

async function add(client: ClusterClient, kind: Kind, name: string): Promise<Content> {
  const content = randomBytes(kind === 'coded' ? 600_000 : 4000)
  const params = { name, chunker: 'size-1024', ...KINDS[kind], ...(kind === 'alias' && { alias: { name } }) }
  const outputs = await Array.fromAsync(client.add([{ type: 'file', name: 'file', content }], params))
  const cid = outputs.find((output) => output.name === 'file')!.cid!
  if (kind === 'direct') await client.pin(cid, { name, mode: 'direct' })
  if (kind === 'alias') await until(async () => (await client.aliases.get(name)).versions[0]?.state === 'current')
  return { kind, name, cid, digest: digestOf(content) }
}

async function remove(client: ClusterClient, { kind, name, cid }: Content): Promise<void> {
  if (kind === 'alias') await client.aliases.remove(name)
  else if (kind === 'expired') await client.pinSet(cid, { expireAt: new Time(Time.now().seconds + 5) })
  else await client.unpin(cid)
}

/** The pins and shards, without the fields that a restore can change. */
async function pinsetOf(client: ClusterClient): Promise<{ type: string }[]> {
  return Array.fromAsync(
    client.allocations(['all'], { owners: true }),
    ({ allocations: _peers, timestamp: _time, ...pin }) => ({
      ...pin,
      cid: pin.cid.toString(),
      reference: pin.reference?.toString(),
      metadata: { ...clientMetadata(pin.metadata) }
    })
  )
}

async function untilPinned(client: ClusterClient): Promise<void> {
  await untilNone(async () =>
    (await Array.fromAsync(client.statusAll())).filter(({ peerMap }) =>
      Object.values(peerMap).some(({ status }) => !['pinned', 'remote', 'sharded'].includes(status))
    )
  )
}

async function untilNone(list: () => Promise<readonly object[]>): Promise<void> {
  let left: readonly object[] = []
  const isNoneLeft = async (): Promise<boolean> => {
    left = await list()
    return left.length === 0
  }
  await until(isNoneLeft).catch((cause: unknown) => {
    throw new Error(`${left.length} pins are left, such as ${inspect(left.slice(0, 2), { depth: 3 })}`, { cause })
  })
}

async function expectStored(
  peers: readonly Peer[],
  client: ClusterClient,
  { name, cid, digest }: Content
): Promise<void> {
  const { type, allocations } = await client.allocation(cid)
  const holders = peers.filter(({ id }) => !allocations?.length || allocations.includes(id))
  // No single node has all blocks of sharded content.
  const digests =
    type === 'meta-pin'
      ? [digestOf(Buffer.concat(await Array.fromAsync(client.content(cid.toString()))))]
      : await inParallel(holders, (peer) => readOffline(peer, cid))
  expect([name, ...new Set(digests)]).toEqual([name, digest])
}

async function connectionCount({ ipfsRpc }: Peer): Promise<number> {
  const response = await fetch(`${ipfsRpc}/swarm/peers`, { method: 'POST' })
  const { Peers } = (await response.json()) as { Peers: { Peer: string }[] | null }
  return new Set(Peers?.map((connection) => connection.Peer)).size
}

/** @returns the digest of the response */
async function readOffline({ ipfsRpc }: Peer, cid: CID): Promise<string> {
  const response = await fetch(`${ipfsRpc}/cat?arg=${cid.toString()}&offline=true`, { method: 'POST' })
  return digestOf(await response.bytes())
}

function digestOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
