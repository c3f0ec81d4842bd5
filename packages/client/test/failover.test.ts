import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { failover, TransportError } from '../src/index.ts'
import type { Transport, TransportRequest, TransportResponse } from '../src/index.ts'

const GET: TransportRequest = { method: 'GET', path: '/', headers: {} }

describe('failover', () => {
  it('tries the next peer if there is no response', async () => {
    const tried: string[] = []
    const transport = failover([dead('a', tried), alive('b', tried), alive('c', tried)])
    expect((await transport.request(GET)).status).toBe(200)
    expect(tried).toEqual(['a', 'b'])
  })

  it('throws the last error, and reports the number of attempts', async () => {
    let attempts = 0
    const transport = failover([dead('a'), dead('b')], { onExhausted: (count) => (attempts = count) })
    await expect(transport.request(GET)).rejects.toThrow('b is dead')
    expect(attempts).toBe(2)
  })

  it('does not repeat a request whose body has been started', async () => {
    const tried: string[] = []
    const greedy: Transport = {
      ...dead('a', tried),
      request: async ({ body }) => {
        for await (const _ of body ?? []) break
        throw new TransportError('ERR_UNREACHABLE', 'a died')
      }
    }
    const post: TransportRequest = { method: 'POST', path: '/', headers: {}, body: once() }
    await expect(failover([greedy, alive('b', tried)]).request(post)).rejects.toThrow('a died')
    expect(tried).toEqual([])
    expect((await failover([dead('a'), alive('b', tried)]).request(post)).status).toBe(200)
  })

  it('does not retry after other errors', async () => {
    const broken: Transport = { ...dead('a'), request: () => Promise.reject(new RangeError('a bug')) }
    await expect(failover([broken, alive('b')]).request(GET)).rejects.toThrow('a bug')
  })
})

describe('failover between transports that connect first', () => {
  const POST: TransportRequest = { ...GET, method: 'POST' }
  let sent: string[]

  beforeEach(() => {
    jest.useFakeTimers()
    sent = []
  })
  afterEach(() => {
    jest.useRealTimers()
  })

  /** A peer that takes `delay` milliseconds to connect, or that drops all packets. */
  function host(name: string, delay = Infinity): Transport & { delay: number } {
    const transport = {
      ...alive(name),
      delay,
      connectsFirst: true,
      request: async (request: TransportRequest) => {
        await new Promise((resolve) => {
          if (transport.delay < Infinity) setTimeout(resolve, transport.delay)
          request.signal?.addEventListener('abort', resolve)
        })
        request.signal?.throwIfAborted()
        request.onSend?.()
        request.signal?.throwIfAborted()
        return alive(name, sent).request(request)
      }
    }
    return transport
  }

  async function durationOf(work: Promise<unknown>): Promise<number> {
    const start = performance.now()
    const [end] = await Promise.all([work.then(() => performance.now()), jest.runAllTimersAsync()])
    return end - start
  }

  it('waits once for a dead peer, also with concurrent requests, and returns to it later', async () => {
    const first = host('a')
    const transport = failover([first, host('b', 10)])
    expect(await durationOf(Promise.all([GET, POST, GET].map((each) => transport.request(each))))).toBe(2010)
    expect(await durationOf(transport.request(POST))).toBe(10)
    first.delay = 10
    jest.advanceTimersByTime(10 * 60_000)
    await durationOf(transport.request(GET))
    expect(sent).toEqual(['b', 'b', 'b', 'b', 'a'])
  })

  it('tries a peer last after it has refused a connection', async () => {
    const tried: string[] = []
    const transport = failover([dead('a', tried), alive('b', tried)])
    for (const request of [GET, POST]) await transport.request(request)
    expect(tried).toEqual(['a', 'b', 'b'])
  })

  it('keeps waiting for a slow peer if the others are dead', async () => {
    const transport = failover([host('a', 30_000), { ...dead('b'), connectsFirst: true }, host('c')])
    expect(await durationOf(transport.request(POST))).toBe(30_000)
    expect(sent).toEqual(['a'])
  })

  it('sends a change once if two peers connect at the same time', async () => {
    await durationOf(failover([host('a', 3000), host('b', 1000)]).request(POST))
    expect(sent).toHaveLength(1)
  })

  it('returns to the slow peer if the faster one fails a read', async () => {
    const broken: Transport = {
      ...host('b'),
      request: (request) => {
        request.onSend?.()
        return dead('b').request(request)
      }
    }
    await durationOf(failover([host('a', 3000), broken]).request(GET))
    expect(sent).toEqual(['a'])
  })

  it('does not race a transport that may already have sent the request', async () => {
    await durationOf(failover([{ ...host('a', 5000), connectsFirst: false }, host('b', 10)]).request(POST))
    expect(sent).toEqual(['a'])
  })
})

function dead(name: string, tried: string[] = []): Transport {
  return {
    origin: name,
    request: async () => {
      tried.push(name)
      throw new TransportError('ERR_UNREACHABLE', `${name} is dead`)
    },
    close: async () => undefined
  }
}

function alive(name: string, tried: string[] = []): Transport {
  const response: TransportResponse = { status: 200, header: () => undefined, body: once(), trailer: () => [] }
  return {
    ...dead(name),
    request: async () => {
      tried.push(name)
      return response
    }
  }
}

async function* once(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(1)
}
