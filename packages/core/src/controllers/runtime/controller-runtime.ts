import { quote } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { pauseAfterScan, WorkQueue } from '@ipfs-cluster/runtime'
import type { EventSource, Logger, Startable, WorkResult } from '@ipfs-cluster/runtime'
import type { Freshness } from '../../consensus/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import type { Coordination } from '../../members/coordination.ts'
import type { Facts } from '../../members/trust/facts.ts'
import { cidTextOfKey, isPinKey, pinKey } from '../../state/codec/index.ts'
import type { PinState, PinView } from '../../state/index.ts'
import type { Controller, PinSource, Queue, Resync } from './interface.ts'
import { PinsetScan } from './pinset-scan.ts'

export interface ControllerRuntimeComponents {
  log: Logger
  state: Pick<PinState, 'listLines'>
  events: EventSource<ClusterEvents>
  freshness: Pick<Freshness, 'whyStale'>
  facts: Pick<Facts, 'unsupported'>
  coordination: Pick<Coordination, 'rank'>
}

export interface ControllerRuntimeInit {
  /** Milliseconds between two periodic scans. */
  interval: number
  /** @default false */
  isFollower?: boolean
}

/**
 * Gives each {@link Controller} a queue, and fills it from events and from *resyncs*, which list all its keys. A resync
 * runs at the start, periodically, and after an overflow. It waits for its own queue, but never holds up the shared
 * scan of the pinset: it leaves the scan, and continues later from the same key.
 *
 * The workers are listed from `start` on, but are paused until {@link resume}.
 */
export class ControllerRuntime implements Startable {
  readonly #components: ControllerRuntimeComponents
  readonly #interval: number
  readonly #isFollower: boolean
  readonly #scan: PinsetScan
  readonly #controllers = new Map<string, { controller: Controller; queue: WorkQueue }>()
  /** The queue of resyncs. Its keys are the names of controllers. */
  readonly #resyncs: WorkQueue
  readonly #subscriptions: (() => void)[] = []
  #whyPaused: string | undefined = 'the peer is not ready'
  /** Time of the next shared scan, on the clock of `performance.now`. */
  #nextScanAt = 0

  constructor(components: ControllerRuntimeComponents, { interval, isFollower = false }: ControllerRuntimeInit) {
    this.#isFollower = isFollower
    this.#components = components
    this.#interval = interval
    this.#scan = new PinsetScan(components.state)
    this.#resyncs = new WorkQueue({
      name: 'resync',
      log: components.log,
      concurrency: Infinity,
      backoff: { initial: Math.min(1000, interval), max: Math.min(30_000, interval) },
      process: (name, { signal }) => this.#resync(name, signal),
      whyPaused: () => this.#whyPaused,
      label: String,
      requestResync: () => {}
    })
  }

  /** Registers a controller. Call it before the start. @throws Error if the name is taken */
  add(controller: Controller): Queue {
    const { log, freshness, facts, coordination } = this.#components
    const { name, concurrency, capacity, backoff, needs = [], takeoverAfter = Infinity } = controller
    if (this.#controllers.has(name)) throw new Error(`two controllers have the name ${quote(name)}`)
    const whyUnsupported = (): string | undefined =>
      controller.isLocal === true ? undefined : facts.unsupported?.reason
    const queue = new WorkQueue({
      name,
      concurrency,
      capacity,
      backoff,
      log,
      process: async (key, { signal, age }) =>
        controller.reconcile(key, {
          signal,
          age,
          coordinates: (cid, preferred) => coordination.rank(cid, preferred) <= age() / takeoverAfter
        }),
      whyPaused: () => this.#whyPaused ?? whyUnsupported() ?? freshness.whyStale(...needs),
      label: (key) => (isPinKey(key) ? cidTextOfKey(key) : key),
      requestResync: (delay) => this.#resyncs.add(name, delay)
    })
    if (!this.#isFollower || controller.isLocal === true) this.#controllers.set(name, { controller, queue })
    return queue
  }

  start(): void {
    this.#resyncs.start()
    for (const { queue } of this.#controllers.values()) queue.start()
  }

  /** Begins the work, once the consensus and the IPFS node are available. */
  resume(): void {
    this.#whyPaused = undefined
    for (const { controller, queue } of this.#controllers.values()) {
      const { pins } = controller
      if (pins !== undefined)
        this.#subscriptions.push(
          this.#components.events.on('pin:put', ({ pin }) => offer(queue, pins, pin, pins.debounce))
        )
      if (controller.watch !== undefined) this.#subscriptions.push(controller.watch(queue))
      queue.resync()
    }
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe()
    await Promise.all([this.#resyncs.stop(), ...this.#controllers.values().map(({ queue }) => queue.stop())])
  }

  async #resync(name: string, signal: AbortSignal): Promise<WorkResult> {
    const { controller, queue } = this.#controllers.get(name) ?? {}
    if (controller === undefined || queue === undefined) return
    queue.onResync()
    if (controller.pins !== undefined) await this.#scanInto(queue, controller.pins, signal)
    const scan: Resync['scan'] = (visit) =>
      this.#scan.visit('', (views) => Promise.resolve(visit(views)).then(() => true), signal)
    for await (const key of controller.keys?.({ signal, scan }) ?? []) {
      if (queue.isBusy) await queue.untilQuiet({ signal })
      if (!queue.has(key)) queue.add(key)
    }
    return { after: controller.resyncInterval ?? this.#untilNextScan() }
  }

  async #scanInto(queue: WorkQueue, pins: PinSource, signal: AbortSignal): Promise<void> {
    let cursor: string | undefined = ''
    while (cursor !== undefined) {
      await queue.untilQuiet({ signal })
      const after = cursor
      const filter = pins.filter()
      cursor = undefined
      const visit = async (views: readonly PinView[]): Promise<boolean> => {
        for (const view of views.filter(filter)) {
          offer(queue, pins, view.decode())
          if (!queue.isBusy) continue
          cursor = view.key
          return false
        }
        return true
      }
      await this.#scan.visit(after, visit, signal)
    }
  }

  /** Returns the milliseconds until the next scan. All controllers get the same time, so that they share the scan. */
  #untilNextScan(): number {
    const now = performance.now()
    if (this.#nextScanAt <= now) this.#nextScanAt = now + pauseAfterScan(this.#interval, this.#scan.duration)
    return this.#nextScanAt - now
  }
}

function offer(queue: Queue, source: PinSource, pin: Pin, delay = 0): void {
  const selected = source.select(pin)
  if (selected !== false) queue.add(pinKey(pin.cid), selected === true ? delay : selected)
}
