import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pin, pinnedCids } from '../harness/pins.ts'
import { Program } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

/** A peer that was made with `init --peers ADDRESS` trusts that one alone, though all of them trust it. */
describe('a peer that trusts only one of the others', () => {
  let cluster: TestCluster
  let friend: Peer
  let untrusted: Peer
  let leaving: Peer
  let careful: Peer

  beforeAll(async () => {
    cluster = new TestCluster({ env: { CLUSTER_PEERWATCHINTERVAL: '1s', ...LONG_GRACE_PERIOD } })
    friend = await cluster.add()
    untrusted = await cluster.add()
    leaving = await cluster.add()
    careful = await cluster.make(OUR_BINS, { init: ['--peers', friend.swarmAddress] })
    await careful.start()
    await cluster.settled()
  })
  afterAll(async () => cluster[Symbol.asyncDispose]())

  it('logs the missing trust once, as do the other peers', async () => {
    await careful.daemon.waitFor(new RegExp(`this peer does not trust .*${untrusted.id}`))
    for (const peer of [untrusted, leaving]) {
      await peer.daemon.waitFor(new RegExp(`not trusted by peer3 \\(${careful.id}\\).*--trust ${peer.id}`))
      expect(peer.daemon.stderr.match(/not trusted by/g)).toHaveLength(1)
    }
    expect(friend.daemon.stderr).not.toContain('trusted by')
  })

  it('is omitted from status, and --why shows the reason and the holders', async () => {
    const cid = rawCid('for two').toString()
    await pin(untrusted, cid, {
      ...{ 'replication-min': '2', 'replication-max': '2' },
      'user-allocations': `${careful.id},${untrusted.id}`
    })
    await until(async () => (await ipfsPins(untrusted.ipfsRpc)).includes(cid))
    const status = await untrusted.ctl('status', cid)
    expect(status.stdout).not.toContain('peer3')
    expect(status.stderr).toContain(`allocated to ${careful.id}, which did not respond`)

    const { stdout } = await untrusted.ctl('status', '--why', cid)
    expect(stdout).toMatch(/\npeer3 .*\n? +the peer does not trust peer1, .*ipfs-cluster-ctl peers set --trust 12D3/)
    expect(stdout).toMatch(/peer1 +yes +already has a replica/)
    expect(stdout).toMatch(/peer3 +yes +already allocated/)
    expect(stdout).toMatch(/\npeer0 +\w+ +pinned on peer1\n/)
    expect(stdout).not.toMatch(/\npeer\d +(un)?pin(ning|_queued|_error) |See logs/)
  })

  it('explains why it lacks a pin and which peers have the pin', async () => {
    const cid = rawCid('unheard').toString()
    await careful.stop()
    await pin(untrusted, cid)
    await careful.start()
    await cluster.settled()
    const { stdout } = await careful.ctl('status', '--why', cid)
    // It may have heard of it in the meantime, from a peer that it trusts.
    if (!(await pinnedCids(careful)).has(cid)) {
      expect(stdout).toMatch(/\npeer3 .*in the pinset on peer0, .*but not on this peer.*does not trust peer1/)
    }
  })

  it('is reported by doctor on both sides', async () => {
    const own = await careful.service(['doctor'])
    expect(own.stdout).toMatch(new RegExp(`warn {2}trust +peer3 does not trust .*\n.*${untrusted.id}`))
    expect(own.stdout).toMatch(/\n\d+ problems?: \d+ fail, \d+ warn\n$/)
    const other = await untrusted.service(['doctor'])
    expect(other.stdout).toMatch(/warn {2}trust +peer3 does not trust .*peer1/)
  })

  it('blocks a drain with an explanation until it trusts all peers', async () => {
    const cids = Array.from({ length: 12 }, (_, n) => rawCid(`drained ${n}`).toString())
    for (const cid of cids) {
      await pin(friend, cid, {
        ...{ 'replication-min': '2', 'replication-max': '2' },
        'user-allocations': `${careful.id},${leaving.id}`
      })
    }
    for (const peer of [careful, leaving]) await until(async () => holdsAll(peer, cids))

    const draining = startCtl(friend, 'peers', 'drain', '--wait', leaving.id)
    await draining.waitFor(
      /delayed: peer3 \(12D3\w+\) does not trust peer[12] .*ipfs-cluster-ctl peers set --trust 12D3/
    )
    expect(draining.running).toBe(true)
    expect(await careful.ctl('peers', 'set', '--trust', untrusted.id, leaving.id)).toMatchObject({ code: 0 })
    expect(await draining.exited).toBe(0)
    expect(draining.stdout).toMatch(/^peer2: 12 of 12 pins moved/m)
    await until(async () => holdsAll(careful, cids))
    const others = await Promise.all([friend, untrusted].map(async (peer) => ipfsPins(peer.ipfsRpc)))
    for (const cid of cids) expect(others.filter((held) => held.includes(cid))).toHaveLength(1)
  })
})

async function holdsAll(peer: Peer, cids: readonly string[]): Promise<boolean> {
  return new Set(cids).isSubsetOf(new Set(await ipfsPins(peer.ipfsRpc)))
}

/** A command that is watched while it runs. */
function startCtl(peer: Peer, ...args: string[]): Program {
  const host = ['--host', `/ip4/127.0.0.1/tcp/${peer.restPort}`]
  return new Program(join(peer.bins, 'ipfs-cluster-ctl'), [...host, ...args], { env: peer.env })
}
