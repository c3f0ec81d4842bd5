import { ClusterError, ResetEvent } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import {
  DEFAULT_BUFFER_SIZE,
  DEFAULT_BUFFER_TTL,
  DEFAULT_KEEP_ALIVE,
  DEFAULT_MAX_SUBSCRIBERS,
  MAX_CHUNK,
  MAX_USER_SUBSCRIBERS,
  PEER_WATCH_INTERVAL,
  RETRY
} from './defaults.ts'
import { EventBuffer } from './event-buffer.ts'
import { FeedEvent } from './event.ts'
import type { EventType, FeedEvents } from './event.ts'
import { PeerWatch } from './peer-watch.ts'

export interface EventFeedInit {
  /**
   * Number of events in the buffer, which limits how far a subscriber can fall behind or stay offline.
   *
   * @default 4096
   */
  bufferSize?: number
  /** @default 1000 */
  maxSubscribers?: number
  /** Milliseconds for which events are buffered without a subscriber. @default 300000 */
  bufferTtl?: number
  /** Milliseconds without an event after which a comment is sent. @default 15000 */
  keepAlive?: number
}

/**
 * The peer polls new pins while these events have listeners, so they are recorded only once a subscriber wants them.
 */
const POLLED = ['pin:complete', 'pin:failed'] as const

/** Source of the events. Without `members`, there are no events about peers. */
type FeedSource = Pick<Cluster, 'events'> & Partial<Pick<Cluster, 'members'>>

export interface SubscribeOptions {
  /** Event types to send. An empty set selects all types. */
  readonly types: ReadonlySet<EventType>
  /** ID of the last event that the client has seen. Events since then are sent first. */
  readonly lastId?: string
  /** Ends the stream. */
  readonly signal: AbortSignal
  /** Called if the subscriber is so slow that it would miss events. */
  onTooSlow(): void
}

interface Subscriber {
  /** Number of the next event to send. */
  next: number
  wake(): void
  onTooSlow(): void
}

/**
 * Server-sent events of a peer. All subscribers read from one buffer, so that each costs only a position in it. Events
 * are buffered from the first subscription on.
 */
export class EventFeed {
  readonly #cluster: FeedSource
  readonly #userFeeds = new Map<string, EventFeed>()
  readonly #init: Required<EventFeedInit>
  readonly #subscribers = new Set<Subscriber>()
  /** The functions that unsubscribe from {@link POLLED} events. */
  readonly #polled = new Map<EventType, () => void>()
  #buffer: EventBuffer
  /** First part of each event ID, which detects IDs from an earlier recording or from another peer. */
  #recording = ''
  #stop: (() => void) | undefined
  #idleTimer: NodeJS.Timeout | undefined

