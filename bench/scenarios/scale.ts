import { createHash } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { CID } from 'multiformats/cid'
import { create } from 'multiformats/hashes/digest'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { Peer } from '../../e2e/harness/peer.ts'
import { cidTexts } from '../lib/cids.ts'
import { sizeOf } from '../lib/disk.ts'
import { exportLine } from '../lib/export-lines.ts'
import { timeService } from '../lib/imported-peer.ts'
import { readLines, sendAll } from '../lib/load.ts'
import { peakMemory } from '../lib/process-cost.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

/** Pins of the baseline, and of the peer that is compared with it. */
const SIZES = { small: [300, 12_000], full: [10_000, 1_000_000], large: [10_000, 10_000_000] } as const
const OTHER_PEER = '12D3KooWG3ySxUXCtRdZEN8H7uEmHXydFJMhZJHnf1neJr5Fm5Rg'
const LISTS = 4

/** A peer that is allocated a third of a large pinset. */
export const largePinset: Scenario = {
  name: 'scale',
  async run(context) {
    const [few, many] = SIZES[context.scale]
    const baseline = await measure(few, context)
    const { figures, pinTime } = await measure(many, context)
    figures.push({ name: `single pin, relative to ${few} pins`, value: pinTime / baseline.pinTime, unit: 'times' })
    return figures.map((figure) => withPrefix(`${many} pins: `, figure))
  }
}

async function measure(
  count: number,
  { bins, env, scale }: ScenarioContext
): Promise<{ figures: Figure[]; pinTime: number }> {
  using directory = temporaryDirectory()
  await using cleanup = new AsyncDisposableStack()
  const ipfs = cleanup.adopt(await startMockIpfs(), (node) => node.stop())
  const peer = await Peer.init({ directory: directory.path, bins, ipfsPort: ipfs.port, ...(env && { env }) })
  cleanup.defer(() => peer.dispose())
  const file = join(directory.path, 'export.json')
  await pipeline(pinset(count, peer.id, ipfs), createWriteStream(file))
  const imported = await timeService(peer, ['state', 'import', '-f', file])
  await rm(file)
  const firstStart = await timeStart(peer)
  await settled(peer.daemon)
  const firstPeak = peakMemory(peer.daemon.pid)
  await peer.stop()
  const restart = await timeStart(peer)
  // The periodic comparison first runs at the start, so it overlaps with these lists.
  const lists = await Promise.all(Array.from({ length: LISTS }, () => readLines(peer.restPort, '/pins')))
  for (const { lines } of lists) if (lines !== count) throw new Error(`${lines} of ${count} pins were listed`)
  const pinned = await readLines(peer.restPort, '/pins?filter=pinned')
  if (pinned.lines !== Math.ceil(count / 3)) throw new Error(`${pinned.lines} of ${count} pins are pinned`)
  await settled(peer.daemon)
  const paths = Array.from(cidTexts('single', scale === 'small' ? 50 : 1000), (cid) => `/pins/${cid}`)
  const pinTime = median((await sendAll(peer.restPort, 'POST', paths, 1)).times)
  const peak = Math.max(firstPeak, peakMemory(peer.daemon.pid))
  await peer.stop()
  const figures = [
    { name: 'import', value: imported, unit: 's' },
    { name: 'first start to first answer', value: firstStart, unit: 's' },
    { name: 'restart to first answer', value: restart, unit: 's' },
    { name: `${LISTS} status lists at once`, value: Math.max(...lists.map(({ last }) => last)) / 1000, unit: 's' },
    { name: 'peak memory', value: peak, unit: 'MiB' },
    { name: 'disk', value: sizeOf(directory.path) / 2 ** 20, unit: 'MiB' },
    { name: 'single pin', value: pinTime, unit: 'ms' }
  ]
  return { figures, pinTime }
}

/** Seconds until the API returns a pin. */
async function timeStart(peer: Peer): Promise<number> {
  const start = performance.now()
  await peer.start('rest')
  await readLines(peer.restPort, `/allocations/${cidAt(0, 1)}`)
  return (performance.now() - start) / 1000
}

/** Lines of an export. Every third pin is allocated to the peer, and added to its IPFS node. */
function* pinset(count: number, peerId: string, ipfs: MockIpfs): Generator<string> {
  for (let i = 0; i < count; i++) {
    const cid = cidAt(i, count)
    if (i % 3 === 0) ipfs.hold([cid])
    yield exportLine(cid, i, [i % 3 === 0 ? peerId : OTHER_PEER])
  }
}

/** Evenly spread CIDs in the order of their keys, as in an export, without sorting them in memory. */
function cidAt(i: number, count: number): string {
  const text = CID.createV1(0x55, create(0x12, createHash('sha256').update(String(i)).digest())).toString()
  const rank = Math.floor((i / count) * 32 ** 6)
    .toString(32)
    .padStart(6, '0')
  const digits = rank.replaceAll(/./g, (digit) => '234567abcdefghijklmnopqrstuvwxyz'.charAt(Number.parseInt(digit, 32)))
  // The copy is a flat string; see `cidTexts`.
  return Buffer.from(`bafkreia${digits}${text.slice(14)}`).toString()
}
