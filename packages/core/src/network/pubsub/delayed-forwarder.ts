/** A received message that has not been forwarded. */
export interface ForwardableMessage {
  readonly msgId: string
  /** The neighbour that sent it first. */
  readonly propagationSource: { toString(): string }
}

/**
 * Forwards the messages of a topic to the mesh a random time after they arrive, together. A neighbour that sends a
 * message meanwhile does not get it back: of two neighbours that both have it, only one sends it to the other. Messages
 * that are forwarded together share a packet, which costs more than a message in it
 * (docs/decisions/0044-idle-metrics-gossip.md).
 */
export class DelayedForwarder {
  readonly #forward: (message: ForwardableMessage) => void
  readonly #maxDelay: number
  /** Bounded by the rate limit of the neighbours. */
  readonly #waiting: ForwardableMessage[] = []
  #timer: NodeJS.Timeout | undefined

  /**
   * @param forward - sends a message to all neighbours that have not sent it
   * @param maxDelay - in milliseconds
   */
  constructor(forward: (message: ForwardableMessage) => void, maxDelay: number) {
    this.#forward = forward
    this.#maxDelay = maxDelay
  }

  add(message: ForwardableMessage): void {
    this.#waiting.push(message)
    this.#timer ??= setTimeout(() => this.#forwardAll(), Math.random() * this.#maxDelay).unref()
  }

  #forwardAll(): void {
    this.#timer = undefined
    for (const message of this.#waiting.splice(0)) this.#forward(message)
  }
}
