import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { toError, withSignal } from '@ipfs-cluster/runtime'
import type { AbortOptions, Tracer, WaitOptions } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { pipe } from 'it-pipe'
import { batches } from './batches.ts'
import type { RpcClientInit } from './defaults.ts'
import { DEFAULT_MAX_REPLY_BYTES, RPC_PROTOCOL } from './defaults.ts'
import type { RpcContext, ServedService, StreamingHandler, UnaryHandler } from './handlers.ts'
import { Endpoints } from './handlers.ts'
import type { ResponseHeader } from './header.ts'
import { ErrorType, MAX_RESPONSE_HEADER_BYTES, requestHeaderMsgpack, responseHeaderMsgpack } from './header.ts'
import type { RpcClient, RpcNetwork } from './interface.ts'
import type { MethodName, StreamingMethod, UnaryMethod } from './service.ts'
import type { RawValue } from './value-reader.ts'
import { decodeValue, ValueReader } from './value-reader.ts'
import * as msgpack from './msgpack/index.ts'

/** Bytes of a reply that count as progress. Single bytes would let a peer hold a call open at no cost. */
const PROGRESS_BYTES = 16 * 1024

/** Components that the client uses. */
export interface RpcClientComponents {
  peerId: PeerId
  network: RpcNetwork
  /** Handlers for calls of this peer to itself. */
  services?: Iterable<ServedService>
  /** If absent, calls do not propagate their trace to other peers. */
  tracer?: Tracer | undefined
}

/** RPC client that opens one stream per call. */
export class StreamRpcClient implements RpcClient {
  readonly #peerId: PeerId
  readonly #network: RpcNetwork
  readonly #tracer: Tracer | undefined
  readonly #endpoints: Endpoints
  readonly #maxReplyBytes: number
  readonly #maxStreamBytes: RpcClientInit['maxStreamBytes']
  readonly #protocol: string
  readonly #cluster: string | undefined

  constructor({ peerId, network, services = [], tracer }: RpcClientComponents, init: RpcClientInit) {
    this.#peerId = peerId
    this.#network = network
    this.#tracer = tracer
    this.#endpoints = new Endpoints(services)
    this.#maxStreamBytes = init.maxStreamBytes
    this.#protocol = init.protocol ?? RPC_PROTOCOL
    this.#cluster = init.cluster
    this.#maxReplyBytes = init.maxReplyBytes ?? DEFAULT_MAX_REPLY_BYTES
  }

