/** A rolling upgrade between two different builds. `IPFS_CLUSTER_PREVIOUS_BINS` replaces the older one by a release. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { VERSION } from '@ipfs-cluster/api'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'
import { invite, tryCtl } from '../trust/production.shared.ts'
import { buildNextVersion, NEXT_CONTROL_KEY, NEXT_VERSION } from './next-version.ts'
import { add, Load, request, statusOf } from './upgrade.shared.ts'

const OLD = process.env['IPFS_CLUSTER_PREVIOUS_BINS'] ?? OUR_BINS
const OLD_VERSION = OLD === OUR_BINS ? VERSION : '1.1.6+ts.'

let next: Awaited<ReturnType<typeof buildNextVersion>>

beforeAll(async () => {
  next = await buildNextVersion()
})
afterAll(() => next[Symbol.dispose]())

function formatOf({ directory }: Peer): unknown {
  return (JSON.parse(readFileSync(join(directory, 'peer/format.json'), 'utf8')) as { format: unknown }).format
}

function digestsOf({ directory }: Peer): string[] {
  const entries = readdirSync(join(directory, 'peer'), { recursive: true, withFileTypes: true })
  const digestOf = (path: string): string => `${path} ${hash('sha256', readFileSync(path))}`
  return entries.map((entry) => (entry.isFile() ? digestOf(join(entry.parentPath, entry.name)) : entry.name)).sort()
}

it.each(['crdt', 'raft'])(
  'upgrades three peers under load, rolls back before the explicit step, and refuses that after it, with %s',
  async (consensus) => {
    const env = { ...LONG_GRACE_PERIOD, CLUSTER_REPLICATIONFACTORMIN: '2', CLUSTER_REPLICATIONFACTORMAX: '3' }
    await using cluster = new TestCluster({ env })
    for (let i = 0; i < 3; i++) await cluster.add(OLD, { ipfsPort: undefined, init: ['--consensus', consensus] })
    await cluster.settled()
    const a = cluster.at(0)
    const b = cluster.at(1)
    const c = cluster.at(2)
    await ctl(a, 'user add alice')
    const newToken = (): Promise<string> => ctl(a, 'token add --user alice')
    const valid = await newToken()
    const early = await newToken()
    const late = await newToken()
    await ctl(a, `token rm ${early}`)
    const format = formatOf(a)

    await using load = new Load(cluster.peers)
    async function restart(peer: Peer, bins: string): Promise<void> {
      if (peer.running) await peer.stop()
      peer.bins = bins
      await peer.start()
      await cluster.settled()
      await load.progress()
    }

    // An upgrade that is killed halfway can be repeated.
    await a.stop()
    const killed = new Program(join(next.bins, 'ipfs-cluster-service'), ['daemon'], { env: a.env })
    await killed.waitFor(/Datastore backend/)
    await killed.stop('SIGKILL')
    await restart(a, next.bins)
    await restart(b, next.bins)
    const blocked = await request(a, 'POST /peers/upgrade')
    expect(blocked.status).toBe(409)
    for (const text of [`peer2 (version ${OLD_VERSION}`, `must first run version ${NEXT_VERSION}`])
      expect(blocked.text).toContain(text)

    // The old version rewrites what the new one has written.
    await ctl(a, 'user add bob')
    const marked = (await add(a, 'marked'))!
    await until(async () => (await request(c, 'GET /users/bob')).status === 200)
    await until(async () => (await request(c, `GET /allocations/${marked}`)).status === 200)
    await ctl(c, 'user set bob --max-pins 7')
    await ctl(c, `pin set --name edited ${marked}`)
    await ctl(c, `pin add --no-status --name repinned ${marked}`)
    await until(async () => (await request(a, 'GET /users/bob')).text.includes('"max_pins":7'))
    await until(async () => (await request(a, `GET /allocations/${marked}`)).text.includes('repinned'))
    expect((await request(a, 'GET /users/bob')).text).toContain('"info_later":"kept"')
    expect((await request(a, `GET /allocations/${marked}`)).text).toContain(`"${NEXT_CONTROL_KEY}":"kept"`)

    await restart(c, next.bins)
    await until(async () => (await request(a, 'POST /peers/upgrade?dry-run=true')).status === 200)
    expect(cluster.peers.map(formatOf)).toEqual([format, format, format])
    await restart(a, OLD)
    expect(await add(a, 'after the rollback')).toBeDefined()
    await restart(a, next.bins)

    // A peer that is down during the explicit step can still be rolled back. It then only replicates, votes and revokes.
    await until(async () => (await request(a, 'POST /peers/upgrade?dry-run=true')).status === 200)
    await c.stop()
    expect(await ctl(a, 'peers upgrade')).toMatch(/^The cluster now requires .* later\.$/)
    expect(cluster.peers.map((peer) => formatOf(peer) === format)).toEqual([false, false, true])
    await restart(c, OLD)
    await until(async () => (await request(c, 'GET /health/ready')).text.includes('an upgrade'))
    const refusal = await c.ctl('pin', 'rm', marked)
    for (const text of ['refuses changes', OLD_VERSION, NEXT_VERSION, 'Upgrade this peer'])
      expect(refusal.stdout).toContain(text)
    expect((await c.ctl('health', 'safety', '--without', 'peer0')).stdout).not.toContain('without these peers, this')
    await ctl(c, `token rm ${late}`)
    await until(async () => (await a.ctl('health', 'checks')).stdout.includes('peer2 lacks a feature'))

    await b.stop()
    const before = digestsOf(b)
    b.bins = OLD
    for (const command of ['daemon', 'state export', 'state cleanup --force', 'init --force', 'access init']) {
      const { code, stderr } = await b.service(command.split(' '))
      expect([command, code]).toEqual([command, 1])
      for (const text of [OLD_VERSION, NEXT_VERSION, 'Run that version']) expect(stderr).toContain(text)
      expect(stderr).not.toContain('execution lock')
    }
    expect(digestsOf(b)).toEqual(before)
    // With Raft, this needs the vote of the old version.
    await load.progress()
    await restart(b, next.bins)
    await restart(c, next.bins)
    expect(formatOf(c)).toBe(formatOf(a))

    await load.verify()
    for (const peer of cluster.peers) {
      expect([await statusOf(peer, valid), await statusOf(peer, early), await statusOf(peer, late)]).toEqual([
        200, 401, 401
      ])
    }
    expect(load.removed).not.toEqual([])
    console.log(`${consensus}: ${load.kept.length} kept, ${load.removed.length} removed`)
  },
  600_000
)

it('repeats a step that was not saved, and then admits only peers that have its features', async () => {
  await using cluster = new TestCluster()
  const first = await cluster.add(next.bins, { init: ['--production'] })
  await until(async () => (await tryCtl(first, 'peers', 'upgrade', '--dry-run')).code === 0)
  const facts = join(first.directory, 'peer/facts.json')
  rmSync(facts, { force: true })
  mkdirSync(facts)
  for (let i = 0; i < 2; i++) {
    const { stdout, stderr } = await tryCtl(first, 'peers', 'upgrade')
    expect(stdout + stderr).toContain('could not save it')
  }
  rmSync(facts, { recursive: true })
  expect(await tryCtl(first, 'peers', 'upgrade')).toMatchObject({ code: 0 })
  expect(readFileSync(facts, 'utf8')).toContain('"later"')

  const token = await invite(first)
  const path = join(first.directory, 'old')
  const refused = await runProgram(join(OLD, 'ipfs-cluster-service'), ['--config', path, 'init', '--join', token])
  for (const text of [OLD_VERSION, NEXT_VERSION, 'Upgrade this peer']) expect(refused.stderr).toContain(text)
  expect(existsSync(path)).toBe(false)
  expect((await tryCtl(first, 'overview')).stdout).toContain('1 of 1 peer')

  const joined = await cluster.make(next.bins, { init: ['--join', token] })
  expect(formatOf(joined)).toBe(formatOf(first))
})
