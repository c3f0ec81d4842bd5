import { cidTexts } from '../lib/cids.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import { readLines } from '../lib/load.ts'
import { memory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'

const SIZES = { small: [1000], full: [200_000], large: [800_000] }

/** Lists of a peer all of whose pins wait, since its IPFS node finds nobody who has them. */
export const queue: Scenario = importedPeer({ name: 'queue', sizes: SIZES, isHeld: false, measure })

async function measure({ peer, ipfs, count }: ImportedPeer): Promise<Figure[]> {
  ipfs.lack(cidTexts('state', count))
  await peer.start('rest')
  await settled(peer.daemon)
  const before = memory(peer.daemon.pid, 'RssAnon')
  let most = before
  const timer = setInterval(() => (most = Math.max(most, memory(peer.daemon.pid, 'RssAnon'))), 20)
  const { lines, first, last } = await readLines(peer.restPort, '/pins?filter=error,pin_error,queued,pinning')
  clearInterval(timer)
  return [
    { name: 'pins that wait', value: lines / count, unit: 'of all' },
    { name: 'first line of their list', value: first, unit: 'ms' },
    { name: 'the list', value: lines / (last / 1000), unit: 'lines/s' },
    { name: 'memory more for it', value: most - before, unit: 'MiB' }
  ]
}
