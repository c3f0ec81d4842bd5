import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { untilPinsetsMatch, pin, pinMany } from '../harness/pins.ts'
import { makeRaftPeers } from '../harness/raft.ts'
import { until } from '../harness/until.ts'

/** Tests build on each other: the cluster grows, shrinks, loses its majority, and is recovered. */
describe('operating a Raft cluster', () => {
  const cluster = new TestCluster()
  let peers: Peer[]
  let cids: string[]

  beforeAll(async () => {
    peers = await makeRaftPeers(cluster, [OUR_BINS, OUR_BINS, OUR_BINS])
    cids = await pinMany(at(1), 'before', 20)
    await untilPinsetsMatch(peers, cids, 60_000)
  })
  afterAll(async () => cluster[Symbol.asyncDispose]())

  it('adds a peer with --bootstrap, and shuts it down with peers rm', async () => {
    const fourth = await cluster.make(OUR_BINS, { init: ['--consensus', 'raft'] })
    await fourth.start('ready', ['--bootstrap', at(0).swarmAddress])
    await untilPinsetsMatch([...peers, fourth], cids, 0)
    expect(await at(1).ctl('peers', 'rm', fourth.id)).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(await fourth.daemon.exited).toBe(0)
    expect(existsSync(join(fourth.directory, 'peer', 'raft'))).toBe(false)
    expect(existsSync(join(fourth.directory, 'peer', 'raft.old.0'))).toBe(true)
  })

  it('reports the down members and still serves reads after quorum loss', async () => {
    await at(1).kill()
    await at(2).kill()
    await until(async () => (await sync()).missing_peers?.length === 2)
    const began = performance.now()
    const refused = await at(0).ctl('pin', 'add', '--ns', rawCid('in vain').toString())
    expect(performance.now() - began).toBeLessThan(12_000)
    expect(refused).toMatchObject({ code: 2, stdout: expect.stringContaining('timed out waiting for leader: ') })
    for (const text of [at(1).id, at(2).id, 'force-new-cluster']) expect(refused.stdout).toContain(text)
    const listed = await at(0).ctl('pin', 'ls')
    expect(listed.stdout.trim().split('\n')).toHaveLength(cids.length)
    expect(listed).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^the cluster has had no leader since .*\n$/)
    })
  })

  it('exports all pins of a peer that was killed', async () => {
    const { code, stdout } = await at(1).service(['state', 'export'])
    expect(code).toBe(0)
    for (const cid of cids) expect(stdout).toContain(cid)
  })

  it('recovers the cluster from a surviving peer and adds a new member', async () => {
    await at(0).kill()
    expect(await at(0).service(['state', 'raft', 'force-new-cluster', '-f'])).toMatchObject({ code: 0 })
    delete at(0).env.CLUSTER_RAFT_INITPEERSET
    await at(0).start()
    const cid = rawCid('after').toString()
    await pin(at(0), cid)
    // It gives up what it has of the old cluster.
    await at(2).start('ready', ['--bootstrap', at(0).swarmAddress])
    await untilPinsetsMatch([at(0), at(2)], [...cids, cid], 60_000)
  })

  function at(index: number): Peer {
    const peer = peers[index]
    if (peer === undefined) throw new Error(`peer ${index} was not made`)
    return peer
  }

  async function sync(): Promise<{ missing_peers?: string[] }> {
    return (await (await fetch(`${at(0).rest}/sync`)).json()) as { missing_peers?: string[] }
  }
})
