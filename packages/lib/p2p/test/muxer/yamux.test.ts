import { expect, it, jest } from '@jest/globals'
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { createYamux, expectBulk } from '../../src/muxer/yamux.ts'
import type { YamuxInit } from '../../src/muxer/yamux.ts'
import { libp2pByteStream } from '../../src/streams/libp2p-byte-stream.ts'

const MIB = 1 << 20
/** Types of frames, in the second byte of the header. */
const WINDOW_UPDATE = 1
const PING = 2
const PING_RESPONSE = Uint8Array.of(0, PING, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0)

it('survives a stream that is opened while the connection closes', async () => {
  const [connection] = multiaddrConnectionPair()
  const muxer = createYamux()().createStreamMuxer(connection)
  const closing = connection.close()
  const stream = await muxer.createStream()
  await closing
  // Without the guard, an uncaught exception has failed the test by now.
  await nextTurn()
  expect(stream.direction).toBe('outbound')
})

/** Sends 16 MiB over a link with a round trip of 200 ms. @returns the largest window that the receiver granted */
async function largestGrant(init: YamuxInit): Promise<number> {
  const [dialer, listener] = multiaddrConnectionPair()
  const send = listener.send.bind(listener)
  const delayed: Promise<unknown>[] = []
  let largest = 0
  listener.send = (frame) => {
    const header = Buffer.from(frame.subarray())
    if (header[1] === WINDOW_UPDATE) largest = Math.max(largest, header.readUInt32BE(8))
    delayed.push(sleep(200).then(() => send(header)))
    return true
  }
  const sender = createYamux()().createStreamMuxer(dialer)
  // The response to the ping of the receiver is delayed because its request is.
  const receiver = createYamux(init)().createStreamMuxer(listener)
  const received = Promise.withResolvers<void>()
  let missing = 16 * MIB
  receiver.addEventListener('stream', ({ detail }) =>
    detail.addEventListener('message', ({ data }) => {
      missing -= data.byteLength
      if (missing === 0) received.resolve()
    })
  )
  await libp2pByteStream(await sender.createStream()).write(new Uint8Array(missing))
  await received.promise
  await Promise.all(delayed)
  return largest
}

it('enlarges the window of a stream from a distant peer', async () => {
  expect(await largestGrant({})).toBeGreaterThan(MIB)
})

it('grants no more than the maximum window', async () => {
  expect(await largestGrant({ maxWindow: MIB })).toBeLessThanOrEqual(MIB)
})

it.each([
  [0, []],
  [100, [2 * 100 * (32 << 10) - MIB / 4]],
  [1000, [8 * MIB - MIB / 4]]
])('opens the window of a bulk stream at a round trip of %i ms before any data', async (roundTrip, expected) => {
  jest.useFakeTimers()
  try {
    const [connection] = multiaddrConnectionPair()
    const send = jest.spyOn(connection, 'send').mockReturnValue(true)
    const muxer = createYamux({ maxWindow: MIB })().createStreamMuxer(connection)
    await jest.advanceTimersByTimeAsync(roundTrip)
    connection.push(PING_RESPONSE)
    await jest.advanceTimersByTimeAsync(0)
    const stream = await muxer.createStream()
    await jest.advanceTimersByTimeAsync(0)
    send.mockClear()
    expectBulk(stream)
    expect(send.mock.calls.map(([frame]) => Buffer.from(frame.subarray()).readUInt32BE(8))).toEqual(expected)
  } finally {
    jest.useRealTimers()
  }
})

it('sends one ping, and nothing else on an idle connection', async () => {
  jest.useFakeTimers()
  try {
    const [connection] = multiaddrConnectionPair()
    const send = jest.spyOn(connection, 'send').mockReturnValue(true)
    const muxer = createYamux()().createStreamMuxer(connection)
    connection.push(PING_RESPONSE)
    await jest.advanceTimersByTimeAsync(3_600_000)
    expect(send.mock.calls.map(([frame]) => frame.subarray()[1])).toEqual([PING])
    expect(muxer.status).toBe('open')
  } finally {
    jest.useRealTimers()
  }
})
