import { expect, it } from '@jest/globals'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createIdentity } from '@ipfs-cluster/config'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinnedCids } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

// These tests follow docs/how-to/revoke-a-peer.md and the guides that it links to.

it('CRDT: revokes a peer without a restart although all are trusted, and trusts it again', async () => {
  await using cluster = new TestCluster({ env: { CLUSTER_CRDT_TRUSTEDPEERS: '*' } })
  const [own, other] = [await cluster.add(), await cluster.add()]
  await replicate(other, own, 'before')

  await untrust(own, other.id)
  const refused = rawCid('refused').toString()
  await pin(other, refused)
  const expectRefused = async (name: string): Promise<void> => {
    // The revoked peer still follows. Its earlier change would have arrived by then.
    await replicate(own, other, name)
    expect(await pinnedCids(own)).not.toContain(refused)
    expect((await other.ctl('status', refused)).stdout).not.toContain('peer0')
  }
  await expectRefused('after')
  await own.stop()
  await cluster.join(own)
  await expectRefused('after the restart')

  expect(await own.service(['trust', other.id])).toMatchObject({ code: 0 })
  await until(async () => (await pinnedCids(own)).has(refused))
})

it('CRDT: applies trust to a running peer, and keeps its pins with a new secret and identity', async () => {
  await using cluster = new TestCluster()
  const first = await cluster.add()
  const own = await cluster.make(OUR_BINS, { init: ['--peers', first.swarmAddress] })
  await own.start()
  const kept = await replicate(first, own, 'kept')

  const old = first.id
  await untrust(own, old)
  await first.stop()
  await replaceIdentity(first)
  await first.start('ready', ['--bootstrap', own.swarmAddress])
  expect(await own.service(['trust', first.id])).toMatchObject({ code: 0 })
  await replicate(first, own, 'new identity')

  await replaceSecret([first, own])
  await replicate(first, own, 'new secret')
  expect(await pinnedCids(first)).toContain(kept)
})

it('Raft: a revoked member cannot return, until it has the new secret and a new identity', async () => {
  await using cluster = new TestCluster()
  const raft = { init: ['--consensus', 'raft'] }
  const add = (): Promise<Peer> => cluster.add(OUR_BINS, raft)
  const [a, b, revoked] = [await add(), await add(), await add()]
  const kept = await replicate(revoked, a, 'kept')

  for (const peer of [a, b]) await untrust(peer, revoked.id)
  await expect(pin(revoked, rawCid('refused'))).rejects.toThrow()
  expect(await a.ctl('peers', 'rm', revoked.id)).toMatchObject({ code: 0 })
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
  expect((await pinnedCids(a)).size).toBe(3)
})

async function replicate(from: Peer, to: Peer, name: string): Promise<string> {
  const cid = rawCid(name).toString()
  await pin(from, cid)
  await until(async () => (await pinnedCids(to)).has(cid))
  return cid
}

async function untrust(peer: Peer, id: string): Promise<void> {
  expect(await peer.service(['untrust', id])).toMatchObject({ code: 0 })
  await peer.daemon.waitFor(new RegExp(`revoked peers: ${id}`))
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

it('keeps all revocations of commands that run at the same time', async () => {
  await using cluster = new TestCluster()
  const peer = await cluster.make()
  const ids = await Promise.all(Array.from({ length: 8 }, async () => (await createIdentity()).id))
  const runs = await Promise.all(ids.map((id) => peer.service(['untrust', id])))
  expect(runs.map(({ code }) => code)).toEqual(ids.map(() => 0))
  const revoked = readFileSync(join(peer.directory, 'peer', 'revoked_peers'), 'utf8')
  expect(ids.filter((id) => !revoked.includes(id))).toEqual([])
})
