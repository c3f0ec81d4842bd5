import { Counter, Gauge, Histogram } from 'prom-client'
import type { Registry } from 'prom-client'
import type { CalculateMetric } from '@libp2p/interface'
import { MAX_SERIES, MAX_VALUE_LENGTH } from './defaults.ts'
import type { Family } from './families.ts'

/** Values by the key of their series. A value that is not a number counts as 1. */
export type Values = Partial<Record<string, number | true>>

type Labels = Record<string, string>

/** A metric of `prom-client` behind the group interfaces of libp2p, which name each series by one key. */
export class SeriesGroup {
  readonly family: Family
  /** Functions that calculate the values. If there are any, their results replace all series at each scrape. */
  readonly calculations: CalculateMetric<Values>[] = []
  readonly #metric: Counter | Gauge | Histogram
  readonly #labels = new Map<string, Labels>()

  constructor(registry: Registry, name: string, family: Family) {
    const { type, help, labels = [], buckets } = family
    const labelNames = labels.map(validName)
    const config = { name: validName(name), help, labelNames, registers: [registry], collect: () => this.#calculate() }
    this.family = family
    if (type === 'histogram') this.#metric = new Histogram({ ...config, ...(buckets && { buckets: [...buckets] }) })
    else this.#metric = type === 'counter' ? new Counter(config) : new Gauge(config)
  }

  /** Sets gauges and counters, or adds observations to histograms. */
  update(values: Values): void {
    const metric = this.#metric
    this.#forEach(values, (labels, value) => {
      if (metric instanceof Gauge) metric.set(labels, value)
      else if (metric instanceof Histogram) metric.observe(labels, value)
      else {
        metric.remove(labels)
        metric.inc(labels, value)
      }
    })
  }

  observe(values: Values): void {
    this.update(values)
  }

  increment(values: Values): void {
    this.#forEach(values, (labels, value) => (this.#metric as Counter | Gauge).inc(labels, value))
  }

  decrement(values: Values): void {
    this.#forEach(values, (labels, value) => (this.#metric as Gauge).dec(labels, value))
  }

  reset(): void {
    this.#labels.clear()
    this.#metric.reset()
  }

  timer(key: string): () => void {
    const startedAt = performance.now()
    return () => this.update({ [key]: (performance.now() - startedAt) / 1000 })
  }

  async #calculate(): Promise<void> {
    if (this.calculations.length === 0) return
    // Failed calculations are skipped. One fails if, for example, the datastore is closed while the peer stops.
    const results = await Promise.allSettled(this.calculations.map(async (calculate) => calculate()))
    this.reset()
    // Without labels, a reset leaves a series with the value 0.
    this.#metric.remove({})
    for (const result of results) if (result.status === 'fulfilled') this.update(result.value)
  }

  #forEach(values: Values, apply: (labels: Labels, value: number) => void): void {
    for (const [key, given] of Object.entries(values)) {
      const value = typeof given === 'number' ? given : 1
      // prom-client throws for negative and non-finite values, which must not fail the measured operation.
      const isValid = this.family.type === 'gauge' || (Number.isFinite(value) && value >= 0)
      const labels = isValid ? this.#labelsOf(key) : undefined
      if (labels !== undefined) apply(labels, value)
    }
  }

  /**
   * A key lists the values of all labels, separated by spaces; only the last value may contain spaces.
   *
   * @returns undefined if the family has too many series for another one
   */
  #labelsOf(key: string): Labels | undefined {
    if (!this.#labels.has(key) && this.#labels.size < MAX_SERIES) {
      const names = this.family.labels ?? []
      const words = key.split(' ')
      const valueAt = (i: number): string => words.slice(i, i < names.length - 1 ? i + 1 : undefined).join(' ')
      this.#labels.set(
        key,
        Object.fromEntries(names.map((name, i) => [validName(name), valueAt(i).slice(0, MAX_VALUE_LENGTH)]))
      )
    }
    return this.#labels.get(key)
  }
}

/** Modules of libp2p choose their own names, and prom-client throws for an invalid one. */
function validName(name: string): string {
  return name.replaceAll(/\W/g, '_')
}
