import type { PeerId } from '@ipfs-cluster/api'
import { limitedLogger, messageOf, Quota, toError } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { frame, readFrames } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import type { CID } from 'multiformats/cid'
import type { BlockReader } from '../blocks/blockstore.ts'
import { MAX_CIDS } from '../defaults.ts'
import type { RangeRequest } from '../sync/interface.ts'
import { MAX_REQUEST_SIZE, MAX_REQUESTS, STALL_TIMEOUT, TARGET_RESPONSE_SIZE, UNTRUSTED_REQUESTS } from './defaults.ts'
import type { LocalHistory } from './interface.ts'
import { decodeRequest, encodeResponse, EndStatus } from './messages.ts'
import type { Request, Response } from './messages.ts'
import { RangeWalk } from './range-walk.ts'
import { StallTimer } from './stall-timer.ts'
import type { Subscribers } from './subscribers.ts'

/** Options of a {@link DeltaServer}. */
export interface DeltaServerInit {
  blocks: BlockReader
  /** Current heads of this peer. */
  heads(): readonly CID[]
  /** If absent, requests for a base are refused. */
  history?(): LocalHistory | undefined
  /** True if the peer may subscribe to new blocks, and use the slots that are reserved for trusted peers. */
  isTrusted(peer: PeerId): boolean
  subscribers: Subscribers
  log: Logger
}

/** Serves requests of other peers, one per stream. */
export class DeltaServer {
  readonly #init: DeltaServerInit
  readonly #untrusted: Quota
  readonly #warnings: Logger
  /** Running requests of trusted peers. */
  #requests = 0

  constructor(init: DeltaServerInit) {
    const { log } = init
    this.#init = init
    this.#warnings = limitedLogger(log, 1, () => performance.now())
    const isTrusted = (peer: PeerId): boolean => init.isTrusted(peer)
    this.#untrusted = new Quota({ name: 'requests for changes', ...UNTRUSTED_REQUESTS, isTrusted, log })
  }

  /** Resolves when the request is answered or has failed; never rejects. */
  async serve(stream: ByteStream, peer: PeerId): Promise<void> {
    try {
      const request = await withStallTimeout(stream, readRequest(stream))
      if (request.kind === 'subscribe' && this.#maySubscribe(peer)) await this.#pushTo(stream, peer)
      else await this.#serveRequest(request, stream, peer)
      await stream.close()
    } catch (err) {
      this.#init.log.debug(`a request from ${peer} failed: ${messageOf(err)}`)
      stream.abort(toError(err))
    }
  }

  #maySubscribe(peer: PeerId): boolean {
    return this.#init.isTrusted(peer) && !this.#init.subscribers.isFull
  }

  async #pushTo(stream: ByteStream, peer: PeerId): Promise<void> {
    for await (const blocks of this.#init.subscribers.subscribe(peer, stream.broken)) {
      if (!this.#init.isTrusted(peer)) return
      await withStallTimeout(stream, stream.write(frame(encodeResponse({ blocks }))))
    }
  }

  async #serveRequest(request: Request, stream: ByteStream, peer: PeerId): Promise<void> {
    const timer = new StallTimer(stream, STALL_TIMEOUT)
    const slots = this.#init.isTrusted(peer) ? 1 : 0
    let hasSlot = false
    // A peer that gets no slot receives `BUSY`. A peer that loses its slot may not be reading, so its stream is
    // aborted.
    using lease = this.#untrusted.lease(peer, (reason) => {
      if (hasSlot) stream.abort(reason)
    })
    this.#requests += slots
    hasSlot = lease.resize(1) && (slots === 0 || this.#requests <= MAX_REQUESTS)
    if (!hasSlot && slots > 0) this.#warnings.warn(`too many requests for changes: rejected a request from ${peer}`)
    try {
      for await (const answer of hasSlot ? this.#respond(request, stream.broken) : [{ end: EndStatus.BUSY }]) {
        await stream.write(frame(encodeResponse(answer)))
        timer.refresh()
      }
    } finally {
      this.#requests -= slots
      timer.stop()
    }
  }

  async *#respond(request: Request, signal: AbortSignal): AsyncGenerator<Partial<Response>> {
    if (request.kind === 'subscribe') yield { end: EndStatus.BUSY }
    else if (request.kind === 'heads') yield { heads: this.#init.heads().slice(0, MAX_CIDS), end: EndStatus.DONE }
    else if (request.kind === 'range') yield* this.#respondWithRange(request, signal)
    else yield* this.#respondWithHistory(request, signal)
  }

  async *#respondWithHistory(request: Request, signal: AbortSignal): AsyncGenerator<Partial<Response>> {
    const history = this.#init.history?.()
    if (history !== undefined && request.kind === 'history') {
      yield { history: await history.report(request.blocks), end: EndStatus.DONE }
    } else if (history !== undefined && request.kind === 'base') {
      yield* history.base(request, { signal })
      yield { end: EndStatus.DONE }
    } else yield { end: EndStatus.UNKNOWN_REQUEST }
  }

  async *#respondWithRange(request: RangeRequest, signal: AbortSignal): AsyncGenerator<Partial<Response>> {
    const walk = new RangeWalk(this.#init.blocks)
    let blocks: Uint8Array[] = []
    let size = 0
    for await (const bytes of walk.blocks(request, { signal })) {
      blocks.push(bytes)
      size += bytes.length
      if (size < TARGET_RESPONSE_SIZE) continue
      yield { blocks }
      blocks = []
      size = 0
    }
    yield { blocks, end: walk.isTruncated ? EndStatus.LIMIT : EndStatus.DONE }
  }
}

/** Aborts the stream if the other side stalls. */
function withStallTimeout<T>(stream: ByteStream, step: Promise<T>): Promise<T> {
  const timer = new StallTimer(stream, STALL_TIMEOUT)
  return step.finally(() => timer.stop())
}

async function readRequest(stream: ByteStream): Promise<Request> {
  for await (const message of readFrames(stream, MAX_REQUEST_SIZE)) return decodeRequest(message)
  throw new Error('the stream ended before the request')
}
