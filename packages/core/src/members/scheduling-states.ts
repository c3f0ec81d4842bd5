import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { EventBus, limitedLogger, messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, ComponentLogger, EventSource, Logger, Startable } from '@ipfs-cluster/runtime'
import type { PubsubMessage, Topic } from '../network/index.ts'
import { Ledger } from '../state/index.ts'
import type { LedgerStore } from '../state/index.ts'
import {
  CLEARED_STATE_TTL,
  MAX_CLOCK_LEAD,
  MAX_SCHEDULING_STATES,
  MAX_WARNINGS,
  PUBLISH_DELAY,
  STATES_PER_MESSAGE
} from './defaults.ts'
import {
  compareSchedulingStates,
  encodeSchedulingState,
  kindAt,
  parseSchedulingState,
  replaces
} from './scheduling-state.ts'
import type { SchedulingKind, SchedulingState } from './scheduling-state.ts'

/** Message that asks the other peers to send their scheduling states. */
const REQUEST = 'request'

/** Milliseconds between two broadcasts of all states. Pubsub can drop a message, above all right after a peer joins. */
const REPUBLISH_INTERVAL = 20_000

/** Pubsub topic for the scheduling states of a cluster. Go peers do not subscribe to it. */
export function schedulingTopic(clusterName: string): string {
  return `ipfs-cluster-ts/scheduling/1/${clusterName}`
}

export interface SchedulingStatesComponents {
  logger: ComponentLogger
  isTrusted(peer: PeerId): boolean
  datastore: LedgerStore
  /** Absent: scheduling states are not sent to other peers. */
  topic?: Topic
  /** Unix milliseconds. */
  now?(): number
}

export interface SchedulingStatesEvents {
  /** A scheduling state was set or cleared, by any peer. */
  state: SchedulingState
}

/**
 * The scheduling states of the peers. Every peer stores all states, and sends them to peers that join, so that they
 * survive the loss of any peer. The latest state of a peer wins.
 */
