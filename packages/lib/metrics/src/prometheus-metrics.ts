import type { CalculateMetric, Histogram, Metric, Metrics } from '@libp2p/interface'
import { Registry } from 'prom-client'
import type { Family } from './families.ts'
import { FAMILIES } from './families.ts'
import type { Values } from './series-group.ts'
import { SeriesGroup } from './series-group.ts'

/** Names with this prefix must be declared. The families of libp2p describe themselves. */
const OWN_PREFIX = 'ipfscluster_'

/** The key of the only series of a family without labels. */
const ONLY = ''

/** Options of all kinds of metrics of libp2p. */
interface Options<T> {
  readonly label?: string
  readonly help?: string
  readonly buckets?: number[]
  readonly calculate?: CalculateMetric<T>
}

const nothing = (): void => {}

/** Metrics of one peer in the text format of Prometheus. Its components share the families that they register. */
export class PrometheusMetrics implements Metrics {
  /**
   * Writes the text format 0.0.4. OpenMetrics would append `_total` to the counters of the Go release, which queries use
   * by their names.
   */
  readonly #registry = new Registry()
  readonly #groups = new Map<string, SeriesGroup>()

  /** Calculates and writes all metrics. Values that cannot be calculated are left out. */
  async text(): Promise<string> {
    // The Go release writes no empty lines between families.
    return (await this.#registry.metrics()).replaceAll('\n\n', '\n')
  }

  registerMetricGroup: Metrics['registerMetricGroup'] = (name: string, options: Options<Values> = {}) =>
    this.#register('gauge', name, { label: name, ...options })

  registerMetric: Metrics['registerMetric'] = (name: string, options: Options<number> = {}) =>
    single(this.#register('gauge', name, withKey(options)))

  registerCounterGroup: Metrics['registerCounterGroup'] = (name: string, options: Options<Values> = {}) =>
    this.#register('counter', name, { label: name, ...options })

  registerCounter: Metrics['registerCounter'] = (name: string, options: Options<number> = {}) =>
    single(this.#register('counter', name, withKey(options)))

  registerHistogramGroup: Metrics['registerHistogramGroup'] = (name: string, options: Options<Values> = {}) =>
    this.#register('histogram', name, { label: name, ...options })

  registerHistogram: Metrics['registerHistogram'] = (name: string, options: Options<number> = {}) =>
    single(this.#register('histogram', name, withKey(options)))

  // Summaries of several peers could not be aggregated, so histograms replace them.
  registerSummary: Metrics['registerSummary'] = this.registerHistogram
  registerSummaryGroup: Metrics['registerSummaryGroup'] = this.registerHistogramGroup

  // The network of the peer counts its traffic itself, so the tracking hooks do nothing.
  trackMultiaddrConnection = nothing
  trackProtocolStream = nothing
  traceFunction: Metrics['traceFunction'] = (_name: string, traced: never) => traced
  createTrace: Metrics['createTrace'] = nothing

  #register(type: Family['type'], name: string, options: Options<Values>): SeriesGroup {
    const group = this.#groups.get(name) ?? new SeriesGroup(this.#registry, name, familyOf(type, name, options))
    this.#groups.set(name, group)
    if (group.family.type !== type) throw new TypeError(`${name} is a ${group.family.type}, not a ${type}`)
    if (options.calculate !== undefined) group.calculations.push(options.calculate)
    return group
  }
}

/** Returns the declared family, or builds one from the options for a family of libp2p. */
function familyOf(type: Family['type'], name: string, { help = name, label, buckets }: Options<Values>): Family {
  const declared = FAMILIES.get(name)
  if (declared !== undefined) return declared
  if (name.startsWith(OWN_PREFIX)) throw new TypeError(`${name} is not declared in families.ts`)
  return { type, help, ...(label !== undefined && { labels: [label] }), ...(buckets && { buckets }) }
}

/** Converts the options of a family without labels to the options of a group with one series. */
function withKey({ help, buckets, calculate }: Options<number>): Options<Values> {
  return {
    ...(help !== undefined && { help }),
    ...(buckets && { buckets }),
    ...(calculate && { calculate: async () => ({ [ONLY]: await calculate() }) })
  }
}

/** The only series of a family. It is 0 from the beginning. */
function single(group: SeriesGroup): Metric & Histogram {
  return {
    observe: (value) => group.observe({ [ONLY]: value }),
    update: (value) => group.update({ [ONLY]: value }),
    increment: (value = 1) => group.increment({ [ONLY]: value }),
    decrement: (value = 1) => group.decrement({ [ONLY]: value }),
    reset: () => group.reset(),
    timer: () => group.timer(ONLY)
  }
}
