/** Every later build must find the same content, users and revocations in what a release has written. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { controlOf, parseCid, Pin } from '@ipfs-cluster/api'
import { expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION, NO_REPAIR } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { CODED_CONTENT, factsOf, FROZEN, readFrozen } from './frozen.ts'
import type { Facts } from './frozen.ts'
import { get, startPeers, unpackPeers } from './thaw.ts'

/** Checks what both a peer directory and a backup have. */
async function expectRecords(peer: Peer, { valid, revoked, cids, ipns, password }: Facts): Promise<void> {
  const json = async (path: string, token = password): Promise<unknown> =>
    JSON.parse((await get(peer, path, token)).text)
  await until(async () => (await get(peer, '/whoami', valid.alice)).status === 200)
  expect(await json('/whoami', valid.alice)).toMatchObject({ name: 'alice', role: 'user', user: { max_bytes: 1e9 } })
  expect(await json('/whoami', valid.bob)).toMatchObject({ name: 'bob', role: 'viewer' })
  for (const [cause, token] of Object.entries(revoked))
    expect([cause, (await get(peer, '/whoami', token)).status]).toEqual([cause, 401])

  expect(await json(`/allocations/${cids.plain}`)).toMatchObject({ name: 'plain', metadata: { color: 'blue' } })
  const claimed = Pin.fromJSON(await json(`/allocations/${cids.claimed}`))
  expect(controlOf(claimed).claimedUntil).toBeGreaterThan(Date.parse('2100-01-01') / 1000)
  expect((await get(peer, `/content/${cids.denied}`, password)).status).toBe(410)
  expect(await json('/aliases/alice:site')).toMatchObject({
    keep: 3,
    readers: ['bob'],
    ipns: { name: ipns.slice('/ipns/'.length) },
    versions: [{ version: expect.stringMatching(/^3-/) }, { version: expect.stringMatching(/^2-/) }]
  })
  expect(await json('/policies/everywhere')).toMatchObject({ default: true, policy: { replicas: { min: 1, max: 4 } } })
}

/** Declares the tests of fixtures that `freeze.ts` has written. */
export function testFrozenRelease(release: string): void {
  // With CRDT, the third peer stays down, so that the erasure-coded pin lacks a shard.
  it.each([
    ['crdt', 2],
    ['raft', 1]
  ])('is found in the peer directories, with %s', async (consensus, count) => {
    const facts = factsOf(release, consensus)
    const { valid, cids, password } = facts
    await using cluster = new TestCluster({
      env: { ...NO_REPAIR, ...LONG_TRASH_RETENTION, CLUSTER_SECRET: facts.secret }
    })
    await unpackPeers(cluster, release, consensus, count)
    await startPeers(cluster)
    const peer = cluster.at(0)
    await expectRecords(peer, facts)
    // Only the first peer has the requirement in its configuration.
    for (const each of cluster.peers) expect((await fetch(`${each.rest}/id`)).status).toBe(401)
    expect((await get(peer, '/trash', password)).text).toContain(cids.trashed)

    for (const each of cluster.peers) {
      await (await each.callNode('repo/gc')).text()
      for (const cid of [cids.plain, cids.claimed, cids.trashed])
        expect(await storesIntact(each, parseCid(cid))).toBe(true)
    }
    const key = join(peer.directory, 'key.txt')
    writeFileSync(key, facts.key)
    const read = async (path: string, ...flags: string[]): Promise<string> =>
      (await peer.ctl('--token', valid.alice, ...flags, 'get', '-o', '-', path)).stdout
    expect([
      await read('@site'),
      await read('@site@2'),
      await read('@home/notes/secret.txt', '--key-file', key)
    ]).toEqual(['third', 'second', 'secret'])
    if (cids.coded !== undefined) {
      expect((await get(peer, `/allocations/${cids.coded}`, password)).text).toContain('"type":"meta-pin"')
      await until(async () => (await get(peer, `/content/${cids.coded}`, password)).text === CODED_CONTENT)
    }
    expect(JSON.parse(readFileSync(join(peer.directory, 'peer/format.json'), 'utf8'))).toMatchObject({ format: 1 })
  })

  it('is restored from the backup, unless that has a newer format or feature', async () => {
    await using cluster = new TestCluster()
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    // Without its shards, the erasure-coded pin is restored with replicas.
    await cluster.joinAll([await cluster.make(), await cluster.make()])
    const [header = '', ...rest] = readFrozen(release, 'backup.jsonl').split('\n')
    for (const [change, problem] of [
      [{ backup: 99, heads: 'changed' }, /from version \\"9\.0\.0\\" has format 99, but version 1\.1\.6\+ts\./],
      [{ required_features: { later: '9.0.0' } }, /needs the feature \\"later\\".*peers upgrade/]
    ] as const) {
      const body = [JSON.stringify({ ...(JSON.parse(header) as object), version: '9.0.0', ...change }), ...rest].join(
        '\n'
      )
      expect(await (await fetch(`${peer.rest}/backup/restore`, { method: 'POST', body })).text()).toMatch(problem)
    }
    expect((await fetch(`${peer.rest}/users/alice`)).status).toBe(404)

    expect(await peer.ctl('backup', 'restore', join(FROZEN, release, 'backup.jsonl'))).toMatchObject({ code: 0 })
    const facts = factsOf(release, 'crdt')
    await expectRecords(peer, facts)
    expect((await fetch(`${peer.rest}/allocations/${facts.cids.coded}`)).status).toBe(200)
  })
}
