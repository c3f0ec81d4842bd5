import { FakeCluster, PEER, rowOf } from '@ipfs-cluster/testing/http/fake-cluster'
import { open } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { emptyPin, Time } from '@ipfs-cluster/api'
import { CID } from 'multiformats/cid'
import { EventFeed } from '../../src/index.ts'

const HELLO = CID.parse('bafkqabtimvwgy3yk')
const OTHER = '12D3KooWQ4gyJHKpUJXkaHt6BcyyGz9vuyZ7Ws61ApmaUHX7cTZc'

interface Event {
  id: string
  event: string
  data: unknown
}

/** Client that collects the events. */
class Subscriber {
  text = ''
  readonly socket: Socket

  constructor({ target }: Served, query = '', headers = '') {
    this.socket = open(target)
    this.socket.on('error', () => {})
    this.socket.on('data', (chunk: Buffer) => (this.text += chunk.toString()))
    this.socket.write(`GET /events${query} HTTP/1.1\r\nHost: a\r\n${headers}\r\n`)
  }

  /** The body without its chunks. */
  get events(): Event[] {
    const body = this.text.slice(this.text.indexOf('\r\n\r\n') + 2).replace(/\r\n[0-9a-f]+\r\n/g, '')
    return body.split('\n\n').flatMap((block) => {
      const fields = new Map(
        block.split('\n').map((line): [string, string] => [line.split(': ', 1)[0]!, line.slice(line.indexOf(': ') + 2)])
      )
      const event = fields.get('event')
      return event === undefined
        ? []
        : [{ id: fields.get('id') ?? '', event, data: JSON.parse(fields.get('data') ?? '') as unknown }]
    })
  }

  get lastId(): string {
    return [...this.text.matchAll(/id: (\S+)/g)].at(-1)?.[1] ?? ''
  }

  async ready(): Promise<this> {
    await until(() => this.text.includes('retry: '))
    return this
  }
}

function metric(peer: string, name = 'ping'): Parameters<FakeCluster['alertList']['push']>[0] {
  const base = { name, peer, value: '{"peer_name":"other"}', expire: 1n, valid: true, weight: 0n, partitionable: false }
  return { ...base, receivedAt: 1n, triggeredAt: Time.parse('2026-01-02T03:04:05Z') }
}

function emitDeletes({ cluster }: Served, count = 1): void {
  for (let i = 0; i < count; i++) cluster.events.emit('pin:delete', { cid: HELLO })
}

