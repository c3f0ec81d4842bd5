import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import type { Stream, StreamMuxer } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import * as fc from 'fast-check'
import { libp2pByteStream, STREAM_OPTIONS } from '@ipfs-cluster/p2p'
import { coalescingYamux } from '../../src/muxer/coalescing-yamux.ts'

const INIT = { enableKeepAlive: false, streamOptions: STREAM_OPTIONS }
const MIB = 1024 * 1024
const WINDOW = 256 * 1024
/** Flag of the frame that ends a stream. */
const FIN = 4

interface Pair {
  remote: StreamMuxer
  ours: StreamMuxer
  /** A stream from the yamux of libp2p to ours. */
  out: Stream
  incoming: Stream
  /** Bytes read from the incoming stream. */
  read: () => number
  /** Number of writes of our side. */
  writes: () => number
}

async function setUp(): Promise<Pair> {
  const [dialer, listener] = multiaddrConnectionPair()
  const remote = yamux(INIT)().createStreamMuxer(dialer)
  const ours = coalescingYamux({})().createStreamMuxer(listener)
  let writes = 0
  dialer.addEventListener('message', () => writes++)
  const accepted = nextStream(ours)
  const out = await remote.createStream()
  const incoming = await accepted
  let received = 0
  incoming.addEventListener('message', ({ data }) => (received += data.byteLength))
  return { remote, ours, out, incoming, read: () => received, writes: () => writes }
}

function nextStream(muxer: StreamMuxer): Promise<Stream> {
  return new Promise((resolve) => {
    muxer.addEventListener('stream', ({ detail }) => resolve(detail), { once: true })
  })
}

/** Sends as fast as the window allows. */
async function sendAll(out: Stream, sizes: readonly number[]): Promise<void> {
  for (const size of sizes) if (!out.send(new Uint8Array(size))) await out.onDrain()
}

describe('coalescingYamux', () => {
  it('accepts a stream, and enlarges its window when half of it is used', async () => {
    const { out, read, writes } = await setUp()
    await sendAll(out, new Array<number>(100).fill(1000))
    await until(() => read() === 100_000)
    const before = writes()
    await sendAll(out, new Array<number>(100).fill(WINDOW / 200))
    await until(() => writes() > before)
    expect(writes()).toBe(before + 1)
  })

  it('keeps streams that are opened before anybody listens', async () => {
    const [dialer, listener] = multiaddrConnectionPair()
    const ours = coalescingYamux({})().createStreamMuxer(listener)
    const remote = yamux(INIT)().createStreamMuxer(dialer)
    const out = await remote.createStream()
    let hasEnded = false
    listener.addEventListener('message', ({ data }) => (hasEnded ||= data.subarray()[3] === FIN))
    out.send(Buffer.from('early'))
    await out.close()
    await until(() => hasEnded)
    const incoming = await nextStream(ours)
    expect(ours.streams).toEqual([incoming])
    const chunks: Uint8Array[] = []
    for await (const chunk of incoming) chunks.push(chunk.subarray())
    expect(Buffer.concat(chunks).toString()).toBe('early')
  })

  it('never stalls a stream, whatever is sent or paused', async () => {
    const messages = fc.array(fc.integer({ min: 1, max: 2 * WINDOW }), { minLength: 1, maxLength: 12 })
    await fc.assert(
      fc.property(messages, fc.nat(), async (sizes, at) => {
        const { out, incoming, read } = await setUp()
        const half = at % sizes.length
        await sendAll(out, sizes.slice(0, half))
        incoming.pause()
        const rest = sendAll(out, sizes.slice(half))
        incoming.resume()
        await rest
        const total = sizes.reduce((sum, size) => sum + size, 0)
        await until(() => read() === total)
      }),
      { numRuns: 30 }
    )
  })

  it('holds a writer back while a small window lets its bytes through in parts', async () => {
    const [dialer, listener] = multiaddrConnectionPair()
    const remote = yamux({ ...INIT, streamOptions: { maxStreamWindowSize: WINDOW } })().createStreamMuxer(listener)
    const accepted = nextStream(remote)
    const out = libp2pByteStream(await coalescingYamux({})().createStreamMuxer(dialer).createStream())
    let received = 0
    const incoming = await accepted
    incoming.addEventListener('message', ({ data }) => (received += data.byteLength))
    for (let written = MIB; written <= 12 * MIB; written += MIB) {
      await out.write(new Uint8Array(MIB))
      expect(written - received).toBeLessThanOrEqual(4 * MIB)
    }
    await until(() => received === 12 * MIB)
  })

  it('delivers the rest of a paused stream that both sides have closed', async () => {
    const { out, incoming, read } = await setUp()
    incoming.pause()
    await sendAll(out, [1000])
    await out.close()
    await until(() => incoming.remoteWriteStatus === 'closed' || incoming.readBufferLength === 0)
    await incoming.close()
    await until(() => incoming.status === 'closed')
    incoming.resume()
    await until(() => read() === 1000)
    expect(incoming.readableEnded).toBe(true)
  })

  it('sends what is written before it closes, and ends its streams', async () => {
    const { remote, ours, out, incoming } = await setUp()
    let answer = ''
    out.addEventListener('message', ({ data }) => (answer += Buffer.from(data.subarray()).toString()))
    incoming.send(Buffer.from('last words'))
    await ours.close()
    await until(() => answer === 'last words')
    await until(() => remote.status === 'closed')
    expect([ours.status, out.remoteWriteStatus]).toEqual(['closed', 'closed'])
  })

  it('resets all streams when it is aborted', async () => {
    const { ours, out, incoming } = await setUp()
    ours.abort(new Error('enough'))
    await until(() => out.status !== 'open')
    expect([incoming.status, ours.streams]).toEqual(['aborted', []])
  })
})
