import { address, bool, duration, float, text } from '../schema/kinds.ts'
import { option, section } from '../schema/option.ts'
import type { ConfigOf } from '../schema/option.ts'
import { baseUrl } from '../schema/urls.ts'
import { allowedHosts } from './allowed-hosts.ts'

export type TracingConfig = ConfigOf<typeof tracingSection>

export const metricsSection = section({
  key: 'metrics',
  env: 'CLUSTER_METRICS',
  goStruct: 'jsonMetricsConfig',
  doc: 'Configures the Prometheus metrics endpoint.',
  options: {
    enable_stats: option(bool, { default: false, absent: 'zero', doc: 'If true, the peer serves Prometheus metrics.' }),
    prometheus_endpoint: option(address, {
      default: '/ip4/127.0.0.1/tcp/8888',
      absent: 'zero',
      failure: (reason) => `loadMetricsOptions: PrometheusEndpoint multiaddr: ${reason}`,
      doc: 'Address on which the peer serves metrics. The endpoint has no authentication.'
    }),
    reporting_interval: option(duration, {
      default: 30_000,
      doc: 'Has no effect, because metrics are collected at each scrape.'
    }),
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
  doc: 'Configures the export of request traces to an OpenTelemetry collector.',
  options: {
    enable_tracing: option(bool, {
      default: false,
      absent: 'zero',
      doc: 'If true, the peer records and exports traces.'
    }),
    jaeger_agent_endpoint: option(address, {
      default: '/ip4/0.0.0.0/udp/6831',
      absent: 'zero',
      failure: (reason) => `loadTracingOptions: JaegerAgentEndpoint multiaddr: ${reason}`,
      doc: 'Has no effect. To send traces to Jaeger, set `otlp_endpoint` to its OTLP port, 4318.'
    }),
    otlp_endpoint: option(baseUrl(/\/v1\/traces$/), {
      default: '',
      written: 'filled',
      doc:
        'URL of a collector that accepts OTLP over HTTP. If empty, the peer uses `http://127.0.0.1:4318`. The ' +
        '`OTEL_EXPORTER_OTLP_*` environment variables take precedence.'
    }),
    public_endpoint: option(bool, {
      default: false,
      written: 'filled',
      doc:
        'Enable this option if untrusted clients can reach the API. Clients then cannot control which requests ' +
        'are traced. Instead of continuing a trace from the client, the peer starts a new trace with a link to ' +
        'the original.'
    }),
    sampling_prob: option(float, {
      default: 0.3,
      absent: 'zero',
      doc:
        'Fraction of requests to trace, from 0 to 1. If a request has a `traceparent` header, the peer follows the ' +
        'sampling decision of the client. `OTEL_TRACES_SAMPLER_ARG` takes precedence.'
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
