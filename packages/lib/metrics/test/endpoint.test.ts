import { get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { MetricsEndpoint, ProcessMetrics, PrometheusMetrics } from '../src/index.ts'

describe('the endpoint for metrics', () => {
  const metrics = new PrometheusMetrics()
  const process = new ProcessMetrics(metrics)
  const endpoint = new MetricsEndpoint(metrics, '/ip4/127.0.0.1/tcp/0')
  const url = (path: string): string => `http://127.0.0.1:${endpoint.port}${path}`

  beforeAll(async () => {
    process.start()
    await endpoint.start()
  })
  afterAll(async () => {
    process.stop()
    await endpoint.stop()
  })

  it('serves the text format, whatever a client accepts', async () => {
    const response = await fetch(url('/metrics'), { headers: { Accept: 'application/openmetrics-text' } })
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8')
    expect(await response.text()).toContain('# TYPE process_cpu_seconds_total counter\nprocess_cpu_seconds_total ')
    expect((await fetch(url('/metrics'), { method: 'POST' })).status).toBe(200)
  })

  it.each([
    ['Mozilla/5.0', 403],
    ['Prometheus/3.0', 200]
  ])('responds to %s at an unknown host name with %i', async (agent, status) => {
    const headers = { Host: 'evil.example', 'User-Agent': agent }
    const got = await new Promise((resolve) =>
      get(url('/metrics'), { headers }, (response) => resolve(response.resume().statusCode))
    )
    expect(got).toBe(status)
  })

  it('serves nothing else', async () => {
    for (const path of ['/', '/metrics/', '/debug/vars', '/health']) expect((await fetch(url(path))).status).toBe(404)
  })

  it('collects once for concurrent scrapes', async () => {
    let calculations = 0
    const gate = Promise.withResolvers<void>()
    metrics.registerMetric('ipfscluster_pins', {
      calculate: async () => {
        await gate.promise
        return ++calculations
      }
    })
    const scrapes = Promise.all([1, 2, 3].map(async () => (await fetch(url('/metrics'))).text()))
    // All have arrived when a later request to another path is answered on the same server.
    await fetch(url('/'))
    gate.resolve()
    await scrapes
    expect(calculations).toBeLessThan(3)
  })

  it('reports addresses that are in use or unsupported', async () => {
    const taken = new MetricsEndpoint(metrics, `/ip4/127.0.0.1/tcp/${endpoint.port}`)
    await expect(taken.start()).rejects.toMatchObject({
      code: 'ERR_LISTEN',
      message: `listen tcp 127.0.0.1:${endpoint.port}: bind: address already in use`
    })
    for (const address of ['/unix/tmp/metrics', '/ip4/127.0.0.1/udp/8888', '/ip4/127.0.0.1/tcp/8888/ws']) {
      await expect(new MetricsEndpoint(metrics, address).start()).rejects.toThrow(`cannot listen on ${address}`)
    }
  })

  it('reports how long the event loop was blocked', async () => {
    let lag = 0
    while (lag < 0.2) {
      // The first timer after a scrape only starts the measurement.
      for (let turn = 0; turn < 3; turn++) {
        const end = performance.now() + 500
        while (performance.now() < end);
        await sleep(1)
      }
      lag = Number(/^nodejs_eventloop_lag_p99_seconds (.*)$/m.exec(await metrics.text())?.[1])
    }
  })
})
