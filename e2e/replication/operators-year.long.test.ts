import { join } from 'node:path'
import { rm } from 'node:fs/promises'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { addRandomFile, everyPin } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Machines } from '../harness/machines.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pinset } from '../harness/pins.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

const FILES = 6

/** Soon, where a year has weeks. */
const SOON = { CLUSTER_PEERWATCHINTERVAL: '1s', CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '2' }

/** All of it by commands that the help shows; whether it worked is for the IPFS nodes to say. */
needs('namespaces').describe('the operational lifecycle of a cluster', () => {
  const directory = temporaryDirectory()
  const backup = join(directory.path, 'backup.json')
  const names = Array.from({ length: FILES }, (_, n) => `file ${n}`)
  let machines: Machines
  let cluster: TestCluster
  let cids: string[]

  beforeAll(async () => {
    machines = await Machines.open()
    // The commands of the operator must do the work.
    cluster = new TestCluster({ env: { ...SOON, ...LONG_GRACE_PERIOD } })
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await machines[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  it('bootstraps three peers from a secret and an address', async () => {
    for (let i = 0; i < 3; i++) await addMachine()
    await cluster.settled()
    cids = []
    for (const [i, name] of names.entries()) {
      cids.push(await addRandomFile(at(i % 3), join(directory.path, name), ['--name', name]))
    }
    await haveReplicas(2)
  })

  it('adds a fourth peer that receives new pins', async () => {
    const fourth = await addMachine()
    await cluster.settled()
    const path = join(directory.path, 'for the fourth')
    const cid = await addRandomFile(at(0), path, ['--allocations', 'peer3,peer0', '--name', 'for the fourth'])
    cids.push(cid)
    names.push('for the fourth')
    await haveReplicas(2)
    expect((await fourth.ctl('peers', 'ls')).stdout.match(/ \| Sees 3 other peers/g)).toHaveLength(4)
  })

  it('reallocates the pins of a failed peer, which rejoins with an empty disk', async () => {
    const lost = at(2)
    await lost.killWithNode()
    await until(async () => /peer2 +down/.test((await at(0).ctl('--enc', 'table', 'peers', 'ls')).stdout))
    await succeeds(at(0), 'peers', 'drain', '--wait', 'peer2')
    await haveReplicas(2)
    await rm(join(lost.directory, 'peer'), { recursive: true })
    expect(await lost.service(['init', '--embedded-ipfs'])).toMatchObject({ code: 0 })
    await cluster.join(lost)
    await cluster.settled()
  })

  it('drains and removes a peer', async () => {
    await succeeds(at(0), 'peers', 'drain', '--wait', 'peer1')
    expect(await at(1).stop()).toBe(0)
    await haveReplicas(2)
  })

  it('changes the replication factor of all pins and preserves other options', async () => {
    await succeeds(at(0), 'pin', 'set', '--all', '--rmin', '3', '--rmax', '3')
    await haveReplicas(3)
    const pins = (await pinset(at(3))).map((line) => (JSON.parse(line) as { name: string }).name)
    expect(pins.sort()).toEqual(names.toSorted())
  })

  it('restores a backup on new machines', async () => {
    await succeeds(at(0), 'backup', 'export', backup)
    await using others = new TestCluster({ env: SOON })
    for (let i = 0; i < 3; i++) await others.add(OUR_BINS, await machines.add())
    await others.settled()
    await succeeds(others.at(0), 'backup', 'restore', backup)
    await everyPin(cids, { peers: others.peers, asked: others.at(1) }, ({ live }) => live === 3, 90_000)
  })

  function at(index: number): Peer {
    return cluster.at(index)
  }

  async function addMachine(): Promise<Peer> {
    return cluster.add(OUR_BINS, { ...(await machines.add()), ipfsPort: undefined })
  }

  async function succeeds(peer: Peer, ...command: string[]): Promise<void> {
    const { code, stderr } = await peer.ctl(...command)
    expect({ code, stderr }).toMatchObject({ code: 0 })
  }

  async function haveReplicas(count: number): Promise<void> {
    const peers = cluster.peers.filter(({ running }) => running)
    await everyPin(cids, { peers, asked: at(0) }, ({ live }) => live >= count, 90_000)
  }
})
