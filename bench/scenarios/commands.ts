import { setTimeout as sleep } from 'node:timers/promises'
import { ctl } from '../../e2e/harness/peer.ts'
import { noise } from '../lib/noise.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { ipfs, Stack } from '../lib/stack.ts'
import { median } from '../lib/statistics.ts'
import { formOf } from './content.ts'

const SIZES = { small: { runs: 2, idle: 1000 }, full: { runs: 15, idle: 30_000 } }

/** What an operator sees first, with real IPFS nodes: the time of `pin add` on three peers, and the memory of one host. */
export const commands: Scenario = {
  name: 'commands',
  async run(context) {
    if (!Stack.supports(context)) return []
    const { runs, idle } = SIZES[context.scale === 'small' ? 'small' : 'full']
    return [...(await idleHost(context, idle)), ...(await pinCommands(context, runs))]
  }
}

/** Several hosts on one machine would share the pages of their programs. */
async function idleHost(context: ScenarioContext, idle: number): Promise<Figure[]> {
  await using stack = new Stack(context)
  await stack.add()
  await sleep(idle)
  return [{ name: 'memory of one idle host', value: stack.memory(), unit: 'MiB' }]
}

async function pinCommands(context: ScenarioContext, runs: number): Promise<Figure[]> {
  await using stack = new Stack(context)
  for (let i = 0; i < 3; i++) await stack.add()
  await stack.cluster.settled()
  const peer = stack.cluster.at(0)
  const figures: Figure[] = []
  let seed = 0
  for (const flag of ['', ' --wait', ' --no-status']) {
    const name = `pin add --rmin 2 --rmax 3${flag}`
    const times: number[] = []
    while (times.length < runs) {
      const added = await ipfs(peer, 'add?pin=false', formOf([['file', noise(seed++, 8192)]]))
      const start = performance.now()
      await ctl(peer, `${name} ${(JSON.parse(added) as { Hash: string }).Hash}`)
      times.push(performance.now() - start)
    }
    figures.push({ name, value: median(times), unit: 'ms' })
  }
  return figures
}
