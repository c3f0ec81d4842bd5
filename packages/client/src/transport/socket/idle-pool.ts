import type { Socket } from 'node:net'

/** Maximum number of idle connections to one server. */
const MAX_IDLE = 32

/**
 * Milliseconds after which an idle connection is closed. This is less than the keep-alive time of common servers, and
 * much less than the time after which a NAT silently drops a connection.
 */
const IDLE_TIMEOUT = 4000

/**
 * A connection is closed after a request that took more milliseconds than this. The response may have been waiting in a
 * buffer for its reader, so the connection may have been idle for all that time.
 */
const MAX_REQUEST_TIME = 10_000

/** On an idle connection, each of these events means that it is unusable. */
const EVENTS = ['data', 'end', 'error', 'close']

interface Idle {
  readonly socket: Socket
  /** The time of the release, by the wall clock. Timers do not count the time that the machine is suspended. */
  readonly since: number
  /** Removes the connection from the pool, and leaves it open. */
  readonly remove: () => void
}

/** The idle connections of one transport. They do not keep the process running. */
export class IdlePool {
  readonly #idle = new Set<Idle>()

  /** Removes and returns the most recently used connection, which has the largest congestion window. */
  take(): Socket | undefined {
    const idle = [...this.#idle].at(-1)
    if (idle === undefined) return undefined
    if (Math.abs(Date.now() - idle.since) > IDLE_TIMEOUT) {
      this.clear()
      return undefined
    }
    idle.remove()
    return idle.socket.ref()
  }

  /**
   * Keeps or closes a connection whose response has been read to its end.
   *
   * @param sentAt - the start of the request, by `Date.now`
   */
  release(socket: Socket, sentAt: number): void {
    if (this.#idle.size >= MAX_IDLE || Date.now() - sentAt > MAX_REQUEST_TIME) {
      socket.destroy()
      return
    }
    const remove = (): void => {
      this.#idle.delete(idle)
      clearTimeout(timer)
      for (const event of EVENTS) socket.off(event, close)
    }
    const close = (): void => {
      remove()
      socket.destroy()
    }
    const idle = { socket: socket.unref(), since: Date.now(), remove }
    const timer = setTimeout(close, IDLE_TIMEOUT).unref()
    for (const event of EVENTS) socket.on(event, close)
    this.#idle.add(idle)
  }

  /** Closes all idle connections. */
  clear(): void {
    for (const { socket, remove } of this.#idle) {
      remove()
      socket.destroy()
    }
  }
}
