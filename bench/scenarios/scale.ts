import { hash } from 'node:crypto'
import { createWriteStream, existsSync } from 'node:fs'
import { cp, rm } from 'node:fs/promises'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { base32 } from 'multiformats/bases/base32'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { Peer } from '../../e2e/harness/peer.ts'
import { Program } from '../../e2e/harness/process.ts'
import { cidTexts } from '../lib/cids.ts'
import { sizeOf } from '../lib/disk.ts'
import { exportLine } from '../lib/export-lines.ts'
import { readLines, sendAll } from '../lib/load.ts'
import { cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

/** Pins of the baseline, and of the peer that is compared with it. */
const SIZES = { small: [300, 12_000], full: [10_000, 1_000_000], large: [10_000, 10_000_000] } as const
const OTHER_PEER = '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg'
/** Version 1, `raw`, and a SHA-256 digest of 32 bytes. */
const RAW_CID_PREFIX = '01551220'
const LISTS = 4
const TURNS = 10
/** One in so many pins is allocated to the peer. */
const SHARE = 3
/** Milliseconds. */
const COMPACTION_TIMEOUT = 3_600_000
const COPY = { recursive: true, preserveTimestamps: true }

type Report = (name: string, value: number, unit: string) => void

/** A peer that is allocated a third of a large pinset. */
export const largePinset: Scenario = {
  name: 'scale',
  async run(context) {
    const [few, usual] = SIZES[context.scale]
    const many = context.pins ?? usual
    const figures: Figure[] = []
    const report: Report = (name, value, unit) => {
      figures.push({ name, value, unit })
      // A large run takes many minutes.
      process.stderr.write(`  ${many} pins: ${name}: ${value.toFixed(2)} ${unit} (load ${loadavg()[0]?.toFixed(1)})\n`)
    }
    await using cleanup = new AsyncDisposableStack()
    const baseline = await preparePeer(few, context, cleanup, () => {})
    const peer = await preparePeer(many, context, cleanup, report)

    report('first start to first answer', await timeStart(peer), 's')
    await settled(peer.daemon)
    report('first scan and comparison, CPU time', cpuSeconds(peer.daemon.pid), 's')
    report('first scan and comparison, peak memory', peakMemory(peer.daemon.pid), 'MiB')
    await peer.stop()

    report('restart to first answer', await timeStart(peer), 's')
    await listPins(peer, many, report)
    await baseline.start('rest')
    await listPins(baseline, few, () => {})
    await Promise.all([settled(peer.daemon), settled(baseline.daemon)])
    const [pinTime = 0, baselineTime = 0] = await timePins([peer, baseline], context.scale === 'small' ? 5 : 100)
    report('single pin', pinTime, 'ms')
    report(`single pin, relative to ${few} pins`, pinTime / baselineTime, 'times')
    report('peak memory after the restart', peakMemory(peer.daemon.pid), 'MiB')
    await Promise.all([peer.stop(), baseline.stop()])
    report('disk', sizeOf(peer.directory) / 2 ** 20, 'MiB')
    if (context.hasBatches) await compactHistory(peer, report)
    return figures.map((figure) => withPrefix(`${many} pins: `, figure))
  }
}

/** Creates a stopped peer with imported pins. Its IPFS node holds its share of them. */
async function preparePeer(
  count: number,
  { bins, env, keep }: ScenarioContext,
  cleanup: AsyncDisposableStack,
  report: Report
): Promise<Peer> {
  const directory = cleanup.use(temporaryDirectory())
  const ipfs = cleanup.adopt(await startMockIpfs(), (node) => node.stop())
  const peer = await Peer.init({ directory: directory.path, bins, ipfsPort: ipfs.port, ...(env && { env }) })
  cleanup.defer(() => peer.dispose())
  const kept = keep === undefined ? undefined : join(keep, String(count))
  if (kept !== undefined && existsSync(kept)) await cp(kept, directory.path, COPY)
  else {
    await importPins(peer, count, report)
    if (kept !== undefined) await cp(directory.path, kept, COPY)
  }
  for (let i = 0; i < count; i += SHARE) ipfs.hold([cidAt(i, count)])
  return peer
}

/** Median milliseconds of a pin on each peer. The peers take turns, so that the load of the machine affects all alike. */
async function timePins(peers: readonly Peer[], pinsPerTurn: number): Promise<number[]> {
  const times = new Map(peers.map((peer): [Peer, number[]] => [peer, []]))
  for (let turn = 0; turn < TURNS; turn++) {
    const paths = Array.from(cidTexts(`single ${turn}`, pinsPerTurn), (cid) => `/pins/${cid}`)
    for (const [peer, all] of times) all.push(...(await sendAll(peer.restPort, 'POST', paths, 1)).times)
  }
  return Array.from(times.values(), median)
}

async function importPins(peer: Peer, count: number, report: Report): Promise<void> {
  const file = join(peer.directory, 'export.json')
  await pipeline(pinset(count, peer.id), createWriteStream(file, { highWaterMark: 2 ** 20 }))
  const start = performance.now()
  const program = new Program(join(peer.bins, 'ipfs-cluster-service'), ['state', 'import', '-f', file], {
    env: peer.env
  })
  let cpu = 0
  let peak = 0
  while (program.running) {
    cpu = Math.max(cpu, cpuSeconds(program.pid))
    peak = Math.max(peak, peakMemory(program.pid))
    await sleep(100)
  }
  if ((await program.exited) !== 0) throw new Error(`state import failed:\n${program.stderr}`)
  report('import', (performance.now() - start) / 1000, 's')
  report('import, CPU time', cpu, 's')
  report('import, peak memory', peak, 'MiB')
  await rm(file)
}

async function listPins(peer: Peer, count: number, report: Report): Promise<void> {
  const list = async (name: string, paths: readonly string[], expected: number): Promise<void> => {
    const cpu = cpuSeconds(peer.daemon.pid)
    const lists = await Promise.all(paths.map((path) => readLines(peer.restPort, path)))
    for (const { lines } of lists) if (lines !== expected) throw new Error(`${name}: ${lines} of ${expected} lines`)
    report(name, Math.max(...lists.map(({ last }) => last)) / 1000, 's')
    report(`${name}, CPU time`, cpuSeconds(peer.daemon.pid) - cpu, 's')
  }
  // The periodic comparison first runs at the start, so it overlaps with these lists.
  await list(
    `${LISTS} status lists at once`,
    Array.from({ length: LISTS }, () => '/pins'),
    count
  )
  await list('status list of the pinned third', ['/pins?filter=pinned'], Math.ceil(count / SHARE))
}

/** Every peer folds its history, by default an hour after an import. This one starts at once, beside the first scan. */
async function compactHistory(peer: Peer, report: Report): Promise<void> {
  peer.env['CLUSTER_CRDT_HISTORY'] = '2s'
  const start = performance.now()
  await peer.start('rest')
  await peer.daemon.waitFor(/compacted the history/, COMPACTION_TIMEOUT)
  report('history compaction', (performance.now() - start) / 1000, 's')
  report('history compaction, peak memory', peakMemory(peer.daemon.pid), 'MiB')
  await peer.stop()
  report('restart after the compaction', await timeStart(peer), 's')
  await peer.stop()
}

/** Seconds until the API returns a pin. */
async function timeStart(peer: Peer): Promise<number> {
  const start = performance.now()
  await peer.start('rest')
  await readLines(peer.restPort, `/allocations/${cidAt(0, 1)}`)
  return (performance.now() - start) / 1000
}

/** Lines of an export. */
function* pinset(count: number, peerId: string): Generator<string> {
  for (let i = 0; i < count; i++) yield exportLine(cidAt(i, count), i, [i % SHARE === 0 ? peerId : OTHER_PEER])
}

/** Evenly spread CIDs in the order of their keys, as in an export, without sorting them in memory. */
function cidAt(i: number, count: number): string {
  const text = base32.encode(Buffer.from(RAW_CID_PREFIX + hash('sha256', String(i)), 'hex'))
  const rank = Math.floor((i / count) * 32 ** 6)
    .toString(32)
    .padStart(6, '0')
  const digits = rank.replaceAll(/./g, (digit) => '234567abcdefghijklmnopqrstuvwxyz'.charAt(Number.parseInt(digit, 32)))
  // The copy is a flat string; see `cidTexts`.
  return Buffer.from(`bafkreia${digits}${text.slice(14)}`).toString()
}
