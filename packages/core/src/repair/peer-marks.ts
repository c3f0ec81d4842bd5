import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { OWN_PREFIX } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { EventBus, limitedLogger, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { PubsubMessage, Topic } from '../network/index.ts'
import {
  CLEARED_MARK_TTL,
  MARKS_IN_MESSAGE,
  MAX_CLOCK_LEAD,
  MAX_MARKS,
  MAX_WARNINGS,
  PUBLISH_DELAY
} from './defaults.ts'
import type { MarkKind, PeerMark } from './mark.ts'
import { compareMarks, kindAt, parseMark, replaces, encodeMark } from './mark.ts'

const KEY_PREFIX = `${OWN_PREFIX}/marks/`

/** Pubsub topic for the marks of a cluster. Go peers do not subscribe to it. */
export function marksTopic(clusterName: string): string {
  return `ipfs-cluster-ts/marks/1/${clusterName}`
}

export interface PeerMarksComponents {
  logger: ComponentLogger
  isTrusted(peer: PeerId): boolean
  /** Has to be open from start to stop. Absent: marks are not stored. */
  datastore?: Pick<Datastore, 'entries' | 'put' | 'delete'>
  /** Absent: marks are not sent to other peers. */
  topic?: Topic
  /** Unix milliseconds. */
  now?(): number
}

export interface PeerMarksEvents {
  /** A mark was set or cleared, by any peer. */
  mark: PeerMark
}

/**
 * The marks on the peers of the cluster. Every peer stores all marks, and sends them to peers that join, so that they
 * survive the loss of any peer, including the marked one. The latest mark on a peer wins.
 */
export class PeerMarks implements Startable, EventSource<PeerMarksEvents> {
  readonly #components: PeerMarksComponents
  readonly #log: Logger
  /** Limits warnings about marks of other peers, which may send any number of messages. */
  readonly #warnings: Logger
  readonly #events: EventBus<PeerMarksEvents>
  readonly #marks = new Map<PeerId, PeerMark>()
  #unsubscribe: (() => void)[] = []
  #publishTimer: NodeJS.Timeout | undefined
  #writing: Promise<void> = Promise.resolve()

  constructor(components: PeerMarksComponents) {
    this.#components = components
    this.#log = components.logger.forComponent('repair')
    this.#warnings = limitedLogger(this.#log, MAX_WARNINGS, () => performance.now())
    this.#events = new EventBus((err) => this.#log.error(messageOf(err)))
  }

  on: EventSource<PeerMarksEvents>['on'] = (name, listener) => this.#events.on(name, listener)

  async afterStart(): Promise<void> {
    await this.#load()
    const { topic } = this.#components
    if (topic === undefined || this.#unsubscribe.length > 0) return
    this.#unsubscribe = [
      topic.subscribe(
        (message) => this.#receive(message),
        (peer) => this.#components.isTrusted(peer)
      ),
      topic.onSubscriber(() => this.#schedulePublish())
    ]
  }

  async stop(): Promise<void> {
    for (const end of this.#unsubscribe.splice(0)) end()
    clearTimeout(this.#publishTimer)
    this.#publishTimer = undefined
    await this.#writing
  }

  /** Marks in effect, sorted by peer ID. */
  list(): PeerMark[] {
    return [...this.#marks.values()].filter(({ peer }) => this.kindOf(peer) !== 'none').sort(compareMarks)
  }

  kindOf(peer: PeerId): MarkKind {
    const mark = this.#marks.get(peer)
    return mark === undefined ? 'none' : kindAt(mark, this.#now())
  }

  get(peer: PeerId): PeerMark | undefined {
    return this.kindOf(peer) === 'none' ? undefined : this.#marks.get(peer)
  }

  /** True if a peer has been removed since a time in Unix milliseconds. */
  hasLeft(peer: PeerId, since: number): boolean {
    const mark = this.#marks.get(peer)
    return mark?.kind === 'left' && mark.at >= since
  }

  /** Other peers that exchange marks, which are those of this implementation. */
  subscribers(): PeerId[] {
    return this.#components.topic?.subscribers() ?? []
  }

  /**
   * Sets a mark. Resolves when it is stored on this peer; other peers receive it at once if they are online.
   *
   * @throws ClusterError `ERR_TOO_MANY_MARKS`
   */
  async set(mark: Omit<PeerMark, 'at'>, options: AbortOptions = {}): Promise<PeerMark> {
    options.signal?.throwIfAborted()
    // Later than the mark that it replaces, which another peer may have set with another clock.
    const at = Math.max(this.#now(), (this.#marks.get(mark.peer)?.at ?? 0) + 1)
    const replacement: PeerMark = { ...mark, at }
    if (!this.#hasCapacity(mark.peer)) {
      throw new ClusterError('ERR_TOO_MANY_MARKS', `${this.#marks.size} peers are marked already: clear a mark first`)
    }
    await this.#store(replacement)
    await this.#publish([replacement])
    return replacement
  }

  /** Sends all marks to all peers, which may have missed some. */
  async publishAll(): Promise<void> {
    const marks = [...this.#marks.values()]
    for (let i = 0; i < marks.length; i += MARKS_IN_MESSAGE) await this.#publish(marks.slice(i, i + MARKS_IN_MESSAGE))
  }

  async #publish(marks: readonly PeerMark[]): Promise<void> {
    await this.#components.topic
      ?.publish(new TextEncoder().encode(marks.map(encodeMark).join('\n')))
      .catch((err: unknown) => this.#log.debug(`could not publish marks: ${messageOf(err)}`))
  }

  #receive({ from, data }: PubsubMessage): void {
    for (const line of new TextDecoder().decode(data).split('\n', MARKS_IN_MESSAGE)) {
      try {
        this.#merge(this.#decode(line))
      } catch (err) {
        this.#warnings.warn(`ignored a mark sent by ${from}: ${messageOf(err)}`)
      }
    }
  }

  /** @throws ClusterError `ERR_BAD_ENCODING`, also for a mark from the future */
  #decode(text: string): PeerMark {
    const mark = parseMark(text)
    if (mark.at <= this.#now() + MAX_CLOCK_LEAD) return mark
    const time = new Date(mark.at).toISOString()
    throw new ClusterError('ERR_BAD_ENCODING', `its time ${time} is in the future: check the clocks of the peers`)
  }

  #merge(mark: PeerMark): void {
    const known = this.#marks.get(mark.peer)
    if (replaces(mark, known)) {
      if (this.#hasCapacity(mark.peer)) this.#store(mark).catch((err: unknown) => this.#log.error(messageOf(err)))
    } else if (known !== undefined && replaces(known, mark)) {
      this.#schedulePublish()
    }
  }

  /** Applies a mark at once, and writes it to disk in order. */
  async #store(mark: PeerMark): Promise<void> {
    this.#marks.set(mark.peer, mark)
    this.#log.info(describeMark(mark))
    this.#events.emit('mark', mark)
    const write = async (): Promise<void> =>
      this.#components.datastore?.put(KEY_PREFIX + mark.peer, new TextEncoder().encode(encodeMark(mark)), {
        sync: true
      })
    const written = this.#writing.then(write)
    this.#writing = written.catch(() => {})
    await written
  }

  async #load(): Promise<void> {
    const { datastore } = this.#components
    if (datastore === undefined) return
    for await (const entries of datastore.entries({ prefix: KEY_PREFIX, limit: MAX_MARKS })) {
      for (const { key, value } of entries) await this.#loadOne(datastore, key, value)
    }
  }

  async #loadOne(datastore: Pick<Datastore, 'delete'>, key: string, value: Uint8Array): Promise<void> {
    try {
      const mark = this.#decode(new TextDecoder().decode(value))
      const isObsolete = kindAt(mark, this.#now()) === 'none' && mark.at + CLEARED_MARK_TTL < this.#now()
      if (isObsolete) await datastore.delete(key)
      else if (replaces(mark, this.#marks.get(mark.peer))) this.#marks.set(mark.peer, mark)
    } catch (err) {
      this.#log.warn(`${key}: ${messageOf(err)}`)
    }
  }

  #hasCapacity(peer: PeerId): boolean {
    return this.#marks.has(peer) || this.#marks.size < MAX_MARKS
  }

  #schedulePublish(): void {
    if (this.#publishTimer !== undefined || this.#marks.size === 0) return
    this.#publishTimer = setTimeout(() => {
      this.#publishTimer = undefined
      void this.publishAll()
    }, PUBLISH_DELAY)
    this.#publishTimer.unref()
  }

  #now(): number {
    return this.#components.now?.() ?? Date.now()
  }
}

function describeMark({ peer, kind, until }: PeerMark): string {
  const end = until === 0 ? '' : ` until ${new Date(until).toISOString()}`
  switch (kind) {
    case 'maintenance':
      return `${peer} is under maintenance${end}: its pins are not reallocated while it is offline`
    case 'cordon':
      return `${peer} is cordoned: it keeps its pins and gets no new ones`
    case 'drain':
      return `${peer} is drained${end}: its pins are moved to other peers`
    case 'left':
      return `${peer} was drained and has been removed`
    case 'lost':
      return `${peer} is named by an imported pinset: if it does not come online, its pins are reallocated`
    case 'none':
      return `${peer} has no mark any more`
  }
}
