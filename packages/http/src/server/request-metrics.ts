import type { CounterGroup, HistogramGroup, Metrics } from '@ipfs-cluster/runtime'

/** Counts the requests of an API. */
export class RequestMetrics {
  readonly #api: string
  readonly #requests: CounterGroup
  readonly #durations: HistogramGroup

  constructor(metrics: Metrics, api: string) {
    this.#api = api
    this.#requests = metrics.registerCounterGroup('ipfscluster_http_requests_total')
    this.#durations = metrics.registerHistogramGroup('ipfscluster_http_request_duration_seconds')
  }

  /**
   * @param route - name of the route; undefined for an unknown path
   * @param startedAt - start of the request, from `performance.now()`
   */
  count(route = 'none', status: number, startedAt: number): void {
    this.#requests.increment({ [`${this.#api} ${route} ${status}`]: 1 })
    this.#durations.observe({ [`${this.#api} ${route}`]: (performance.now() - startedAt) / 1000 })
  }
}
