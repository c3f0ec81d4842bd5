import { setTimeout as sleep } from 'node:timers/promises'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import { spreadPins } from '../lib/spread.ts'
import { median } from '../lib/statistics.ts'

/** Three peers with the Raft consensus. The others were added to the first one, so that it leads. */
export const raft: Scenario = {
  name: 'raft',
  run: (context) => withPeers(3, context, measure, ['--consensus', 'raft'])
}

async function measure(
  { first: leader, daemons, nodes }: MeasuredPeers,
  { scale }: ScenarioContext
): Promise<Figure[]> {
  const count = scale === 'small' ? 200 : 10_000
  await spreadPins(leader, nodes, { label: 'warm-up', count: 50, clients: 4 })
  const before = cpuOf(daemons)
  const { perSecond, all } = await spreadPins(leader, nodes, { label: 'many', count, clients: 32 })
  const cpu = cpuOf(daemons) - before
  const waits: number[] = []
  for (let i = 0; i < (scale === 'small' ? 5 : 25); i++) {
    waits.push((await spreadPins(leader, nodes.slice(1, 2), { label: `lone-${i}`, count: 1, clients: 1 })).all)
  }
  return [
    { name: 'Raft pins/s, 32 clients', value: perSecond, unit: '1/s' },
    { name: `${count} Raft pins on all of 3 peers`, value: all / 1000, unit: 's' },
    { name: 'CPU of 3 Raft peers for a pin', value: (cpu * 1000) / count, unit: 'ms' },
    { name: 'a lone Raft pin on the second peer', value: median(waits), unit: 'ms' },
    ...(scale === 'large' ? [{ name: 'CPU of an idle Raft peer', value: await idleCpu(daemons), unit: '%' }] : [])
  ]
}

/** Mean of the peers, after a minute without changes. */
async function idleCpu(daemons: MeasuredPeers['daemons']): Promise<number> {
  const seconds = 60
  await sleep(seconds * 1000)
  const before = cpuOf(daemons)
  await sleep(seconds * 1000)
  return ((cpuOf(daemons) - before) / seconds / daemons.length) * 100
}
