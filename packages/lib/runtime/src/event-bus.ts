import { messageOf } from './errors.ts'

/** Source of typed events. `Events` maps event names to payloads. */
export interface EventSource<Events extends object> {
  /** @returns a function that unsubscribes */
  on<Name extends keyof Events>(name: Name, listener: (event: Events[Name]) => void): () => void
}

/**
 * A small typed event emitter. Listeners are called synchronously in order; one that throws does not affect the others.
 *
 * @example
 * const bus = new EventBus<{ ready: { ipfsId: string } }>()
 * const off = bus.on('ready', ({ ipfsId }) => console.log(ipfsId))
 * bus.emit('ready', { ipfsId: 'Qm...' })
 * off()
 */
export class EventBus<Events extends object> implements EventSource<Events> {
  readonly #listeners = new Map<keyof Events, Set<(event: never) => void>>()
  readonly #onError: (error: unknown) => void

  /** @param onError - receives errors of listeners; by default, they are emitted as process warnings */
  constructor(onError: (error: unknown) => void = (error) => process.emitWarning(messageOf(error))) {
    this.#onError = onError
  }

  on<Name extends keyof Events>(name: Name, listener: (event: Events[Name]) => void): () => void {
    const listeners = this.#listeners.get(name) ?? new Set()
    this.#listeners.set(name, listeners)
    // Wrapped, so that the same function can subscribe twice.
    const own = (event: Events[Name]): void => listener(event)
    listeners.add(own)
    return () => {
      listeners.delete(own)
    }
  }

  /** True if there are listeners: lets callers skip the creation of an event. */
  hasListeners(name: keyof Events): boolean {
    return (this.#listeners.get(name)?.size ?? 0) > 0
  }

  emit<Name extends keyof Events>(name: Name, event: Events[Name]): void {
    for (const listener of this.#listeners.get(name) ?? []) {
      try {
        ;(listener as (event: Events[Name]) => void)(event)
      } catch (err) {
        this.#onError(err)
      }
    }
  }
}
