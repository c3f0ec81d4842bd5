import { readLines } from '../lib/load.ts'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import { spreadPins } from '../lib/spread.ts'
import { median } from '../lib/statistics.ts'

/** Pins that go to every peer, and the status of all of them. */
export const cluster: Scenario = {
  name: 'cluster',
  async run(context) {
    const figures: Figure[] = []
    for (const size of context.scale === 'large' ? [1, 3, 9] : [3])
      figures.push(...(await withPeers(size, context, measure)))
    return figures
  }
}

async function measure({ first, peers, daemons, nodes }: MeasuredPeers, context: ScenarioContext): Promise<Figure[]> {
  const count = countOf(context)
  const lone = context.scale === 'small' ? 5 : 25
  await spreadPins(first, nodes, { label: 'warm-up', count: 50, clients: 4 })
  const before = cpuOf(daemons)
  const { perSecond, all, after } = await spreadPins(first, nodes, { label: 'all', count, clients: 32 })
  const cpu = cpuOf(daemons) - before
  const waits: number[] = []
  for (let i = 0; i < lone; i++) {
    waits.push((await spreadPins(first, nodes, { label: `lone-${i}`, count: 1, clients: 1 })).all)
  }
  const status = await readLines(first.restPort, '/pins')
  const of = `${peers.length} peers`
  return [
    { name: `pins/s into one of ${of}, 32 clients`, value: perSecond, unit: '1/s' },
    { name: `${count} pins on all of ${of}`, value: all / 1000, unit: 's' },
    { name: `${count} pins on all of ${of}, after the last answer`, value: after / 1000, unit: 's' },
    { name: `CPU of ${of} for a pin`, value: (cpu * 1000) / count, unit: 'ms' },
    { name: `a lone pin on all of ${of}`, value: median(waits), unit: 'ms' },
    { name: `GET /pins of ${of}`, value: status.lines / (status.last / 1000), unit: 'lines/s' }
  ]
}

function countOf({ scale }: ScenarioContext): number {
  return scale === 'small' ? 200 : 1000
}
