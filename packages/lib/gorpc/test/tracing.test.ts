import { Slow, TwoPeers } from '@ipfs-cluster/testing/gorpc/support'
import { PEER } from '@ipfs-cluster/testing/peers'
import { describe, expect, it } from '@jest/globals'
import type { Span, SpanInit, Tracer } from '@ipfs-cluster/runtime'
import { serve } from '../src/index.ts'

const TRACEPARENT = `00-${'ab'.repeat(16)}-${'cd'.repeat(8)}-01`

/** A tracer whose active span is always the same, and the spans that it has begun, with their errors. */
function fakeTracer(): { tracer: Tracer; spans: unknown[] } {
  const spans: unknown[] = []
  const start = (name: string, init: SpanInit = {}): Span => ({
    traceparent: TRACEPARENT,
    isRecorded: true,
    run: (work) => work(),
    setAttributes: () => {},
    end: (error) => void spans.push([name, init.parent, String(error)])
  })
  return {
    spans,
    tracer: { active: start('caller'), start, startRequest: (name) => start(name), detach: (work) => work() }
  }
}

const service = serve(Slow, {
  Do: (text) => {
    if (text === 'fail') throw new Error('as asked')
    return text
  },
  async *St(texts) {
    yield* texts
  }
})

describe('the trace of a call', () => {
  it('continues on a peer of this implementation', async () => {
    const { tracer, spans } = fakeTracer()
    const peers = await new TwoPeers([service], { isPersistent: true, tracer }).start()
    await peers.client.call(PEER, Slow.Do, 'hello')
    await Array.fromAsync(peers.client.stream(PEER, Slow.St, ['hello']))
    await expect(peers.client.call(PEER, Slow.Do, 'fail')).rejects.toThrow('as asked')
    expect(spans).toEqual([
      ['Slow.Do', TRACEPARENT, 'undefined'],
      ['Slow.St', TRACEPARENT, 'undefined'],
      ['Slow.Do', TRACEPARENT, 'Error: as asked']
    ])
    await peers.stop()
  })

  it('is not sent to a peer that may be a Go peer', async () => {
    const { tracer, spans } = fakeTracer()
    const traced = await new TwoPeers([service], { tracer }).start()
    const plain = await new TwoPeers([service]).start()
    for (const { client } of [traced, plain]) await client.call(PEER, Slow.Do, 'hello')
    const bytesOf = ({ network }: TwoPeers): unknown => network.streams[0]?.[0].written
    expect(bytesOf(traced)).toEqual(bytesOf(plain))
    expect(spans).toEqual([])
    await Promise.all([traced.stop(), plain.stop()])
  })
})
