import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { parseCid } from '@ipfs-cluster/api'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import type { Replicas } from '../harness/replicas.ts'
import { addRandomFile, replicasOf, everyPin, TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startOperator } from '../harness/operator.ts'
import type { Operator } from '../harness/operator.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'

const PINS = 8

/** Five peers with an IPFS node each, and real blocks, of which at least two and at most three are to have a copy. */
describe('pins with two to three replicas on five peers', () => {
  const directory = temporaryDirectory()
  const cluster = new TestCluster({ env: TWO_TO_THREE_REPLICAS })
  let operator: Operator
  let cids: string[]

  beforeAll(async () => {
    for (let index = 0; index < 5; index++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await cluster.join(at(0))
    await Promise.all(cluster.peers.slice(1).map(async (peer) => cluster.join(peer)))
    await cluster.settled()
    // Half of them lose two of their replicas when the last two peers go.
    const lastTwo = `--allocations=${at(3).id},${at(4).id}`
    cids = []
    for (let n = 0; n < PINS; n++) cids.push(await add(at(n % 5), n, ...(n % 2 === 0 ? [lastTwo] : [])))
    await everyPinIs(({ allocations, live }) => allocations.length === 3 && live === 3)
  })
  afterAll(async () => {
    await operator?.[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('return to two replicas after two peers are killed, and to three when the peers restart', async () => {
    const dead = [at(3), at(4)]
    // Counted before, as the repair may be faster than the test on a busy machine.
    const endangered = (await Promise.all(cids.map(async (cid) => look(cid)))).filter(({ allocations }) =>
      dead.every(({ id }) => allocations.includes(id))
    )
    expect(endangered.length).toBeGreaterThanOrEqual(PINS / 2)
    await Promise.all(dead.map(async (peer) => peer.kill()))
    await everyPinIs(({ live }) => live >= 2)
    await Promise.all(dead.map(async (peer) => cluster.join(peer)))
    await everyPinIs(({ allocations, live, held }) => allocations.length === 3 && live === 3 && held === 3)
    await expectIntact(3)
  })

  it('move off a drained peer without losing replicas', async () => {
    operator = await startOperator(join(directory.path, 'operator'), cluster)
    const leaving = at(0)
    const before = (await Promise.all(cids.map(async (cid) => look(cid)))).filter(({ allocations }) =>
      allocations.includes(leaving.id)
    )
    expect(before.length).toBeGreaterThan(0)
    await operator.repair.drain(leaving.id)

    let fewest = Infinity
    await until(async () => {
      // Who leaves is asked first: what it has no more by then, others have when they are asked.
      const pins = await Promise.all(cids.map(async (cid) => look(cid, leaving)))
      fewest = Math.min(fewest, ...pins.map(({ held }) => held))
      return pins.every(({ allocations, live }) => !allocations.includes(leaving.id) && live === 3)
    })
    // More if every pin has moved before the first look, and the peer has not yet released its replicas.
    expect(fewest).toBeGreaterThanOrEqual(3)
    await until(async () => (await operator.repair.drainProgress(leaving.id)).left === 0)
    await expectIntact(3)
    // The peer receives no new pins.
    const cid = await add(at(1), PINS)
    expect((await look(cid)).allocations).not.toContain(leaving.id)
  })

  function at(index: number): Peer {
    return cluster.at(index)
  }

  async function add(peer: Peer, n: number, ...args: string[]): Promise<string> {
    return await addRandomFile(peer, join(directory.path, `file ${n}`), args)
  }

  async function everyPinIs(condition: (replicas: Replicas) => boolean): Promise<void> {
    await everyPin(cids, { peers: cluster.peers, asked: at(1) }, condition)
  }

  /** Hashes the replicas that remain after a garbage collection. */
  async function expectIntact(replicas: number): Promise<void> {
    await discardUnpinned(cluster.peers)
    for (const cid of cids) {
      const results = await Promise.all(cluster.peers.map((peer) => storesIntact(peer, parseCid(cid))))
      expect(results.filter(Boolean).length).toBeGreaterThanOrEqual(replicas)
    }
  }

  async function look(cid: string, first?: Peer): Promise<Replicas> {
    return await replicasOf(cid, { peers: cluster.peers, asked: at(1), ...(first && { first }) })
  }
})
