import { setTimeout as sleep } from 'node:timers/promises'
import type { Pin, PinInfo, TrackerStatus } from '@ipfs-cluster/api'
import { messageOf, paced } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { pinKey, pinKeyToCid } from '../../state/codec/index.ts'
import { listViews } from '../../state/index.ts'
import type { PinState, PinView } from '../../state/interface.ts'
import { REQUEUE_INTERVAL } from '../defaults.ts'
import type { IpfsPinset, IpfsPinsetSnapshot } from '../ipfs-pinset.ts'
import { FULL_QUEUE } from './operation.ts'
import type { Operations } from './operations.ts'

/** Components that the requeue uses. */
export interface RequeueComponents {
  log: Logger
  state: Pick<PinState, 'get' | 'listLines'>
  operations: Pick<Operations, 'hasPlace' | 'isHalfFree'>
  ipfsPinset: Pick<IpfsPinset, 'openSnapshot'>
  /** Estimates the number of pins on the IPFS node. */
  expectedPins(options: AbortOptions): Promise<number>
  /** Returns the status of a pin: a plain `TrackerStatus` if the pin has no operation. */
  statusOf(pin: PinView, held: IpfsPinsetSnapshot): TrackerStatus | PinInfo
  /** Requests a pin if it is still missing. */
  request(pin: Pin): void
}

/**
 * Queues missing pins whenever the queue is half empty. A pin is missing if it was deferred or dropped from memory, or
 * if the IPFS node has lost it. One scan of the pinset and one snapshot of the IPFS node's pinset serve all missing
 * pins, however small the queue is: the scan pauses while the queue is full.
 */
export class Requeue implements Startable {
  readonly #components: RequeueComponents
  readonly #pause: number
  #isWanted = false
  #isPending = false
  #stopped: AbortController | undefined
  #running: Promise<void> | undefined
  #wake: (() => void) | undefined

  /** @param pause - milliseconds between two scans */
  constructor(components: RequeueComponents, pause: number = REQUEUE_INTERVAL) {
    this.#components = components
    this.#pause = pause
  }

  /** True if dropped pins have not been requeued yet. */
  get isPending(): boolean {
    return this.#isPending
  }

  start(): void {
    this.#stopped = new AbortController()
    if (this.#isWanted) this.schedule()
  }

  async stop(): Promise<void> {
    this.#stopped?.abort()
    this.#stopped = undefined
    this.onQueueChange()
    await this.#running
  }

  /** Called when pins were dropped or lost. */
  schedule(): void {
    this.#isWanted = true
    this.#isPending = true
    if (this.#stopped !== undefined) this.#running ??= this.#run(this.#stopped.signal)
  }

  /** Called when the queue may have shrunk. */
  onQueueChange(): void {
    if (this.#stopped === undefined || this.#components.operations.isHalfFree) this.#wake?.()
  }

  async #run(signal: AbortSignal): Promise<void> {
    try {
      while (this.#isWanted) {
        await this.#untilHalfFree(signal)
        this.#isWanted = false
        await this.#scan(signal)
        this.#isPending = this.#isWanted
        await sleep(this.#pause, undefined, { signal, ref: false })
      }
    } catch {
      // The requeue was stopped. The first recover after the next start finds the remaining pins.
    } finally {
      this.#running = undefined
    }
  }

  async #scan(signal: AbortSignal): Promise<void> {
    const { log } = this.#components
    log.info('queuing the pins that are missing from the IPFS node')
    try {
      const size = await this.#components.expectedPins({ signal })
      using held = this.#components.ipfsPinset.openSnapshot({ isAutomatic: true, size })
      await held.load({ signal })
      let after: string | undefined
      do {
        await this.#untilHalfFree(signal)
        after = await this.#requeue(held, after, { signal })
      } while (after !== undefined)
    } catch (err) {
      signal.throwIfAborted()
      log.warn(`could not queue the pins that are missing from the IPFS node, retrying later: ${messageOf(err)}`)
      this.#isWanted = true
    }
  }

  /**
   * Requests missing pins until the queue is full.
   *
   * @returns the key at which the queue was full; undefined at the end of the pinset
   */
  async #requeue(
    held: IpfsPinsetSnapshot,
    after: string | undefined,
    options: AbortOptions
  ): Promise<string | undefined> {
    for await (const pin of paced(this.#missingPins(held, after, options), options)) {
      this.#components.request(pin)
      if (!this.#components.operations.hasPlace) return pinKey(pin.cid)
    }
    return undefined
  }

  /** Yields the current version of each missing pin after a key, sorted. */
  async *#missingPins(held: IpfsPinsetSnapshot, after: string | undefined, options: AbortOptions): AsyncGenerator<Pin> {
    const { state } = this.#components
    for await (const batch of listViews(state, { ...options, ...(after !== undefined && { after }) })) {
      for (const view of batch) {
        if (!isMissing(this.#components.statusOf(view, held))) continue
        const pin = await state.get(pinKeyToCid(view.key), options)
        if (pin !== undefined) yield pin
      }
    }
  }

  async #untilHalfFree(signal: AbortSignal): Promise<void> {
    while (!this.#components.operations.isHalfFree) {
      signal.throwIfAborted()
      await new Promise<void>((resolve) => (this.#wake = resolve))
      this.#wake = undefined
    }
    signal.throwIfAborted()
  }
}

/** True for a pin that should be pinned here, but is neither pinned nor queued. */
function isMissing(status: TrackerStatus | PinInfo): boolean {
  return typeof status === 'string' ? status === 'unexpectedly_unpinned' : status.error === FULL_QUEUE
}
