import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '@jest/globals'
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
  expect(code === 0 || stdout + stderr).toBe(true)
  return stdout.trim()
}

/** Uploads a file, and reads it back in every way. @returns the milliseconds of each step */
async function work(peer: Peer, token: string): Promise<Record<string, number>> {
  const [content, headers, times] = [
    randomBytes(300_000),
    { authorization: `Bearer ${token}` },
    {} as Record<string, number>
  ]
  const timed = async (name: string, url: string, init: RequestInit = {}): Promise<Buffer> => {
    const start = performance.now()
    const response = await fetch(url, { ...init, headers })
    const body = Buffer.from(await response.arrayBuffer())
    times[name] = performance.now() - start
    expect(response.ok || `${name}: ${response.status} ${body.toString()}`).toBe(true)
    return body
  }
  const body = new FormData()
  body.append('file', new Blob([content]), 'file')
  const [{ cid }] = JSON.parse(
    String(await timed('upload', `${peer.rest}/add?stream-channels=false`, { method: 'POST', body }))
  ) as [{ cid: string }]
  expect(content.equals(await timed('REST read', `${peer.rest}/content/${cid}`))).toBe(true)
  expect(content.equals(await timed('proxy read', `${peer.ipfsProxy}/cat?arg=${cid}`, { method: 'POST' }))).toBe(true)
  expect(content.equals(await timed('gateway read', `${peer.gateway}/ipfs/${cid}`))).toBe(true)
  return times
}

/** @returns the median and the 95th percentile of each step, in milliseconds */
async function workFor(duration: number, peer: Peer, token: string): Promise<Record<string, string | number>> {
  const rounds: Record<string, number>[] = []
  for (const end = performance.now() + duration; performance.now() < end; await sleep(500))
    rounds.push(await work(peer, token))
  const summary = (name: string): string => {
    const times = rounds.map((round) => round[name]!).sort((a, b) => a - b)
    return [0.5, 0.95].map((rank) => times[Math.floor(rank * times.length)]!.toFixed(0)).join(' / ')
  }
  return { rounds: rounds.length, ...Object.fromEntries(Object.keys(rounds[0]!).map((name) => [name, summary(name)])) }
}

function peakMebibytes(pid: number): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024)
}

/** An honest tenant works on two peers with small heaps, first alone and then under attack. @returns a report */
export async function withstandTenants(milliseconds: { idle: number; attack: number }): Promise<string> {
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
    expect(attacker.running).toBe(true)
  } finally {
    await attacker.stop()
  }
  expect(pids()).toEqual(before)

  const backup = join(peer.directory, 'backup.ndjson.gz')
  await admin(peer, 'backup', 'export', backup)
  await using other = new TestCluster({ env: ENV })
  const restored = await other.add(OUR_BINS, { ipfsPort: undefined })
  await admin(restored, 'backup', 'restore', backup)
  const requests = await fetch(`${restored.rest}/requests`, { headers: { authorization: `Bearer ${honest}` } })
  expect((await requests.text()).trim().split('\n')).toHaveLength(Number(idle['rounds']) + Number(attacked['rounds']))
  return JSON.stringify(
    { 'median / p95 in ms': { idle, attacked }, 'peak MiB of peers and nodes': before.map(peakMebibytes) },
    undefined,
    2
  )
}
