import type { ByteSource } from './http1.ts'

/** An open connection with backpressure in both directions. */
export interface Connection extends ByteSource {
  /** Resolves when the connection can send more: to true, or to false if it has ended. */
  write(bytes: Uint8Array): Promise<boolean> | boolean
  /** Ends the connection. `next` returns the received bytes, then throws the cause, if there is one. */
  destroy(cause?: unknown): void
}

/** Flow control of a socket. */
export interface Flow {
  pause(): void
  resume(): void
}

/** Turns the events of a socket into a pull source. Pauses the socket after each chunk, so it buffers one or two. */
export class Inbox implements ByteSource {
  readonly #flow: Flow
  readonly #chunks: Uint8Array[] = []
  #ended = false
  #failure: { cause: unknown } | undefined
  #wake: (() => void) | undefined

  constructor(flow: Flow) {
    this.#flow = flow
  }

  async next(): Promise<Uint8Array | undefined> {
    for (;;) {
      const chunk = this.#chunks.shift()
      if (chunk !== undefined) return chunk
      if (this.#failure !== undefined) throw this.#failure.cause
      if (this.#ended) return undefined
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#wake = resolve
      this.#flow.resume()
      await promise
    }
  }

  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk)
    this.#flow.pause()
    this.#notify()
  }

  end(): void {
    this.#ended = true
    this.#notify()
  }

  /** Makes `next` throw the cause after the received bytes. Keeps the first cause. */
  fail(cause: unknown): void {
    this.#failure ??= { cause }
    this.#notify()
  }

  #notify(): void {
    const wake = this.#wake
    this.#wake = undefined
    wake?.()
  }
}
