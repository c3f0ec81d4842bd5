import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { cidTexts } from '../lib/cids.ts'
import { exportLines } from '../lib/export-lines.ts'
import { readLines } from '../lib/load.ts'
import { cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

const PINS = { small: [500], full: [1000, 20_000], large: [1000, 20_000, 200_000] }

/** Milliseconds for which a peer is watched that does nothing. */
const REST = 5000

/** Listings that are measured, after one that is not. */
const ROUNDS = 5

/** The status of a large pinset that several peers hold: each has it from a file, and all of it on its IPFS node. */
export const status: Scenario = {
  name: 'status',
  async run(context) {
    const figures: Figure[] = []
    for (const [size, count] of casesOf(context)) {
      const measured = await withPeers(size, count, context)
      figures.push(...measured.map((figure) => withPrefix(`${count} pins on ${size} peers: `, figure)))
    }
    return figures
  }
}

/** Numbers of peers and of pins. */
function casesOf({ scale, hasBatches, isPublishedOnly }: ScenarioContext): (readonly [number, number])[] {
  const cases = (scale === 'large' ? [1, 3, 9] : [3]).flatMap((size) =>
    PINS[scale].map((count) => [size, count] as const)
  )
  if (isPublishedOnly) return cases.slice(-1)
  // For the time of a page, which the Go release does not have.
  return scale === 'full' && hasBatches ? [...cases, [5, 20_000]] : cases
}

async function withPeers(size: number, count: number, { bins, env, hasBatches }: ScenarioContext): Promise<Figure[]> {
  using directory = temporaryDirectory()
  const file = join(directory.path, 'export.json')
  await pipeline(Readable.from(exportLines('status', count)), createWriteStream(file))
  await using cluster = new TestCluster({ intervals: 'default', ...(env && { env }) })
  const nodes: MockIpfs[] = []
  try {
    for (let i = 0; i < size; i++) {
      const node = await startMockIpfs()
      nodes.push(node)
      node.hold(cidTexts('status', count))
      const peer = await cluster.make(bins, { ipfsPort: node.port })
      const { code, stderr } = await peer.service(['state', 'import', '-f', file])
      if (code !== 0) throw new Error(`state import failed:\n${stderr}`)
      await cluster.join(peer)
    }
    await cluster.settled()
    await Promise.all(cluster.peers.map(({ daemon }) => settled(daemon)))
    const figures = await measure(cluster.peers, count)
    if (hasBatches && size > 1) figures.push(...(await measurePage(cluster.peers, count)))
    // A peer that is killed leaves no profile.
    await Promise.all(cluster.peers.map((peer) => peer.stop()))
    return figures
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
  }
}

async function measure(peers: readonly Peer[], count: number): Promise<Figure[]> {
  const [first, ...others] = peers
  if (first === undefined) throw new RangeError('the cluster has no peers')
  await readAll(first, '/pins', count)
  const cpu = (peer: Peer): number => cpuSeconds(peer.daemon.pid)
  const calm = cpu(first)
  await sleep(REST)
  const idleShare = (cpu(first) - calm) / (REST / 1000)
  const before = peers.map(cpu)
  const all = await rounds(first, '/pins', count)
  const [asking = 0, ...asked] = peers.map((peer, i) => cpu(peer) - (before[i] ?? 0))
  const microseconds = (seconds: number): number => (seconds * 1e6) / (ROUNDS * count)
  const figures = [
    { name: 'GET /pins', value: all, unit: 'lines/s' },
    { name: 'CPU of the peer that is asked for a line', value: microseconds(asking), unit: 'µs' },
    { name: 'GET /pins?local=true', value: await rounds(first, '/pins?local=true', count), unit: 'lines/s' },
    { name: 'CPU when idle', value: idleShare * 100, unit: '%' },
    { name: 'peak memory', value: peakMemory(first.daemon.pid), unit: 'MiB' }
  ]
  if (others.length === 0) return figures
  const ofAnother = microseconds(asked.reduce((sum, each) => sum + each, 0)) / others.length
  return [...figures, { name: 'CPU of another peer for a line', value: ofAnother, unit: 'µs' }]
}

/** Figures that the Go release does not have: it has no pages, and a peer that hangs holds its lists up. */
async function measurePage(peers: readonly Peer[], count: number): Promise<Figure[]> {
  const [first] = peers
  const last = peers.at(-1)
  if (first === undefined || last?.daemon.pid === undefined) throw new RangeError('the cluster has no peers')
  // The whole list is measured after one that is not. The last pages come after as many pins.
  const pages: number[] = []
  for (let i = 0; i < count / 1000 + ROUNDS; i++) pages.push((await readLines(first.restPort, '/pins?limit=1000')).last)
  process.kill(last.daemon.pid, 'SIGSTOP')
  const hanging = await readLines(first.restPort, '/pins').finally(() => process.kill(last.daemon.pid ?? 0, 'SIGCONT'))
  return [
    { name: 'a page of 1000', value: median(pages.slice(0, ROUNDS)), unit: 'ms' },
    { name: 'a page of 1000, after pages of all pins', value: median(pages.slice(-ROUNDS)), unit: 'ms' },
    { name: 'GET /pins while another peer hangs', value: hanging.last, unit: 'ms' }
  ]
}

/** @returns the lines a second of the round in the middle */
async function rounds(peer: Peer, path: string, count: number): Promise<number> {
  const seconds: number[] = []
  for (let i = 0; i < ROUNDS; i++) seconds.push(await readAll(peer, path, count))
  return count / median(seconds)
}

/** @returns the seconds that it takes */
async function readAll(peer: Peer, path: string, count: number): Promise<number> {
  const { lines, last } = await readLines(peer.restPort, path)
  if (lines !== count) throw new Error(`${path} has ${lines} lines, not ${count}`)
  return last / 1000
}
