import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { ValueReader } from '@ipfs-cluster/gorpc'
import * as msgpack from '@ipfs-cluster/gorpc/msgpack'
import { messageOf, Quota, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { Request, Response } from './core/types.ts'
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse } from './messages.ts'
import type { SnapshotFile } from './storage/snapshot-files.ts'

export const RAFT_PROTOCOL = '/raft/1.0.0/rpc'

/** Largest message in bytes: a Go peer sends 64 entries, each of which may be as large as a pin. */
const MAX_MESSAGE = 64 * 1024 * 1024
/**
 * Largest message in bytes from a peer that is not known to be a member. A leader is known after its first heartbeat.
 */
const MAX_FOREIGN_MESSAGE = 256 * 1024
/** Limits for the streams of peers that are not known to be members. A leader needs three streams. */
const FOREIGN_STREAMS = { perPeer: 8, total: 32 }
/** Largest response in bytes; a response contains a few numbers, or an error. */
const MAX_RESPONSE = 64 * 1024
/** Concurrent requests per stream. */
const MAX_PENDING_REQUESTS = 16
/** Bytes of a snapshot that extend the timeout by its regular value. */
const SNAPSHOT_SCALE = 256 * 1024

/** The part of a `Network` that Raft uses. */
export interface RaftNetwork {
  open(peer: PeerId, protocol: string, options?: { signal?: AbortSignal }): Promise<ByteStream>
  handle(protocol: string, handler: (stream: ByteStream, peer: PeerId) => void): Promise<() => Promise<void>>
}

/** A snapshot that follows its request. It must be read completely before the response. */
export interface IncomingSnapshot {
  readonly size: number
  readonly state: AsyncIterable<Uint8Array>
}

/** Decides which peers take part. Consulted for each message. */
export interface RaftGate {
  /** True if nothing is sent to the peer or accepted from it. */
  isRevoked: (peer: PeerId) => boolean
  /** True if the requests of the peer count. */
  isAdmitted: (peer: PeerId) => boolean
  /** Checks a request of a peer that is not admitted. Resolves to true if it counts as well. */
  admit: (peer: PeerId, request: Request) => Promise<boolean>
  /** Responds to a request that does not count. */
  refuse: (peer: PeerId, request: Request) => Promise<Response>
}

export interface RaftTransportInit {
  peerId: PeerId
  network: RaftNetwork
  /** Milliseconds for a request and its response. */
  timeout: number
  log: Logger
  /** Resolves when a peer responds to calls; it gets no entries before that. */
  ping?: (peer: PeerId, options: AbortOptions) => Promise<void>
  /** Decides which peers take part. If absent, all peers do. */
  gate?: RaftGate
  /** Handles a request. Called in the order in which the requests of a peer arrive. */
  handleRequest: (from: PeerId, request: Request, snapshot?: IncomingSnapshot) => Promise<Response>
}

/** Requests between servers over libp2p, compatible with Go peers ([spec](../../../../docs/dev/spec/wire.md)). */
export class RaftTransport implements Startable {
  readonly #init: RaftTransportInit
  readonly #links = new Map<string, Link>()
  readonly #streams: Quota
  #unhandle: (() => Promise<void>) | undefined

  constructor(init: RaftTransportInit) {
    this.#init = init
    const isTrusted = (peer: PeerId): boolean => this.#isAdmitted(peer)
    this.#streams = new Quota({ name: 'Raft streams', ...FOREIGN_STREAMS, isTrusted, log: init.log })
  }

  async start(): Promise<void> {
    this.#unhandle ??= await this.#init.network.handle(RAFT_PROTOCOL, (stream, peer) => void this.#serve(stream, peer))
  }

