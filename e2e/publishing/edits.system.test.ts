import { expect, it } from '@jest/globals'
import { parseCid } from '@ipfs-cluster/api'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

interface Shown {
  cid: string
  requested: string
  versions: { version: string; cid: string; state: string; fork?: true }[]
}

async function request(peer: Peer, line: string, body?: string): Promise<Shown> {
  const [method, path] = line.split(' ')
  const response = await fetch(`${peer.rest}${path}`, { method, body })
  if (!response.ok) throw new Error(`${line}: ${response.status} ${await response.text()}`)
  return response.json() as Promise<Shown>
}

const put = (peer: Peer, path: string): Promise<Shown> => request(peer, `PUT /aliases/home/files?path=${path}`, path)
const show = (peer: Peer): Promise<Shown> => request(peer, 'GET /aliases/home')
const forksOf = async (peer: Peer): Promise<Shown['versions']> => (await show(peer)).versions.filter(({ fork }) => fork)
const cat = async (peer: Peer, path: string): Promise<string> => (await peer.callNode(`cat?arg=${path}`)).text()

it.each(['crdt', 'raft'])(
  'keeps all edits of three clients through three peers, with %s',
  async (consensus) => {
    await using cluster = new TestCluster({
      env: { CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2' }
    })
    for (let i = 0; i < 3; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined, init: ['--consensus', consensus] })
    await cluster.settled()
    const pathsOf = (client: number): string[] => Array.from({ length: 50 }, (_, i) => `dir${i % 4}/${client}-${i}`)
    await Promise.all(
      cluster.peers.map(async (peer, client) => {
        for (const path of pathsOf(client)) await put(peer, path)
      })
    )
    const peer = cluster.at(0)
    await until(async () => (await show(peer)).versions[0]?.version.startsWith('150-') === true)
    await until(async () => (await show(peer)).versions[0]?.state === 'current')
    const { cid } = await show(peer)
    expect(await forksOf(peer)).toEqual([])
    const intact = await Promise.all(cluster.peers.map((each) => storesIntact(each, parseCid(cid))))
    expect(intact.filter(Boolean).length).toBeGreaterThanOrEqual(2)
    const holder = cluster.at(intact.indexOf(true))
    for (const path of [0, 1, 2].flatMap(pathsOf)) expect(await cat(holder, `${cid}/${path}`)).toBe(path)
  },
  600_000
)

needs('namespaces').it(
  'keeps both sides of a partition until the owner removes one, and refuses an unavailable CID',
  async () => {
    await using left = await Namespace.open()
    await using right = await Namespace.open()
    left.connect(right, '10.0.0.1', '10.0.0.2')
    await using cluster = new TestCluster({ env: { CLUSTER_IPFSNODE_PROFILE: 'private' } })
    const start = (namespace: Namespace, host: string): Promise<Peer> =>
      cluster.add(OUR_BINS, {
        namespace,
        host,
        ipfsPort: undefined,
        env: { CLUSTER_IPFSNODE_SWARMMULTIADDRESS: `/ip4/${host}/tcp/0` }
      })
    const first = await start(left, '10.0.0.1')
    const second = await start(right, '10.0.0.2')
    await cluster.settled()
    // A peer changes no alias before its first sync.
    await put(second, 'first')
    const { requested: common } = await put(first, 'common')
    await request(first, 'PATCH /aliases/home', '{"keep":1}')
    await until(async () => (await show(second)).cid === common && (await storesIntact(second, parseCid(common))))
    const link = JSON.stringify({ action: 'link', path: 'lost', source: rawCid('unavailable').toString() })
    const linking = request(first, 'POST /aliases/home/edits', link).catch(String)

    right.setCable('down')
    right.breakConnections('10.0.0.1')
    left.breakConnections('10.0.0.2')
    const retried = (peer: Peer, path: string): Promise<void> => until(() => put(peer, path).then(Boolean, () => false))
    for (const path of ['left1', 'left2']) await retried(first, path)
    for (const path of ['right1', 'right2', 'right3']) await retried(second, path)
    right.setCable('up')

    await until(async () => (await show(first)).versions.length === 2 && (await forksOf(second)).length === 1)
    await put(first, 'later')
    await until(async () => (await show(first)).versions.length === 2)
    const [fork] = await forksOf(first)
    for (const path of ['left1', 'left2']) expect(await cat(second, `${fork?.cid}/${path}`)).toBe(path)
    await until(async () => (await first.ctl('health', 'checks')).stdout.includes('has forked'))
    expect((await first.ctl('alias', 'rm', `home@${fork?.version}`)).code).toBe(0)
    expect(await forksOf(first)).toEqual([])
    expect(await linking).toMatch(/504 .* is not available/)
  },
  300_000
)
