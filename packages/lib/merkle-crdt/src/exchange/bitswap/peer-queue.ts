import { messageOf, toError, withTimeout } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import { frame } from '@ipfs-cluster/p2p'
import type { ByteStream } from '@ipfs-cluster/p2p'
import { blockIdOf } from '../../blocks/block-id.ts'
import type { BlockId } from '../../blocks/block-id.ts'
import type { BlockReader } from '../../blocks/blockstore.ts'
import { StallTimer } from '../stall-timer.ts'
import { INLINE_SIZE, MAX_UNMET_WANTS, MAX_WANTS, SEND_TIMEOUT, TARGET_MESSAGE_SIZE } from './defaults.ts'
import { encodeMessage } from './message.ts'
import type { Dialect, Payload, Presence, WantEntry } from './message.ts'

/** A stream to a peer, and its protocol version. */
export interface OutgoingStream {
  readonly bytes: ByteStream
  readonly dialect: Dialect
}

/** Options of a {@link PeerQueue}. */
export interface PeerQueueInit {
  /** Opens a stream over an existing connection. */
  open(signal: AbortSignal): Promise<OutgoingStream>
  blocks: BlockReader
  log: Logger
}

interface Outgoing {
  readonly wants: WantEntry[]
  readonly presences: Presence[]
  readonly blocks: Payload[]
}

/**
 * All messages to one peer: our wants, and responses to its wants. A block is read only when the peer has accepted the
 * previous message, so peers that want much or read slowly occupy little memory.
 */
export class PeerQueue {
  readonly #init: PeerQueueInit
  readonly #abort = new AbortController()
  readonly #wants = new Map<BlockId, WantEntry>()
  readonly #peerWants = new Map<BlockId, WantEntry>()
  /** Wants of the peer for blocks that we lack, oldest first. */
  readonly #unmet = new Map<BlockId, WantEntry>()
  #stream: OutgoingStream | undefined
  #isRunning = false

  constructor(init: PeerQueueInit) {
    this.#init = init
  }

  /** Queues a want of ours. Replaces an unsent entry for the same block. */
  sendWant(entry: WantEntry): void {
    this.#wants.set(blockIdOf(entry.cid), entry)
    this.#wake()
  }

  /** Queues wants of the peer, and removes cancelled ones. */
  receiveWants(wants: readonly WantEntry[], full: boolean): void {
    if (full) {
      this.#peerWants.clear()
      this.#unmet.clear()
    }
    for (const want of wants) {
      const id = blockIdOf(want.cid)
      this.#unmet.delete(id)
      if (want.cancel) this.#peerWants.delete(id)
      else if (this.#peerWants.size < MAX_WANTS || this.#peerWants.has(id)) this.#peerWants.set(id, want)
    }
    this.#wake()
  }

  /** Sends newly stored blocks that the peer wants. */
  onStored(ids: readonly BlockId[]): void {
    if (this.#unmet.size === 0) return
    const met = ids.flatMap((id) => this.#unmet.get(id) ?? [])
    if (met.length > 0) this.receiveWants(met, false)
  }

  /** Sends further messages on a new stream. */
  closeStream(): void {
    void this.#stream?.bytes.close()
    this.#stream = undefined
  }

  stop(): void {
    const reason = new Error('the peer has disconnected')
    this.#abort.abort(reason)
    this.#stream?.bytes.abort(reason)
  }

  #wake(): void {
    if (this.#isRunning || this.#abort.signal.aborted) return
    this.#isRunning = true
    void this.#sendAll()
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#wants.size > 0 || this.#peerWants.size > 0) await this.#write(await this.#compose())
    } catch (err) {
      if (!this.#abort.signal.aborted) this.#init.log.debug(`could not send: ${messageOf(err)}`)
      // Both sides repeat the wants that are still unmet.
      this.#wants.clear()
      this.#peerWants.clear()
    } finally {
      this.#isRunning = false
    }
  }

  async #compose(): Promise<Outgoing> {
    const wants = this.#takeWants()
    const outgoing: Outgoing = { wants, presences: [], blocks: [] }
    let size = 0
    for (const [id, want] of this.#peerWants) {
      if (size >= TARGET_MESSAGE_SIZE) break
      this.#peerWants.delete(id)
      size += await this.#respond(id, want, outgoing)
    }
    return outgoing
  }

  #takeWants(): WantEntry[] {
    const wants: WantEntry[] = []
    for (const [id, want] of this.#wants) {
      if (wants.length >= MAX_WANTS) break
      this.#wants.delete(id)
      wants.push(want)
    }
    return wants
  }

  /** @returns bytes added to the message */
  async #respond(id: BlockId, want: WantEntry, { presences, blocks }: Outgoing): Promise<number> {
    const bytes = await this.#read(want)
    if (bytes === undefined) {
      this.#remember(id, want)
      if (want.sendDontHave) presences.push({ cid: want.cid, isThere: false })
      return 0
    }
    if (want.kind === 'have' && bytes.length > INLINE_SIZE) {
      presences.push({ cid: want.cid, isThere: true })
      return 0
    }
    blocks.push({ prefix: prefixOf(want), bytes })
    return bytes.length
  }

  async #read({ cid }: WantEntry): Promise<Uint8Array | undefined> {
    try {
      return await this.#init.blocks.get(cid, { signal: this.#abort.signal })
    } catch (err) {
      this.#abort.signal.throwIfAborted()
      this.#init.log.error(`could not read a block that another peer wants: ${messageOf(err)}`)
      return undefined
    }
  }

  #remember(id: BlockId, want: WantEntry): void {
    for (const oldest of this.#unmet.keys()) {
      if (this.#unmet.size < MAX_UNMET_WANTS) break
      this.#unmet.delete(oldest)
    }
    this.#unmet.set(id, want)
  }

  async #write(outgoing: Outgoing): Promise<void> {
    if (outgoing.wants.length + outgoing.presences.length + outgoing.blocks.length === 0) return
    const earlier = this.#stream
    if (earlier !== undefined && !earlier.bytes.broken.aborted) {
      try {
        await this.#writeTo(earlier, outgoing)
        return
      } catch (err) {
        // The other side may have closed an idle stream; a new stream shows whether that was the only problem.
        this.#init.log.debug(`opening a new stream: ${messageOf(err)}`)
      }
    }
    this.#stream = await this.#init.open(withTimeout(SEND_TIMEOUT, this.#abort.signal))
    await this.#writeTo(this.#stream, outgoing)
  }

  async #writeTo({ bytes, dialect }: OutgoingStream, outgoing: Outgoing): Promise<void> {
    const timer = new StallTimer(bytes, SEND_TIMEOUT)
    try {
      await bytes.write(frame(encodeMessage({ ...outgoing, full: false }, dialect)))
    } catch (err) {
      bytes.abort(toError(err))
      throw err
    } finally {
      timer.stop()
    }
  }
}

/** Version, codec, hash function and digest length of the requested CID. */
function prefixOf({ cid }: WantEntry): Uint8Array {
  const { bytes, multihash } = cid
  if (cid.version === 0) return V0_PREFIX
  return bytes.subarray(0, bytes.length - multihash.digest.length)
}

const V0_PREFIX = Uint8Array.of(0, 0x70, 0x12, 0x20)
