import type { PeerId } from '@ipfs-cluster/api'
import type { Declarations, MethodName, RpcMethod, RpcService, Streaming, Unary } from './service.ts'

/** Context of a call. */
export interface RpcContext {
  /** This peer, or the remote peer as authenticated by the connection. */
  readonly caller: PeerId
  /** Aborts when the caller disconnects or cancels the call. */
  readonly signal: AbortSignal
}

export type UnaryHandler<A, R> = (argument: A, context: RpcContext) => Promise<R> | R

/** Back-pressure applies both ways: arguments are read from the network, and replies from the handler, on demand. */
export type StreamingHandler<A, R> = (args: AsyncIterable<A>, context: RpcContext) => AsyncIterable<R>

type HandlerOf<D> =
  D extends Unary<infer A, infer R>
    ? UnaryHandler<A, R>
    : D extends Streaming<infer A, infer R>
      ? StreamingHandler<A, R>
      : never

type ClosedNames<D> = { [K in keyof D]: D[K] extends { policy: 'closed' } ? K : never }[keyof D]

/** A handler for each method; closed methods need none. */
export type RpcHandlers<D extends Declarations> = {
  readonly [K in Exclude<keyof D, ClosedNames<D>>]: HandlerOf<D[K]>
} & { readonly [K in ClosedNames<D>]?: HandlerOf<D[K]> }

/** A method and its handler. */
export interface Endpoint {
  readonly method: RpcMethod
  /** Absent for a method that is always refused. */
  readonly handler?: UnaryHandler<unknown, unknown> | StreamingHandler<unknown, unknown>
}

/** A service with its handlers. */
export type ServedService = readonly Endpoint[]

/** Combines a service with handlers for its methods. */
export function serve<D extends Declarations>(service: RpcService<D>, handlers: RpcHandlers<D>): ServedService {
  const byName = handlers as Readonly<Record<string, Endpoint['handler']>>
  return Object.values(service as Readonly<Record<string, RpcMethod>>).map((method) => {
    const handler = byName[method.method]
    return { method, ...(handler !== undefined && { handler }) }
  })
}

/** Looks up methods by name. */
export class Endpoints {
  readonly #services = new Map<string, Map<string, Endpoint>>()

  constructor(services: Iterable<ServedService>) {
    for (const endpoint of [...services].flat()) {
      const { service, method } = endpoint.method
      const methods = this.#services.get(service) ?? new Map<string, Endpoint>()
      this.#services.set(service, methods.set(method, endpoint))
    }
  }

  hasService(service: string): boolean {
    return this.#services.has(service)
  }

  find({ service, method }: MethodName): Endpoint | undefined {
    return this.#services.get(service)?.get(method)
  }
}
