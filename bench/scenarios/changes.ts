import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { temporaryDirectory } from '../../e2e/harness/directory.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { cidTexts } from '../lib/cids.ts'
import { readLines } from '../lib/load.ts'
import { cpuOf } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { withPeers } from '../lib/several-peers.ts'
import type { MeasuredPeers } from '../lib/several-peers.ts'

/** Milliseconds after which changes that have not arrived are given up. */
const TIMEOUT = 300_000

/** Many pins changed and removed by one command each, until all of three peers have heard of it. */
export const changes: Scenario = {
  name: 'changes',
  run: async (context) => (context.hasBatches ? withPeers(3, context, measure) : [])
}

async function measure(
  { first, peers, daemons, nodes }: MeasuredPeers,
  { bins, scale }: ScenarioContext
): Promise<Figure[]> {
  const count = scale === 'small' ? 500 : 10_000
  using directory = temporaryDirectory()
  const file = join(directory.path, 'cids')
  writeFileSync(file, [...cidTexts('changes', count), ''].join('\n'))
  const pinsOf = async (peer: Peer, query: string): Promise<number> =>
    (await readLines(peer.restPort, `/allocations?${query}`)).lines
  /** @returns the seconds that the command took, and those until `isDone` */
  const time = async (words: readonly string[], isDone: () => Promise<boolean>): Promise<[number, number]> => {
    const start = performance.now()
    const { code, stderr } = await first.ctlOf(bins, 'pin', ...words, '--file', file)
    if (code !== 0) throw new Error(`pin ${words.join(' ')} failed: ${stderr}`)
    const answered = performance.now()
    while (!(await isDone())) {
      if (performance.now() - start > TIMEOUT) throw new Error(`pin ${words.join(' ')} did not reach all peers`)
      await sleep(20)
    }
    return [(answered - start) / 1000, (performance.now() - start) / 1000]
  }
  const all = async (query: string, wanted: number): Promise<boolean> =>
    (await Promise.all(peers.map((peer) => pinsOf(peer, query)))).every((found) => found === wanted)
  const added = await time(['add', '--name', 'old'], async () => nodes.every(({ pinned }) => pinned === count))
  const changed = await time(['set', '--name', 'new'], () => all('name=new', count))
  // The peers look whether their IPFS nodes still hold what was changed.
  for (const { restPort } of peers) {
    while ((await readLines(restPort, '/pins?local=true&filter=queued,pinning')).lines > 0) await sleep(20)
  }
  const before = cpuOf(daemons)
  const removed = await time(['rm'], () => all('limit=1', 0))
  const unpinned = performance.now()
  const spent = cpuOf(daemons) - before
  while (nodes.some(({ pinned }) => pinned > 0)) await sleep(20)
  const of = `${count} pins`
  return [
    { name: `${of} added by one command, on all 3 IPFS nodes`, value: added[1], unit: 's' },
    { name: `${of} renamed by one command`, value: changed[0], unit: 's' },
    { name: `${of} renamed by one command, on all 3 peers`, value: changed[1], unit: 's' },
    { name: `${of} removed by one command`, value: removed[0], unit: 's' },
    { name: `${of} removed by one command, from the pinset of all 3 peers`, value: removed[1], unit: 's' },
    { name: 'CPU of 3 peers for a pin removed', value: (spent * 1000) / count, unit: 'ms' },
    { name: `${of} gone from all 3 IPFS nodes after that`, value: (performance.now() - unpinned) / 1000, unit: 's' }
  ]
}
