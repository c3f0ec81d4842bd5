import { cidToText } from '@ipfs-cluster/api'
import type { PeerId, TrackerStatus } from '@ipfs-cluster/api'
import { messageOf, traced } from '@ipfs-cluster/runtime'
import type { EventSource, Logger, Span, Startable, Tracer } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../consensus/interface.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { PubsubMessage, Topic } from '../network/index.ts'
import type { PinTrackerEvents, StatusChange } from '../tracker/index.ts'

/** Changes whose work is traced at the same time. The oldest ones are dropped first. */
const MAX_TRACED = 10_000

/** Changes in one message to other peers; further ones are traced on this peer only. */
const MAX_ANNOUNCED = 1000

/** Longest CID and `traceparent` that are taken from another peer, in characters. */
const MAX_LENGTH = 256

/** Milliseconds without work for a change after which further work on its pin no longer belongs to it. */
const MAX_PAUSE = 10 * 60_000

/** Names of the spans of an operation, by its status. */
const PHASES: { readonly [S in TrackerStatus]?: string } = {
  pin_queued: 'pintracker.queue',
  pinning: 'pintracker.pin',
  unpin_queued: 'pintracker.queue',
  unpinning: 'pintracker.unpin'
}

const FAILED: ReadonlySet<TrackerStatus> = new Set(['pin_error', 'unpin_error'])

type PinsetChanges = Pick<Consensus, 'state' | 'logPin' | 'swapPin' | 'logUnpin'>
type PinCalls = Pick<IpfsConnector, 'pin' | 'unpin' | 'pinStatus' | 'findPins' | 'pins' | 'ready' | 'getBlock'>

/** A change of a pin that belongs to a trace. */
interface TracedChange {
  /** Span of the change, on the peer that was asked for it. */
  readonly parent: string
  readonly at: number
  /** Current phase of the operation on this peer. */
  span?: Span | undefined
}

/** Pubsub topic that carries the traces of changes. Go peers do not subscribe to it. */
export function tracesTopic(clusterName: string): string {
  return `ipfs-cluster-ts/traces/1/${clusterName}`
}

export interface PinTracesComponents {
  log: Logger
  tracer: Tracer
  events: EventSource<PinTrackerEvents>
  isTrusted(peer: PeerId): boolean
  /** Absent: the peer has no connections. */
  topic?: Topic
}

/**
 * Adds the work that a change of a pin causes to the trace of the request: the queue and the calls to the IPFS nodes,
 * on all peers. Deltas and Raft entries cannot carry a trace, so the contacted peer announces it separately, before the
 * change reaches the others.
 */
export class PinTraces implements Startable {
  readonly #components: PinTracesComponents
  /** By CID. */
  readonly #changes = new Map<string, TracedChange>()
  #unannounced: [cid: string, traceparent: string][] = []
  #unsubscribe: (() => void)[] = []

  constructor(components: PinTracesComponents) {
    this.#components = components
  }

  afterStart(): void {
    const { events, topic } = this.#components
    this.#unsubscribe = [events.on('pin:status', (change) => this.#onStatus(change))]
    if (topic === undefined) return
    this.#unsubscribe.push(
      topic.subscribe(
        (message) => this.#receive(message),
        (peer) => this.#components.isTrusted(peer)
      )
    )
  }

  stop(): void {
    for (const end of this.#unsubscribe.splice(0)) end()
    for (const { span } of this.#changes.values()) span?.end()
    this.#changes.clear()
  }

  /** Traces the changes that are made through the returned object. */
  ofChanges(consensus: PinsetChanges): PinsetChanges {
    return {
      state: consensus.state,
      logPin: (pin, options) => this.#change('consensus.logPin', pin.cid, () => consensus.logPin(pin, options)),
      swapPin: (before, pin, options) =>
        this.#change('consensus.swapPin', pin.cid, () => consensus.swapPin(before, pin, options)),
      logUnpin: (pin, options) => this.#change('consensus.logUnpin', pin.cid, () => consensus.logUnpin(pin, options))
    }
  }

  /** Adds the calls that are made through the returned object to the trace of the change that has led to them. */
  ofCalls(ipfs: PinCalls): PinCalls {
    return {
      ...ipfs,
      pin: (pin, options) => this.#continue(pin.cid, () => ipfs.pin(pin, options)),
      unpin: (cid, options) => this.#continue(cid, () => ipfs.unpin(cid, options))
    }
  }

  #change<T>(name: string, cid: CID, commit: () => Promise<T>): Promise<T> {
    const { tracer } = this.#components
    return traced(tracer, name, { attributes: { 'ipfs.cid': cidToText(cid) } }, () => {
      if (tracer.active?.isRecorded === true) this.#announce(cidToText(cid), tracer.active.traceparent)
      return commit()
    })
  }

  #continue<T>(cid: CID, call: () => T): T {
    // The active span belongs to the caller that advanced the queue.
    const span = this.#changes.get(cidToText(cid))?.span
    return span === undefined ? this.#components.tracer.detach(call) : span.run(call)
  }

  #onStatus({ cid, status, error }: StatusChange): void {
    const key = cidToText(cid)
    const change = this.#changes.get(key)
    if (change === undefined) return
    const name = PHASES[status]
    const isOutdated = change.span === undefined && Date.now() - change.at > MAX_PAUSE
    change.span?.end(FAILED.has(status) ? error : undefined)
    change.span = undefined
    if (isOutdated || (name === undefined && !FAILED.has(status))) this.#changes.delete(key)
    else if (name !== undefined) {
      const attributes = { 'ipfs.cid': key }
      change.span = this.#components.tracer.start(name, { parent: change.parent, attributes })
    }
  }

  #announce(cid: string, traceparent: string): void {
    this.#add(cid, traceparent)
    if (this.#unannounced.length === 0) setImmediate(() => void this.#publish())
    if (this.#unannounced.length < MAX_ANNOUNCED) this.#unannounced.push([cid, traceparent])
  }

  async #publish(): Promise<void> {
    const { topic, log } = this.#components
    const changes = this.#unannounced
    this.#unannounced = []
    if (topic === undefined || topic.subscribers().length === 0) return
    try {
      await topic.publish(new TextEncoder().encode(JSON.stringify(changes)))
    } catch (err) {
      log.debug(`could not announce traces: ${messageOf(err)}`)
    }
  }

  #receive({ from, data }: PubsubMessage): void {
    try {
      const changes = JSON.parse(new TextDecoder().decode(data)) as unknown[][]
      for (const texts of changes.slice(0, MAX_ANNOUNCED)) {
        const [cid = '', traceparent = ''] = texts.map(String)
        if (cid.length + traceparent.length <= MAX_LENGTH) this.#add(cid, traceparent)
      }
    } catch (err) {
      this.#components.log.debug(`ignored traces sent by ${from}: ${messageOf(err)}`)
    }
  }

  #add(cid: string, parent: string): void {
    this.#changes.get(cid)?.span?.end()
    this.#changes.delete(cid)
    this.#changes.set(cid, { parent, at: Date.now() })
    if (this.#changes.size <= MAX_TRACED) return
    const [oldest = ''] = this.#changes.keys()
    this.#changes.get(oldest)?.span?.end()
    this.#changes.delete(oldest)
  }
}
