import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { PrometheusMetrics } from '../src/index.ts'

/** Lines of a family without its description. */
async function samples(metrics: PrometheusMetrics, family: string): Promise<string[]> {
  return (await metrics.text()).split('\n').filter((line) => line.startsWith(family))
}

describe('the metrics of a peer', () => {
  it('are written in the text format, with their declarations', async () => {
    const metrics = new PrometheusMetrics()
    metrics.registerCounter('ipfscluster_pins_pin_add').increment(2)
    metrics.registerMetricGroup('ipfscluster_repair_pins').update({ waiting: 3, failed: 0 })
    metrics.registerHistogramGroup('ipfscluster_pin_duration_seconds').observe({ pinned: 5 })
    expect(await metrics.text()).toBe(
      [
        '# HELP ipfscluster_pins_pin_add Total number of pin requests sent to the IPFS node.',
        '# TYPE ipfscluster_pins_pin_add counter',
        'ipfscluster_pins_pin_add 2',
        '# HELP ipfscluster_repair_pins Number of pins under repair, by state: waiting (a new peer is fetching the content) or failed (the pin could not be reallocated).',
        '# TYPE ipfscluster_repair_pins gauge',
        'ipfscluster_repair_pins{state="waiting"} 3',
        'ipfscluster_repair_pins{state="failed"} 0',
        '# HELP ipfscluster_pin_duration_seconds Duration of pin requests to the IPFS node, by result: pinned or failed.',
        '# TYPE ipfscluster_pin_duration_seconds histogram',
        ...['0.1', '1'].map((le) => `ipfscluster_pin_duration_seconds_bucket{le="${le}",result="pinned"} 0`),
        ...['10', '60', '600', '3600', '86400', '+Inf'].map(
          (le) => `ipfscluster_pin_duration_seconds_bucket{le="${le}",result="pinned"} 1`
        ),
        'ipfscluster_pin_duration_seconds_sum{result="pinned"} 5',
        'ipfscluster_pin_duration_seconds_count{result="pinned"} 1',
        ''
      ].join('\n')
    )
  })

  it('separate the labels of a key by spaces, which only the last may contain', async () => {
    const metrics = new PrometheusMetrics()
    metrics.registerMetricGroup('ipfscluster_peer_last_seen_timestamp_seconds').update({ 'id my "first" peer\n': 1 })
    expect(await samples(metrics, 'ipfscluster_peer')).toEqual([
      'ipfscluster_peer_last_seen_timestamp_seconds{peer="id",peername="my \\"first\\" peer\\n"} 1'
    ])
  })

  it('stay one line for each series, whatever other peers are called', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 1000 }), async (name) => {
        const metrics = new PrometheusMetrics()
        metrics.registerMetricGroup('ipfscluster_peer_last_seen_timestamp_seconds').update({ [`id ${name}`]: 1 })
        const [line = '', ...more] = await samples(metrics, 'ipfscluster_peer')
        expect(more).toEqual([])
        expect(line).toMatch(/^\w+\{peer="id",peername="(?:[^"\\\n]|\\[\\"n])*"\} 1$/s)
        expect(line.length).toBeLessThan(1000)
      })
    )
  })

  it('have a bounded number of series', async () => {
    const metrics = new PrometheusMetrics()
    const requests = metrics.registerCounterGroup('ipfscluster_http_requests_total')
    const durations = metrics.registerHistogramGroup('ipfscluster_http_request_duration_seconds')
    for (let n = 0; n < 1500; n++) {
      requests.increment({ [`restapi route${n} 200`]: 1 })
      durations.observe({ [`restapi route${n}`]: 1 })
    }
    requests.increment({ 'restapi route0 200': true })
    expect(await samples(metrics, 'ipfscluster_http_requests')).toHaveLength(1000)
    expect(await samples(metrics, 'ipfscluster_http_request_duration_seconds_count')).toHaveLength(1000)
    expect(await samples(metrics, 'ipfscluster_http_requests_total{api="restapi",route="route0",')).toEqual([
      'ipfscluster_http_requests_total{api="restapi",route="route0",code="200"} 2'
    ])
  })

  it('are calculated for each text, and left out where that fails', async () => {
    const metrics = new PrometheusMetrics()
    let pins = 0
    metrics.registerMetric('ipfscluster_pins', { calculate: async () => ++pins })
    metrics.registerMetric('ipfscluster_ready', {
      calculate: () => {
        throw new Error('the datastore is closed')
      }
    })
    await metrics.text()
    expect(await samples(metrics, 'ipfscluster_')).toEqual(['ipfscluster_pins 2'])
  })

  it('ignore values that a counter or histogram cannot have', async () => {
    const metrics = new PrometheusMetrics()
    const counter = metrics.registerCounter('ipfscluster_pins_pin_add')
    for (const value of [1, -1, Infinity, NaN]) counter.increment(value)
    metrics.registerHistogramGroup('ipfscluster_pin_duration_seconds').observe({ pinned: NaN })
    expect(await samples(metrics, 'ipfscluster_')).toEqual(['ipfscluster_pins_pin_add 1'])
  })

  it('do not add up the calculations of a counter', async () => {
    const metrics = new PrometheusMetrics()
    metrics.registerCounter('process_cpu_seconds_total', { calculate: () => 2 })
    await metrics.text()
    expect(await samples(metrics, 'process_')).toEqual(['process_cpu_seconds_total 2'])
  })

  it('are shared by all that register the same name', async () => {
    const metrics = new PrometheusMetrics()
    for (const api of ['restapi', 'ipfsproxy']) {
      metrics.registerCounterGroup('ipfscluster_http_requests_total').increment({ [`${api} add 200`]: 1 })
      metrics.registerMetricGroup('libp2p_tcp_inbound', { label: 'address', calculate: () => ({ [api]: 1 }) })
    }
    expect(await samples(metrics, 'ipfscluster_http')).toHaveLength(2)
    expect(await samples(metrics, 'libp2p_tcp')).toEqual([
      'libp2p_tcp_inbound{address="restapi"} 1',
      'libp2p_tcp_inbound{address="ipfsproxy"} 1'
    ])
  })

  it('cannot be registered without a declaration, or as something else', () => {
    const metrics = new PrometheusMetrics()
    expect(() => metrics.registerMetric('ipfscluster_unheard')).toThrow('is not declared')
    expect(() => metrics.registerCounter('ipfscluster_pins')).toThrow('is a gauge, not a counter')
  })
})
