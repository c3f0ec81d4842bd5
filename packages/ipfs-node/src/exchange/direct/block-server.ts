import { yieldIfDue } from '@ipfs-cluster/runtime'
import type { Stream } from '@libp2p/interface'
import type { CID } from 'multiformats/cid'
import { Uint8ArrayList } from 'uint8arraylist'
import { MAX_BLOCK_SIZE } from '../../defaults.ts'
import type { Audience } from '../../network/audience.ts'
import type { LimitLog } from '../../network/limit-log.ts'
import { Rank } from '../../network/members.ts'
import type { Members } from '../../network/members.ts'
import type { BlockStore } from '../../store/block-store.ts'
import {
  MAX_PENDING_WANTS,
  MAX_REQUEST_SIZE,
  MAX_SERVED,
  MAX_STREAMS_PER_PEER,
  MAX_UNSENT,
  READ_AHEAD_BLOCKS,
  READ_AHEAD_BYTES,
  SERVER_IDLE_CLOSE,
  STEP_TIMEOUT,
  TARGET_WRITE_SIZE
} from './defaults.ts'
import { decodeWants, encodeBlockHeader, encodeStatus, Status } from './messages.ts'
import { readMessages, sendAndWait } from '../../network/stream.ts'
import type { BandwidthLimiter } from '../bandwidth-limiter.ts'

export type ServedStore = Pick<BlockStore, 'get' | 'size' | 'locate'>

export interface BlockServerComponents {
  store: ServedStore
  /** Blocks for the nodes of trusted peers. @default store */
  trustedStore?: ServedStore | undefined
  /** The nodes that may fetch blocks. All blocks appear to be missing to other nodes. @default all nodes */
  audience?: Pick<Audience, 'includes'> | undefined
  members: Pick<Members, 'rankOf'>
  log: LimitLog
  /** Limits the rate at which blocks are served. If absent, the rate is unlimited. */
  upload?: BandwidthLimiter | undefined
}

const NO_BLOCKS: ServedStore = { size: async () => undefined, get: async () => undefined, locate: () => undefined }

export interface BlockServerInit {
  /**
   * Maximum number of streams served at once. Clients on further ones get the status `BUSY`.
   *
   * @default 32
   */
  maxServed?: number
}

/**
 * Serves blocks to peers. When all slots are in use, a client takes the slot of a lower-ranked client, or an idle slot
 * of a client of the same rank.
 */
export class BlockServer {
  readonly #components: BlockServerComponents
  readonly #maxServed: number
  /** The slots in use, oldest first. */
  readonly #slots = new Set<Slot>()

  constructor(components: BlockServerComponents, init: BlockServerInit = {}) {
    this.#components = components
    this.#maxServed = init.maxServed ?? MAX_SERVED
  }

  /**
   * Serves a stream until the client closes it, or it fails. Never rejects.
   *
   * @param id - peer ID of the connection
   */
  async serve(stream: Stream, id: string): Promise<void> {
    const { members, audience, upload, store, trustedStore = store } = this.#components
    const isRefused = audience !== undefined && !(await audience.includes(id))
    const isAdmitted = this.#freeSlot(id)
    // The rank can change while the stream is open, so the store is selected on each use.
    const currentStore = (): ServedStore => {
      if (isRefused) return NO_BLOCKS
      return members.rankOf(id) === Rank.TRUSTED ? trustedStore : store
    }
    const slot = { id, stream, session: new Session(stream, currentStore, upload, !isAdmitted) }
    if (isAdmitted) this.#slots.add(slot)
    try {
      await slot.session.run()
      await stream.close({ signal: AbortSignal.timeout(STEP_TIMEOUT) })
    } catch (err) {
      stream.abort(err instanceof Error ? err : new Error(String(err)))
    } finally {
      this.#slots.delete(slot)
    }
  }

  isServing(id: string): boolean {
    return this.#slots.values().some((slot) => slot.id === id && !slot.session.isIdle)
  }

  /** @returns false if the client gets no slot */
  #freeSlot(id: string): boolean {
    const { members, log } = this.#components
    const slots = [...this.#slots]
    if (slots.filter((slot) => slot.id === id).length >= MAX_STREAMS_PER_PEER) {
      log(
        'block streams',
        `node ${id} opened more than ${MAX_STREAMS_PER_PEER} block streams: refusing additional streams`
      )
      return false
    }
    if (slots.length < this.#maxServed) return true
    const rank = members.rankOf(id)
    const idle = slots.find((slot) => slot.session.isIdle && members.rankOf(slot.id) <= rank)
    const [lowest] = slots
      .filter((slot) => members.rankOf(slot.id) < rank)
      .sort((a, b) => members.rankOf(a.id) - members.rankOf(b.id))
    const evicted = idle ?? lowest
    if (idle === undefined) {
      log(
        'block slots',
        `all ${this.#maxServed} slots for serving blocks are in use: refused node ${evicted?.id ?? id}`
      )
    }
    if (evicted === undefined) return false
    this.#slots.delete(evicted)
    evicted.stream.abort(new Error('another client needs the slot'))
    return true
  }
}

interface Slot {
  id: string
  stream: Stream
  session: Session
}

/** A block that is read ahead. */
interface PendingRead {
  /** Size according to the index, in bytes; 0 if unknown. */
  size: number
  block: Promise<Uint8Array | undefined>
}

/** Serves one stream. */
class Session {
  readonly #stream: Stream
  readonly #store: () => ServedStore
  readonly #upload: BandwidthLimiter | undefined
  readonly #isBusy: boolean
  readonly #wants: CID[] = []
  readonly #reads: PendingRead[] = []
  #readAheadBytes = 0
  #unsent = new Uint8ArrayList()
  #hasEnded = false
  #isWaiting = false
  #wake = (): void => {}

