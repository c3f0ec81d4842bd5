import { join } from 'node:path'
import { temporaryFolder } from '../../e2e/harness/folder.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import { cidTexts } from '../lib/cids.ts'
import { Floors } from '../lib/floor.ts'
import { sendAll } from '../lib/load.ts'
import { cpuSeconds } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'

const PARTS = { 'HTTP alone': [], 'HTTP, disk': ['sync'], 'HTTP, IPFS': ['ipfs'], 'HTTP, disk, IPFS': ['sync', 'ipfs'] }

/**
 * Processor time of a program that does only parts of what a peer does for a pin: the floor of the scenario `pins`, and
 * the price of each part for a client that is alone, when the program sleeps before each step.
 */
export const pinParts: Scenario = {
  name: 'pin-parts',
  async run({ bins, scale }) {
    if (bins !== OUR_BINS) return []
    const figures: Figure[] = []
    for (const [name, parts] of Object.entries(PARTS)) {
      figures.push(...(await measure(name, parts, scale === 'small' ? 1000 : 10_000)))
    }
    return figures
  }
}

async function measure(name: string, parts: readonly string[], count: number): Promise<Figure[]> {
  using folder = temporaryFolder()
  await using floors = new Floors()
  const { pid, port } = await floors.start('pin-parts', [join(folder.path, 'records'), ...parts])
  const costOf = async (label: string, requests: number, clients: number): Promise<number> => {
    const before = cpuSeconds(pid)
    const paths = Array.from(cidTexts(label, requests), (cid) => `/pins/${cid}`)
    await sendAll(port, 'POST', paths, clients)
    return ((cpuSeconds(pid) - before) * 1000) / requests
  }
  await costOf('warm-up', 2000, 32)
  const [many, lone] = [await costOf('many', count, 32), await costOf('lone', Math.ceil(count / 10), 1)]
  return [
    { name: `${name}: CPU for a request, 32 clients`, value: many, unit: 'ms' },
    { name: `${name}: CPU for a request, 1 client`, value: lone, unit: 'ms' }
  ]
}