  async call<A, R>(peer: PeerId, method: UnaryMethod<A, R>, argument: A, options: WaitOptions = {}): Promise<R> {
    options.signal?.throwIfAborted()
    if (this.#isSelf(peer)) return (this.#local(method) as UnaryHandler<A, R>)(argument, this.#context(options))
    const request = Buffer.concat([this.#header(peer, method), msgpack.encodeMsgpack(method.argument, argument)])
    const stream = await this.#network.open(peer, this.#protocol, options)
    const answer = await this.#exchange(stream, request, method, options)
    if (answer instanceof ClusterError) throw answer
    return answer.reply
  }

  async *stream<A, R>(
    peer: PeerId,
    method: StreamingMethod<A, R>,
    args: AsyncIterable<A> | Iterable<A>,
    options: AbortOptions = {}
  ): AsyncGenerator<R, void, undefined> {
    for await (const part of this.streamBatches(peer, method, args, options)) for (const reply of part) yield reply
  }

  async *streamBatches<A, R>(
    peer: PeerId,
    method: StreamingMethod<A, R>,
    args: AsyncIterable<A> | Iterable<A>,
    options: AbortOptions = {}
  ): AsyncGenerator<readonly R[], void, undefined> {
    options.signal?.throwIfAborted()
    if (this.#isSelf(peer)) {
      const handler = this.#local(method) as StreamingHandler<A, R>
      for await (const reply of handler(asyncItems(args), this.#context(options))) yield [reply]
      return
    }
    const maxBytes = await this.#maxStreamBytes?.()
    const stream = await this.#network.open(peer, this.#protocol, options)
    const release = abortWith(stream, options)
    const sending = new AbortController()
    let isSent = false
    let isAnswered = false
    void send(stream, requestValues(this.#header(peer, method), method, args), sending.signal).then(
      (result) => (isSent = result)
    )
    try {
      yield* this.#replies(new ValueReader(stream, maxBytes), method)
      isAnswered = true
    } finally {
      release()
      if (isSent && isAnswered) {
        void stream.close()
      } else {
        const reason = new Error('the caller canceled the call')
        sending.abort(reason)
        stream.abort(reason)
      }
    }
  }

  #isSelf(peer: PeerId): boolean {
    return peer === '' || peer === this.#peerId
  }

  /** @throws ClusterError if this peer does not serve the method */
  #local(method: MethodName): UnaryHandler<never, unknown> | StreamingHandler<never, unknown> {
    const handler = this.#endpoints.find(method)?.handler
    if (handler === undefined) throw new ClusterError('ERR_RPC_SERVER', `rpc: can't find method ${method.method}`)
    return handler
  }

  #header(peer: PeerId, { service, method }: MethodName): Uint8Array {
    const span = this.#network.isExtended?.(peer) === true ? this.#tracer?.active : undefined
    return msgpack.encodeMsgpack(requestHeaderMsgpack, {
      service,
      method,
      traceparent: span?.traceparent ?? '',
      cluster: this.#cluster
    })
  }

  #context({ signal = new AbortController().signal }: AbortOptions): RpcContext {
    return { caller: this.#peerId, signal }
  }

  /** @returns the error reported by the other peer, if any; transport errors are thrown */
  async #exchange<R>(
    stream: ByteStream,
    request: Uint8Array,
    { reply, maxReplyBytes = this.#maxReplyBytes }: Pick<UnaryMethod<never, R>, 'reply' | 'maxReplyBytes'>,
    options: WaitOptions
  ): Promise<Answer<R>> {
    const release = abortWith(stream, options)
    try {
      await stream.write(request)
      const values = new ValueReader(options.onProgress === undefined ? stream : reporting(stream, options.onProgress))
      const header = await this.#responseHeader(values)
      if (header === undefined) throw truncated()
      // The value after an error is meaningless.
      const answer =
        header.error === ''
          ? { reply: decodeValue(reply, await this.#value(values, maxReplyBytes)) }
          : remoteError(header)
      void stream.close()
      return answer
    } catch (err) {
      stream.abort(toError(err))
      throw err
    } finally {
      release()
    }
  }

  /** Yields replies that arrived together in one batch. */
  async *#replies<R>(
    values: ValueReader,
    { reply }: Pick<StreamingMethod<never, R>, 'reply'>
  ): AsyncGenerator<readonly R[], void, undefined> {
    const headers = new SuccessHeaders()
    let part: R[] = []
    try {
      for (;;) {
        let header = values.nextBuffered(MAX_RESPONSE_HEADER_BYTES)
        if (header === undefined) {
          if (part.length > 0) yield part
          part = []
          header = await values.next(MAX_RESPONSE_HEADER_BYTES)
        }
        if (header === undefined) return
        headers.check(header)
        let value = values.nextBuffered(this.#maxReplyBytes)
        if (value === undefined) {
          if (part.length > 0) yield part
          part = []
          value = await this.#value(values, this.#maxReplyBytes)
        }
        part.push(decodeValue(reply, value))
      }
    } catch (err) {
      if (part.length > 0) yield part
      throw err
    }
  }

  /** @returns undefined at the end of the response */
  async #responseHeader(values: ValueReader): Promise<ResponseHeader | undefined> {
    const value = await values.next(MAX_RESPONSE_HEADER_BYTES)
    return value === undefined ? undefined : decodeValue(responseHeaderMsgpack, value)
  }

  async #value(values: ValueReader, maxBytes: number): Promise<RawValue> {
    const value = await values.next(maxBytes)
    if (value === undefined) throw truncated()
    return value
  }
}

/** Checks the headers of a response. Headers without an error are all identical, so only the first one is decoded. */
class SuccessHeaders {
  #known: Uint8Array | undefined

  /** @throws ClusterError the error in the header */
  check(value: RawValue): void {
    if (this.#known !== undefined && Buffer.compare(this.#known, value.bytes) === 0) return
    const header = decodeValue(responseHeaderMsgpack, value)
    if (header.error !== '') throw remoteError(header)
    this.#known = new Uint8Array(value.bytes)
  }
}

/** Calls `onProgress` after every {@link PROGRESS_BYTES}. */
async function* reporting(
  chunks: AsyncIterable<Uint8Array>,
  onProgress: () => void
): AsyncGenerator<Uint8Array, void, undefined> {
  let unreported = 0
  for await (const chunk of chunks) {
    unreported += chunk.length
    if (unreported >= PROGRESS_BYTES) onProgress()
    unreported %= PROGRESS_BYTES
    yield chunk
  }
}

type Answer<R> = { reply: R } | ClusterError

async function* requestValues<A>(
  header: Uint8Array,
  method: StreamingMethod<A, unknown>,
  args: AsyncIterable<A> | Iterable<A>
): AsyncGenerator<Uint8Array, void, undefined> {
  yield header
  for await (const arg of args) yield msgpack.encodeMsgpack(method.argument, arg)
}

async function* asyncItems<T>(items: AsyncIterable<T> | Iterable<T>): AsyncGenerator<T, void, undefined> {
  yield* items
}

/** @returns true if everything was sent; if not, the reader of the stream gets the reason */
async function send(stream: ByteStream, values: AsyncIterable<Uint8Array>, signal: AbortSignal): Promise<boolean> {
  try {
    for await (const chunk of pipe(withSignal(values, signal), batches)) await stream.write(chunk, { signal })
    await stream.closeWrite({ signal })
    return true
  } catch (err) {
    // A broken stream is not aborted, because it may still have buffered the response that explains the failure.
    if (!signal.aborted && !stream.broken.aborted) stream.abort(toError(err))
    return false
  }
}

/** Resets the stream when the caller aborts. */
function abortWith(stream: ByteStream, { signal }: AbortOptions): () => void {
  if (signal === undefined) return () => {}
  const onAbort = (): void => stream.abort(toError(signal.reason))
  if (signal.aborted) onAbort()
  signal.addEventListener('abort', onAbort, { once: true })
  return () => signal.removeEventListener('abort', onAbort)
}

function remoteError({ error, errorType }: ResponseHeader): ClusterError {
  switch (errorType) {
    case ErrorType.AUTHORIZATION:
      return new ClusterError('ERR_NOT_TRUSTED', error)
    case ErrorType.SERVER:
      return new ClusterError('ERR_RPC_SERVER', error)
    default:
      return new ClusterError('ERR_RPC_REMOTE', error)
  }
}

function truncated(): ClusterError {
  return new ClusterError('ERR_STREAM', 'the peer ended the stream before its response was complete')
}