describe('events', () => {
  it('cover pins, their status, peers and alerts', async () => {
    await using served = await serve()
    const subscriber = await new Subscriber(served).ready()
    expect(subscriber.text).toContain('Content-Type: text/event-stream\r\n')
    const { events } = served.cluster
    events.emit('pin:put', { pin: emptyPin(HELLO) })
    events.emit('pin:status', { cid: HELLO, status: 'pin_error', error: 'no\nroom', attemptCount: 2 })
    events.emit('pin:delete', { cid: HELLO })
    events.emit('alert', metric(OTHER))
    served.cluster.rows = [rowOf(OTHER, { peername: 'other' }), ...served.cluster.rows]
    await until(() => subscriber.text.includes('peer:joined'))
    served.cluster.rows[0] = rowOf(OTHER, { liveness: 'down' })
    await until(() => subscriber.text.includes('peer:left'))
    expect(subscriber.events.map(({ event, data }) => [event, data])).toEqual([
      ['pin:put', expect.objectContaining({ cid: HELLO.toString(), type: 'pin' })],
      ['pin:status', { cid: HELLO.toString(), status: 'pin_error', error: 'no\nroom', attempt_count: 2 }],
      ['pin:delete', { cid: HELLO.toString() }],
      ['alert', expect.objectContaining({ peer: OTHER, triggered_at: '2026-01-02T03:04:05Z' })],
      ['peer:joined', { peer: OTHER, peername: 'other' }],
      ['peer:left', { peer: OTHER, peername: 'other' }]
    ])
    subscriber.socket.destroy()
  })

  it('can be filtered by type', async () => {
    await using served = await serve()
    const subscriber = await new Subscriber(served, '?types=pin:put,alert').ready()
    emitDeletes(served)
    served.cluster.events.emit('alert', metric(PEER))
    await until(() => subscriber.events.length > 0)
    expect(subscriber.events.map(({ event }) => event)).toEqual(['alert'])
    subscriber.socket.destroy()
    expect(await served.send({ path: '/events?types=pin:put,nonsense' })).toMatchObject({
      status: 400,
      body: '{"code":400,"message":"parameter types: unknown event type nonsense"}\n'
    })
  })

  it('resume after the last event ID', async () => {
    await using served = await serve()
    const first = await new Subscriber(served).ready()
    emitDeletes(served, 2)
    await until(() => first.events.length === 2)
    first.socket.destroy()
    emitDeletes(served, 3)
    const again = [
      new Subscriber(served, '', `Last-Event-ID: ${first.lastId}\r\n`),
      new Subscriber(served, `?last-event-id=${first.lastId}`)
    ]
    await until(() => again.every((each) => each.events.length === 3))
    emitDeletes(served)
    await until(() => again.every((each) => each.events.length === 4))
    for (const { events, socket } of again) {
      expect(events.map(({ event }) => event)).toEqual(new Array(4).fill('pin:delete'))
      expect(new Set(events.map(({ id }) => id)).size).toBe(4)
      socket.destroy()
    }
  })

  it.each(['nonsense', 'abc.1', '.', '-1', '9999999999999999999999'])(
    'start with a reset after the unknown ID %s',
    async (id) => {
      await using served = await serve()
      const subscriber = new Subscriber(served, '', `Last-Event-ID: ${id}\r\n`)
      await until(() => subscriber.events.length > 0)
      expect(subscriber.events[0]).toMatchObject({ event: 'reset' })
      subscriber.socket.destroy()
    }
  )

  it('end when the server stops, without waiting for the grace period', async () => {
    await using served = await serve({ stopGrace: 60_000 })
    const subscriber = await new Subscriber(served).ready()
    const closed = once(subscriber.socket, 'end')
    await served.api.stop()
    await closed
    subscriber.socket.destroy()
  })

  it('are cut off for a client that does not read, and continue for others', async () => {
    await using served = await serve()
    const slow = await new Subscriber(served).ready()
    slow.socket.pause()
    const fast = await new Subscriber(served, '?types=alert').ready()
    const pin = { ...emptyPin(HELLO), name: 'x'.repeat(10_000) }
    const cut = Promise.race([once(slow.socket, 'end'), once(slow.socket, 'close')])
    // More than the kernel buffers for the client, and then more than the feed does.
    for (let round = 0; round < 150; round++) {
      for (let i = 0; i < 50; i++) served.cluster.events.emit('pin:put', { pin })
      await new Promise((resolve) => setImmediate(resolve))
    }
    served.cluster.events.emit('alert', metric(PEER))
    await until(() => fast.events.length === 1)
    slow.socket.resume()
    await cut
    slow.socket.destroy()
    expect(slow.text.endsWith('0\r\n\r\n')).toBe(false)
    fast.socket.destroy()
  })
})

describe('the feed', () => {
  async function next(stream: AsyncGenerator<string>): Promise<string> {
    return (await stream.next()).value ?? ''
  }
  const signal = new AbortController().signal
  const onTooSlow = (): void => {}

  it('records events only while there are subscribers', async () => {
    const cluster = new FakeCluster()
    const feed = new EventFeed(cluster, { bufferTtl: 1 })
    expect(cluster.events.hasListeners('pin:put')).toBe(false)
    const stream = feed.subscribe({ types: new Set(), signal, onTooSlow })
    await next(stream)
    expect(cluster.events.hasListeners('pin:put')).toBe(true)
    await stream.return()
    await until(() => !cluster.events.hasListeners('pin:put'))
    feed.close()
  })

  it('limits its buffer', async () => {
    const cluster = new FakeCluster()
    const feed = new EventFeed(cluster, { bufferSize: 3 })
    const stream = feed.subscribe({ types: new Set(), signal, onTooSlow })
    const id = /id: (\S+)/.exec(await next(stream))?.[1] ?? ''
    await stream.return()
    const missed = async (): Promise<string> => {
      const again = feed.subscribe({ types: new Set(), lastId: id, signal, onTooSlow })
      const text = await next(again)
      await again.return()
      return text
    }
    for (let i = 0; i < 3; i++) cluster.events.emit('pin:delete', { cid: HELLO })
    expect(await missed()).not.toContain('reset')
    cluster.events.emit('pin:delete', { cid: HELLO })
    expect(await missed()).toContain('reset')
    feed.close()
  })

  it('sends keep-alive comments', async () => {
    const feed = new EventFeed(new FakeCluster(), { keepAlive: 1 })
    const stream = feed.subscribe({ types: new Set(), signal, onTooSlow })
    await next(stream)
    expect(await next(stream)).toBe(': still here\n\n')
    await stream.return()
    feed.close()
  })

  it('limits the number of subscribers', async () => {
    const feed = new EventFeed(new FakeCluster(), { maxSubscribers: 1 })
    const stream = feed.subscribe({ types: new Set(), signal, onTooSlow })
    await next(stream)
    expect(() => feed.subscribe({ types: new Set(), signal, onTooSlow })).toThrow('limit of 1 event subscribers')
    await stream.return()
    feed.close()
  })
})
