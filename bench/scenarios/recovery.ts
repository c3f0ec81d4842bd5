import { setTimeout as sleep } from 'node:timers/promises'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import { cidTexts } from '../lib/cids.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { readLines } from '../lib/load.ts'
import { cpuSeconds } from '../lib/process-cost.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'

const SIZES = { small: [1000], full: [20_000], large: [20_000, 200_000] }

/** After so long a peer that has not pinned what it lacks will not. */
const TIMEOUT = 900_000

/** One of this many pins has no provider, in the second part. */
const LACKING_SHARE = 100

/** A peer whose IPFS node holds nothing of the pinset, and which is asked for lists while it pins all of it. */
const lists = importedPeer({ name: 'recovery', sizes: SIZES, isHeld: false, measure: measureLists })

/** Only the first list of a large pinset, without the minutes that it takes to pin all of it. */
const firstList = importedPeer({
  name: 'recovery',
  sizes: { small: [1000], full: [200_000], large: [200_000] },
  isHeld: false,
  measure: measureFirstList
})

/** The same peer without lists, while nobody provides some of the pins. */
const stalls = importedPeer({ name: 'recovery', sizes: SIZES, isHeld: false, measure: measureStalls })

export const recovery: Scenario = {
  name: 'recovery',
  async run(context) {
    if (context.isPublishedOnly) return firstList.run(context)
    const figures = [...(await firstList.run(context)), ...(await lists.run(context))]
    // In a Go peer each pin without a provider holds a slot for two minutes, so that it would take hours.
    return [...figures, ...(context.hasBatches ? await stalls.run(context) : [])]
  }
}

async function measureFirstList({ peer, ipfs, count }: ImportedPeer): Promise<Figure[]> {
  await peer.start('rest')
  await untilPinned(ipfs, 1)
  const { lines, last } = await readLines(peer.restPort, '/allocations')
  if (lines !== count) throw new Error(`${lines} pins were listed`)
  return [{ name: 'GET /allocations once pinning has begun', value: count / (last / 1000), unit: 'lines/s' }]
}

async function measureLists({ peer, ipfs, count }: ImportedPeer): Promise<Figure[]> {
  await peer.start('rest')
  const start = performance.now()
  const allocations = await readLines(peer.restPort, '/allocations')
  const local = await readLines(peer.restPort, '/pins?local=true')
  for (const { lines } of [allocations, local]) if (lines !== count) throw new Error(`${lines} pins were listed`)
  await untilPinned(ipfs, count)
  return [
    { name: 'GET /allocations of a peer that pins them', value: count / (allocations.last / 1000), unit: 'lines/s' },
    { name: 'its first line', value: allocations.first, unit: 'ms' },
    { name: 'GET /pins?local=true of it', value: count / (local.last / 1000), unit: 'lines/s' },
    { name: 'pinned on its IPFS node', value: count / ((performance.now() - start) / 1000), unit: '1/s' },
    { name: 'CPU of the peer from its start, a pin', value: (cpuSeconds(peer.daemon.pid) * 1000) / count, unit: 'ms' }
  ]
}

async function measureStalls({ peer, ipfs, count }: ImportedPeer): Promise<Figure[]> {
  const lacking = [...cidTexts('state', count)].filter((_, i) => i % LACKING_SHARE === 0)
  ipfs.lack(lacking)
  await peer.start('rest')
  const start = performance.now()
  await untilPinned(ipfs, count - lacking.length)
  const seconds = (performance.now() - start) / 1000
  const cpu = cpuSeconds(peer.daemon.pid) * 1000
  const label = `, ${100 / LACKING_SHARE} % without a provider`
  return [
    { name: `pinned on its IPFS node${label}`, value: (count - lacking.length) / seconds, unit: '1/s' },
    { name: `calls of pin/add for a pin${label}`, value: (ipfs.calls.get('pin/add') ?? 0) / count, unit: '' },
    { name: `CPU of the peer from its start, a pin${label}`, value: cpu / count, unit: 'ms' }
  ]
}

async function untilPinned(ipfs: MockIpfs, count: number): Promise<void> {
  const end = performance.now() + TIMEOUT
  while (ipfs.pinned < count) {
    if (performance.now() > end) throw new Error(`${ipfs.pinned} of ${count} pins are pinned`)
    await sleep(20)
  }
}
