/**
 * A component with a life cycle. It is started and stopped in phases, so that it may use other components once they are
 * started.
 */
export interface Startable {
  /** Acquires resources that need no other component: opens files, binds sockets. */
  start?(options?: { signal?: AbortSignal }): Promise<void> | void
  /** Starts work that uses other components, all of which are started. */
  afterStart?(): Promise<void> | void
  /** Refuses new work, while all components are still running. */
  beforeStop?(): Promise<void> | void
  /** Releases all resources. Must succeed on a component that was never started, or was stopped before. */
  stop?(): Promise<void> | void
}

/** Options of every method that may wait. */
export interface AbortOptions {
  /** Aborting rejects the call with the signal's reason. */
  signal?: AbortSignal
}

/** Starts components in order, phase by phase; on failure stops the started ones in reverse. */
export async function startAll(components: readonly Startable[], options: AbortOptions = {}): Promise<void> {
  let begun = 0
  try {
    for (const component of components) {
      options.signal?.throwIfAborted()
      begun++
      await component.start?.(options)
    }
    for (const component of components) await component.afterStart?.()
  } catch (err) {
    await stopAll(components.slice(0, begun)).catch(() => {})
    throw err
  }
}

/**
 * Stops components in reverse order. A failure does not prevent the others from being stopped.
 *
 * @throws AggregateError if a component fails to stop, with all failures
 */
export async function stopAll(components: readonly Startable[]): Promise<void> {
  const reversed = [...components].reverse()
  const errors: unknown[] = []
  for (const phase of ['beforeStop', 'stop'] as const) {
    for (const component of reversed) {
      try {
        await component[phase]?.()
      } catch (err) {
        errors.push(err)
      }
    }
  }
  if (errors.length > 0) throw new AggregateError(errors, 'some components of the peer did not stop cleanly')
}
