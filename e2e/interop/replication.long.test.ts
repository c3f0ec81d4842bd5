import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { addRandomFile, replicasOf, everyPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ENV, REPAIR_TIMEOUT, isComplete } from './replication.shared.ts'

needs('kubo').describe('pins with two to three replicas on embedded IPFS nodes and Kubo nodes', () => {
  const kuboBin = pathOf('kubo')
  const PINS = 8
  const directory = temporaryDirectory()
  const kubos = new Map<Peer, Kubo>()
  let namespace: Namespace
  let cluster: TestCluster
  let cids: string[]

  beforeAll(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace, env: ENV })
    for (const hasKubo of [false, true, false, true, false]) await (hasKubo ? makeWithKubo() : makeEmbedded())
    for (const peer of cluster.peers) await cluster.join(peer)
    await cluster.settled()
    // Half of them lose two of their replicas when the last two peers go.
    const lastTwo = `--allocations=${at(3).id},${at(4).id}`
    cids = []
    for (let n = 0; n < PINS; n++) cids.push(await add(at(n % 5), n, ...(n % 2 === 0 ? [lastTwo] : [])))
    await everyPin(cids, { peers: cluster.peers, asked: at(0) }, isComplete)
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await Promise.all([...kubos.values()].map(async (kubo) => kubo.stop()))
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('have two live replicas again after a peer of either kind was killed with its node', async () => {
    const view = { peers: cluster.peers, asked: at(0) }
    // Counted in advance, because the repair can start before the second kill has finished.
    const survivors = { ...view, peers: cluster.peers.slice(0, 3) }
    const left = await Promise.all(cids.map(async (cid) => replicasOf(cid, survivors)))
    expect(left.filter(({ live }) => live < 2).length).toBeGreaterThanOrEqual(PINS / 2)
    await Promise.all([at(3), at(4)].map(async (peer) => Promise.all([peer.killWithNode(), kubos.get(peer)?.kill()])))
    await everyPin(cids, view, ({ live }) => live >= 2, REPAIR_TIMEOUT)
  })

  it('have exactly three replicas after the peers restart', async () => {
    for (const peer of [at(3), at(4)]) {
      await kubos.get(peer)?.start()
      await cluster.join(peer)
    }
    await everyPin(cids, { peers: cluster.peers, asked: at(0) }, isComplete, REPAIR_TIMEOUT)
  })

  async function makeEmbedded(): Promise<void> {
    await cluster.make(OUR_BINS, { ipfsPort: undefined })
  }

  async function makeWithKubo(): Promise<void> {
    const home = join(directory.path, `kubo${kubos.size}`)
    mkdirSync(home)
    const kubo = await startKubo(kuboBin, home, namespace)
    kubos.set(await cluster.make(OUR_BINS, { ipfsPort: kubo.port }), kubo)
  }

  function at(index: number): Peer {
    return cluster.at(index)
  }

  async function add(peer: Peer, n: number, ...args: string[]): Promise<string> {
    return await addRandomFile(peer, join(directory.path, `file ${n}`), args)
  }
})
