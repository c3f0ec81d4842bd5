import type { HistogramOptions, MetricOptions, Metrics, Stream, SummaryOptions } from '@libp2p/interface'
import type { BandwidthCounter } from './bandwidth.ts'
import { MuxedStream } from '@ipfs-cluster/p2p/muxer'

const nothing = (): void => {}
const stopNothing = (): (() => void) => nothing

/** Discards metrics that nobody reads. */
const SINK = { update: nothing, increment: nothing, decrement: nothing, reset: nothing, observe: nothing }
const TIMED_SINK = { ...SINK, timer: stopNothing }

/** Metrics of a host: its bandwidth by protocol, and the metrics of libp2p if they are collected. */
export class BandwidthMetrics implements Metrics {
  readonly #bandwidth: BandwidthCounter
  readonly #metrics: Metrics | undefined

  /** @param metrics - receives the metrics of libp2p */
  constructor(bandwidth: BandwidthCounter, metrics?: Metrics) {
    this.#bandwidth = bandwidth
    this.#metrics = metrics
  }

  trackProtocolStream(stream: Stream): void {
    const counters = this.#bandwidth.countersOf(stream.protocol)
    if (counters !== undefined && stream instanceof MuxedStream) stream.count(counters)
  }

  trackMultiaddrConnection = nothing
  registerMetric: Metrics['registerMetric'] = (name: string, options?: MetricOptions) =>
    this.#metrics?.registerMetric(name, options) ?? TIMED_SINK
  registerMetricGroup: Metrics['registerMetricGroup'] = (name: string, options?: MetricOptions) =>
    this.#metrics?.registerMetricGroup(name, options) ?? TIMED_SINK
  registerCounter: Metrics['registerCounter'] = (name: string, options?: MetricOptions) =>
    this.#metrics?.registerCounter(name, options) ?? SINK
  registerCounterGroup: Metrics['registerCounterGroup'] = (name: string, options?: MetricOptions) =>
    this.#metrics?.registerCounterGroup(name, options) ?? SINK
  registerHistogram: Metrics['registerHistogram'] = (name: string, options?: HistogramOptions) =>
    this.#metrics?.registerHistogram(name, options) ?? TIMED_SINK
  registerHistogramGroup: Metrics['registerHistogramGroup'] = (name: string, options?: HistogramOptions) =>
    this.#metrics?.registerHistogramGroup(name, options) ?? TIMED_SINK
  registerSummary: Metrics['registerSummary'] = (name: string, options?: SummaryOptions) =>
    this.#metrics?.registerSummary(name, options) ?? TIMED_SINK
  registerSummaryGroup: Metrics['registerSummaryGroup'] = (name: string, options?: SummaryOptions) =>
    this.#metrics?.registerSummaryGroup(name, options) ?? TIMED_SINK
  traceFunction: Metrics['traceFunction'] = (_name: string, traced: never) => traced
  createTrace: Metrics['createTrace'] = nothing
}
