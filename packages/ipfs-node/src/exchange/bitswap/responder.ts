import { setTimeout as sleep } from 'node:timers/promises'
import { yieldIfDue } from '@ipfs-cluster/runtime'
import { CID } from 'multiformats/cid'
import { decode as decodeDigest } from 'multiformats/hashes/digest'
import { MAX_BLOCK_SIZE } from '../../defaults.ts'
import { keyOf } from '../../store/block-store.ts'
import type { ServedStore } from '../recovery.ts'
import { DEFER_INTERVAL, INLINE_SIZE, MAX_WANTS, TARGET_MESSAGE_SIZE } from './defaults.ts'
import { ResponseBuilder } from './message.ts'
import type { WantEntry } from './message.ts'
import type { MessageSender } from './message-sender.ts'
import { RecoveryOffers } from './recovery-offers.ts'
import type { PeerRecovery } from './recovery-offers.ts'

export interface ResponderComponents {
  store: ServedStore
  /** Returns false if all blocks must appear to be missing to the peer. @default always true */
  isAllowed?: (() => Promise<boolean>) | undefined
  /** Recovers missing blocks of erasure-coded pins. */
  recovery?: PeerRecovery | undefined
  /** Called for each want that is dropped because the peer has too many. */
  onOverflow?: () => void
  /** Called for each block in a response. */
  onSent?: (block: Uint8Array) => void
  /** True while the wants of the peer should stay in the queue, where it can cancel them. */
  isDeferred?: () => boolean
}

/** A want of a peer. The multihash is stored only in the map key, because a CID would take four times the memory. */
interface QueuedWant {
  version: 0 | 1
  codec: number
  kind: WantEntry['kind']
  sendDontHave: boolean
}

/**
 * Responds to the wants of one peer. Blocks are read once the peer has received the previous response, so memory does
 * not grow with the number of its wants, nor if it reads slowly.
 */
export class Responder {
  readonly #store: ServedStore
  readonly #isAllowed: ResponderComponents['isAllowed']
  readonly #onOverflow: ResponderComponents['onOverflow']
  readonly #onSent: ResponderComponents['onSent']
  readonly #isDeferred: ResponderComponents['isDeferred']
  readonly #offers: RecoveryOffers | undefined
  readonly #sender: Pick<MessageSender, 'send'>
  readonly #queue = new Map<string, QueuedWant>()
  /** Wants for missing blocks, oldest first. They are queued again when the block is stored. */
  readonly #unmet = new Map<string, QueuedWant>()
  #isResponding = false

  constructor(
    { store, isAllowed, recovery, onOverflow, onSent, isDeferred }: ResponderComponents,
    sender: Pick<MessageSender, 'send'>
  ) {
    this.#store = store
    this.#isAllowed = isAllowed
    this.#onOverflow = onOverflow
    this.#onSent = onSent
    this.#isDeferred = isDeferred
    this.#offers = recovery && new RecoveryOffers(recovery, (key) => this.onBlockStored(key))
    this.#sender = sender
  }

  /** Updates the wantlist of the peer. @param isFull - whether `wants` replaces it */
  update(wants: readonly WantEntry[], isFull: boolean): void {
    if (isFull) {
      this.#queue.clear()
      this.#unmet.clear()
      this.#offers?.clear()
    }
    for (const { cid, kind, sendDontHave } of wants) {
      const key = keyOf(cid.multihash.bytes)
      const known = this.#queue.get(key) ?? this.#unmet.get(key)
      this.#unmet.delete(key)
      if (kind === 'cancel') {
        this.#queue.delete(key)
        this.#offers?.cancel(key)
      } else if (this.#queue.size < MAX_WANTS || this.#queue.has(key)) {
        // A want-have never replaces a want-block. Kubo may repeat an old want-have while it waits for the block, which
        // it would not request again.
        const wanted = known?.kind === 'block' ? 'block' : kind
        this.#queue.set(key, { version: cid.version, codec: cid.code, kind: wanted, sendDontHave })
      } else this.#onOverflow?.()
    }
    this.#wake()
  }

  /** Call when the peer has disconnected. */
  close(): void {
    this.update([], true)
  }

  /** Sends a block that was stored or recovered, if the peer wants it. @returns whether the peer wants the block */
  onBlockStored(key: string): boolean {
    const want = this.#unmet.get(key)
    if (want === undefined) return false
    this.#unmet.delete(key)
    this.#queue.set(key, want)
    this.#wake()
    return true
  }

  #wake(): void {
    if (!this.#isResponding) void this.#respondToAll()
  }

  async #respondToAll(): Promise<void> {
    this.#isResponding = true
    try {
      while (this.#queue.size > 0) {
        while (this.#isDeferred?.() === true) await sleep(DEFER_INTERVAL, undefined, { ref: false })
        const response = await this.#compose()
        if (response.length > 0) await this.#sender.send(response.finish())
      }
    } catch {
      // The peer has disconnected or does not read. It will repeat the wants that are still open.
      this.#queue.clear()
    } finally {
      this.#isResponding = false
    }
  }

  async #compose(): Promise<ResponseBuilder> {
    const response = new ResponseBuilder()
    for (const [key, want] of this.#queue) {
      if (response.length >= TARGET_MESSAGE_SIZE) break
      this.#queue.delete(key)
      await this.#respond(key, want, response)
      await yieldIfDue()
    }
    return response
  }

  async #respond(key: string, want: QueuedWant, response: ResponseBuilder): Promise<void> {
    const multihash = Buffer.from(key, 'latin1')
    const cid = CID.create(want.version, want.codec, decodeDigest(multihash))
    // The want is registered before the lookup, because meanwhile the peer may withdraw or replace it, and the block
    // may be stored.
    this.#unmet.set(key, want)
    const isCurrent = (): boolean => this.#unmet.get(key) === want
    const isAllowed = this.#isAllowed === undefined || (await this.#isAllowed())
    const found = isAllowed ? await this.#find(multihash, want.kind) : undefined
    if (!isCurrent()) return
    if (found !== undefined) {
      this.#unmet.delete(key)
      if (found === 'have') return response.addPresence({ cid, have: true })
      response.addBlock(cid, found)
      this.#onSent?.(found)
      return
    }
    this.#limitUnmet()
    const offer = (isAllowed ? await this.#offers?.offer(key, cid, want.kind) : undefined) ?? 'dont-have'
    if (!isCurrent()) return this.#offers?.cancel(key)
    if (offer === 'have') this.#unmet.delete(key)
    if (offer === 'have' || (offer === 'dont-have' && want.sendDontHave)) {
      response.addPresence({ cid, have: offer === 'have' })
    }
  }

  /** Reads a stored block, or returns `have` if a presence is a sufficient response. */
  async #find(multihash: Uint8Array, kind: WantEntry['kind']): Promise<Uint8Array | 'have' | undefined> {
    const size = await this.#store.size(multihash)
    if (size === undefined || size > MAX_BLOCK_SIZE) return undefined
    return kind === 'have' && size > INLINE_SIZE ? 'have' : this.#store.get(multihash)
  }

  #limitUnmet(): void {
    const [oldest] = this.#unmet.keys()
    if (oldest === undefined || this.#unmet.size <= MAX_WANTS) return
    this.#onOverflow?.()
    this.#unmet.delete(oldest)
    this.#offers?.cancel(oldest)
  }
}
