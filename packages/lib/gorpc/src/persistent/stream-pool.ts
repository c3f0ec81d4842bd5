import type { ByteStream } from '@ipfs-cluster/p2p'
import { IDLE_TIMEOUT, MAX_POOLED } from './defaults.ts'
import { PersistentStream } from './persistent-stream.ts'

/** Persistent streams to one peer, each of which carries one exchange at a time. */
export class StreamPool {
  /**
   * The idle streams. The newest is reused first, so that streams beyond the usual number of concurrent calls time out.
   */
  readonly #idle: PersistentStream[] = []
  readonly #onEmpty: () => void
  #size = 0

  /** @param onEmpty - called when the last stream has closed */
  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty
  }

  /** True if a further stream must not be opened. */
  get isFull(): boolean {
    return this.#size >= MAX_POOLED
  }

  /** Begins an exchange on an idle stream; undefined if there is none. */
  begin(): ByteStream | undefined {
    return this.#idle.pop()?.begin()
  }

  /** Opens another stream and begins an exchange on it. */
  async open(open: () => Promise<ByteStream>): Promise<ByteStream> {
    this.#size++
    const onClosed = (): void => {
      if (--this.#size === 0) this.#onEmpty()
    }
    const stream = await open().catch((err: unknown) => {
      onClosed()
      throw err
    })
    const persistent = new PersistentStream(stream, {
      idleTimeout: IDLE_TIMEOUT,
      onIdle: () => this.#idle.push(persistent),
      onClosed: () => {
        const index = this.#idle.indexOf(persistent)
        if (index >= 0) this.#idle.splice(index, 1)
        onClosed()
      }
    })
    return persistent.begin()
  }
}
