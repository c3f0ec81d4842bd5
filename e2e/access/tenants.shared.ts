import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { Program } from '../harness/process.ts'
import { childOf } from '../harness/processes.ts'
import type { Targets } from '../harness/programs/hostile-tenants.ts'

const ATTACKER = join(import.meta.dirname, '../harness/programs/hostile-tenants.ts')
const ENV = {
  NODE_OPTIONS: '--max-old-space-size=512',
  CLUSTER_RESTAPI_BASICAUTHCREDENTIALS: 'root:secret',
  CLUSTER_IPFSPROXY_BASICAUTHCREDENTIALS: 'root:secret',
  CLUSTER_IPFSNODE_GATEWAY_SERVE: 'pinned',
  CLUSTER_LIMITS_STORAGE: '1GB'
}

async function admin(peer: Peer, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await peer.ctl('--force-http', '--basic-auth', 'root:secret', ...args)
  assert.equal(code, 0, stdout + stderr)
  return stdout.trim()
}

/** The milliseconds of each step. `cpu` is the time for which the main thread of the peer has run meanwhile. */
type Round = Record<string, { time: number; cpu: number }>

/** Uploads a file, and reads it back in every way. */
async function work(peer: Peer, token: string): Promise<Round> {
  const content = randomBytes(300_000)
  const headers = { authorization: `Bearer ${token}` }
  const times: Round = {}
  const timed = async (name: string, url: string, init: RequestInit = {}): Promise<Buffer> => {
    const start = performance.now()
    const cpu = threadTime(peer.daemon.pid)
    const response = await fetch(url, { ...init, headers })
    const body = Buffer.from(await response.arrayBuffer())
    times[name] = { time: performance.now() - start, cpu: threadTime(peer.daemon.pid) - cpu }
    assert.ok(response.ok, `${name}: ${response.status} ${body.toString()}`)
    return body
  }
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const [{ cid }] = JSON.parse(
    String(await timed('upload', `${peer.rest}/add?stream-channels=false`, { method: 'POST', body }))
  ) as [{ cid: string }]
  assert.ok(content.equals(await timed('REST read', `${peer.rest}/content/${cid}`)))
  assert.ok(content.equals(await timed('proxy read', `${peer.ipfsProxy}/cat?arg=${cid}`, { method: 'POST' })))
  assert.ok(content.equals(await timed('gateway read', `${peer.gateway}/ipfs/${cid}`)))
  return times
}

async function workFor(duration: number, peer: Peer, token: string): Promise<Round[]> {
  const rounds: Round[] = []
  for (const end = performance.now() + duration; performance.now() < end; await sleep(500))
    rounds.push(await work(peer, token))
  return rounds
}

/** Milliseconds for which the main thread of a process has run. */
function threadTime(pid: number): number {
  return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[0]) / 1e6
}

/** An honest tenant works on two peers with small heaps, first alone and then under attack. */
export async function withstandTenants(milliseconds: {
  idle: number
  attack: number
}): Promise<Record<'idle' | 'attacked', Round[]>> {
  await using cluster = new TestCluster({ env: ENV })
  for (let i = 0; i < 2; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined })
  const peer = cluster.at(0)
  const addUser = async (name: string, ...quotas: string[]): Promise<string> => {
    await admin(peer, 'user', 'add', ...quotas, name)
    return admin(peer, 'token', 'add', '--user', name)
  }
  const honest = await addUser('honest')
  const tokens: Targets['tokens'] = {
    trees: await addUser('trees'),
    disk: await addUser('disk', '--max-bytes', '5MB'),
    downloads: await addUser('downloads', '--max-bytes', '10MB'),
    records: await addUser('records', '--max-bytes', '1MB', '--max-pins', '1000'),
    content: await addUser('content', '--max-bytes', '1MB')
  }
  const pids = (): number[] => cluster.peers.flatMap(({ daemon: { pid } }) => [pid, childOf(pid)])
  const before = pids()
  const idle = await workFor(milliseconds.idle, peer, honest)

  const targets: Targets = { rest: peer.rest, proxy: peer.ipfsProxy, gateway: peer.gateway, tokens }
  const attacker = new Program(process.execPath, ['-C', '@ipfs-cluster/source', ATTACKER, JSON.stringify(targets)])
  let attacked
  try {
    await attacker.waitFor(/attacking/)
    attacked = await workFor(milliseconds.attack, peer, honest)
    assert.ok(attacker.running)
  } finally {
    await attacker.stop()
  }
  assert.deepEqual(pids(), before)

  const backup = join(peer.directory, 'backup.ndjson.gz')
  await admin(peer, 'backup', 'export', backup)
  await using other = new TestCluster({ env: ENV })
  const restored = await other.add(OUR_BINS, { ipfsPort: undefined })
  await admin(restored, 'backup', 'restore', backup)
  const requests = await fetch(`${restored.rest}/requests`, { headers: { authorization: `Bearer ${honest}` } })
  assert.equal((await requests.text()).trim().split('\n').length, idle.length + attacked.length)
  return { idle, attacked }
}
