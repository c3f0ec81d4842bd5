import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import { addRandomFile } from '../harness/replicas.ts'
import { BEHAVIORS, HostileFollower } from '../harness/hostile-follower.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins, untilPinsetsMatch } from '../harness/pins.ts'
import { runProgram } from '../harness/process.ts'
import { until } from '../harness/until.ts'

/** Milliseconds between two announcements of a follower: less than a ping lives. */
const ANNOUNCE_INTERVAL = 10_000

export interface Figures {
  adds: number
  /** Longest `GET /pins` in milliseconds. */
  slowestListing: number
  /** Peak resident memory of the attacked peer in MiB. */
  peakMemory: number
  warnings: number
}

interface ListedStatus {
  cid: string
  name: string
  allocations: string[]
  peer_map: Record<string, { peername: string; status: string }>
}

/**
 * Attacks a peer with followers that attract allocations, drop blocks, fill limits, and answer in every hostile way.
 * Meanwhile content is added and listed, and a second trusted peer joins.
 *
 * @param duration - minimum milliseconds of the attack
 */
export async function attackWithFollowers(count: number, duration: number): Promise<Figures> {
  await using cluster = new TestCluster({ intervals: 'default' })
  const victim = await embeddedPeer(cluster)
  const late = await embeddedPeer(cluster)
  for (const { env } of cluster.peers) env['CLUSTER_CRDT_TRUSTEDPEERS'] = `${victim.id},${late.id}`
  await cluster.join(victim)
  await using stack = new AsyncDisposableStack()
  const followers: HostileFollower[] = []
  for (let n = 0; n < count; n++) {
    followers.push(stack.use(await HostileFollower.join(victim, BEHAVIORS[n % BEHAVIORS.length] ?? 'lying')))
  }
  for (const follower of followers) await follower.announce()
  await until(async () => (await lines(victim, '/monitor/metrics/freespace')).flat().length === count + 1)
  const stopped = new AbortController()
  stack.defer(() => stopped.abort())
  // Those that send oversized messages are disconnected, so a third of them does not, and stays a member.
  for (const [n, follower] of followers.entries())
    void keepAttacking(follower, n % 3 > 0, stopped.signal).catch(() => {})

  const files = new Map<string, Buffer>()
  let slowestListing = 0
  const round = async (): Promise<void> => {
    const path = join(victim.directory, 'file')
    const replication = files.size % 2 === 0 ? ['--rmin', '2', '--rmax', '3'] : []
    files.set(await addRandomFile(victim, path, ['--name', 'real', ...replication]), readFileSync(path))
    const { listed, milliseconds } = await timedListing(victim)
    slowestListing = Math.max(slowestListing, milliseconds)
    expect(new Set(listed.map(({ cid }) => cid))).toEqual(new Set(files.keys()))
    const [last] = await lines<ListedStatus>(victim, `/pins/${[...files.keys()].at(-1)}`)
    for (const { name, peer_map: peers } of [...listed, last!]) {
      expect([name, peers[victim.id]?.peername ?? 'peer0']).toEqual(['real', 'peer0'])
    }
    if (files.size % 5 === 1) await lines(victim, '/pins/recover', 'POST')
  }
  const endsAt = performance.now() + duration
  do await round()
  while (performance.now() < endsAt - duration / 2)
  await cluster.join(late)
  await untilPinsetsMatch([victim, late], [...files.keys()], 120_000)
  await until(async () =>
    (await lines<{ peer: string }[]>(victim, '/monitor/metrics/ping')).flat().some(({ peer }) => peer === late.id)
  )
  do await round()
  while (performance.now() < endsAt)

  // The followers have no IPFS nodes, so only trusted peers can serve the content.
  for (const cid of files.keys()) {
    await until(async () =>
      (await Promise.all([victim, late].map(({ ipfsRpc }) => ipfsPins(ipfsRpc)))).flat().includes(cid)
    )
  }
  await discardUnpinned([victim, late])
  for (const [cid, content] of files) {
    const response = await fetch(`${victim.rest}/content/${cid}`)
    expect(Buffer.from(await response.arrayBuffer()).equals(content)).toBe(true)
  }
  const [safety] = await lines<{ pins: { complete: number } }>(victim, '/safety')
  expect(safety?.pins.complete).toBe(0)
  const status = readFileSync(`/proc/${victim.daemon.pid}/status`, 'utf8')
  return {
    adds: files.size,
    slowestListing: Math.round(slowestListing),
    peakMemory: Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024),
    warnings: victim.daemon.stderr.match(/\t(WARN|ERROR)\t/g)?.length ?? 0
  }
}

function embeddedPeer(cluster: TestCluster): Promise<Peer> {
  return cluster.make(OUR_BINS, { ipfsPort: undefined })
}

async function keepAttacking(follower: HostileFollower, isOversized: boolean, signal: AbortSignal): Promise<never> {
  for (;;) {
    await follower.fillLimits(isOversized)
    await sleep(ANNOUNCE_INTERVAL, undefined, { signal })
    await follower.announce()
  }
}

/**
 * Times `GET /pins` in another process, because the followers stall the event loop of this one. For the same reason,
 * the response goes to a file: a full pipe would block curl.
 */
async function timedListing(peer: Peer): Promise<{ listed: ListedStatus[]; milliseconds: number }> {
  const file = join(peer.directory, 'listing')
  const args = ['--silent', '--fail', '--output', file, '--write-out', '%{time_total}', `${peer.rest}/pins`]
  const { code, stdout } = await runProgram('curl', args)
  expect(code).toBe(0)
  return { listed: parseLines(readFileSync(file, 'utf8')), milliseconds: 1000 * Number(stdout) }
}

async function lines<T>(peer: Peer, path: string, method = 'GET'): Promise<T[]> {
  const response = await fetch(peer.rest + path, { method })
  const text = await response.text()
  if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`)
  return parseLines(text)
}

function parseLines<T>(text: string): T[] {
  return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as T]))
}
