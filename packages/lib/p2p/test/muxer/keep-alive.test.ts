import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { MultiaddrConnection } from '@libp2p/interface'
import { multiaddrConnectionPair } from '@libp2p/utils'
import { coalescingYamux } from '../../src/muxer/coalescing-yamux.ts'
import { KEEP_ALIVE_INTERVAL } from '../../src/muxer/defaults.ts'

const PING = 2
const QUESTION = 1
const ANSWER = 2

/** A connection with our muxer. The test controls the other end, which has none. */
let connection: MultiaddrConnection
let other: MultiaddrConnection
/** Pings received by the other end. */
let questions: number[]

function watch(): void {
  coalescingYamux({})().createStreamMuxer(connection)
}

function ping(flag: number, id: number): Uint8Array {
  return Uint8Array.of(0, PING, 0, flag, 0, 0, 0, 0, 0, 0, 0, id)
}

async function pass(intervals: number): Promise<void> {
  await jest.advanceTimersByTimeAsync(intervals * KEEP_ALIVE_INTERVAL)
}

beforeEach(() => {
  jest.useFakeTimers()
  questions = []
  ;[connection, other] = multiaddrConnectionPair()
  other.addEventListener('message', ({ data }) => {
    const frame = data.subarray()
    if (frame[1] === PING && frame[3] === QUESTION) questions.push(frame[11] ?? 0)
  })
})

afterEach(() => {
  jest.useRealTimers()
})

describe('a connection', () => {
  it('is aborted after pings without a response', async () => {
    watch()
    await pass(1.9)
    expect(connection.status).toBe('open')
    await pass(0.2)
    expect(connection.status).toBe('aborted')
  })

  it('survives a late response', async () => {
    watch()
    for (const late of [1.5, 0.5, 1.9, 1.1]) {
      await pass(late)
      for (const id of questions.splice(0)) other.send(ping(ANSWER, id))
      await pass(0.01)
    }
    expect(connection.status).toBe('open')
  })

  it('survives as long as any data arrives', async () => {
    watch()
    for (let id = 0; id < 20; id++) {
      await pass(1)
      other.send(ping(QUESTION, id))
    }
    expect(connection.status).toBe('open')
    await pass(3)
    expect(connection.status).toBe('aborted')
  })

  it('is pinged at once, so that yamux can size its windows', async () => {
    watch()
    await jest.advanceTimersByTimeAsync(50)
    expect(questions).toEqual([0])
  })

  it('is not pinged again while data arrives', async () => {
    watch()
    await pass(0.01)
    other.send(ping(ANSWER, 0))
    for (let id = 0; id < 5; id++) {
      other.send(ping(QUESTION, id))
      await pass(1)
    }
    expect(questions).toHaveLength(1)
    await pass(1.01)
    expect(questions).toHaveLength(2)
  })

  it('leaves no timer behind when it closes, or was closed before', async () => {
    watch()
    connection.abort(new Error('it is enough'))
    watch()
    await pass(4)
    expect(jest.getTimerCount()).toBe(0)
  })
})
