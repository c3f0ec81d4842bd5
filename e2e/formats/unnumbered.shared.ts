/** Reads the clusters of the mains before format numbers. Each Raft peer was killed, and each CRDT peer was stopped. */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { controlOf, parseCid, Pin } from '@ipfs-cluster/api'
import type { ClusterFacts } from '@ipfs-cluster/api'
import { loadFacts } from '@ipfs-cluster/config'
import { expect, it } from '@jest/globals'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { NO_REPAIR } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { CODED_CONTENT, FROZEN, readFrozen } from './frozen.ts'
import { get, startPeers, unpackPeers } from './thaw.ts'

/** What a frozen cluster has. A member is absent if its main lacked the feature. Its tokens are for tests only. */
interface Facts {
  readonly secret: string
  /** `replaced` awaits the content "successor". `ofRemovedAlias` was the only version of Alice's alias `gone`. */
  readonly cids: Record<'plain' | 'large', string> &
    Partial<Record<'coded' | 'removed' | 'trashed' | 'requested' | 'denied' | 'replaced' | 'ofRemovedAlias', string>>
  readonly valid?: Record<'alice' | 'bob', string>
  readonly revoked?: Record<'token' | 'user', string>
  /** The kind of each scheduling state, by peer ID. */
  readonly scheduling?: Record<string, string>
  readonly revokedPeer?: string
}

const CONTENT = { plain: 'plain', large: CODED_CONTENT.slice(0, 600_000), coded: CODED_CONTENT, requested: 'requested' }

/** The trash must outlast the age of the fixtures. */
const ENV = { ...NO_REPAIR, CLUSTER_TRASHRETENTION: '870000h' }

function factsOf(main: string, consensus: string): Facts {
  return JSON.parse(readFrozen(main, `${consensus}.json`)) as Facts
}

async function json(peer: Peer, path: string, token?: string): Promise<unknown> {
  return JSON.parse((await get(peer, path, token)).text)
}

async function pinOf(peer: Peer, cid: string): Promise<Pin> {
  return Pin.fromJSON(await json(peer, `/allocations/${cid}`))
}

function add(peer: Peer, content: string, token?: string, flags = ''): Promise<string> {
  const file = join(peer.directory, 'file')
  writeFileSync(file, content)
  return ctl(peer, `${token === undefined ? '' : `--token ${token} `}add -Q --cid-version 1 ${flags} ${file}`)
}

async function expectContent(peer: Peer, { cids }: Facts): Promise<void> {
  expect(await pinOf(peer, cids.plain)).toMatchObject({ name: 'plain', metadata: { color: 'blue' } })
  await (await peer.callNode('repo/gc')).text()
  for (const [name, content] of Object.entries(CONTENT)) {
    const cid = cids[name as keyof typeof CONTENT]
    if (cid !== undefined) await until(async () => (await get(peer, `/content/${cid}`)).text === content)
  }
  for (const cid of [cids.plain, cids.large]) expect(await storesIntact(peer, parseCid(cid))).toBe(true)
  for (const cid of [cids.removed, cids.trashed].filter(Boolean))
    expect((await get(peer, `/allocations/${cid}`)).status).toBe(404)
}

/** Checks what a peer directory, a backup and an export of the records all have. */
async function expectRecords(peer: Peer, { valid, revoked, cids }: Facts): Promise<void> {
  if (valid === undefined) return
  await until(async () => (await get(peer, '/whoami', valid.alice)).status === 200)
  expect(await json(peer, '/whoami', valid.alice)).toMatchObject({ name: 'alice', user: { max_bytes: 1e9 } })
  expect(await json(peer, '/whoami', valid.bob)).toMatchObject({ name: 'bob', role: 'viewer' })
  for (const token of Object.values(revoked ?? {})) expect((await get(peer, '/whoami', token)).status).toBe(401)
  expect((await get(peer, `/content/${cids.denied}`)).status).toBe(410)
  expect(await json(peer, '/policies/everywhere')).toMatchObject({ default: true, policy: { replicas: { max: 4 } } })
  expect((await get(peer, '/webhooks')).text).toContain('"frozen"')
  expect(await json(peer, '/aliases/alice:site')).toMatchObject({
    keep: 30,
    cid: String(rawCid('third')),
    ...(cids.ofRemovedAlias !== undefined && { readers: ['bob'] }),
    versions: ['third', 'second', 'first'].map((content) => ({ cid: String(rawCid(content)) }))
  })
  // Otherwise, the pin would be the operator's, and stay after its last request.
  await until(async () => controlOf(await pinOf(peer, cids.requested ?? '')).isRequested === true)
  expect(await ctl(peer, `--token ${valid.alice} pin ls`)).toContain('mine')
}

/** The work that the earlier main had begun continues. */
async function expectContinuation(peer: Peer, { valid, cids }: Facts): Promise<void> {
  if (valid === undefined) return
  await add(peer, 'fourth', valid.alice, '--alias site')
  expect(await json(peer, '/aliases/alice:site')).toMatchObject({ keep: 30, versions: { length: 4 } })
  expect(await ctl(peer, `--token ${valid.alice} get -o - @site@1`)).toBe('first')
  await add(peer, 'successor')
  await until(async () => (await get(peer, `/allocations/${cids.replaced}`)).status === 404)
  if (cids.trashed === undefined) return
  await ctl(peer, `trash restore ${cids.trashed}`)
  expect((await get(peer, `/content/${cids.trashed}`)).text).toBe('trashed')
  await add(peer, 'again', valid.alice, '--alias gone')
  expect(await json(peer, '/aliases/alice:gone')).toMatchObject({
    versions: [{ version: expect.stringMatching(/^2-/) }]
  })
}

