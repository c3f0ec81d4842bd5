import { expect, it } from '@jest/globals'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { yamux } from '@libp2p/yamux'
import { guardYamux } from '../../src/streams/guard-yamux.ts'

it('survives a stream that is opened while the connection closes', async () => {
  const [connection] = multiaddrConnectionPair()
  const muxer = guardYamux(yamux({ enableKeepAlive: false }))().createStreamMuxer(connection)
  const closing = connection.close()
  const stream = await muxer.createStream()
  await closing
  // Without the guard, an uncaught exception has failed the test by now.
  await nextTurn()
  expect(stream.direction).toBe('outbound')
})