  async stop(): Promise<void> {
    await this.#unhandle?.()
    this.#unhandle = undefined
    for (const link of this.#links.values()) link.close()
    this.#links.clear()
  }

  /** @throws Error if no response arrives in time */
  async request(to: PeerId, request: Request): Promise<Response> {
    this.#checkRevoked(to)
    // Votes and heartbeats use a separate stream, so that they do not wait for entries being written.
    const kind = request.type === 'append' && request.previous.index + request.entries.length > 0 ? 'log' : 'signals'
    const key = `${to} ${kind}`
    let link = this.#links.get(key)
    if (link === undefined) {
      link = new Link(
        () => (kind === 'log' ? this.#openLog(to) : this.#open(to)),
        this.#init.timeout,
        () => this.#links.delete(key)
      )
      this.#links.set(key, link)
    }
    return link.request(request.type, encodeRequest(this.#init.peerId, request))
  }

  async sendSnapshot(to: PeerId, request: Request, { size, read }: SnapshotFile): Promise<Response> {
    this.#checkRevoked(to)
    const { peerId, timeout } = this.#init
    const snapshotTimeout = timeout * (1 + size / SNAPSHOT_SCALE)
    return withDeadline(snapshotTimeout, undefined, async (signal) => {
      const stream = await this.#open(to, signal)
      // A follower can accept all bytes and then never respond, so the deadline aborts the stream.
      signal.addEventListener('abort', () => stream.abort(signal.reason as Error))
      try {
        await stream.write(encodeRequest(peerId, request, size), { signal })
        for await (const piece of read()) await stream.write(piece, { signal })
        for await (const answer of responsesIn(stream, () => request.type)) return answer
        throw new ClusterError('ERR_STREAM', 'the peer did not respond to a snapshot')
      } finally {
        void stream.close()
      }
    })
  }

  #isAdmitted(peer: PeerId): boolean {
    return this.#init.gate?.isAdmitted(peer) ?? true
  }

  #checkRevoked(peer: PeerId): void {
    if (this.#init.gate?.isRevoked(peer) === true)
      throw new ClusterError('ERR_NOT_TRUSTED', `${peer} is revoked or not trusted`)
  }

  async #openLog(to: PeerId): Promise<ByteStream> {
    const signal = AbortSignal.timeout(this.#init.timeout)
    await this.#init.ping?.(to, { signal })
    return this.#open(to, signal)
  }

  #open(to: PeerId, signal: AbortSignal = AbortSignal.timeout(this.#init.timeout)): Promise<ByteStream> {
    return this.#init.network.open(to, RAFT_PROTOCOL, { signal })
  }

  async #serve(stream: ByteStream, from: PeerId): Promise<void> {
    using lease = this.#streams.lease(from, (reason) => stream.abort(reason))
    if (!lease.resize(1)) return
    try {
      await this.#handleRequests(stream, from)
      await stream.close()
    } catch (err) {
      this.#init.log.debug(`could not serve requests from ${from}: ${messageOf(err)}`)
      stream.abort(err instanceof Error ? err : new Error(messageOf(err)))
    }
  }

  async #handleRequests(stream: ByteStream, from: PeerId): Promise<void> {
    const { peerId, gate, handleRequest } = this.#init
    const input = new ValueReader(stream)
    const maxBytes = (): number => (this.#isAdmitted(from) ? MAX_MESSAGE : MAX_FOREIGN_MESSAGE)
    const answers: Promise<void>[] = []
    let written = Promise.resolve()
    for (;;) {
      const type = await input.next(maxBytes)
      if (type === undefined) break
      const body = await input.next(maxBytes)
      if (body === undefined) throw new ClusterError('ERR_STREAM', 'the stream ended within a request')
      const { request, size } = decodeRequest(type.bytes[0] ?? -1, body.bytes)
      const snapshot = request.type === 'snapshot' ? { size, state: input.take(size) } : undefined
      this.#checkRevoked(from)
      const isForeign = gate !== undefined && !gate.isAdmitted(from) && !(await gate.admit(from, request))
      const response = isForeign ? gate.refuse(from, request) : handleRequest(from, request, snapshot)
      const before = written
      written = (async () => {
        const bytes = await response.then(
          (value) => encodeResponse(peerId, request.type, value),
          (err: unknown) => encodeResponse(peerId, request.type, { term: 0, success: false }, messageOf(err))
        )
        await before
        await stream.write(bytes)
      })()
      written.catch(() => {})
      answers.push(written)
      // A refused snapshot is not read, and a Go peer sends nothing after one.
      if (snapshot !== undefined) break
      if (answers.length >= MAX_PENDING_REQUESTS) await answers.shift()
    }
    await written
  }
}

interface PendingRequest {
  readonly type: Request['type']
  readonly since: number
  readonly answer: PromiseWithResolvers<Response>
}

/** A persistent stream to a peer for requests of one kind and their responses. */
class Link {
  readonly #open: () => Promise<ByteStream>
  readonly #timeout: number
  readonly #onFailure: () => void
  readonly #waiting: PendingRequest[] = []
  #stream: Promise<ByteStream> | undefined
  #written: Promise<void> = Promise.resolve()
  #timer: NodeJS.Timeout | undefined