async function expectMembers(peer: Peer, { scheduling = {}, revokedPeer }: Facts): Promise<void> {
  const stored = (): Promise<ClusterFacts> => loadFacts(join(peer.directory, 'peer/facts.json'))
  const kinds = Object.entries((await stored()).scheduling).map(([id, { kind }]) => [id, kind])
  expect(Object.fromEntries(kinds)).toMatchObject(scheduling)
  const listed = await ctl(peer, 'peers maintenance')
  for (const kind of Object.values(scheduling)) expect(listed).toContain(kind)
  if (revokedPeer !== undefined)
    expect((await peer.ctl('peers', 'set', '--trust', revokedPeer)).stderr).toContain('was revoked')
}

/** Repair rebuilds only the shards that have a tolerance, and would copy the others. */
async function expectShards(peer: Peer, cid: string): Promise<void> {
  await until(async () => {
    const lines = (await get(peer, '/allocations?filter=shard-pin')).text.trim().split('\n')
    return lines.length === 4 && lines.every((line) => controlOf(Pin.fromJSON(JSON.parse(line))).tolerance === 1)
  })
  expect(await pinOf(peer, cid)).toMatchObject({ type: 'meta-pin', mode: 'recursive' })
  expect(await ctl(peer, 'ec ls')).toContain(cid)
}

export function testUnnumberedMain(main: string): void {
  const has = (name: string): boolean => existsSync(join(FROZEN, main, name))

  // With CRDT, the third peer stays down, so that the erasure-coded pin lacks a shard.
  const clusters = Object.entries({ crdt: 2, raft: 1 }).filter(([consensus]) => has(`${consensus}.json`))
  it.each(clusters)('is found in the peer directories, with %s', async (consensus, count) => {
    const facts = factsOf(main, consensus)
    await using cluster = new TestCluster({ env: { ...ENV, CLUSTER_SECRET: facts.secret } })
    await unpackPeers(cluster, main, consensus, count)
    await startPeers(cluster)
    const peer = cluster.at(0)
    await expectContent(peer, facts)
    await expectRecords(peer, facts)
    if (consensus === 'raft') return await expectContinuation(peer, facts)
    for (const each of cluster.peers) await expectMembers(each, facts)
    if (facts.cids.coded !== undefined) await expectShards(peer, facts.cids.coded)
  })

  for (const file of ['backup.jsonl', 'records-export.jsonl'].filter(has))
    it(`is restored from ${file}`, async () => {
      await using cluster = new TestCluster()
      const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
      // Without its shards, the erasure-coded pin of a backup is restored with replicas.
      await cluster.joinAll(file === 'backup.jsonl' ? [await cluster.make(), await cluster.make()] : [])
      const cut = join(peer.directory, 'cut')
      writeFileSync(cut, readFrozen(main, file).slice(0, -20))
      expect(await peer.ctl('backup', 'restore', cut)).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('truncated')
      })
      const body = readFrozen('dc76407a', 'backup.jsonl').replace(/.*\n/, '')
      const headless = await fetch(`${peer.rest}/backup/restore`, { method: 'POST', body })
      expect(await headless.text()).toContain('is not a backup')
      expect((await get(peer, '/users/alice')).status).toBe(404)

      const restore = (): Promise<unknown> => peer.ctl('backup', 'restore', '--webhooks', join(FROZEN, main, file))
      expect(await restore()).toMatchObject({ code: 0 })
      const facts = factsOf(main, 'crdt')
      await until(async () => (await get(peer, `/allocations/${facts.cids.requested}`)).status === 200)
      await expectRecords(peer, facts)
      expect(await restore()).toMatchObject({ code: 0, stderr: expect.stringContaining('Restored: 0.') })
    })
}

export function testKilledUpgrade(): void {
  it.each([
    ['564076a1', 'raft'],
    ['fe4d6e92', 'crdt']
  ])('can be repeated on the data of %s, with %s', async (main, consensus) => {
    const facts = factsOf(main, consensus)
    await using cluster = new TestCluster({ env: { ...ENV, CLUSTER_SECRET: facts.secret } })
    await unpackPeers(cluster, main, consensus, consensus === 'crdt' ? 2 : 1)
    const peer = cluster.at(0)
    // The unit tests of the migrations interrupt each write. Here, each run gets twice as far in its log.
    for (let lines = 1, isReady = false; !isReady; lines *= 2) {
      const started = peer.start().then(
        () => (isReady = true),
        () => {}
      )
      await Promise.race([started, peer.daemon.waitFor(new RegExp(`(.*\n){${lines}}`)).catch(() => {})])
      await peer.killWithNode()
      await started
    }
    await startPeers(cluster)
    await expectContent(peer, facts)
    await expectRecords(peer, facts)
    if (consensus === 'crdt') await expectMembers(peer, facts)
  })
}
