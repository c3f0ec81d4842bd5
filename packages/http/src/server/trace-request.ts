import { redactTokens } from '@ipfs-cluster/api'
import type { Tracer } from '@ipfs-cluster/runtime'
import type { RoutedExchange } from '../routing/exchange.ts'

/**
 * Runs the handler of a request in a span, if tracing is enabled. Health probes are never traced, because they arrive
 * every few seconds and change nothing.
 */
export async function traceRequest<C>(
  tracer: Tracer | undefined,
  { request, response, route }: RoutedExchange<C>,
  handle: () => Promise<number>
): Promise<number> {
  if (tracer === undefined || route?.access === 'public') return handle()
  const { method = 'GET', headers } = request.raw
  const [path = ''] = request.url.split('?', 1)
  const span = tracer.startRequest(`${method} ${route?.path ?? ''}`.trimEnd(), String(headers['traceparent'] ?? ''), {
    'http.request.method': method,
    'url.path': redactTokens(path)
  })
  try {
    const size = await span.run(handle)
    const { statusCode } = response
    span.setAttributes({ 'http.response.status_code': statusCode })
    span.end(statusCode >= 500 ? `status ${statusCode}` : undefined)
    return size
  } catch (err) {
    span.end(err)
    throw err
  }
}
