/** Replication, loss and backup of users, tokens and pin requests. */
import { globSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const env = { CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret' }
const ROOT = `Basic ${btoa('root:secret')}`
const CID = String(rawCid('requested'))

async function send(
  peer: Peer,
  authorization: string,
  request: string,
  body?: string
): Promise<{ status: number; text: string }> {
  const [method, path] = request.split(' ')
  const response = await fetch(peer.rest + path, { method, body, headers: { authorization } })
  return { status: response.status, text: await response.text() }
}

async function addUser(peer: Peer, name: string): Promise<{ auth: string; revoke: string }> {
  await send(peer, ROOT, 'POST /users', JSON.stringify({ name }))
  const { id, token } = JSON.parse((await send(peer, ROOT, 'POST /tokens', JSON.stringify({ user: name }))).text)
  return { auth: `Bearer ${token}`, revoke: `DELETE /tokens/${id}` }
}

const login = async (peer: Peer, { auth }: { auth: string }): Promise<number> =>
  (await send(peer, auth, 'GET /whoami')).status

function hasOnDisk({ directory }: Peer, text: string): boolean {
  return globSync(join(directory, '**')).some((path) => statSync(path).isFile() && readFileSync(path).includes(text))
}

const recordsLog = ({ directory }: Peer): string => globSync(join(directory, 'peer/records/*.log')).sort().at(-1)!

needs('namespaces').describe('a revoked token', () => {
  it.each(['crdt', 'raft'])('stays revoked after a partition, a kill and a cleanup, with %s', async (consensus) => {
    await using left = await Namespace.open()
    await using right = await Namespace.open()
    left.connect(right, '10.0.0.1', '10.0.0.2')
    await using cluster = new TestCluster({ env })
    for (const namespace of [left, left, right]) {
      await cluster.add(OUR_BINS, {
        namespace,
        host: namespace === left ? '10.0.0.1' : '10.0.0.2',
        init: ['--consensus', consensus]
      })
    }
    const first = cluster.at(0)
    const third = cluster.at(2)
    const kept = await addUser(first, 'a')
    const partitioned = await addUser(first, 'b')
    const offline = await addUser(first, 'c')
    await until(async () => (await send(third, ROOT, 'GET /tokens?user=c')).status === 200)
    expect(await login(third, offline)).toBe(200)

    right.setCable('down')
    await send(first, ROOT, partitioned.revoke)
    right.breakConnections('10.0.0.1')
    right.setCable('up')
    await until(async () => (await login(third, partitioned)) === 401)

    await third.kill()
    await send(first, ROOT, offline.revoke)
    await cluster.join(third)
    await until(async () => (await login(third, offline)) === 401)

    await third.stop()
    await Promise.all([first.kill(), cluster.at(1).kill()])
    expect(await third.service(['state', 'cleanup', '--force'])).toMatchObject({ code: 0 })
    await third.start()
    expect(await Promise.all([kept, partitioned, offline].map((user) => login(third, user)))).toEqual([200, 401, 401])
  })
})

it('sends no record to a peer that is not trusted', async () => {
  await using cluster = new TestCluster({ env })
  const trusted = await cluster.make()
  const untrusted = await cluster.make()
  for (const peer of cluster.peers) {
    // Unlike a follower, the second peer asks for the records.
    peer.env.CLUSTER_CRDT_TRUSTEDPEERS = trusted.id
    await cluster.join(peer)
  }
  const user = await addUser(trusted, 'marked-user')
  await send(trusted, user.auth, `POST /pins/${CID}?name=marked-name&meta-key=marked-value`)
  await until(async () => (await ipfsPins(untrusted.ipfsRpc)).includes(CID))
  expect(await login(untrusted, user)).not.toBe(200)
  await Promise.all([trusted.kill(), untrusted.kill()])
  expect([hasOnDisk(trusted, 'marked-'), hasOnDisk(untrusted, 'marked-')]).toEqual([true, false])
})

it('rejects tokens after a loss of records, keeps the pins, and restores a backup on a new machine', async () => {
  await using cluster = new TestCluster({ env })
  const peer = await cluster.add()
  const owner = await addUser(peer, 'owner')
  const revoked = await addUser(peer, 'revoked')
  await send(peer, owner.auth, `POST /pins/${CID}?name=mine`)
  const { size } = statSync(recordsLog(peer))
  await send(peer, ROOT, revoked.revoke)
  const backup = await send(peer, ROOT, 'GET /backup')
  const pinset = await send(peer, ROOT, 'GET /allocations')

  await peer.kill()
  truncateSync(recordsLog(peer), size)
  await peer.start()
  const fresh = await addUser(peer, 'fresh')
  expect([await login(peer, revoked), await login(peer, fresh)]).toEqual([503, 503])
  await send(peer, ROOT, revoked.revoke)
  expect(await send(peer, '', 'GET /health/ready')).toMatchObject({
    status: 503,
    text: expect.stringContaining('lost records')
  })
  expect(
    await peer.ctl('--basic-auth', 'root:secret', '--force-http', 'state', 'accept-loss', '--force')
  ).toMatchObject({ code: 0 })
  await until(async () => (await send(peer, '', 'HEAD /health/ready')).status === 204)
  expect([await login(peer, revoked), await login(peer, fresh)]).toEqual([401, 200])

  await peer.kill()
  writeFileSync(recordsLog(peer), readFileSync(recordsLog(peer)).fill(0xff, 10, 20))
  await peer.start()
  expect([await login(peer, fresh), await login(peer, { auth: '' })]).toEqual([503, 401])
  expect(await send(peer, ROOT, 'GET /backup')).toMatchObject({ status: 503 })
  expect((await send(peer, ROOT, 'GET /allocations')).text).toBe(pinset.text)

  await peer.kill()
  const restored = await cluster.make()
  await restored.start()
  await send(restored, ROOT, 'POST /backup/restore', backup.text)
  expect(JSON.parse((await send(restored, owner.auth, 'GET /allocations')).text)).toMatchObject({
    cid: CID,
    name: 'mine'
  })
  expect(await login(restored, revoked)).toBe(401)
})

it('gives a new peer the tokens, revocations and pins from compacted histories', async () => {
  await using cluster = new TestCluster({ env: { ...env, CLUSTER_CRDT_HISTORY: '1h' } })
  const first = await cluster.add()
  const owner = await addUser(first, 'owner')
  const revoked = await addUser(first, 'revoked')
  await send(first, owner.auth, `POST /pins/${CID}`)
  await send(first, ROOT, revoked.revoke)
  await first.stop()
  expect((await first.service(['state', 'compact', '--force'])).stdout).toMatch(/^pinset: [1-9].*\nrecords: [1-9]/)
  first.env.CLUSTER_CRDT_HISTORY = 'all'
  await first.start()

  const second = await cluster.add()
  await until(async () => (await login(second, owner)) === 200 && (await ipfsPins(second.ipfsRpc)).includes(CID))
  expect(await login(second, revoked)).toBe(401)
  const pruned = { keep: '1h0m0s', pruned: true }
  const { history } = JSON.parse((await send(second, ROOT, 'GET /sync')).text)
  expect(history).toMatchObject({ pinset: pruned, records: pruned })
  await until(async () => (await send(second, ROOT, 'GET /health/checks')).text.includes('old changes are missing'))
})