  constructor(cluster: FeedSource, init: EventFeedInit = {}) {
    this.#cluster = cluster
    this.#init = {
      bufferSize: init.bufferSize ?? DEFAULT_BUFFER_SIZE,
      maxSubscribers: init.maxSubscribers ?? DEFAULT_MAX_SUBSCRIBERS,
      bufferTtl: init.bufferTtl ?? DEFAULT_BUFFER_TTL,
      keepAlive: init.keepAlive ?? DEFAULT_KEEP_ALIVE
    }
    this.#buffer = new EventBuffer(this.#init.bufferSize, 1)
  }

  /**
   * Returns the events as an endless stream of type `text/event-stream`.
   *
   * @throws ClusterError `ERR_BUSY` if there are too many subscribers
   */
  subscribe(options: SubscribeOptions): AsyncGenerator<string, void, undefined> {
    if (this.#subscribers.size >= this.#init.maxSubscribers) {
      throw new ClusterError('ERR_BUSY', `the limit of ${this.#init.maxSubscribers} event subscribers is reached`)
    }
    this.#record()
    for (const type of POLLED) {
      if (this.#polled.has(type) || (options.types.size > 0 && !options.types.has(type))) continue
      this.#polled.set(
        type,
        this.#cluster.events.on(type, (event) => this.#push(type, event))
      )
    }
    return this.#stream(options)
  }

  /** The feed of one user. It has its own buffer, so that even the event IDs reveal nothing about other users. */
  ofUser(name: string, events: Cluster['events']): EventFeed {
    const feed =
      this.#userFeeds.get(name) ?? new EventFeed({ events }, { ...this.#init, maxSubscribers: MAX_USER_SUBSCRIBERS })
    this.#userFeeds.set(name, feed)
    return feed
  }

  /** Stops recording events, including in the feeds of users. */
  close(): void {
    for (const feed of this.#userFeeds.values()) feed.close()
    this.#stopRecording()
  }

  #stopRecording(): void {
    clearTimeout(this.#idleTimer)
    this.#stop?.()
    this.#stop = undefined
    for (const remove of this.#polled.values()) remove()
    this.#polled.clear()
  }

  async *#stream(options: SubscribeOptions): AsyncGenerator<string, void, undefined> {
    const { types, lastId, signal } = options
    const subscriber: Subscriber = { next: this.#buffer.next, wake: () => {}, onTooSlow: () => options.onTooSlow() }
    this.#subscribers.add(subscriber)
    try {
      yield this.#start(subscriber, lastId)
      while (!signal.aborted) {
        const text = this.#read(subscriber, types)
        if (text !== '') yield text
        else if (!(await this.#nextEvent(subscriber, signal))) yield ': still here\n\n'
      }
    } finally {
      this.#subscribers.delete(subscriber)
      if (this.#subscribers.size === 0) this.#closeLater()
    }
  }

  /** Sets the position of a subscriber. The first message has an ID, so that a client can resume before any event. */
  #start(subscriber: Subscriber, lastId: string | undefined): string {
    const { oldest, next } = this.#buffer
    const start = `retry: ${RETRY}\nid: ${this.#idOf(next - 1)}\n\n`
    if (lastId === undefined || lastId === '') return start
    const [recording, number = ''] = lastId.split('.')
    const position = Number(number) + 1
    const isBuffered =
      recording === this.#recording && /^\d{1,15}$/.test(number) && position >= oldest && position <= next
    if (isBuffered) {
      subscriber.next = position
      return `retry: ${RETRY}\n\n`
    }
    const reason = 'the missed events are no longer buffered: reload the current state'
    return `${start}event: reset\ndata: ${ResetEvent.toText({ reason })}\n\n`
  }

  /** Next events for a subscriber, up to the size of a chunk. */
  #read(subscriber: Subscriber, types: ReadonlySet<EventType>): string {
    let text = ''
    for (; subscriber.next < this.#buffer.next && text.length < MAX_CHUNK; subscriber.next++) {
      const event = this.#buffer.at(subscriber.next)
      if (event === undefined || (types.size > 0 && !types.has(event.type))) continue
      text += `id: ${this.#idOf(subscriber.next)}\nevent: ${event.type}\ndata: ${event.text}\n\n`
    }
    return text
  }

  /** Waits for an event. @returns false if there is none within the keep-alive interval */
  async #nextEvent(subscriber: Subscriber, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const settle = (hasEvent: boolean) => (): void => {
        clearTimeout(timer)
        signal.removeEventListener('abort', wake)
        subscriber.wake = () => {}
        resolve(hasEvent)
      }
      const wake = settle(true)
      const timer = setTimeout(settle(false), this.#init.keepAlive)
      subscriber.wake = wake
      signal.addEventListener('abort', wake)
      if (signal.aborted) wake()
    })
  }

  #idOf(number: number): string {
    return `${this.#recording}.${number}`
  }

  #record(): void {
    clearTimeout(this.#idleTimer)
    if (this.#stop !== undefined) return
    const { events, members } = this.#cluster
    this.#recording = crypto.randomUUID().slice(0, 8)
    this.#buffer = new EventBuffer(this.#init.bufferSize, 1)
    const watch = members && new PeerWatch({ members })
    const timer = watch && setInterval(() => this.#comparePeers(watch), PEER_WATCH_INTERVAL).unref()
    const removers = [
      events.on('pin:put', (event) => this.#push('pin:put', event)),
      events.on('pin:delete', (event) => this.#push('pin:delete', event)),
      events.on('pin:status', (event) => this.#push('pin:status', event)),
      events.on('alias:changed', (event) => this.#push('alias:changed', event)),
      events.on('alert', (event) => this.#push('alert', event)),
      events.on('check:changed', (event) => this.#push('check:changed', event)),
      events.on('erasure:critical', (event) => this.#push('erasure:critical', event)),
      events.on('erasure:healthy', (event) => this.#push('erasure:healthy', event))
    ]
    this.#stop = () => {
      clearInterval(timer)
      for (const remove of removers) remove()
    }
  }

  #closeLater(): void {
    clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => this.#stopRecording(), this.#init.bufferTtl).unref()
  }

  #comparePeers(watch: PeerWatch): void {
    const { joined, left } = watch.compare()
    for (const event of joined) this.#push('peer:joined', event)
    for (const event of left) this.#push('peer:left', event)
  }

  #push<T extends EventType>(type: T, event: FeedEvents[T]): void {
    this.#buffer.push(FeedEvent.of(type, event))
    for (const subscriber of this.#subscribers) {
      if (subscriber.next < this.#buffer.oldest) this.#drop(subscriber)
      else subscriber.wake()
    }
  }

  #drop(subscriber: Subscriber): void {
    this.#subscribers.delete(subscriber)
    subscriber.onTooSlow()
  }
}
