import { collect } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import type { Stream, StreamMuxer } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { libp2pByteStream } from '@ipfs-cluster/p2p'
import { coalescingYamux } from '../../src/muxer/coalescing-yamux.ts'

const PROTOCOL = '/test/1.0.0'
const GREETING = '\x13/multistream/1.0.0\n'
const AGREEMENT = `${GREETING}\x0c${PROTOCOL}\n`

/** Both ends of a stream, and the data received. */
interface Pair {
  out: Stream
  incoming: Stream
  received: { there: string; here: string }
}

/** Two muxers. The first has already negotiated a stream. */
async function setUp(): Promise<{ next: () => Promise<Pair> }> {
  const [dialer, listener] = multiaddrConnectionPair()
  const here = coalescingYamux({})().createStreamMuxer(dialer)
  const there = yamux({ enableKeepAlive: false })().createStreamMuxer(listener)
  const next = (): Promise<Pair> => pair(here, there)
  const { out, incoming } = await next()
  expect(out.protocol).toBe('')
  // As libp2p does after negotiation.
  out.protocol = PROTOCOL
  await Promise.all([out.close(), incoming.close()])
  await until(() => out.status === 'closed')
  return { next }
}

async function pair(here: StreamMuxer, there: StreamMuxer): Promise<Pair> {
  const opened = new Promise<Stream>((resolve) => {
    there.addEventListener('stream', ({ detail }) => resolve(detail), { once: true })
  })
  const out = await here.createStream({ protocol: PROTOCOL })
  const received = { there: '', here: '' }
  out.addEventListener('message', ({ data }) => (received.here += Buffer.from(data.subarray()).toString()))
  const incoming = await opened
  incoming.addEventListener('message', ({ data }) => (received.there += Buffer.from(data.subarray()).toString()))
  return { out, incoming, received }
}

describe('a stream of a confirmed protocol', () => {
  it('sends data without waiting for the response to its protocol request', async () => {
    const { out, received } = await (await setUp()).next()
    expect(out.protocol).toBe(PROTOCOL)
    out.send(Buffer.from('hello'))
    await until(() => received.there === `${AGREEMENT}hello`)
  })

  it.each([1, 5, 20, 33, 100])('delivers only what follows the response, in chunks of %d bytes', async (size) => {
    const { incoming, received } = await (await setUp()).next()
    const answer = `${AGREEMENT}hello back`
    for (let i = 0; i < answer.length; i += size) incoming.send(Buffer.from(answer.slice(i, i + size)))
    await until(() => received.here === 'hello back')
  })

  it('is aborted if the other side refuses, and the next one is negotiated', async () => {
    const { next } = await setUp()
    const { out, incoming, received } = await next()
    let reason: Error | undefined
    out.addEventListener('close', ({ error }) => (reason = error))
    incoming.send(Buffer.from(`${GREETING}\x03na\n`))
    await until(() => out.status === 'aborted')
    expect(reason).toMatchObject({ name: 'UnsupportedProtocolError' })
    expect(reason?.message).toContain(PROTOCOL)
    expect(received.here).toBe('')
    expect((await next()).out.protocol).toBe('')
  })

  it.each(['', GREETING, AGREEMENT.slice(0, -1)])(
    'fails if the other side ends it after %j, before the confirmation',
    async (words) => {
      const { next } = await setUp()
      const { out, incoming } = await next()
      const answer = collect(libp2pByteStream(out))
      if (words !== '') incoming.send(Buffer.from(words))
      await incoming.close()
      await expect(answer).rejects.toMatchObject({ code: 'ERR_STREAM' })
      expect((await next()).out.protocol).toBe('')
    }
  )

  it('does not treat another or a missing response as confirmation', async () => {
    const [dialer, listener] = multiaddrConnectionPair()
    const here = coalescingYamux({})().createStreamMuxer(dialer)
    yamux({ enableKeepAlive: false })().createStreamMuxer(listener)
    const refused = await here.createStream({ protocol: PROTOCOL })
    refused.abort(new Error('refused'))
    const other = await here.createStream({ protocol: '/other/1.0.0' })
    other.protocol = '/other/1.0.0'
    other.abort(new Error('done'))
    expect((await here.createStream({ protocol: PROTOCOL })).protocol).toBe('')
    expect((await here.createStream()).protocol).toBe('')
    expect((await here.createStream({ protocol: '/other/1.0.0' })).protocol).toBe('/other/1.0.0')
  })
})
