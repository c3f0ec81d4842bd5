/** An accepted loss only ends an alarm. It covers the pins that existed then, and never meets a request. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import type { Peer } from '../harness/peer.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { blockAt, DamageBed, run, unavailable, upgrade } from './damaged-replicas.shared.ts'
import type { Store } from './damaged-replicas.shared.ts'

/** Lists the CIDs that the Pinning Service API reports with a status. */
async function listed(peer: Peer, status: string): Promise<string[]> {
  const port = peer.env.CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS!.split('/').at(-1)!
  const response = await fetch(`http://127.0.0.1:${port}/pins?status=${status}`)
  const { results } = (await response.json()) as { results: { pin: { cid: string } }[] }
  return results.map(({ pin }) => pin.cid).sort()
}

async function untilAccepted(peer: Peer, cid: string): Promise<void> {
  await until(async () => /PIN_ERROR.*the loss of 1 block is accepted/.test(await run(peer, 'status', cid)))
}

async function followAcceptance(store: Store): Promise<void> {
  await using bed = await DamageBed.open(store)
  const peer = await bed.addPeer(store)
  const root = await bed.upload(peer)
  writeFileSync(join(bed.source, 'd'), 'new')
  const first = String(root)
  const second = String(await bed.upload(peer))
  const file = String(await blockAt(peer, root, [0]))
  await bed.damage(peer, await blockAt(peer, root, [0, 0]))
  await upgrade(peer)
  await run(peer, 'verify', '--accept-loss', first)
  for (const cid of [first, second]) await untilAccepted(peer, cid)
  await until(async () => (await unavailable(peer)) === 0)
  await until(async () => (await peer.ctl('overview')).stdout.includes('2 with an accepted loss'))
  // The namespace of Kubo does not forward the port of this API.
  if (store === 'embedded') {
    await until(async () => (await listed(peer, 'failed')).length === 2)
    expect(await listed(peer, 'pinned')).toEqual([])
  }

  // A new pin needs the block.
  expect((await peer.ctl('pin', 'add', '--wait', '--wait-timeout=5s', file)).code).not.toBe(0)
  await run(peer, 'pin', 'rm', '--wait', file)

  // An undo is no new request.
  await run(peer, 'pin', 'rm', '--wait', second)
  await run(peer, 'trash', 'restore', second)
  await untilAccepted(peer, second)

  // A repeated request ends the acceptance for its pin alone.
  expect((await peer.ctl('pin', 'add', '--wait', '--wait-timeout=20s', first)).code).toBe(1)
  await until(async () => (await unavailable(peer)) === 1)
  await peer.stop()
  await peer.start()
  await until(async () => (await unavailable(peer)) === 1)
  await untilAccepted(peer, second)

  await run(peer, 'pin', 'rm', '--wait', second)
  await run(peer, 'trash', 'empty', '--force', second)
  await until(async () => peer.daemon.stderr.includes('so it has ended'))

  rmSync(join(bed.source, 'd'))
  await bed.upload(peer)
  expect(await storesIntact(peer, root)).toBe(true)
}

it('covers the earlier pins of an embedded node, until the last has left the trash', () => followAcceptance('embedded'))

needs('kubo', 'namespaces').describe('with Kubo', () => {
  it('covers the earlier pins, until the last has left the trash', () => followAcceptance('kubo'))
})

it('counts a sharded pin whose cluster DAG is lost as unavailable', async () => {
  await using bed = await DamageBed.open('embedded')
  const peer = await bed.addPeer('embedded')
  const query = 'shard=true&shard-size=5000&chunker=size-1000&replication-min=1&replication-max=1'
  const body = new FormData()
  body.append('file', new Blob([crypto.getRandomValues(new Uint8Array(12_000))]))
  await (await fetch(`${peer.rest}/add?${query}`, { method: 'POST', body })).text()
  const pins = await (await fetch(`${peer.rest}/allocations?filter=clusterdag-pin`)).text()
  const { cid } = JSON.parse(pins) as { cid: string }
  await until(async () => (await peer.ctl('verify', cid)).code === 0)
  await bed.damage(peer, CID.parse(cid))
  expect((await peer.ctl('verify', cid)).code).toBe(2)
  await until(async () => (await unavailable(peer)) === 1)
  expect(await run(peer, 'pin', 'ls', '--replicas', 'unavailable')).toContain(cid)
})
