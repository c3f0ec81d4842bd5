/** Attributes of a span, named by the semantic conventions of OpenTelemetry. */
export type SpanAttributes = Readonly<Record<string, string | number>>

export interface SpanInit {
  /** `client`: a call to another program. `server`: the work for a call of another peer. @default 'internal' */
  readonly kind?: 'internal' | 'client' | 'server'
  /** {@link Span.traceparent} of the parent, which may be on another peer. @default the active span */
  readonly parent?: string
  readonly attributes?: SpanAttributes
}

/** A part of the work for a request, with its duration. */
export interface Span {
  /** Names the span to other programs: https://www.w3.org/TR/trace-context/#traceparent-header */
  readonly traceparent: string
  /** False if the trace was not sampled. The IDs are passed on nevertheless. */
  readonly isRecorded: boolean
  /** Runs work with this span as the active one, including everything that the work awaits. */
  run<T>(work: () => T): T
  /** @param error - reason of a failure */
  end(error?: unknown): void
  setAttributes(attributes: SpanAttributes): void
}

/**
 * Records which work belongs to a request, on this peer and on others. Components without a tracer trace nothing.
 */
export interface Tracer {
  /** Innermost span around the current work; undefined outside of traces, and once the span has ended. */
  readonly active: Span | undefined
  /**
   * Begins the span of a request from outside of the cluster. Only such requests begin a trace.
   *
   * @param traceparent - header of the request
   */
  startRequest(name: string, traceparent: string | undefined, attributes: SpanAttributes): Span
  /** Begins a span of an existing trace; undefined if the work belongs to none. */
  start(name: string, init?: SpanInit): Span | undefined
  /** Runs work that the active span did not cause, for example of a shared queue. */
  detach<T>(work: () => T): T
}

/** Runs work as a span, if it belongs to a trace. */
export async function traced<T>(
  tracer: Tracer | undefined,
  name: string,
  init: SpanInit,
  work: () => Promise<T> | T
): Promise<T> {
  const span = tracer?.start(name, init)
  if (span === undefined) return work()
  try {
    const result = await span.run(work)
    span.end()
    return result
  } catch (err) {
    span.end(err)
    throw err
  }
}
