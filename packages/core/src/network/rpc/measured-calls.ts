import type { MethodName, RpcClient, ServedService, StreamingHandler, UnaryHandler } from '@ipfs-cluster/gorpc'
import type { Metrics } from '@ipfs-cluster/runtime'
import type { HistogramGroup } from '@libp2p/interface'

/** Measures the calls of a client. Without `metrics`, returns the client unchanged. */
export function measuredClient(client: RpcClient, metrics: Metrics | undefined): RpcClient {
  if (metrics === undefined) return client
  const durations = new CallDurations(metrics, 'client')
  return {
    call: (peer, method, argument, options) =>
      durations.measure(method, () => client.call(peer, method, argument, options)),
    stream: (peer, method, args, options) =>
      durations.measureAll(method, () => client.stream(peer, method, args, options)),
    streamBatches: (peer, method, args, options) =>
      durations.measureAll(method, () => client.streamBatches(peer, method, args, options))
  }
}

/** Measures the handlers of a server. Without `metrics`, returns the services unchanged. */
export function measuredServices(
  services: readonly ServedService[],
  metrics: Metrics | undefined
): readonly ServedService[] {
  if (metrics === undefined) return services
  const durations = new CallDurations(metrics, 'server')
  return services.map((service) =>
    service.map((endpoint) => {
      const { method, handler } = endpoint
      if (handler === undefined) return endpoint
      if (method.kind === 'unary') {
        const run = handler as UnaryHandler<unknown, unknown>
        const measured: typeof run = (argument, context) =>
          durations.measure(method, async () => run(argument, context))
        return { method, handler: measured }
      }
      const run = handler as StreamingHandler<unknown, unknown>
      const measured: typeof run = (args, context) => durations.measureAll(method, () => run(args, context))
      return { method, handler: measured }
    })
  )
}

type Result = 'ok' | 'failed'

/** Durations of calls by method. Other peers cannot add series, as only methods with a handler are measured. */
class CallDurations {
  readonly #durations: HistogramGroup
  readonly #side: string

  constructor(metrics: Metrics, side: 'client' | 'server') {
    this.#durations = metrics.registerHistogramGroup('ipfscluster_rpc_duration_seconds')
    this.#side = side
  }

  async measure<T>(method: MethodName, call: () => Promise<T>): Promise<T> {
    const end = this.#begin(method)
    let result: Result = 'failed'
    try {
      const reply = await call()
      result = 'ok'
      return reply
    } finally {
      end(result)
    }
  }

  /** Measures until the last reply, or until the caller stops reading. */
  async *measureAll<T>(method: MethodName, call: () => AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
    const end = this.#begin(method)
    let result: Result = 'ok'
    try {
      yield* call()
    } catch (err) {
      result = 'failed'
      throw err
    } finally {
      end(result)
    }
  }

  #begin({ service, method }: MethodName): (result: Result) => void {
    const startedAt = performance.now()
    return (result) => {
      const key = `${this.#side} ${service}.${method} ${result}`
      this.#durations.observe({ [key]: (performance.now() - startedAt) / 1000 })
    }
  }
}
