import { keyOf } from '../../store/block-store.ts'
import { encodeWants } from './message.ts'
import type { WantEntry } from './message.ts'
import type { MessageSender } from './message-sender.ts'

/** Sends changes of our wantlist to one peer. Changes during a send are coalesced into the next message. */
export class WantSender {
  readonly #sender: MessageSender
  readonly #unsent = new Map<string, WantEntry>()
  #isSending = false

  constructor(sender: MessageSender) {
    this.#sender = sender
  }

  /** Queues an entry, which replaces an unsent one for the same block. */
  add(want: WantEntry): void {
    this.#unsent.set(keyOf(want.cid.multihash.bytes), want)
    if (!this.#isSending) void this.#sendAll()
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true
    try {
      // The wait coalesces all entries of the same turn of the event loop.
      await Promise.resolve()
      while (this.#unsent.size > 0) {
        const wants = [...this.#unsent.values()]
        this.#unsent.clear()
        await this.#sender.send(encodeWants(wants))
      }
    } catch {
      // The want manager asks another peer after a timeout, so the unsent wants are dropped.
      this.#unsent.clear()
    } finally {
      this.#isSending = false
    }
  }
}
