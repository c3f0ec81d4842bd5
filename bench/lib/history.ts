import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { COMPACTING, openStore, storeOf, syncState } from '../../e2e/harness/history.ts'
import { until } from '../../e2e/harness/until.ts'
import { sizeOf } from './disk.ts'
import { readLines } from './load.ts'
import { cpuSeconds, peakMemory } from './process-cost.ts'
import type { Figure, ScenarioContext } from './scenario.ts'
import { settled } from './settled.ts'

/** Milliseconds. */
const JOIN_TIMEOUT = 900_000

/**
 * Builds a datastore, unless an earlier run has. Returns the figures of the run that built it.
 *
 * @param from - a datastore to start from, which is not changed
 */
export async function buildOnce(location: string, build: () => Promise<Figure[]>, from?: string): Promise<Figure[]> {
  const file = `${location}.json`
  if (!existsSync(file)) {
    rmSync(location, { recursive: true, force: true })
    mkdirSync(location, { recursive: true })
    if (from !== undefined) cpSync(from, location, { recursive: true })
    const figures = [...(await build()), { name: 'disk', value: sizeOf(location) / 1e6, unit: 'MB' }]
    writeFileSync(file, JSON.stringify(figures))
  }
  return JSON.parse(readFileSync(file, 'utf8')) as Figure[]
}

/** Runs a compaction pass in this process, and observes the event loop. CPU times depend less on the machine's load. */
export async function measurePass(location: string, history: number): Promise<Figure[]> {
  await using store = await openStore(location, { history })
  const sample = (): { wall: number; cpu: number } => ({ wall: performance.now(), cpu: msOf(process.threadCpuUsage()) })
  const longest = { wall: 0, cpu: 0 }
  let last = sample()
  using _ = setInterval(() => {
    const now = sample()
    for (const clock of ['wall', 'cpu'] as const) longest[clock] = Math.max(longest[clock], now[clock] - last[clock])
    last = now
  }, 2)
  const start = performance.now()
  const usage = process.cpuUsage()
  await store.consensus.set.compact()
  return [
    { name: 'time', value: (performance.now() - start) / 1000, unit: 's' },
    { name: 'CPU time', value: msOf(process.cpuUsage(usage)) / 1000, unit: 's' },
    { name: 'longest pause', value: longest.wall, unit: 'ms' },
    { name: 'longest pause in CPU time', value: longest.cpu, unit: 'ms' }
  ]
}

/** A peer that serves a copy of a datastore. */
interface Provider {
  location: string
  /** Its `consensus.crdt.history`. */
  history: string
  pins: number
}

/** Measures a new, compacting peer from the start of its process until it has the whole pinset. */
export async function measureJoin({ location, history, pins }: Provider, context: ScenarioContext): Promise<Figure[]> {
  await using cluster = new TestCluster({ intervals: 'default', env: { ...context.env, ...COMPACTING } })
  const provider = await cluster.make(context.bins, { env: { CLUSTER_CRDT_HISTORY: history } })
  const joiner = await cluster.make(context.bins)
  cpSync(location, storeOf(provider), { recursive: true })
  await cluster.join(provider)
  await settled(provider.daemon)
  const start = performance.now()
  const before = cpuSeconds(provider.daemon.pid)
  await cluster.join(joiner)
  await joiner.daemon.waitFor(/joined a history base|nothing is missing/, JOIN_TIMEOUT)
  await until(async () => (await syncState(joiner)) === 'complete')
  const figures = [
    { name: 'time', value: (performance.now() - start) / 1000, unit: 's' },
    { name: 'CPU time', value: cpuSeconds(joiner.daemon.pid), unit: 's' },
    { name: 'CPU time of the provider', value: cpuSeconds(provider.daemon.pid) - before, unit: 's' },
    { name: 'peak memory', value: peakMemory(joiner.daemon.pid), unit: 'MiB' }
  ]
  const { lines } = await readLines(joiner.restPort, '/allocations')
  if (lines !== pins) throw new Error(`the new peer has ${lines} of ${pins} pins`)
  // A peer that is killed leaves no profile.
  await Promise.all([provider.stop(), joiner.stop()])
  return figures
}

function msOf({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000
}
