import { until } from '@ipfs-cluster/testing/until'
import { expect, it } from '@jest/globals'
import type { Stream } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { libp2pByteStream, PAUSE_ABOVE } from '../../src/index.ts'

const WINDOW = 3 * PAUSE_ABOVE

it('keeps back-pressure if resuming a stream fills the queue of its reader again', async () => {
  const streamOptions = { initialStreamWindowSize: WINDOW, maxStreamWindowSize: WINDOW, maxReadBufferLength: WINDOW }
  const muxers = yamux({ enableKeepAlive: false, streamOptions })()
  const [dialer, listener] = multiaddrConnectionPair({ delay: 1, capacity: 1000 })
  const client = muxers.createStreamMuxer(dialer)
  const server = muxers.createStreamMuxer(listener)
  const accepted = new Promise<Stream>((resolve) => server.addEventListener('stream', ({ detail }) => resolve(detail)))
  const sender = await client.createStream()
  const stream = await accepted
  const chunks = libp2pByteStream(stream)[Symbol.asyncIterator]()
  sender.send(new Uint8Array(PAUSE_ABOVE + 1))
  try {
    await until(async () => stream.readStatus === 'paused')
    sender.send(new Uint8Array(10 * WINDOW))
    await until(async () => stream.readBufferLength > PAUSE_ABOVE)
    while (stream.readBufferLength > 0) await chunks.next()
    // Each round trip would let a sender without back-pressure fill another window.
    for (let i = 0; i < 5; i++) await (client as typeof client & { ping(): Promise<number> }).ping()
    expect([stream.status, stream.readStatus]).toEqual(['open', 'paused'])
  } finally {
    for (const muxer of [client, server]) muxer.abort(new Error('the test has ended'))
  }
})
