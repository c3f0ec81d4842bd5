import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { spreadPins } from '../lib/spread.ts'

const SETUPS = [
  { name: 'one peer', size: 1, init: [] },
  { name: 'three CRDT peers', size: 3, init: [] },
  { name: 'three Raft peers', size: 3, init: ['--consensus', 'raft'] }
]

/** Pins of each phase. V8 has compiled the path of a pin after a few thousand. */
const SIZES = {
  small: { first: 100, warm: 100, serial: 20 },
  full: { first: 1000, warm: 4000, serial: 400 }
}

/** Pin rates of new and of warm processes, until the acknowledgment and until all IPFS nodes have the pins. */
export const pinRates: Scenario = {
  name: 'pin-rates',
  async run(context) {
    const figures: Figure[] = []
    for (const { name, size, init } of SETUPS)
      figures.push(...(await withPeers(size, context, (peers) => measure(name, peers, context), init)))
    return figures
  }
}

async function measure(setup: string, { first, nodes }: MeasuredPeers, { scale }: ScenarioContext): Promise<Figure[]> {
  const sizes = SIZES[scale === 'small' ? 'small' : 'full']
  const phase = async (label: string, count: number, clients: number): Promise<Figure[]> => {
    const { perSecond, all } = await spreadPins(first, nodes, { label, count, clients })
    return [
      { name: `${setup}, ${label}: acknowledged`, value: perSecond, unit: '1/s' },
      { name: `${setup}, ${label}: pinned`, value: (1000 * count) / all, unit: '1/s' }
    ]
  }
  await phase('start', 50, 4)
  const fresh = await phase('32 clients, new', sizes.first, 32)
  await phase('warm-up', sizes.warm, 32)
  return [
    ...fresh,
    ...(await phase('32 clients, warm', sizes.warm, 32)),
    ...(await phase('one client', sizes.serial, 1))
  ]
}
