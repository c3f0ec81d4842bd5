/** A rolling upgrade between two different builds. `IPFS_CLUSTER_PREVIOUS_BINS` replaces the older one by a release. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { parseCid, VERSION } from '@ipfs-cluster/api'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program, runProgram } from '../harness/process.ts'
import { LONG_GRACE_PERIOD } from '../harness/safeguards.ts'
import { storesIntact } from '../harness/stored-dag.ts'
import { until } from '../harness/until.ts'
import { invite, tryCtl } from '../trust/production.shared.ts'
import { buildNextVersion, NEXT_CONTROL_KEY, NEXT_VERSION } from './next-version.ts'

const OLD = process.env['IPFS_CLUSTER_PREVIOUS_BINS'] ?? OUR_BINS
const OLD_VERSION = OLD === OUR_BINS ? VERSION : '1.1.6+ts.'

let next: Awaited<ReturnType<typeof buildNextVersion>>

beforeAll(async () => {
  next = await buildNextVersion()
})
afterAll(() => next[Symbol.dispose]())

async function request(peer: Peer, line: string, init: RequestInit = {}): Promise<{ status: number; text: string }> {
  const [method, path] = line.split(' ')
  const response = await fetch(`${peer.rest}${path}`, { method, ...init })
  return { status: response.status, text: await response.text() }
}

/** @returns the CID; undefined unless the peer has acknowledged the upload */
async function add(peer: Peer, content: string): Promise<string | undefined> {
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const result = await request(peer, 'POST /add?stream-channels=false', { body }).catch(() => undefined)
  return result?.status === 200 ? (JSON.parse(result.text) as { cid: string }[]).at(-1)?.cid : undefined
}

/** Adds and removes content through all peers until it is disposed, and remembers what they have acknowledged. */
class Load implements AsyncDisposable {
  readonly kept: string[] = []
  readonly removed: string[] = []
  readonly #running: Promise<void>
  #isStopped = false

  constructor(peers: readonly Peer[]) {
    this.#running = this.#run(peers)
  }

  /** Resolves once the cluster has accepted further changes. */
  async progress(): Promise<void> {
    const count = this.kept.length
    await until(async () => this.kept.length >= count + 3)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #run(peers: readonly Peer[]): Promise<void> {
    let i = 0
    let last = 0
    // The pace leaves CPU time for the starts of the peers.
    await until(async () => {
      if (performance.now() - last < 250) return this.#isStopped
      last = performance.now()
      const peer = peers[++i % peers.length]!
      const cid = await add(peer, `content ${i}`)
      if (cid !== undefined && i % 5 !== 0) this.kept.push(cid)
      const removal =
        cid !== undefined && i % 5 === 0 && (await request(peer, `DELETE /pins/${cid}`).catch(() => undefined))
      if (removal && removal.status === 200) this.removed.push(cid)
      return this.#isStopped
    }, 600_000)
  }
}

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
    const statusOf = async (peer: Peer, token: string): Promise<number> =>
      (await request(peer, 'GET /whoami', { headers: { authorization: `Bearer ${token}` } })).status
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
    await load[Symbol.asyncDispose]()

    for (const peer of cluster.peers) {
      const isSettled = (pinset: string): boolean =>
        load.kept.every((cid) => pinset.includes(cid)) && !load.removed.some((cid) => pinset.includes(cid))
      await until(async () => isSettled((await request(peer, 'GET /allocations')).text))
      expect([await statusOf(peer, valid), await statusOf(peer, early), await statusOf(peer, late)]).toEqual([
        200, 401, 401
      ])
    }
    await request(a, 'DELETE /trash?all=true')
    for (const peer of cluster.peers) await (await peer.callNode('repo/gc')).text()
    for (const cid of load.kept) {
      const intact = await Promise.all(cluster.peers.map((peer) => storesIntact(peer, parseCid(cid))))
      expect([cid, intact.filter(Boolean).length >= 2]).toEqual([cid, true])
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
