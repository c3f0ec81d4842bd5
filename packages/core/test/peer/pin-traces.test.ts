import { beforeEach, describe, expect, it } from '@jest/globals'
import { emptyPin } from '@ipfs-cluster/api'
import type { TrackerStatus } from '@ipfs-cluster/api'
import { EventBus, messageOf } from '@ipfs-cluster/runtime'
import type { Span, SpanInit, Tracer } from '@ipfs-cluster/runtime'
import { memoryLogger } from '../../../lib/runtime/test/helpers/memory-logger.ts'
import { OTHER_PEER, PEER } from '../../../lib/runtime/test/helpers/peers.ts'
import { PinTraces } from '../../src/peer/pin-traces.ts'
import type { PubsubMessage, Topic } from '../../src/network/index.ts'
import type { PinTrackerEvents } from '../../src/tracker/index.ts'
import { testCid } from '../tracker/fakes.ts'

const cid = testCid(1)
const REQUEST = 'the span of the request'

let events: EventBus<PinTrackerEvents>
let traces: PinTraces
let active: Span | undefined
/** Spans that have begun and ended. */
let spans: string[]
let published: unknown[]
let receive: (message: PubsubMessage) => void

/** Runs work with another active span. */
function within<T>(span: Span | undefined, work: () => T): T {
  const outer = active
  active = span
  const result = work()
  active = outer
  return result
}

function spanOf(name: string, { parent }: SpanInit = {}): Span {
  const origin = parent === undefined ? '' : ` of ${parent}`
  const span: Span = {
    traceparent: name,
    isRecorded: true,
    run: (work) => within(span, work),
    setAttributes: () => {},
    end: (error) => void spans.push(`end ${name}${origin}${error === undefined ? '' : `: ${messageOf(error)}`}`)
  }
  return span
}

const tracer: Tracer = {
  get active() {
    return active
  },
  startRequest: (name) => spanOf(name),
  start: (name, init) => (active === undefined && init?.parent === undefined ? undefined : spanOf(name, init)),
  detach: (work) => within(undefined, work)
}

const topic: Topic = {
  name: 'traces',
  publish: async (data) => void published.push(JSON.parse(new TextDecoder().decode(data))),
  subscribe(handler) {
    receive = handler
    return () => {}
  },
  subscribers: () => [OTHER_PEER],
  onSubscriber: () => () => {}
}

beforeEach(() => {
  events = new EventBus()
  active = undefined
  spans = []
  published = []
  const log = memoryLogger().logger.forComponent('tracing')
  traces = new PinTraces({ log, tracer, events, topic, isTrusted: () => true })
  traces.afterStart()
})

const become = (status: TrackerStatus, error = ''): void =>
  events.emit('pin:status', { cid, status, error, attemptCount: 1 })

const send = (value: unknown): void =>
  receive({ from: PEER, data: new TextEncoder().encode(typeof value === 'string' ? value : JSON.stringify(value)) })

/** The span that is active while the IPFS node is called for the pin. */
function spanOfCall(): string | undefined {
  let name: string | undefined
  const ipfs = { pin: () => Promise.resolve(void (name = active?.traceparent)) }
  void traces.ofCalls(ipfs as never).pin({ ...emptyPin(cid) })
  return name
}

describe('PinTraces', () => {
  it('announces a change once to all peers, and continues its trace here', async () => {
    const consensus = { state: {}, logPin: async () => become('pin_queued') } as never
    active = spanOf(REQUEST)
    await traces.ofChanges(consensus).logPin(emptyPin(cid))
    await new Promise(setImmediate)
    expect(published).toEqual([[[cid.toString(), 'consensus.logPin']]])
    become('pinning')
    expect(spanOfCall()).toBe('pintracker.pin')
    become('pinned')
    expect(spans).toEqual([
      'end consensus.logPin',
      'end pintracker.queue of consensus.logPin',
      'end pintracker.pin of consensus.logPin'
    ])
  })

  it('announces nothing outside of a trace', async () => {
    await traces.ofChanges({ state: {}, logPin: async () => {} } as never).logPin(emptyPin(cid))
    await new Promise(setImmediate)
    expect([published, spans]).toEqual([[], []])
  })

  it('continues the trace of a change that another peer has announced, also after a failure', () => {
    send([[cid.toString(), 'remote']])
    become('pin_queued')
    become('pinning')
    become('pin_error', 'no provider')
    become('pin_queued')
    become('pinning')
    become('pinned')
    expect(spans).toEqual([
      'end pintracker.queue of remote',
      'end pintracker.pin of remote: no provider',
      'end pintracker.queue of remote',
      'end pintracker.pin of remote'
    ])
    become('pinning')
    expect(spans).toHaveLength(4)
  })

  it('does not add a call to the trace of the caller that advanced the queue', () => {
    active = spanOf(REQUEST)
    expect(spanOfCall()).toBeUndefined()
    expect(active.traceparent).toBe(REQUEST)
  })

  it('ignores malformed announcements, and bounds what it keeps', () => {
    for (const bad of ['', '{}', 'null', [1], [[]], [[null]], [[cid.toString(), 'x'.repeat(1000)]]]) send(bad)
    become('pin_queued')
    expect(spans).toEqual([])
    send([[cid.toString(), 'remote']])
    become('pin_queued')
    for (let i = 0; i < 10; i++) send(Array.from({ length: 2000 }, (_, n) => [`${i}-${n}`, 'other']))
    expect(spans).toEqual(['end pintracker.queue of remote'])
  })
})
