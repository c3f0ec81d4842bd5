import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createIdentity } from '@ipfs-cluster/config'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinnedCids } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

// These tests follow docs/how-to/secure.md and the guides that it links to.

describe('three CRDT peers that trust all others', () => {
  const cluster = new TestCluster({ env: { CLUSTER_CRDT_TRUSTEDPEERS: '*' } })
  let own: Peer
  let third: Peer
  let other: Peer

  beforeAll(async () => {
    own = await cluster.add()
    third = await cluster.add()
    other = await cluster.add()
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  it('revoke a peer without a restart', async () => {
    await replicate(other, own, 'before')

    await revoke(own, other.id)
    await third.daemon.waitFor(/is now revoked/)
    const refused = rawCid('refused').toString()
    const expectRefused = async (name: string): Promise<void> => {
      // The peer refuses the pin itself once it has learned of its revocation.
      await pin(other, refused).catch(() => {})
      // The revoked peer still follows. Its earlier change would have arrived by then.
      const followed = await replicate(own, other, name)
      expect(await pinnedCids(own)).not.toContain(refused)
      expect((await other.ctl('status', followed)).stdout).not.toContain('peer0')
    }
    await expectRefused('after')
    await own.stop()
    await cluster.join(own)
    await expectRefused('after the restart')
    expect((await own.ctl('peers', 'set', '--trust', other.id)).stderr).toContain('permanent')
  })

  it('keep all revocations of commands that run at the same time', async () => {
    const ids = await Promise.all(Array.from({ length: 8 }, async () => (await createIdentity()).id))
    await Promise.all(ids.map((id) => revoke(own, id)))
    const revoked = readFileSync(join(own.directory, 'peer', 'facts.json'), 'utf8')
    expect(ids.filter((id) => !revoked.includes(id))).toEqual([])
  })

  it('remove a stopped peer with an incomplete drain only by a revocation', async () => {
    const pinTwice = ['pin', 'add', '--wait', '-r', '2', rawCid('twice').toString()]
    await until(async () => (await own.ctl(...pinTwice)).code === 0)
    await third.stop()
    await until(async () => (await own.ctl('peers', 'ls', '--all')).stdout.includes('| peer1 | Down'))
    await own.ctl('peers', 'drain', third.id)

    const { code, stdout, stderr } = await own.ctl('peers', 'rm', third.id)
    expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('its drain is incomplete')])
    expect(await own.ctl('peers', 'rm', '--revoke', third.id)).toMatchObject({ code: 0 })
  })
})

it('CRDT: applies trust to a running peer, and keeps its pins with a new secret and identity', async () => {
  await using cluster = new TestCluster()
  const first = await cluster.add()
  const own = await cluster.make(OUR_BINS, { init: ['--peers', first.swarmAddress] })
  await own.start()
  const kept = await replicate(first, own, 'kept')

  await revoke(own, first.id)
  await first.stop()
  await replaceIdentity(first)
  await first.start('ready', ['--bootstrap', own.swarmAddress])
  expect(await own.ctl('peers', 'set', '--trust', first.id)).toMatchObject({ code: 0 })
  await replicate(first, own, 'new identity')

  await replaceSecret([first, own])
  await replicate(first, own, 'new secret')
  expect(await pinnedCids(first)).toContain(kept)
})

// Each test leaves the three members running, and only the last one changes them.
describe('three Raft members', () => {
  const cluster = new TestCluster({ env: { CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '10s' } })
  let a: Peer
  let b: Peer
  let c: Peer

  beforeAll(async () => {
    const add = (): Promise<Peer> => cluster.add(OUR_BINS, { init: ['--consensus', 'raft'] })
    a = await add()
    b = await add()
    c = await add()
  })
  afterAll(() => cluster[Symbol.asyncDispose]())

  it('revoke no member while the others are too few for a quorum', async () => {
    await b.stop()
    const removal = await a.ctl('peers', 'rm', '--revoke', c.id)
    expect(removal.stdout + removal.stderr).toContain('the remaining peers would have no quorum')
    await replicate(c, a, 'it still votes')

    await c.stop()
    // A leader would still append the removal, which takes effect when the quorum returns.
    await a.daemon.waitFor(/there is no leader: quorum requires 2 of 3 peers, and 1 can be reached/)

    const { code, stdout, stderr } = await a.ctl('peers', 'rm', '--revoke', c.id)
    expect([code, stdout + stderr]).toEqual([2, expect.stringContaining('the peer was not revoked')])
    await Promise.all([b.start(), c.start()])
    await replicate(c, a, 'it is still a member')
  })

  it('do not leave on shutdown while the others are too few for a quorum', async () => {
    await c.stop()
    await c.start('rest', ['--leave'])
    await replicate(c, a, 'it is ready')
    await b.stop()

    await c.stop()
    await c.start()
    await replicate(c, a, 'it has not left')
    await b.start()
    await cluster.settled()
  })

  it('admit a revoked member again only with the new secret and a new identity', async () => {
    const revoked = c
    const kept = await replicate(revoked, a, 'kept')
    const before = await pinnedCids(a)

    await revoke(a, revoked.id)
    await expect(pin(revoked, rawCid('refused'))).rejects.toThrow()
    await revoked.dispose()
    await revoked.start('rest', ['--bootstrap', a.swarmAddress])
    await revoked.daemon.waitFor(/was not added: it is revoked/)
    await revoked.stop()

    await replaceSecret([a, b])
    await replicate(a, b, 'new secret')

    await replaceIdentity(revoked)
    setSecret(revoked)
    expect(await revoked.service(['state', 'cleanup', '-f'])).toMatchObject({ code: 0 })
    await cluster.join(revoked)
    await replicate(revoked, a, 'new identity')
    expect(await pinnedCids(revoked)).toContain(kept)
    expect((await pinnedCids(a)).difference(before).size).toBe(2)
  })
})

async function replicate(from: Peer, to: Peer, name: string): Promise<string> {
  const cid = rawCid(name).toString()
  await pin(from, cid)
  await until(async () => (await pinnedCids(to)).has(cid))
  return cid
}

async function revoke(peer: Peer, id: string): Promise<void> {
  expect(await peer.ctl('peers', 'rm', '--revoke', id)).toMatchObject({ code: 0 })
}

async function replaceIdentity(peer: Peer): Promise<void> {
  const fresh = join(peer.directory, 'new')
  expect(await peer.service(['--config', fresh, 'init'])).toMatchObject({ code: 0 })
  copyFileSync(join(fresh, 'identity.json'), join(peer.directory, 'peer/identity.json'))
}

async function replaceSecret(peers: readonly Peer[]): Promise<void> {
  await Promise.all(peers.map(async (peer) => peer.stop()))
  for (const peer of peers) setSecret(peer)
  await Promise.all(peers.map(async (peer) => peer.start()))
}

function setSecret(peer: Peer): void {
  const file = join(peer.directory, 'peer/service.json')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<="secret": ")\w+/, '5a'.repeat(32)))
  delete peer.env['CLUSTER_SECRET']
}
