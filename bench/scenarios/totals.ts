import { join } from 'node:path'
import { parseCid } from '@ipfs-cluster/api'
import type { PinTotals } from '@ipfs-cluster/api'
import { Records, RECORDS_DIRECTORY, SIZES } from '@ipfs-cluster/core/internal-do-not-import/consensus/records'
import { pinKey } from '@ipfs-cluster/core/internal-do-not-import/state/codec'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { runProgram } from '../../e2e/harness/process.ts'
import { cidTexts } from '../lib/cids.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'

const PINS = { small: [2000], full: [1_000_000], large: [3_000_000] }
const BATCH_SIZE = 5000
const BYTES = 1000
const COMMANDS = ['', '--size', '--total', '--by owner', '--by collection', '--largest --limit 10', '--enc csv']

/** Sums and sorts of a large pinset with `pin ls`, beside its plain listing. Each pin has a size. */
export const totals: Scenario = importedPeer({ name: 'totals', sizes: PINS, isHeld: true, measure })

async function measure({ peer, count }: ImportedPeer, { bins }: ScenarioContext): Promise<Figure[]> {
  if (bins !== OUR_BINS) return []
  await peer.start()
  await peer.stop()
  await recordSizes(join(peer.directory, 'peer', RECORDS_DIRECTORY), count)
  await peer.start()
  await settled(peer.daemon)
  const { total } = (await (await fetch(`${peer.rest}/allocations/totals`)).json()) as PinTotals
  if (total.bytes !== count * BYTES) throw new Error(`the total is ${total.bytes} bytes`)
  const figures: Figure[] = []
  for (const flags of COMMANDS) {
    const start = performance.now()
    const line = `"$0" --host ${peer.rest} pin ls ${flags} > /dev/null`
    const { code, stderr } = await runProgram('sh', ['-c', line, join(bins, 'ipfs-cluster-ctl')])
    if (code !== 0) throw new Error(stderr)
    figures.push({ name: `pin ls ${flags}`.trim(), value: (performance.now() - start) / 1000, unit: 's' })
  }
  return figures
}

/** Writes to the records of a stopped peer, because measuring so many pins takes hours. */
async function recordSizes(location: string, count: number): Promise<void> {
  const datastore = levelDatastore({ location })
  const records = new Records({ datastore, logger: nullLogger })
  await startAll([datastore, records])
  const keys = Array.from(cidTexts('state', count), (cid) => pinKey(parseCid(cid)))
  for (let i = 0; i < count; i += BATCH_SIZE)
    await records.change(keys.slice(i, i + BATCH_SIZE).map((key) => SIZES.put(key, { bytes: BYTES })))
  await stopAll([datastore, records])
}
