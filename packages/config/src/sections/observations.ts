import { address, bool, duration, float, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { allowedHosts } from './allowed-hosts.ts'

export type MetricsConfig = ConfigOf<typeof metricsSection>
export type TracingConfig = ConfigOf<typeof tracingSection>

export const metricsSection = section({
  key: 'metrics',
  env: 'CLUSTER_METRICS',
  goStruct: 'jsonMetricsConfig',
  doc: 'Prometheus metrics.',
  options: {
    enable_stats: option(bool, { default: false, absent: 'zero', doc: 'Serve metrics.' }),
    prometheus_endpoint: option(address, {
      default: '/ip4/127.0.0.1/tcp/8888',
      absent: 'zero',
      failure: (reason) => `loadMetricsOptions: PrometheusEndpoint multiaddr: ${reason}`,
      doc: 'Listen address. There is no authentication.'
    }),
    reporting_interval: option(duration, { default: 30_000, doc: 'Not used: metrics are as of the scrape.' }),
    allowed_hosts: allowedHosts
  },
  checks: [
    {
      key: 'reporting_interval',
      failure: ({ enableStats, reportingInterval }) =>
        enableStats && reportingInterval < 0 ? 'metrics.reporting_interval is invalid' : undefined
    }
  ]
})

export const tracingSection = section({
  key: 'tracing',
  env: 'CLUSTER_TRACING',
  goStruct: 'jsonTracingConfig',
  doc: 'Traces of requests, sent to a collector of OpenTelemetry.',
  options: {
    enable_tracing: option(bool, { default: false, absent: 'zero', doc: 'Record traces.' }),
    jaeger_agent_endpoint: option(address, {
      default: '/ip4/0.0.0.0/udp/6831',
      absent: 'zero',
      failure: (reason) => `loadTracingOptions: JaegerAgentEndpoint multiaddr: ${reason}`,
      doc: 'Address of a Jaeger agent, as in the Go release. Not used: set `otlp_endpoint`, since Jaeger takes OTLP on port 4318.'
    }),
    otlp_endpoint: option(text, {
      default: '',
      written: 'filled',
      check: (value) => (value === '' || isHttpUrl(value) ? undefined : 'tracing.otlp_endpoint is invalid'),
      range: 'an HTTP URL without a password',
      doc: 'URL of a collector that takes OTLP over HTTP, such as `http://127.0.0.1:4318`, which is also the default. The variables `OTEL_EXPORTER_OTLP_…` take precedence.'
    }),
    public_endpoint: option(bool, {
      default: false,
      written: 'filled',
      doc: 'For an API that is open to strangers. Their traces are linked to those of the peer instead of continued, and do not decide which requests are traced.'
    }),
    sampling_prob: option(float, {
      default: 0.3,
      absent: 'zero',
      doc: 'Fraction of requests that are traced, from 0 to 1. Requests with a `traceparent` header follow the decision of the client. `OTEL_TRACES_SAMPLER_ARG` takes precedence.'
    }),
    service_name: option(text, {
      default: 'cluster-daemon',
      absent: 'zero',
      doc: 'Service name of the traces. The name of the peer is appended. `OTEL_SERVICE_NAME` takes precedence.'
    })
  },
  checks: [
    {
      key: 'sampling_prob',
      failure: ({ enableTracing, samplingProb }) =>
        enableTracing && samplingProb < 0 ? 'tracing.sampling_prob is invalid' : undefined
    }
  ]
})

/** False for a URL with a password, which would appear in the log: `OTEL_EXPORTER_OTLP_HEADERS` takes credentials. */
function isHttpUrl(value: string): boolean {
  if (!URL.canParse(value)) return false
  const { protocol, password } = new URL(value)
  return /^https?:$/.test(protocol) && password === ''
}
