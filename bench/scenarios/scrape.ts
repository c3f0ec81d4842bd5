import { rawCid } from '../../e2e/harness/cids.ts'
import { pin } from '../../e2e/harness/pins.ts'
import { freePorts } from '../../e2e/harness/ports.ts'
import { metricsUrl } from '../../e2e/harness/prometheus.ts'
import type { ImportedPeer } from '../lib/imported-peer.ts'
import { importedPeer } from '../lib/imported-peer.ts'
import type { Figure, Scenario } from '../lib/scenario.ts'
import { settled } from '../lib/settled.ts'
import { median } from '../lib/statistics.ts'

const SIZES = { small: [1000], full: [100_000], large: [1_000_000] }
const SCRAPES = 30

/** Scrapes of the metrics of a peer with a large pinset, each after a change of it. */
export const scrape: Scenario = importedPeer({ name: 'scrape', sizes: SIZES, isHeld: true, measure })

async function measure({ peer }: ImportedPeer): Promise<Figure[]> {
  const [port = 0] = await freePorts(1)
  Object.assign(peer.env, {
    CLUSTER_METRICS_ENABLESTATS: 'true',
    CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`
  })
  await peer.start()
  await settled(peer.daemon)
  const durations: number[] = []
  for (let n = 0; n < SCRAPES; n++) {
    await pin(peer, rawCid(`scrape ${n}`))
    const start = performance.now()
    await (await fetch(metricsUrl(peer))).text()
    durations.push(performance.now() - start)
  }
  return [{ name: 'scrape after a change', value: median(durations), unit: 'ms' }]
}
