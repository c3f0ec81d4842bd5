import type { FeedEvent } from './event.ts'

/** Ring buffer of the last events, which are numbered. */
export class EventBuffer {
  readonly #ring: (FeedEvent | undefined)[]
  readonly #first: number
  #next: number

  /** @param first - number of the first event */
  constructor(size: number, first: number) {
    this.#ring = new Array<FeedEvent | undefined>(size).fill(undefined)
    this.#next = first
    this.#first = first
  }

  /** Number of the next event. */
  get next(): number {
    return this.#next
  }

  /** Number of the oldest event in the buffer, or of the next event if the buffer is empty. */
  get oldest(): number {
    return Math.max(this.#first, this.#next - this.#ring.length)
  }

  push(event: FeedEvent): void {
    this.#ring[this.#next % this.#ring.length] = event
    this.#next++
  }

  /** @returns undefined if the event is not in the buffer */
  at(number: number): FeedEvent | undefined {
    return number >= this.oldest && number < this.#next ? this.#ring[number % this.#ring.length] : undefined
  }
}
