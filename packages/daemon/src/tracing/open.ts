import { readFileSync } from 'node:fs'
import type { Agent } from 'node:http'
import { envDetector, detectResources, resourceFromAttributes } from '@opentelemetry/resources'
import { ParentBasedSampler, TraceIdRatioBasedSampler, TracerProvider } from '@opentelemetry/sdk-trace'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http'
import { parseMultiaddr, redactUrl, VERSION } from '@ipfs-cluster/api'
import type { Multiaddr, PeerId } from '@ipfs-cluster/api'
import type { TracingConfig } from '@ipfs-cluster/config'
import { abortable, decodeUserText, withDeadline } from '@ipfs-cluster/runtime'
import type { Logger, Startable, Tracer } from '@ipfs-cluster/runtime'
import { nodeAgent } from '@ipfs-cluster/runtime/node-agent'
import { proxyFor } from '@ipfs-cluster/runtime/proxy'
import { OtelTracer } from './otel-tracer.ts'
import { spanQueue } from './span-queue.ts'

/** Value of `jaeger_agent_endpoint` in files that the Go release has written. */
const DEFAULT_AGENT = '/ip4/0.0.0.0/udp/6831'

/** The collector that the exporter uses if none is set. */
const DEFAULT_ENDPOINT = 'http://localhost:4318'

/** Milliseconds for which spans are collected before they are sent. */
const DEFAULT_DELAY = 1000

/** Milliseconds that a collector gets for the last spans when the peer stops. */
const STOP_TIMEOUT = 500

/** Options of {@link openTracer}. */
export interface TracerInit extends Omit<TracingConfig, 'enableTracing'> {
  peerId: PeerId
  peername: string
  env: Readonly<Record<string, string | undefined>>
  log: Logger
}

/**
 * Creates a tracer that sends its spans as OTLP over HTTP. The exporter also reads the variables `OTEL_EXPORTER_OTLP_…`
 * of this process: https://opentelemetry.io/docs/specs/otel/protocol/exporter/
 */
export function openTracer(init: TracerInit): { readonly tracer: Tracer; readonly service: Startable } {
  const { env, log, otlpEndpoint } = init
  const endpointInEnv = env['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'] || env['OTEL_EXPORTER_OTLP_ENDPOINT'] || ''
  const isSetInEnv = endpointInEnv !== ''
  // The exporter reports a malformed URL in a variable.
  const target = URL.parse(endpointInEnv || otlpEndpoint) ?? DEFAULT_ENDPOINT
  const collector = isSetInEnv || otlpEndpoint === '' ? {} : { url: `${otlpEndpoint}/v1/traces` }
  if (!isSetInEnv && otlpEndpoint === '') warnOfAgent(init.jaegerAgentEndpoint, log)
  // The URL in a variable is not logged, because it may contain a password.
  log.info(
    `sending traces to ${isSetInEnv ? 'the collector in OTEL_EXPORTER_OTLP_ENDPOINT' : redactUrl(otlpEndpoint || DEFAULT_ENDPOINT)}`
  )
  const ratio = numberIn(env['OTEL_TRACES_SAMPLER_ARG']) ?? init.samplingProb
  const delay = numberIn(env['OTEL_BSP_SCHEDULE_DELAY']) ?? DEFAULT_DELAY
  const provider = new TracerProvider({
    resource: resourceFromAttributes({
      'service.name': `${init.serviceName}-${init.peername}`,
      'service.version': VERSION,
      'service.instance.id': init.peerId
    }).merge(detectResources({ detectors: [envDetector] })),
    sampler: new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(ratio) }),
    spanProcessors: [
      spanQueue(new OTLPTraceExporter({ ...collector, httpAgentOptions: agentFactory(target, env) }), log, delay)
    ]
  })
  return {
    tracer: new OtelTracer(provider.getTracer('ipfs-cluster', VERSION), { isPublic: init.publicEndpoint }),
    // A failed export has been logged already, so the error of the shutdown is ignored.
    service: {
      stop: () =>
        withDeadline(STOP_TIMEOUT, undefined, (signal) => abortable(provider.shutdown(), { signal })).catch(() => {})
    }
  }
}

/** Replaces the agent that the exporter creates, and therefore also reads its TLS variables. */
function agentFactory(collector: string | URL, env: TracerInit['env']): (protocol: string) => Agent {
  const proxy = proxyFor(collector, env)
  return (protocol) => {
    const readPem = (name: string): string | undefined => {
      const path = env[`OTEL_EXPORTER_OTLP_TRACES_${name}`] || env[`OTEL_EXPORTER_OTLP_${name}`]
      return path && protocol === 'https:' ? decodeUserText(readFileSync(path), path) : undefined
    }
    const ca = readPem('CERTIFICATE')
    const cert = readPem('CLIENT_CERTIFICATE')
    const key = readPem('CLIENT_KEY')
    return nodeAgent(protocol, proxy, { keepAlive: true, ca, cert, key })
  }
}

/** Parses the number in a variable; undefined if there is none. */
function numberIn(text: string = ''): number | undefined {
  const number = Number.parseFloat(text)
  return Number.isNaN(number) ? undefined : number
}

/** Warns that the agent of a configuration for the Go release gets no traces. */
function warnOfAgent(agent: Multiaddr, log: Logger): void {
  if (agent === DEFAULT_AGENT) return
  const [host] = parseMultiaddr(agent)
  log.warn(
    'jaeger_agent_endpoint is ignored because traces are exported over OTLP: set ' +
      `observations.tracing.otlp_endpoint to http://${host?.value ?? 'HOST'}:4318`
  )
}
