import { join } from 'node:path'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import { Peer } from '../../e2e/harness/peer.ts'
import { Program } from '../../e2e/harness/process.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import { readLines } from '../lib/load.ts'
import { peakMemory } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'

const SIZES = { small: [2000], full: [1_000_000], large: [1_000_000] }

const scenario = importedPeer({ name: 'backup', sizes: SIZES, isHeld: true, measure })

/** Backs up a large pinset, and restores it into an empty running peer. The Go release has no backups. */
export const backup: Scenario = {
  ...scenario,
  run: async (context) => (context.hasBatches ? scenario.run(context) : [])
}

async function measure(
  { peer, ipfs, directory, count, seconds }: ImportedPeer,
  { bins, env }: ScenarioContext
): Promise<Figure[]> {
  const file = join(directory, 'backup.ndjson')
  await peer.start()
  await settled(peer.daemon)
  const created = await measureCtl(peer, 'create', file)
  await peer.stop()

  using other = temporaryDirectory()
  const empty = await Peer.init({ directory: other.path, bins, ipfsPort: ipfs.port, ...(env && { env }) })
  try {
    await empty.start()
    const restored = await measureCtl(empty, 'restore', file)
    const { lines } = await readLines(empty.restPort, '/allocations')
    if (lines !== count) throw new Error(`${lines} pins were restored`)
    return [{ name: 'state import', value: seconds, unit: 's' }, ...created, ...restored]
  } finally {
    if (empty.running) await empty.stop()
  }
}

async function measureCtl({ bins, restPort }: Peer, command: string, file: string): Promise<Figure[]> {
  const start = performance.now()
  const host = `/ip4/127.0.0.1/tcp/${restPort}`
  const ctl = new Program(join(bins, 'ipfs-cluster-ctl'), ['--host', host, 'backup', command, file])
  // The peak can only be read while the process runs.
  let peak = 0
  const timer = setInterval(() => (peak = Math.max(peak, peakMemory(ctl.pid))), 20)
  const code = await ctl.exited.finally(() => clearInterval(timer))
  if (code !== 0) throw new Error(`backup ${command} failed:\n${ctl.stdout}${ctl.stderr}`)
  return [
    { name: `backup ${command}`, value: (performance.now() - start) / 1000, unit: 's' },
    { name: `backup ${command}: peak memory of ctl`, value: peak, unit: 'MiB' }
  ]
}
