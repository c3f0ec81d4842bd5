import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf, traced } from '@ipfs-cluster/runtime'
import type { Logger, Tracer } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { pipe } from 'it-pipe'
import { batches } from './batches.ts'
import type { RpcServerInit } from './defaults.ts'
import { encodeError, ReplyEncoder } from './frames.ts'
import type { Endpoint, Endpoints, RpcContext, StreamingHandler, UnaryHandler } from './handlers.ts'
import type { ServiceId } from './header.ts'
import { ErrorType, MAX_REQUEST_HEADER_BYTES, requestHeaderMsgpack } from './header.ts'
import type { RpcMethod } from './service.ts'
import { decodeValue, ValueReader } from './value-reader.ts'

/** The components that all calls of a server share. */
export interface ServerCallComponents {
  log: Logger
  endpoints: Endpoints
  settings: Required<RpcServerInit>
  tracer: Tracer | undefined
  /** True if that peer may call the method. */
  isAllowed(method: RpcMethod, caller: PeerId): boolean
  /** Returns the reason to refuse a caller that names this cluster, if there is one. */
  checkCluster(named: string | undefined, caller: PeerId): string | undefined
}

/** Message of Go's codec for any malformed header. */
const NO_HEADER = 'msgpack decode error [pos 1]: only encoded map or array can decode into struct'

/** Message of the Go release for a call whose caller has disconnected. */
const CANCELLED = 'context canceled'

/** A failure outside of the method, with its error type. */
class Refusal extends Error {
  readonly errorType: number

  constructor(errorType: number, message: string) {
    super(message)
    this.errorType = errorType
  }
}

/**
 * One inbound call. The checks follow the order of the Go release: decode the header, find service and method, check
 * the caller, decode the argument, run the method.
 */
export class ServerCall {
  readonly #components: ServerCallComponents
  readonly #stream: ByteStream
  readonly #caller: PeerId
  readonly #values: ValueReader
  readonly #cancellation = new AbortController()
  #id: ServiceId = { service: '', method: '' }
  #cluster: string | undefined
  #traceparent = ''
  #isRunning = false
  #deadline: NodeJS.Timeout | undefined

