import { request } from 'node:http'
import type { MockIpfs } from '../../e2e/harness/mock-ipfs.ts'
import type { Peer } from '../../e2e/harness/peer.ts'
import { cidTexts } from '../lib/cids.ts'
import { sendAll } from '../lib/load.ts'
import type { Load } from '../lib/load.ts'
import { onePeer } from '../lib/one-peer.ts'
import type { PeerSetting } from '../lib/one-peer.ts'
import { cpuSeconds, memory } from '../lib/process-cost.ts'
import type { Figure, Scenario, ScenarioContext } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { pinnedAt } from '../lib/spread.ts'
import { quantile } from '../lib/statistics.ts'

const WARM_UP_PINS = 200

/** Pins over the REST API. */
export const pins: Scenario = onePeer('pins', measure)

async function measure(peer: Peer, { scale, hasBatches }: ScenarioContext, { ipfs }: PeerSetting): Promise<Figure[]> {
  const count = scale === 'small' ? 500 : 20_000
  const many = await bulkLoad(peer.restPort, peer.daemon.pid, ipfs, count)
  // Work that is left, such as a compaction, would count as the cost of the next pins.
  await settled(peer.daemon)
  const figures = [
    ...many,
    ...(await lone(peer.restPort, peer.daemon.pid, Math.ceil(count / 10))),
    { name: 'memory of the peer', value: memory(peer.daemon.pid), unit: 'MiB' }
  ]
  return hasBatches ? [...figures, await sized(peer, ipfs), await batch(peer, count)] : figures
}

async function bulkLoad(port: number, pid: number, ipfs: MockIpfs, count: number): Promise<Figure[]> {
  await pin(port, 'warm-up', WARM_UP_PINS, 8)
  const before = cpuSeconds(pid)
  const { perSecond, times } = await pin(port, 'many', count, 32)
  const answered = { at: performance.now(), cpu: cpuSeconds(pid) - before, pinned: ipfs.pinned - WARM_UP_PINS }
  // A peer that pins less during the bulk load answers more requests, and has more to do afterwards.
  const wanted = WARM_UP_PINS + count
  const start = answered.at - (1000 * count) / perSecond
  const seconds = ((await pinnedAt([ipfs], [wanted], start)) - start) / 1000
  if (ipfs.pinned !== wanted) throw new Error(`the IPFS node has ${ipfs.pinned} of ${wanted} pins`)
  return [
    { name: 'pins/s, 32 clients', value: perSecond, unit: '1/s' },
    { name: 'POST p50 at that load', value: quantile(times, 0.5), unit: 'ms' },
    { name: 'POST p99 at that load', value: quantile(times, 0.99), unit: 'ms' },
    { name: 'CPU of the peer for a pin', value: (answered.cpu * 1000) / count, unit: 'ms' },
    { name: 'pinned by the last answer', value: (100 * Math.max(0, answered.pinned)) / count, unit: '%' },
    { name: 'pins/s until all are pinned', value: count / seconds, unit: '1/s' }
  ]
}

async function lone(port: number, pid: number, count: number): Promise<Figure[]> {
  const before = cpuSeconds(pid)
  const { perSecond } = await pin(port, 'lone', count, 1)
  return [
    { name: 'pins/s, 1 client', value: perSecond, unit: '1/s' },
    { name: 'CPU of the peer for a pin, 1 client', value: ((cpuSeconds(pid) - before) * 1000) / count, unit: 'ms' }
  ]
}

/** Shows that the other figures include the cost of recording sizes. */
async function sized(peer: Peer, ipfs: MockIpfs): Promise<Figure> {
  const { size } = (await (await fetch(`${peer.rest}/overview`)).json()) as { size: { unknown: number } }
  return { name: 'pins with a recorded size', value: 100 * (1 - size.unknown / ipfs.pinned), unit: '%' }
}

function pin(port: number, label: string, count: number, clients: number): Promise<Load> {
  return sendAll(
    port,
    'POST',
    Array.from(cidTexts(label, count), (cid) => `/pins/${cid}`),
    clients
  )
}

/** All in one request, which the Go release does not know. */
async function batch(peer: Peer, count: number): Promise<Figure> {
  const start = performance.now()
  const results = await new Promise<number>((resolve, reject) => {
    const to = { host: '127.0.0.1', port: peer.restPort, path: '/pins/batch', method: 'POST' }
    const sent = request(to, (answer) => {
      let pinned = 0
      answer.on('data', (chunk: Buffer) => (pinned += chunk.toString('latin1').split('"pin":').length - 1))
      answer.once('end', () => resolve(pinned))
    })
    sent.once('error', reject)
    for (const cid of cidTexts('batch', count)) sent.write(`{"cid":"${cid}"}\n`)
    sent.end()
  })
  // A word that a chunk border cuts in two is not counted; that many are not.
  if (results < count * 0.99) throw new Error(`only ${results} of ${count} pins were made`)
  return { name: 'pins/s, one batch', value: count / ((performance.now() - start) / 1000), unit: '1/s' }
}
