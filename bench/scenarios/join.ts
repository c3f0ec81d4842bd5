import { createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { startMockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { cidTexts } from '../lib/cids.ts'
import { exportLines } from '../lib/export-lines.ts'
import { timeService } from '../lib/imported-peer.ts'
import { sendAll } from '../lib/load.ts'
import { cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { quantile } from '../lib/statistics.ts'

const SIZES = { small: [2000], full: [100_000], large: [100_000, 1_000_000] }

/** Milliseconds between two pins that are made on the joining peer. */
const PAUSE = 100

/** A peer that joins another one with a large pinset, until its IPFS node has all pins. */
export const joining: Scenario = {
  name: 'join',
  async run(context) {
    const figures: Figure[] = []
    for (const count of SIZES[context.scale]) figures.push(...(await measure(count, context)))
    return figures
  }
}

async function measure(count: number, { bins, env }: ScenarioContext): Promise<Figure[]> {
  using directory = temporaryDirectory()
  await using cluster = new TestCluster({ intervals: 'default', ...(env && { env }) })
  await using stack = new AsyncDisposableStack()
  const [held, empty] = await Promise.all([startMockIpfs(), startMockIpfs()])
  for (const node of [held, empty]) stack.defer(() => node.stop())
  const first = await cluster.make(bins, { ipfsPort: held.port })
  const file = join(directory.path, 'export.json')
  await pipeline(Readable.from(exportLines('join', count)), createWriteStream(file))
  await timeService(first, ['state', 'import', '-f', file])
  held.hold(cidTexts('join', count))
  await cluster.join(first)
  await settled(first.daemon)

  const before = cpuSeconds(first.daemon.pid)
  const joiner = await cluster.add(bins, { ipfsPort: empty.port })
  const waits: number[] = []
  while (empty.pinned < count + waits.length) {
    const paths = Array.from(cidTexts(`meanwhile ${waits.length}`, 1), (cid) => `/pins/${cid}`)
    waits.push(...(await sendAll(joiner.restPort, 'POST', paths, 1)).times)
    await sleep(PAUSE)
  }
  const perPin = (seconds: number): number => (seconds * 1e6) / count
  const figures = [
    { name: 'CPU of the joining peer', value: perPin(cpuSeconds(joiner.daemon.pid)), unit: 'µs a pin' },
    { name: 'CPU of the other peer', value: perPin(cpuSeconds(first.daemon.pid) - before), unit: 'µs a pin' },
    { name: 'peak memory of the joining peer', value: peakMemory(joiner.daemon.pid), unit: 'MiB' },
    { name: 'a pin made on it meanwhile, p90', value: quantile(waits, 0.9), unit: 'ms' }
  ]
  // A peer that is killed leaves no profile.
  await Promise.all([first, joiner].map((peer) => peer.stop()))
  return figures.map((figure) => withPrefix(`${count} pins: `, figure))
}