  constructor(components: ServerCallComponents, stream: ByteStream, caller: PeerId) {
    this.#components = components
    this.#stream = stream
    this.#caller = caller
    this.#values = new ValueReader(stream)
    stream.broken.addEventListener('abort', () => this.#cancel(), { once: true })
  }

  /** Resolves when the method has ended and its response was written or could not be delivered. */
  async run(): Promise<void> {
    try {
      this.#endAfter(this.#components.settings.requestTimeout, 'the request did not arrive in time')
      await this.#readId()
      const { method, handler } = this.#endpoint()
      // A method without a handler is closed, so the call was refused above.
      if (handler === undefined) throw noMethod(this.#id)
      await (method.kind === 'unary'
        ? this.#runUnary(method, handler as UnaryHandler<unknown, unknown>)
        : this.#runStreaming(method, handler as StreamingHandler<unknown, unknown>))
    } catch (err) {
      await this.#respond(this.#errorFor(err))
    }
    clearTimeout(this.#deadline)
    await this.#stream.close()
  }

  /** Ends the call at once. */
  abort(reason: Error): void {
    this.#stream.abort(reason)
  }

  async #readId(): Promise<void> {
    try {
      const value = await this.#values.next(MAX_REQUEST_HEADER_BYTES)
      if (value === undefined) throw new Error('EOF')
      const { traceparent, cluster, ...id } = decodeValue(requestHeaderMsgpack, value)
      this.#id = id
      this.#traceparent = traceparent
      this.#cluster = cluster
    } catch (err) {
      // The call continues with an empty header and thus sends a second error, as in the Go release.
      const isMalformed = err instanceof ClusterError && err.code === 'ERR_BAD_ENCODING'
      const error = `error reading service ID: ${isMalformed ? NO_HEADER : messageOf(err)}`
      await this.#respond(encodeError({ id: this.#id, error, errorType: ErrorType.SERVER }))
    }
  }

  #endpoint(): Endpoint {
    const { endpoints } = this.#components
    const { service } = this.#id
    const mismatch = this.#components.checkCluster(this.#cluster, this.#caller)
    if (mismatch !== undefined) throw new Refusal(ErrorType.SERVER, mismatch)
    if (!endpoints.hasService(service)) throw new Refusal(ErrorType.SERVER, `rpc: can't find service ${service}`)
    const endpoint = endpoints.find(this.#id)
    if (endpoint === undefined) throw noMethod(this.#id)
    this.#authorize(endpoint.method)
    return endpoint
  }

  /**
   * Throws unless the caller may call the method. Runs again for each argument and batch of replies, because the caller
   * may be revoked during the call.
   */
  #authorize(method: RpcMethod): void {
    if (this.#components.isAllowed(method, this.#caller)) return
    const name = `${method.service}.${method.method}`
    throw new Refusal(ErrorType.AUTHORIZATION, `client does not have permissions to call ${name}`)
  }

  async #runUnary(method: RpcMethod, handler: UnaryHandler<unknown, unknown>): Promise<void> {
    const argument = await this.#argument(method)
    if (argument === undefined) throw new Refusal(ErrorType.APPLICATION, 'EOF')
    const context = this.#begin(method)
    // A caller that closes its direction before the reply has cancelled the call
    // (docs/dev/spec/wire.md#22-unary-and-streaming-calls).
    const cancel = (): void => this.#cancel()
    this.#values.drain().then(cancel, cancel)
    const encoder = new ReplyEncoder(this.#id, method.reply)
    let answer: Uint8Array
    try {
      answer = encoder.reply(await this.#traced(() => handler(argument.value, context)))
    } catch (err) {
      answer = encoder.failure(this.#logAndDescribe(err))
    }
    this.#isRunning = false
    await this.#respond(answer)
  }

  async #runStreaming(method: RpcMethod, handler: StreamingHandler<unknown, unknown>): Promise<void> {
    const context = this.#begin(method)
    const encoder = new ReplyEncoder(this.#id, method.reply)
    try {
      await this.#traced(() =>
        pipe(
          this.#arguments(method),
          (args) => handler(args, context),
          (replies) => encoder.replies(replies),
          batches,
          (chunks) => this.#writeAll(method, chunks)
        )
      )
    } finally {
      this.#isRunning = false
    }
  }

  /** Runs the method as a part of the trace that the caller has named. */
  #traced<T>(work: () => Promise<T> | T): Promise<T> | T {
    const { tracer } = this.#components
    if (tracer === undefined || this.#traceparent === '') return work()
    const { service, method } = this.#id
    return traced(tracer, `${service}.${method}`, { kind: 'server', parent: this.#traceparent }, work)
  }

  #begin({ policy }: RpcMethod): RpcContext {
    clearTimeout(this.#deadline)
    if (policy === 'open') this.#endAfter(this.#components.settings.openCallTimeout, 'the call took too long')
    this.#isRunning = true
    if (this.#stream.broken.aborted) this.#cancel()
    return { caller: this.#caller, signal: this.#cancellation.signal }
  }

  async *#arguments(method: RpcMethod): AsyncGenerator<unknown, void, undefined> {
    for (let next = await this.#argument(method); next !== undefined; next = await this.#argument(method)) {
      yield next.value
    }
  }

  /** @returns undefined at the end of the stream */
  async #argument(method: RpcMethod): Promise<{ value: unknown } | undefined> {
    const { maxArgumentBytes, maxOpenArgumentBytes } = this.#components.settings
    try {
      const raw = await this.#values.next(method.policy === 'open' ? maxOpenArgumentBytes : maxArgumentBytes)
      this.#authorize(method)
      return raw === undefined ? undefined : { value: decodeValue(method.argument, raw) }
    } catch (err) {
      throw err instanceof Refusal ? err : new Refusal(ErrorType.SERVER, messageOf(err))
    }
  }

  #cancel(): void {
    if (this.#isRunning) this.#cancellation.abort(new Error(CANCELLED))
  }

  #errorFor(err: unknown): Uint8Array {
    const errorType = err instanceof Refusal ? err.errorType : ErrorType.APPLICATION
    return encodeError({ id: this.#id, error: this.#logAndDescribe(err), errorType })
  }

  #logAndDescribe(err: unknown): string {
    const message = this.#cancellation.signal.aborted ? CANCELLED : messageOf(err)
    this.#components.log.debug(`${this.#id.service}.${this.#id.method} for ${this.#caller}: ${message}`)
    return message
  }

  async #writeAll(method: RpcMethod, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) {
      this.#authorize(method)
      await this.#write(chunk)
    }
  }

  /** Writes a response, and ignores a caller that has disconnected. */
  async #respond(bytes: Uint8Array): Promise<void> {
    await this.#write(bytes).catch(() => {})
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const onTimeout = (): void => this.abort(new Error('the caller is not reading the response'))
    const timeout = setTimeout(onTimeout, this.#components.settings.replyTimeout)
    try {
      await this.#stream.write(bytes)
    } finally {
      clearTimeout(timeout)
    }
  }

  #endAfter(milliseconds: number, reason: string): void {
    this.#deadline = setTimeout(() => this.abort(new Error(reason)), milliseconds)
  }
}

function noMethod({ method }: ServiceId): Refusal {
  return new Refusal(ErrorType.SERVER, `rpc: can't find method ${method}`)
}
