import { setTimeout as sleep } from 'node:timers/promises'
import { TestCluster } from '../../e2e/harness/cluster.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { median } from '../lib/statistics.ts'

/** Milliseconds between two polls, and until a change counts as lost. */
const POLL_INTERVAL = 10
const TIMEOUT = 120_000

/** Time until a token and its revocation reach another peer. The Go release has no tokens. */
export const tokens: Scenario = {
  name: 'tokens',
  run: async (context) =>
    context.hasBatches ? [...(await measure('crdt', context)), ...(await measure('raft', context))] : []
}

async function measure(consensus: string, { bins, scale, env = {} }: ScenarioContext): Promise<Figure[]> {
  await using cluster = new TestCluster({ env })
  for (let n = 0; n < 3; n++) await cluster.add(bins, { init: ['--consensus', consensus] })
  const [first, third] = [cluster.at(0), cluster.at(2)]
  await send(first, 'POST', '/users', { name: 'alice' })
  await timeUntil(async () => (await send(third, 'GET', '/users')).includes('alice'))
  const times = { token: [] as number[], revocation: [] as number[] }
  for (let n = 0; n < (scale === 'small' ? 3 : 21); n++) {
    const created = await send(first, 'POST', '/tokens', { user: 'alice' })
    const { id, token } = JSON.parse(created) as { id: string; token: string }
    const logIn = async (): Promise<string> =>
      (await fetch(`${third.rest}/whoami`, { headers: { authorization: `Bearer ${token}` } })).text()
    // Polling with an unknown token would be throttled as guessing.
    const isAccepted = async (): Promise<boolean> =>
      (await send(third, 'GET', '/tokens')).includes(id) && (await logIn()).includes(id)
    times.token.push(await timeUntil(isAccepted))
    await send(first, 'DELETE', `/tokens/${id}`)
    times.revocation.push(await timeUntil(async () => (await logIn()).includes('was revoked')))
  }
  return Object.entries(times).flatMap(([change, values]) => [
    { name: `${consensus}: ${change} on another peer, median`, value: median(values), unit: 'ms' },
    { name: `${consensus}: ${change} on another peer, maximum`, value: Math.max(...values), unit: 'ms' }
  ])
}

async function send({ rest }: Peer, method: string, path: string, body?: object): Promise<string> {
  const response = await fetch(rest + path, { method, body: JSON.stringify(body) })
  if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`)
  return response.text()
}

async function timeUntil(condition: () => Promise<boolean>): Promise<number> {
  const start = performance.now()
  while (!(await condition())) {
    if (performance.now() - start > TIMEOUT) throw new Error('a change did not reach the third peer')
    await sleep(POLL_INTERVAL)
  }
  return performance.now() - start
}
