import { MAX_HALF_OPEN_PER_HOST } from '../defaults.ts'

/** Closes a connection that has not proved that it uses the secret. */
type Close = (reason: Error) => void

/**
 * Inbound connections that have not sent a valid message yet. A host may keep several open at once, for example when
 * many peers behind one address reconnect. Beyond the limit, its oldest connections are closed, so that no host can
 * occupy all slots.
 */
export class HalfOpenConnections {
  readonly #byHost = new Map<string, Set<Close>>()

  /** @returns a function to call when the connection is no longer half open; it may be called repeatedly */
  add(host: string, close: Close): () => void {
    const ofHost = this.#byHost.get(host) ?? new Set()
    this.#byHost.set(host, ofHost.add(close))
    for (const oldest of ofHost) {
      if (ofHost.size <= MAX_HALF_OPEN_PER_HOST) break
      ofHost.delete(oldest)
      oldest(new Error('too many half-open connections from this host'))
    }
    return () => {
      ofHost.delete(close)
      if (ofHost.size === 0 && this.#byHost.get(host) === ofHost) this.#byHost.delete(host)
    }
  }
}
