import { cidTexts } from '../lib/cids.ts'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'
import { spreadPins } from '../lib/spread.ts'

const PINS = 10

/** Rounds of all requests after which V8 has compiled most of their code. */
const WARM_ROUNDS = 3

/** Short requests that one peer can answer only with the others: what they cost all peers together. */
export const calls: Scenario = {
  name: 'calls',
  run: (context) => withPeers(3, context, measure)
}

async function measure({ first, peers, nodes }: MeasuredPeers, { scale }: ScenarioContext): Promise<Figure[]> {
  await spreadPins(first, nodes, { label: 'calls', count: PINS, clients: 1 })
  const cids = [...cidTexts('calls', PINS)]
  const requests = {
    'GET /pins/{cid}': (i: number) => `/pins/${cids[i % PINS] ?? ''}`,
    'GET /pins?cids= of three': () => `/pins?cids=${cids.slice(0, 3).join()}`,
    'GET /peers': () => '/peers',
    'GET /pins of ten': () => '/pins'
  }
  const count = scale === 'small' ? 20 : 200
  const send = async (path: (i: number) => string): Promise<void> => {
    // On a connection that is kept, as programs do.
    for (let i = 0; i < count; i++) await (await fetch(first.rest + path(i))).arrayBuffer()
  }
  for (const path of Object.values(requests)) await send(path)
  await Promise.all(peers.map(settled))
  const measureAll = async (suffix: string): Promise<Figure[]> => {
    const figures: Figure[] = []
    for (const [name, path] of Object.entries(requests)) {
      const before = cpuOf(peers)
      await send(path)
      const value = ((cpuOf(peers) - before) * 1000) / count
      figures.push({ name: `CPU of 3 peers for ${name}${suffix}`, value, unit: 'ms' })
    }
    return figures
  }
  const early = await measureAll('')
  for (let i = 0; i < WARM_ROUNDS; i++) await measureAll('')
  return [...early, ...(await measureAll(`, after ${(WARM_ROUNDS + 2) * count} of each`))]
}
