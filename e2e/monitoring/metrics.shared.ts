import { afterAll, beforeAll } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { freePorts } from '../harness/ports.ts'
import { metricsUrl } from '../harness/prometheus.ts'

/** Families of the Go release, whose counters have no `_total`. */
export const GO_FAMILIES: Readonly<Record<string, string>> = {
  ipfscluster_pins: 'gauge',
  ipfscluster_pins_pin_queued: 'gauge',
  ipfscluster_pins_pinning: 'gauge',
  ipfscluster_pins_pin_error: 'gauge',
  ipfscluster_pins_ipfs_pins: 'gauge',
  ipfscluster_pins_pin_add: 'counter',
  ipfscluster_pins_pin_add_errors: 'counter',
  ipfscluster_blocks_put: 'counter',
  ipfscluster_blocks_put_errors: 'counter',
  ipfscluster_blocks_added: 'counter',
  ipfscluster_blocks_added_size: 'counter',
  ipfscluster_informer_disk: 'gauge'
}

/** Starts three peers that serve metrics before the tests of the enclosing block, and stops them afterwards. */
export function useMonitoredCluster(): { cluster: TestCluster } {
  const cluster = new TestCluster({
    env: { CLUSTER_METRICS_ENABLESTATS: 'true' }
  })
  beforeAll(async () => {
    for (const port of await freePorts(3)) {
      await cluster.make(OUR_BINS, { env: { CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` } })
    }
    await cluster.joinAll(cluster.peers)
  })
  afterAll(() => cluster[Symbol.asyncDispose]())
  return { cluster }
}

export async function scrape(peer: Peer): Promise<string> {
  return (await fetch(metricsUrl(peer))).text()
}
