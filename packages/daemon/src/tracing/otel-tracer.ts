import { AsyncLocalStorage } from 'node:async_hooks'
import { ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import type { Context, Link, Span as ApiSpan, Tracer as ApiTracer } from '@opentelemetry/api'
import { parseTraceParent } from '@opentelemetry/core'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Span, SpanAttributes, SpanInit, Tracer } from '@ipfs-cluster/runtime'

const KINDS = { internal: SpanKind.INTERNAL, client: SpanKind.CLIENT, server: SpanKind.SERVER } as const

export interface OtelTracerInit {
  /**
   * True if clients are untrusted. A client's trace is then only linked, and does not decide whether the request is
   * sampled.
   */
  isPublic: boolean
}

/** A tracer on the OpenTelemetry API. It uses no globals, so that each peer in a process gets its own tracer. */
export class OtelTracer implements Tracer {
  readonly #tracer: ApiTracer
  readonly #init: OtelTracerInit
  readonly #spans = new AsyncLocalStorage<ActiveSpan | undefined>()

  constructor(tracer: ApiTracer, init: OtelTracerInit) {
    this.#tracer = tracer
    this.#init = init
  }

  get active(): ActiveSpan | undefined {
    const span = this.#spans.getStore()
    // Timers and queues that a request has started keep its span as the active one.
    return span?.hasEnded === true ? undefined : span
  }

  startRequest(name: string, traceparent: string = '', attributes: SpanAttributes = {}): Span {
    const client = parseTraceParent(traceparent)
    const links: Link[] = client !== null && this.#init.isPublic ? [{ context: client }] : []
    const context = client === null || this.#init.isPublic ? ROOT_CONTEXT : contextOf(client)
    return this.#wrap(this.#tracer.startSpan(name, { kind: SpanKind.SERVER, attributes, links }, context))
  }

  start(name: string, { kind = 'internal', parent, attributes = {} }: SpanInit = {}): Span | undefined {
    const context = parent === undefined ? this.active?.context : parseTraceParent(parent)
    if (context === undefined || context === null) return undefined
    return this.#wrap(this.#tracer.startSpan(name, { kind: KINDS[kind], attributes }, contextOf(context)))
  }

  detach<T>(work: () => T): T {
    return this.#spans.run(undefined, work)
  }

  #wrap(span: ApiSpan): ActiveSpan {
    return new ActiveSpan(span, this.#spans)
  }
}

type SpanContext = ReturnType<ApiSpan['spanContext']>

class ActiveSpan implements Span {
  readonly #span: ApiSpan
  readonly #spans: AsyncLocalStorage<ActiveSpan | undefined>
  #hasEnded = false

  constructor(span: ApiSpan, spans: AsyncLocalStorage<ActiveSpan | undefined>) {
    this.#span = span
    this.#spans = spans
  }

  get context(): SpanContext {
    return this.#span.spanContext()
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  get isRecorded(): boolean {
    return this.#span.isRecording()
  }

  get traceparent(): string {
    const { traceId, spanId, traceFlags } = this.context
    return `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, '0')}`
  }

  run<T>(work: () => T): T {
    return this.#spans.run(this, work)
  }

  setAttributes(attributes: SpanAttributes): void {
    this.#span.setAttributes(attributes)
  }

  end(error?: unknown): void {
    if (error !== undefined) this.#span.setStatus({ code: SpanStatusCode.ERROR, message: messageOf(error) })
    this.#span.end()
    this.#hasEnded = true
  }
}

function contextOf(span: SpanContext): Context {
  return trace.setSpanContext(ROOT_CONTEXT, span)
}