export class SchedulingStates implements Startable, EventSource<SchedulingStatesEvents> {
  readonly #components: SchedulingStatesComponents
  readonly #ledger: Ledger
  readonly #log: Logger
  /** Limits warnings about scheduling states of other peers, which may send any number of messages. */
  readonly #warnings: Logger
  readonly #events: EventBus<SchedulingStatesEvents>
  readonly #states = new Map<PeerId, SchedulingState>()
  readonly #task = new RepeatingTask({
    name: 'scheduling-states',
    interval: REPUBLISH_INTERVAL,
    delay: REPUBLISH_INTERVAL,
    run: () => this.publishAll(),
    onError: (err) => this.#log.debug(messageOf(err))
  })
  #unsubscribe: (() => void)[] = []
  #publishTimer: NodeJS.Timeout | undefined

  constructor(components: SchedulingStatesComponents) {
    this.#components = components
    this.#ledger = new Ledger(components.datastore, 'scheduling')
    this.#log = components.logger.forComponent('repair')
    this.#warnings = limitedLogger(this.#log, MAX_WARNINGS, () => performance.now())
    this.#events = new EventBus((err) => this.#log.error(messageOf(err)))
  }

  on: EventSource<SchedulingStatesEvents>['on'] = (name, listener) => this.#events.on(name, listener)

  async afterStart(): Promise<void> {
    await this.#load()
    const { topic } = this.#components
    if (topic === undefined || this.#unsubscribe.length > 0) return
    this.#task.start()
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
    await this.#task.stop()
    await this.#ledger.idle()
  }

  /** Scheduling states in effect, sorted by peer ID. */
  list(): SchedulingState[] {
    return [...this.#states.values()].filter(({ peer }) => this.kindOf(peer) !== 'none').sort(compareSchedulingStates)
  }

  kindOf(peer: PeerId): SchedulingKind {
    const state = this.#states.get(peer)
    return state === undefined ? 'none' : kindAt(state, this.#now())
  }

  get(peer: PeerId): SchedulingState | undefined {
    return this.kindOf(peer) === 'none' ? undefined : this.#states.get(peer)
  }

  /** True if a peer has been removed since a time in Unix milliseconds. */
  hasLeft(peer: PeerId, since: number): boolean {
    const state = this.#states.get(peer)
    return state?.kind === 'left' && state.at >= since
  }

  /** Other peers that exchange scheduling states, which are those of this implementation. */
  subscribers(): PeerId[] {
    return this.#components.topic?.subscribers() ?? []
  }

  /**
   * Sets a scheduling state. Resolves when it is stored on this peer; other peers receive it at once if they are
   * online.
   *
   * @throws ClusterError `ERR_SCHEDULING_LIMIT`
   */
  async set(state: Omit<SchedulingState, 'at'>, options: AbortOptions = {}): Promise<SchedulingState> {
    options.signal?.throwIfAborted()
    // Later than the scheduling state that it replaces, which another peer may have set with another clock.
    const at = Math.max(this.#now(), (this.#states.get(state.peer)?.at ?? 0) + 1)
    const replacement: SchedulingState = { ...state, at }
    if (!this.#hasCapacity(state.peer)) {
      throw new ClusterError(
        'ERR_SCHEDULING_LIMIT',
        `too many peers are cordoned, draining or in maintenance (${this.#states.size}). ` +
          'List them with "ipfs-cluster-ctl peers maintenance", and end a state with --cancel of the command that started it'
      )
    }
    await this.#store(replacement)
    await this.#publish([replacement])
    return replacement
  }

  /** Sends all scheduling states to all peers, which may have missed some. */
  async publishAll(): Promise<void> {
    const states = [...this.#states.values()]
    for (let i = 0; i < states.length; i += STATES_PER_MESSAGE)
      await this.#publish(states.slice(i, i + STATES_PER_MESSAGE))
  }

  /** Asks all peers for their scheduling states. Those that they sent before this peer trusted them were rejected. */
  async requestAll(): Promise<void> {
    await this.#send(REQUEST)
  }

  #publish(states: readonly SchedulingState[]): Promise<void> {
    return this.#send(states.map(encodeSchedulingState).join('\n'))
  }

  async #send(text: string): Promise<void> {
    await this.#components.topic
      ?.publish(new TextEncoder().encode(text))
      .catch((err: unknown) => this.#log.debug(`could not publish scheduling states: ${messageOf(err)}`))
  }

  #receive({ from, data }: PubsubMessage): void {
    for (const line of new TextDecoder().decode(data).split('\n', STATES_PER_MESSAGE)) {
      try {
        if (line === REQUEST) this.#schedulePublish()
        else this.#merge(this.#decode(line))
      } catch (err) {
        this.#warnings.warn(`ignored a scheduling state sent by ${from}: ${messageOf(err)}`)
      }
    }
  }

  /** @throws ClusterError `ERR_BAD_ENCODING`, also for a scheduling state from the future */
  #decode(text: string): SchedulingState {
    const state = parseSchedulingState(text)
    if (state.at <= this.#now() + MAX_CLOCK_LEAD) return state
    const time = new Date(state.at).toISOString()
    throw new ClusterError('ERR_BAD_ENCODING', `its timestamp ${time} is in the future. Check the peers for clock skew`)
  }

  #merge(state: SchedulingState): void {
    const known = this.#states.get(state.peer)
    if (replaces(state, known)) {
      if (this.#hasCapacity(state.peer)) this.#store(state).catch((err: unknown) => this.#log.error(messageOf(err)))
    } else if (known !== undefined && replaces(known, state)) {
      this.#schedulePublish()
    }
  }

  /** Applies a scheduling state at once, and writes it to disk in order. */
  async #store(state: SchedulingState): Promise<void> {
    this.#states.set(state.peer, state)
    this.#log.info(describeSchedulingState(state))
    this.#events.emit('state', state)
    await this.#ledger.put(state.peer, encodeSchedulingState(state))
  }

  async #load(): Promise<void> {
    for await (const [key, value] of this.#ledger.entries()) if (this.#hasCapacity(key)) await this.#loadOne(key, value)
  }

  async #loadOne(key: string, value: string): Promise<void> {
    try {
      const state = this.#decode(value)
      const isObsolete = kindAt(state, this.#now()) === 'none' && state.at + CLEARED_STATE_TTL < this.#now()
      if (isObsolete) await this.#ledger.delete(key)
      else if (replaces(state, this.#states.get(state.peer))) this.#states.set(state.peer, state)
    } catch (err) {
      this.#log.warn(`ignored the stored scheduling state of ${key}: ${messageOf(err)}`)
    }
  }

  #hasCapacity(peer: PeerId): boolean {
    return this.#states.has(peer) || this.#states.size < MAX_SCHEDULING_STATES
  }

  #schedulePublish(): void {
    if (this.#publishTimer !== undefined || this.#states.size === 0) return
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

function describeSchedulingState({ peer, kind, until }: SchedulingState): string {
  const end = until === 0 ? '' : ` until ${new Date(until).toISOString()}`
  switch (kind) {
    case 'maintenance':
      return `${peer} is under maintenance${end}: its pins are not reallocated while it is offline`
    case 'cordon':
      return `${peer} is cordoned: it keeps its pins, but receives no new allocations`
    case 'drain':
      return `${peer} is being drained${end}: its pins are moving to other peers`
    case 'left':
      return `${peer} has been removed`
    case 'lost':
      return `an imported pinset has allocations to ${peer}. If that peer does not come online, its pins will be reallocated`
    case 'none':
      return `${peer} is back in service`
  }
}
