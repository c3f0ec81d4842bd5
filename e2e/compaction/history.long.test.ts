import { expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { cpSync } from 'node:fs'
import { needs } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { appendCycles, COMPACTING, compactStore, historyCheck, storeOf, syncState } from '../harness/history.ts'
import type { Peer } from '../harness/peer.ts'
import { pin, pinMany, pinset, unpin, untilHeld, untilPinsetsMatch } from '../harness/pins.ts'
import { SmallDisk } from '../harness/small-disk.ts'
import { until } from '../harness/until.ts'

const TIMEOUT = 600_000
const JOINED = /\tcrdt\t.*joined a history base/

it(
  'a returning peer with unsent changes gets the same pinset as without compaction',
  async () => {
    await using cluster = new TestCluster({ env: COMPACTING })
    const stayed = await cluster.add()
    const returning = await cluster.add()
    const shared = await pinMany(stayed, 'shared', 400)
    await untilHeld(cluster.peers, shared)

    // Each side pins 10 CIDs again that the other side unpins, and both rename one pin.
    await stayed.stop()
    const unsent = await pinMany(returning, 'unsent', 100)
    await change(returning, shared.slice(0, 100), [...shared.slice(240, 250), ...shared.slice(-1)])
    await returning.stop()
    await stayed.start()
    const missed = await pinMany(stayed, 'missed', 100)
    await change(stayed, shared.slice(50, 250), [...shared.slice(0, 10), ...shared.slice(-1)])
    await stayed.stop()
    await appendCycles(storeOf(stayed), 1000)
    const expected = [...shared.slice(0, 10), ...shared.slice(240), ...unsent, ...missed]

    await using control = new TestCluster()
    for (const peer of cluster.peers) cpSync(storeOf(peer), storeOf(await control.make()), { recursive: true })
    expect((await compactStore(storeOf(stayed))).deleted).toBeGreaterThan(2000)
    for (const each of [cluster, control]) {
      for (const peer of each.peers) await each.join(peer)
      await untilHeld(each.peers, expected)
    }
    await untilPinsetsMatch([...cluster.peers, ...control.peers], expected, 60_000)
    expect(returning.daemon.stderr).toMatch(JOINED)
    for (const { daemon } of control.peers) expect(daemon.stderr).not.toMatch(JOINED)
  },
  TIMEOUT
)

it(
  'a returning peer rejects a token whose revocation was compacted',
  async () => {
    await using cluster = new TestCluster({ env: { CLUSTER_CRDT_HISTORY: '1s' } })
    const stayed = await cluster.add()
    const returning = await cluster.add()
    await send(stayed, 'POST', '/users', { name: 'alice' })
    const create = async (): Promise<Token> =>
      JSON.parse(await send(stayed, 'POST', '/tokens', { user: 'alice' })) as Token
    const kept = await create()
    const revoked = await create()
    await until(async () => (await (await fetch(`${returning.rest}/tokens`)).text()).includes(revoked.id))
    await until(async () => (await logIn(returning, revoked)) === 200)
    await returning.stop()

    await send(stayed, 'DELETE', `/tokens/${revoked.id}`)
    await stayed.stop()
    expect(await stayed.service(['state', 'compact', '--force'])).toMatchObject({ code: 0 })
    for (const peer of cluster.peers) await cluster.join(peer)
    await returning.daemon.waitFor(/joined a history base.* records added/)
    for (const peer of cluster.peers) {
      await until(async () => (await logIn(peer, kept)) === 200)
      expect(await logIn(peer, revoked)).toBe(401)
    }
  },
  TIMEOUT
)

needs('root').describe('a disk that fills up during a join', () => {
  // The base has 2 MB, and applying it writes at least as much again.
  it.each([
    ['transfer', 1_000_000],
    ['application', 3_200_000]
  ])(
    'is reported in the %s, and the join completes when space is freed',
    async (phase, free) => {
      using directory = temporaryDirectory()
      using disk = new SmallDisk(directory.path, 100)
      await using cluster = new TestCluster({ env: COMPACTING })
      const provider = await cluster.add()
      const cids = await pinMany(provider, 'large', 620, { 'meta-filler': randomBytes(1500).toString('hex') })
      await provider.stop()
      await compactStore(storeOf(provider))
      const joiner = await cluster.add(undefined, { directory: disk.path })
      const own = await pinMany(joiner, 'own', 10)

      disk.fill(free)
      await cluster.join(provider)
      await joiner.daemon.waitFor(/could not join the history base.*no disk space left/)
      await until(async () => (await historyCheck(joiner)).includes('cannot catch up'))
      expect(await syncState(joiner)).toBe('incomplete')
      expect((await pinset(joiner)).length > own.length).toBe(phase === 'application')

      disk.free()
      await untilHeld(cluster.peers, [...cids, ...own])
      await until(async () => (await syncState(joiner)) === 'complete' && (await historyCheck(joiner)) === 'ok')
    },
    TIMEOUT
  )
})

interface Token {
  id: string
  token: string
}

async function change(peer: Peer, removed: readonly string[], renamed: readonly string[]): Promise<void> {
  await Promise.all(removed.map((cid) => unpin(peer, cid)))
  await Promise.all(renamed.map((cid) => pin(peer, cid, { name: peer.id })))
}

async function send({ rest }: Peer, method: string, path: string, body?: object): Promise<string> {
  const response = await fetch(rest + path, { method, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
  return response.text()
}

async function logIn({ rest }: Peer, { token }: Token): Promise<number> {
  return (await fetch(`${rest}/whoami`, { headers: { authorization: `Bearer ${token}` } })).status
}