  constructor(open: () => Promise<ByteStream>, timeout: number, onFailure: () => void) {
    this.#onFailure = onFailure
    this.#open = open
    this.#timeout = timeout
  }

  request(type: Request['type'], bytes: Uint8Array): Promise<Response> {
    const answer = Promise.withResolvers<Response>()
    this.#waiting.push({ type, since: performance.now(), answer })
    this.#resetTimer()
    const stream = (this.#stream ??= this.#connect())
    this.#written = this.#written
      .then(async () => (await stream).write(bytes))
      .catch((err: unknown) => this.#fail(stream, err))
    return answer.promise
  }

  close(): void {
    const stream = this.#stream
    if (stream !== undefined) this.#fail(stream, new ClusterError('ERR_NOT_RUNNING', 'the peer is shutting down'))
  }

  async #connect(): Promise<ByteStream> {
    const stream = await this.#open()
    void this.#read(stream)
    return stream
  }

  async #read(stream: ByteStream): Promise<void> {
    try {
      for await (const response of responsesIn(stream, () => this.#waiting[0]?.type)) {
        this.#waiting.shift()?.answer.resolve(response)
        this.#resetTimer()
      }
      throw new ClusterError('ERR_STREAM', 'the peer ended the stream')
    } catch (err) {
      this.#fail(this.#stream, err)
    }
  }

  /** Fails all requests on this stream; the next one needs another link. */
  #fail(stream: Promise<ByteStream> | undefined, err: unknown): void {
    if (stream === undefined || this.#stream !== stream) return
    this.#stream = undefined
    this.#onFailure()
    const reason = err instanceof Error ? err : new Error(messageOf(err))
    stream.then((opened) => opened.abort(reason)).catch(() => {})
    for (const { answer } of this.#waiting.splice(0)) answer.reject(reason)
    this.#resetTimer()
  }

  /** Responses arrive in the order of the requests, so one timer for the first request suffices. */
  #resetTimer(): void {
    clearTimeout(this.#timer)
    const [first] = this.#waiting
    if (first === undefined) return
    const left = first.since + this.#timeout - performance.now()
    this.#timer = setTimeout(
      () => this.#fail(this.#stream, new ClusterError('ERR_STREAM', 'the request timed out')),
      left
    )
    this.#timer.unref()
  }
}

/** @param typeOf - type of the request that the next response belongs to; undefined if none is pending */
async function* responsesIn(
  stream: ByteStream,
  typeOf: () => Request['type'] | undefined
): AsyncGenerator<Response, void, undefined> {
  const input = new ValueReader(stream)
  for (let error = await input.next(MAX_RESPONSE); error !== undefined; error = await input.next(MAX_RESPONSE)) {
    const body = await input.next(MAX_RESPONSE)
    const type = typeOf()
    if (body === undefined || type === undefined)
      throw new ClusterError('ERR_STREAM', 'received a response without a request')
    const reason = msgpack.decodeMsgpack(msgpack.text, error.bytes)
    if (reason !== '') throw new ClusterError('ERR_RPC_REMOTE', reason)
    yield decodeResponse(type, body.bytes)
  }
}