  constructor(stream: Stream, store: () => ServedStore, upload: BandwidthLimiter | undefined, isBusy: boolean) {
    this.#stream = stream
    this.#store = store
    // Streams without a slot get no blocks, and must end at once.
    this.#upload = isBusy ? undefined : upload
    this.#isBusy = isBusy
    readMessages(stream, { maxSize: MAX_REQUEST_SIZE, onMessage: (message) => this.#onWants(message) })
    for (const event of ['remoteCloseWrite', 'close'] as const) {
      stream.addEventListener(event, () => {
        this.#hasEnded = true
        this.#wake()
      })
    }
  }

  /** True while the session waits for wants, with nothing to send. */
  get isIdle(): boolean {
    return this.#isWaiting && this.#stream.writeBufferLength === 0
  }

  async run(): Promise<void> {
    while (this.#stream.status === 'open') {
      if (this.#wants.length === 0 && (this.#hasEnded || !(await this.#moreWants()))) return
      // A stream without a slot must not pile up responses, so it ends after the first batch.
      if (this.#isBusy) return this.#respond()
      await this.#respond()
    }
  }

  #onWants(message: Uint8Array): void {
    const wants = decodeWants(message)
    if (this.#wants.length + this.#reads.length + wants.length > MAX_PENDING_WANTS) throw new Error('too many wants')
    this.#wants.push(...wants)
    this.#wake()
  }

  /** Responds to all wants. */
  async #respond(): Promise<void> {
    const timer = setTimeout(() => this.#stream.abort(new Error('the client reads too slowly')), STEP_TIMEOUT)
    timer.unref()
    try {
      for (let next = this.#nextRead(); next !== undefined; next = this.#nextRead()) {
        this.#append(await next.block)
        await yieldIfDue()
        this.#readAheadBytes -= next.size
        if (this.#unsent.byteLength >= TARGET_WRITE_SIZE) await this.#send(timer)
      }
      if (this.#unsent.byteLength > 0) await this.#send(timer)
    } finally {
      clearTimeout(timer)
    }
  }

  #append(block: Uint8Array | undefined): void {
    if (block === undefined) this.#unsent.append(encodeStatus(this.#isBusy ? Status.BUSY : Status.NOT_FOUND))
    else this.#unsent.append(new Uint8ArrayList(encodeBlockHeader(block.length), block))
  }

  /** Next block to send, after starting to read those that follow. */
  #nextRead(): PendingRead | undefined {
    while (this.#reads.length < READ_AHEAD_BLOCKS && this.#readAheadBytes < READ_AHEAD_BYTES) {
      const cid = this.#wants.shift()
      if (cid === undefined) break
      const read = this.#startRead(cid.multihash.bytes)
      this.#readAheadBytes += read.size
      this.#reads.push(read)
    }
    return this.#reads.shift()
  }

  #startRead(multihash: Uint8Array): PendingRead {
    if (this.#isBusy) return { size: 0, block: Promise.resolve(undefined) }
    const block = this.#read(multihash)
    // Errors are handled when the block is sent.
    block.catch(() => {})
    return { size: this.#store().locate(multihash)?.length ?? 0, block }
  }

  async #read(multihash: Uint8Array): Promise<Uint8Array | undefined> {
    const size = await this.#store().size(multihash)
    return size === undefined || size > MAX_BLOCK_SIZE ? undefined : this.#store().get(multihash)
  }

  /** @param stallTimer - restarted whenever bytes were sent */
  async #send(stallTimer: NodeJS.Timeout): Promise<void> {
    const bytes = this.#unsent
    this.#unsent = new Uint8ArrayList()
    for await (const [start, end] of this.#upload?.slices(bytes.byteLength) ?? [[0, bytes.byteLength]]) {
      await sendAndWait(this.#stream, bytes.sublist(start, end), MAX_UNSENT)
      stallTimer.refresh()
    }
  }

  /** Waits for further wants. @returns false after the end of the stream, or {@link SERVER_IDLE_CLOSE} */
  async #moreWants(): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#wake = resolve
    const timer = setTimeout(resolve, SERVER_IDLE_CLOSE)
    timer.unref()
    this.#isWaiting = true
    if (!this.#hasEnded && this.#wants.length === 0) await promise
    this.#isWaiting = false
    clearTimeout(timer)
    return this.#wants.length > 0
  }
}
