import { cidTexts } from '../lib/cids.ts'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import { spreadPins } from '../lib/spread.ts'

const CIDS = [...cidTexts('calls', 10)]

/** Rounds of all requests after which V8 has compiled most of their code. */
const WARM_ROUNDS = 3

/** Paths by the name of their figure. */
type Requests = Readonly<Record<string, (i: number) => string>>

const REQUESTS: Requests = {
  'GET /pins/{cid}': (i) => `/pins/${CIDS[i % CIDS.length] ?? ''}`,
  'GET /pins?cids= of three': () => `/pins?cids=${CIDS.slice(0, 3).join()}`,
  'GET /peers': () => '/peers',
  'GET /pins of ten': () => '/pins'
}

/** Short requests that one peer can answer only with the others: what they cost all peers together. */
export const calls: Scenario = {
  name: 'calls',
  run: async (context) => withPeers(3, context, measurePeers)
}

async function measurePeers({ first, daemons, nodes }: MeasuredPeers, context: ScenarioContext): Promise<Figure[]> {
  await spreadPins(first, nodes, { label: 'calls', count: CIDS.length, clients: 1 })
  return measure(first.rest, daemons, context)
}

async function measure(
  origin: string,
  daemons: readonly { pid: number }[],
  { scale }: ScenarioContext
): Promise<Figure[]> {
  const count = scale === 'small' ? 20 : 200
  const measureAll = async (suffix: string): Promise<Figure[]> => {
    const figures: Figure[] = []
    for (const [name, path] of Object.entries(REQUESTS)) {
      const before = cpuOf(daemons)
      // On a connection that is kept, as programs do.
      for (let i = 0; i < count; i++) await (await fetch(origin + path(i))).arrayBuffer()
      figures.push({
        name: `CPU of 3 peers for ${name}${suffix}`,
        value: ((cpuOf(daemons) - before) * 1000) / count,
        unit: 'ms'
      })
    }
    return figures
  }
  await measureAll('')
  await Promise.all(daemons.map(settled))
  const early = await measureAll('')
  for (let i = 0; i < WARM_ROUNDS; i++) await measureAll('')
  return [...early, ...(await measureAll(`, after ${(WARM_ROUNDS + 2) * count} of each`))]
}
