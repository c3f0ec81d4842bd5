import { once } from 'node:events'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'

interface KeyValue {
  key: string
  value: { stringValue?: string; intValue?: number }
}

/** The parts of an `ExportTraceServiceRequest` that tests read: https://opentelemetry.io/docs/specs/otlp/ */
interface ExportRequest {
  resourceSpans: {
    resource: { attributes: KeyValue[] }
    scopeSpans: {
      spans: {
        traceId: string
        spanId: string
        parentSpanId?: string
        name: string
        status: { code: number; message?: string }
        links?: { traceId: string }[]
        attributes: KeyValue[]
      }[]
    }[]
  }[]
}

/** A span as a collector sees it. */
export interface ReceivedSpan {
  readonly service: string
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string
  /** Message of the error; empty if there is none. */
  readonly error: string
  readonly links: readonly string[]
  readonly attributes: Readonly<Record<string, string | number | undefined>>
}

/** A collector that takes OTLP over HTTP in JSON, and remembers the spans. */
export class OtlpReceiver implements AsyncDisposable {
  readonly spans: ReceivedSpan[] = []
  readonly #server: Server

  private constructor(server: Server) {
    this.#server = server
  }

  static async start(): Promise<OtlpReceiver> {
    const server = createServer()
    const receiver = new OtlpReceiver(server)
    server.on('request', (request, response) => {
      if (request.method !== 'POST' || request.url !== '/v1/traces') {
        response.writeHead(404).end()
        return
      }
      const chunks: Buffer[] = []
      request.on('data', (chunk: Buffer) => chunks.push(chunk))
      request.on('end', () => {
        receiver.#take(JSON.parse(Buffer.concat(chunks).toString()) as ExportRequest)
        response.writeHead(200, { 'content-type': 'application/json' }).end('{}')
      })
    })
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return receiver
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.close()
    this.#server.closeAllConnections()
    await once(this.#server, 'close')
  }

  #take({ resourceSpans }: ExportRequest): void {
    for (const { resource, scopeSpans } of resourceSpans) {
      const service = String(valuesOf(resource.attributes)['service.name'])
      for (const span of scopeSpans.flatMap(({ spans }) => spans)) {
        const { traceId, spanId, parentSpanId = '', name, status, links = [], attributes } = span
        const error = status.code === 2 ? (status.message ?? '') : ''
        this.spans.push({
          service,
          name,
          traceId,
          spanId,
          parentId: parentSpanId,
          error,
          links: links.map((link) => link.traceId),
          attributes: valuesOf(attributes)
        })
      }
    }
  }
}

function valuesOf(attributes: readonly KeyValue[]): Record<string, string | number | undefined> {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue ?? value.intValue]))
}
