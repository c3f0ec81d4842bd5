import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { describe, expect, it } from '@jest/globals'
import type { ReadableSpan, SpanExporter } from '@opentelemetry/sdk-trace'
import { spanQueue } from '../../src/tracing/span-queue.ts'

type Export = Parameters<SpanExporter['export']>

const span = { spanContext: () => ({ traceFlags: 1 }), resource: {} } as ReadableSpan

/** A queue whose exports the test answers. Spans are sent when it flushes. */
function open() {
  const exports: Export[] = []
  const { logger, lines } = memoryLogger()
  const exporter: SpanExporter = { export: (...call) => exports.push(call), shutdown: async () => {} }
  const queue = spanQueue(exporter, logger.forComponent('tracing'), 1_000_000)
  const end = (count: number): void => {
    for (let i = 0; i < count; i++) queue.onEnd(span)
  }
  /** Answers the oldest request to the collector. */
  const answer = async (error?: Error): Promise<void> => {
    const [, respond] = exports.shift()!
    respond(error === undefined ? { code: 0 } : { code: 1, error })
    await new Promise(setImmediate)
  }
  return { queue, exports, lines, end, answer }
}

describe('spanQueue', () => {
  it('logs when exports begin to fail, and when they succeed again', async () => {
    const { queue, lines, end, answer } = open()
    for (let i = 0; i < 3; i++) {
      end(10)
      queue.forceFlush().catch(() => {})
      await answer(new Error('connect ECONNREFUSED'))
    }
    expect(lines).toEqual(['dropping traces until the collector is available: connect ECONNREFUSED'])
    end(1)
    void queue.forceFlush()
    await answer()
    expect(lines.slice(1)).toEqual(['the trace collector is available again'])
  })

  it('holds a bounded number of spans for a slow collector, and sends them one batch at a time', async () => {
    const { exports, lines, end, answer } = open()
    end(5000)
    const sizes: (number | undefined)[] = []
    while (exports.length > 0) {
      expect(exports).toHaveLength(1)
      sizes.push(exports[0]?.[0].length)
      await answer()
    }
    expect(sizes).toEqual([512, 512, 512, 512, 512])
    expect(lines).toEqual([])
  })
})
