import { spawnSync } from 'node:child_process'
import { beforeAll, describe, expect, it } from '@jest/globals'
import { FAMILIES } from '@ipfs-cluster/metrics/families'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pin } from '../harness/pins.ts'
import { metricsUrl } from '../harness/prometheus.ts'
import { until } from '../harness/until.ts'
import { GO_FAMILIES, scrape, useMonitoredCluster } from './metrics.shared.ts'

describe('the metrics of a peer', () => {
  const { cluster } = useMonitoredCluster()
  // Some families have no samples until there is a pin.
  beforeAll(async () => void (await pin(cluster.at(0), rawCid('one'))))

  it('include all declared metrics and match the names and types of the Go release', async () => {
    const text = await scrape(cluster.at(0))
    const types = Object.fromEntries([...text.matchAll(/^# TYPE (\w+) (\w+)$/gm)].map(([, name, type]) => [name, type]))
    expect(types).toMatchObject(GO_FAMILIES)
    const declared = [...FAMILIES].filter(([, { consensus = 'crdt' }]) => consensus === 'crdt').map(([name]) => name)
    expect(Object.keys(types)).toEqual(expect.arrayContaining(declared))
  })

  it('report the same counts regardless of which peer received the pin', async () => {
    const expected = ['pins', 'pins_pin_add', 'pins_ipfs_pins', 'ipfs_up', 'ready'].map(
      (name) => `ipfscluster_${name} 1`
    )
    for (const peer of cluster.peers) {
      await until(async () => {
        const lines = (await scrape(peer)).split('\n')
        return expected.every((line) => lines.includes(line))
      })
    }
    expect(await scrape(cluster.at(0))).toContain(
      'ipfscluster_http_requests_total{api="restapi",route="pin",code="200"} 1\n'
    )
  })

  needs('prometheus').it('pass promtool checks, except for names inherited from the Go release or libp2p', async () => {
    const { stdout, stderr } = spawnSync('promtool', ['check', 'metrics'], {
      input: await scrape(cluster.at(0)),
      encoding: 'utf8'
    })
    const findings = (stdout + stderr).split('\n').filter((line) => line !== '' && !line.startsWith('libp2p_'))
    const counters = Object.entries(GO_FAMILIES).filter(([, type]) => type === 'counter')
    expect(findings.sort()).toEqual(
      counters.map(([name]) => `${name} counter metrics should have "_total" suffix`).sort()
    )
  })

  it('fail startup with the error of the Go release if their port is in use', async () => {
    const port = metricsUrl(cluster.at(0)).split(/[:/]/).at(-2) ?? ''
    const other = await cluster.make(OUR_BINS, {
      env: { CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` }
    })
    const { code, stderr } = await other.service(['daemon'])
    expect(code).toBe(1)
    expect(stderr).toContain(
      `Failed to run Prometheus /metrics endpoint: listen tcp 127.0.0.1:${port}: bind: address already in use`
    )
  })
})
