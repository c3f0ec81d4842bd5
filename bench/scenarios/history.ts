import { cpSync, createWriteStream } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { rawCid } from '../../e2e/harness/cids.ts'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { appendCycles, compactStore, LONG_HISTORY, openStore, storeOf } from '../../e2e/harness/history.ts'
import { cidTexts } from '../lib/cids.ts'
import { exportLines } from '../lib/export-lines.ts'
import { buildOnce, measureJoin, measurePass } from '../lib/history.ts'
import { sendAll } from '../lib/load.ts'
import { cpuOfRuns, cpuSeconds } from '../lib/process-cost.ts'
import { withPrefix } from '../lib/scenario.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'

/** Cycles of `history`, and pins of `history-pins`. */
const SIZES = { small: 10_000, full: 100_000, large: 1_000_000 }
const LIVE_PINS = 1000

/** Concurrent changes that fill several blocks of 1 MiB. */
const BURST = 30_000

/** A small pinset with a long history: its size on disk, and the time that a new peer needs. */
export const history: Scenario = scenario('history', async (directory, context) => {
  const cycles = SIZES[context.scale]
  const at = (name: string): string => join(directory, `${cycles}-cycles-${name}`)
  const generated = at('generated')
  const folded = at('folded')
  const pruned = at('pruned')
  const pins = LIVE_PINS
  return {
    [`${cycles} cycles`]: await buildOnce(generated, () => generate(generated, cycles)),
    fold: await buildOnce(folded, () => measurePass(folded, Infinity), generated),
    prune: await buildOnce(pruned, () => measurePass(pruned, LONG_HISTORY), folded),
    'join a pruned peer': await measureJoin({ location: pruned, history: '24h', pins }, context),
    'join an archive': await measureJoin({ location: folded, history: 'all', pins }, context)
  }
})

/** A new peer joins the base of a large pinset, compared with an import of that pinset. */
export const historyPins: Scenario = scenario('history-pins', async (directory, context) => {
  const pins = SIZES[context.scale]
  const imported = join(directory, `${pins}-pins-imported`)
  const pruned = join(directory, `${pins}-pins-pruned`)
  return {
    [`import ${pins} pins`]: await buildOnce(imported, () => importPins(imported, pins, context)),
    'fold and prune': await buildOnce(pruned, () => measurePass(pruned, LONG_HISTORY), imported),
    join: await measureJoin({ location: pruned, history: '24h', pins }, context)
  }
})

/** The effect of compaction on clients. */
export const historyLoad: Scenario = scenario('history-load', async (_, context) => ({
  'blocks of 1 MiB': await foldLargeBlocks(),
  'history all': await pinRate('all', context),
  'history 24h': await pinRate('24h', context),
  'history 2s': await pinRate('2s', context)
}))

function scenario(
  name: string,
  measure: (directory: string, context: ScenarioContext) => Promise<Record<string, Figure[]>>
): Scenario {
  return {
    name,
    async run(context) {
      // The Go release has no compaction.
      if (!context.hasBatches) return []
      using directory = temporaryDirectory()
      const groups = Object.entries(await measure(context.keep ?? directory.path, context))
      return groups.flatMap(([group, figures]) => figures.map((figure) => withPrefix(`${group}: `, figure)))
    }
  }
}

async function generate(location: string, cycles: number): Promise<Figure[]> {
  {
    await using store = await openStore(location)
    for (let i = 0; i < LIVE_PINS; i++) await store.consensus.logPin(pinOf(rawCid(`live ${i}`)), { sync: false })
  }
  await appendCycles(location, cycles)
  return []
}

/** The pins are allocated to the importing peer, so that a joining peer, like an import, fetches no content. */
async function importPins(location: string, count: number, { bins }: ScenarioContext): Promise<Figure[]> {
  await using cluster = new TestCluster()
  const peer = await cluster.make(bins)
  const file = join(peer.directory, 'export.json')
  await pipeline(exportLines('history', count, [peer.id]), createWriteStream(file))
  const service = [join(bins, 'ipfs-cluster-service'), '--config', join(peer.directory, 'peer')]
  const start = performance.now()
  const cpu = await cpuOfRuns([...service, 'state', 'import', '-f', file], 1)
  const seconds = (performance.now() - start) / 1000
  cpSync(storeOf(peer), location, { recursive: true })
  return [
    { name: 'time', value: seconds, unit: 's' },
    { name: 'CPU time', value: cpu, unit: 's' }
  ]
}

async function foldLargeBlocks(): Promise<Figure[]> {
  using directory = temporaryDirectory()
  await writeBursts(directory.path)
  return await measurePass(directory.path, LONG_HISTORY)
}

async function writeBursts(location: string): Promise<void> {
  await using store = await openStore(location)
  const pins = Array.from({ length: BURST }, (_, i) => pinOf(rawCid(`burst ${i}`)))
  await Promise.all(pins.map((pin) => store.consensus.logPin(pin)))
  await Promise.all(pins.slice(BURST / 2).map((pin) => store.consensus.logUnpin(pin)))
}

/** A compacting peer starts on a pruned datastore, where looking up a block costs more. */
async function pinRate(duration: string, { bins, env, scale }: ScenarioContext): Promise<Figure[]> {
  await using cluster = new TestCluster({ intervals: 'default', env: { ...env, CLUSTER_CRDT_HISTORY: duration } })
  const peer = await cluster.make(bins)
  await appendCycles(storeOf(peer), 1000)
  if (duration !== 'all') await compactStore(storeOf(peer))
  await peer.start()
  const count = scale === 'small' ? 500 : 40_000
  const paths = Array.from(cidTexts('rate', count), (cid) => `/pins/${cid}`)
  const before = cpuSeconds(peer.daemon.pid)
  const { perSecond } = await sendAll(peer.restPort, 'POST', paths, 32)
  const cpu = cpuSeconds(peer.daemon.pid) - before
  await peer.stop()
  return [
    { name: 'pins/s, 32 clients', value: perSecond, unit: '1/s' },
    { name: 'CPU time per pin', value: (cpu * 1000) / count, unit: 'ms' }
  ]
}
