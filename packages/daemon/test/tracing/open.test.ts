import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { PEER } from '@ipfs-cluster/testing/peers'
import { describe, expect, it } from '@jest/globals'
import { defaultServiceConfig } from '@ipfs-cluster/config'
import type { Tracer } from '@ipfs-cluster/runtime'
import { openTracer } from '../../src/tracing/open.ts'
import type { TracerInit } from '../../src/tracing/open.ts'

const CLIENT = 'ab'.repeat(16)
const SAMPLED = `00-${CLIENT}-${'cd'.repeat(8)}-01`
const AGENT = '/ip4/10.1.2.3/udp/6831'

function open(init: Partial<TracerInit> = {}): { tracer: Tracer; lines: string[] } {
  const { logger, lines } = memoryLogger()
  const { tracing } = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' }).observations
  const log = logger.forComponent('tracing')
  // Nothing is sent within the time of a test.
  const env = { OTEL_BSP_SCHEDULE_DELAY: '1000000', ...init.env }
  const { tracer } = openTracer({ ...tracing, peerId: PEER, peername: 'peer0', log, ...init, env })
  return { tracer, lines }
}

describe('the sampling of requests', () => {
  const isRecorded = (init: Partial<TracerInit>, client?: string): boolean =>
    open(init).tracer.startRequest('GET /id', client, {}).isRecorded

  it("prefers the client's decision, then the variable, then the setting", () => {
    expect([0, 1].map((samplingProb) => isRecorded({ samplingProb }))).toEqual([false, true])
    expect(isRecorded({ samplingProb: 0, env: { OTEL_TRACES_SAMPLER_ARG: '1' } })).toBe(true)
    expect(isRecorded({ samplingProb: 0 }, SAMPLED)).toBe(true)
    expect(isRecorded({ samplingProb: 1 }, SAMPLED.replace(/01$/, '00'))).toBe(false)
    expect(isRecorded({ samplingProb: 1 }, 'no traceparent')).toBe(true)
  })

  it('ignores the trace context of clients on a public endpoint', () => {
    const isPublic = { publicEndpoint: true }
    expect(isRecorded({ ...isPublic, samplingProb: 0 }, SAMPLED)).toBe(false)
    const ofClient = (init: Partial<TracerInit>): boolean =>
      open(init).tracer.startRequest('GET /id', SAMPLED, {}).traceparent.includes(CLIENT)
    expect([ofClient({}), ofClient(isPublic)]).toEqual([true, false])
  })
})

describe('the active span', () => {
  it('is the innermost span across awaits until it ends', async () => {
    const { tracer } = open()
    const request = tracer.startRequest('GET /id', SAMPLED, {})
    const later = await request.run(async () => {
      await new Promise(setImmediate)
      expect(tracer.active).toBe(request)
      const inner = tracer.start('inner')
      inner?.run(() => expect(tracer.active).toBe(inner))
      expect(tracer.detach(() => [tracer.active, tracer.start('detached')])).toEqual([undefined, undefined])
      return { isOver: new Promise<boolean>((resolve) => setImmediate(() => resolve(tracer.active === undefined))) }
    })
    request.end()
    expect(await later.isOver).toBe(true)
    expect(tracer.start('outside')).toBeUndefined()
  })
})

it('warns once about a Jaeger agent address unless a collector is configured', () => {
  const warning = expect.stringMatching(
    /^jaeger_agent_endpoint is ignored.*otlp_endpoint to http:\/\/10\.1\.2\.3:4318$/
  )
  const warnings = (init: Partial<TracerInit>): string[] => open({ jaegerAgentEndpoint: AGENT, ...init }).lines
  expect(warnings({})).toContainEqual(warning)
  expect(warnings({ otlpEndpoint: 'http://10.1.2.3:4318' })).not.toContainEqual(warning)
  expect(warnings({ env: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://10.1.2.3:4318' } })).not.toContainEqual(warning)
  expect(open().lines).not.toContainEqual(warning)
})
