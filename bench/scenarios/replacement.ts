import { setTimeout as sleep } from 'node:timers/promises'
import { encodeCarHeader, encodeSectionHeader, rawBlock } from '../../packages/lib/dag/src/index.ts'
import { OUR_BINS } from '../../e2e/harness/peer.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { noise } from '../lib/noise.ts'
import { childrenOf, cpuSeconds, peakMemory } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { blockCount, ipfs, Stack } from '../lib/stack.ts'
import { formOf } from './content.ts'

const PINS = { small: 200, full: 20_000, large: 200_000 }
const PIN_SIZE = 1024
/** Pins of one import, and imports that run at once, so that their syncs overlap. */
const BATCH = 500
const CLIENTS = 8
const QUARTERS = 4

/** An empty peer replaces one of three, and fetches all pins. The time of each quarter shows if a cost grows. */
export const replacement: Scenario = {
  name: 'replacement',
  async run(context) {
    if (context.bins !== OUR_BINS) return []
    const count = context.pins ?? PINS[context.scale]
    await using stack = new Stack(context)
    const first = await stack.add()
    const second = await stack.add()
    const third = await stack.add()
    await stack.cluster.settled()
    await third.killWithNode()
    await fill([first, second], count)

    const quarters: Figure[] = []
    const all = await stack.measure(`refill ${count} pins`, async () => {
      const peer = await stack.add()
      for (let n = 1; n <= QUARTERS; n++) {
        const since = performance.now()
        while ((await blockCount(peer)) < (count * n) / QUARTERS) await sleep(500)
        quarters.push({ name: `quarter ${n}`, value: (performance.now() - since) / 1000, unit: 's' })
      }
      while ((await ipfs(peer, 'pin/ls?type=recursive&stream=true')).split('\n').length <= count) await sleep(500)
    })
    const { pid } = stack.cluster.at(3).daemon
    const costs = Object.entries({ peer: pid, node: childrenOf(pid)[0] }).flatMap(([name, id]) => [
      { name: `CPU of the new ${name}`, value: cpuSeconds(id), unit: 's' },
      { name: `peak memory of the new ${name}`, value: peakMemory(id), unit: 'MiB' }
    ])
    return [...all, ...quarters, ...costs]
  }
}

/** Pins the content in the IPFS nodes, and then in the cluster. */
async function fill(peers: readonly [Peer, Peer], count: number): Promise<void> {
  const starts = Array.from({ length: Math.ceil(count / BATCH) }, (_, i) => i * BATCH).values()
  const lines: string[] = []
  const client = async (): Promise<void> => {
    for (const start of starts) {
      const blocks = Array.from({ length: Math.min(BATCH, count - start) }, (_, i) =>
        rawBlock(noise(start + i, PIN_SIZE))
      )
      const sections = blocks.flatMap(({ cid, data }) => [encodeSectionHeader(cid.bytes, data.length), data])
      const car = Buffer.concat([encodeCarHeader(blocks.map(({ cid }) => cid)), ...sections])
      await Promise.all(peers.map((peer) => ipfs(peer, 'dag/import', formOf([['car', car]]))))
      lines.push(blocks.map(({ cid }) => `{"cid":"${cid.toString()}"}\n`).join(''))
    }
  }
  await Promise.all(Array.from({ length: CLIENTS }, client))
  for (const body of lines) await (await fetch(`${peers[0].rest}/pins/batch`, { method: 'POST', body })).text()
  for (const peer of peers) {
    while ((await (await fetch(`${peer.rest}/pins?local=true&filter=queued,pinning&limit=1`)).text()) !== '')
      await sleep(2000)
  }
}
