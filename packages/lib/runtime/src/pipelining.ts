import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/**
 * Handles pipelined requests of a connection one after the other. node:http emits all of them at once, so that their
 * responses would be produced at once and wait in memory.
 */
export class PipelineQueue {
  /** Number of waiting requests by connection. */
  readonly #waiting = new WeakMap<Socket, number>()

  /** Resolves when all earlier responses of the connection are written; never if it closes before. */
  async waitForTurn({ socket }: IncomingMessage, response: ServerResponse): Promise<void> {
    if (response.socket !== null) return
    const before = this.#waiting.get(socket) ?? 0
    this.#waiting.set(socket, before + 1)
    // Stops reading further requests until this one is handled.
    if (before === 0) socket.pause()
    await once(response, 'socket')
    const left = (this.#waiting.get(socket) ?? 1) - 1
    this.#waiting.set(socket, left)
    if (left === 0) socket.resume()
  }
}
