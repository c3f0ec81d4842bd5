import { setTimeout as sleep } from 'node:timers/promises'
import { cidToText, ClusterError, plainReason, Time } from '@ipfs-cluster/api'
import type { PeerId, Pin, TrackerStatus } from '@ipfs-cluster/api'
import { BurstLog, messageOf, WorkerStats } from '@ipfs-cluster/runtime'
import type { AbortOptions, EventBus, Logger, QueueStatus } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isNodeUnreachable, KuboError } from '../../ipfs/index.ts'
import type { IpfsConnector } from '../../ipfs/interface.ts'
import { isPinnedAs } from '../../ipfs/pin-status.ts'
import { cidOfKey, keyOfCid } from '../../state/cid-key.ts'
import type { CidKey } from '../../state/cid-key.ts'
import type { PinState } from '../../state/interface.ts'
import type { PinShare } from '../interface.ts'
import { operationFor } from '../placement.ts'
import { FULL_QUEUE } from './operation.ts'
import type {
  CallOutcome,
  Operation,
  OperationEffect,
  OperationEvent,
  OperationKind,
  OperationLimits,
  OperationRequest,
  StepContext
} from './operation.ts'
import { Operations } from './operations.ts'
import type { RetryStore, StoredOperation } from './retry-store.ts'

/** Maximum delay of a Node.js timer: about 24 days. */
const LONGEST_DELAY = 2 ** 31 - 1

/** A status change of an operation. */
export interface StatusChange {
  cid: CID
  status: TrackerStatus
  /** The error message; empty if there is none. */
  error: string
  /** Number of starts. */
  attemptCount: number
}

/** Events of the tracker. */
export interface PinTrackerEvents {
  'pin:status': StatusChange
  /** The IPFS node may have dropped the replica of this peer, after a removal or a move. */
  'pin:released': { cid: CID }
}

/** What the IPFS node has reported about a running call. */
export interface CallReport {
  /** Why no block arrives. */
  stall?: string | undefined
  /** Bytes of the blocks so far. */
  bytes?: number | undefined
}

/** Options of a pin call. */
export interface PinCallOptions extends AbortOptions {
  /** Called with the number of blocks fetched so far. */
  onProgress(blocks: number): void
}

/**
 * Decides whether this peer may unpin content that the pinset allocates to others.
 *
 * @param options - `retainedFor`: milliseconds since the first refusal; 0 at the first request. `releasingNode`: ID of
 * the IPFS node of this peer. `replicas`: the number that is sufficient, by default the minimum of the pin.
 * `toleratesLoss`: true if the replica of this peer has a proven loss, so that others with that loss count
 * @returns the reason to keep the content; undefined if it may be released
 */
export type ReleaseCheck = (
  pin: Pin,
  options: AbortOptions & { retainedFor: number; releasingNode?: string; replicas?: number; toleratesLoss?: boolean }
) => Promise<string | undefined>

/** Components that the runner uses. */
export interface OperationRunnerComponents {
  log: Logger
  peerId: PeerId
  state: Pick<PinState, 'get' | 'lookup'>
  ipfs: Pick<IpfsConnector, 'pin' | 'unpin' | 'pinStatus' | 'ready'>
  checkRelease: ReleaseCheck
  share?: PinShare | undefined
  events?: Pick<EventBus<PinTrackerEvents>, 'emit' | 'hasListeners'> | undefined
  /** If absent, operations do not survive a restart. */
  retryStore?: RetryStore | undefined
  /** See {@link PinTrackerComponents}. */
  rebuildLost?: ((pin: Pin, options: PinCallOptions) => Promise<void>) | undefined
  /** Called after each successful pin. */
  onPinned(key: CidKey): void
  /** Called for each failed pin that is dropped from memory. */
  onForgotten(operation: Operation): void
  /** Called after each step of the state machine. */
  onStep(): void
}

/** Executes the effects of {@link Operations}: calls the IPFS node, runs the timer, stores failures. */
export class OperationRunner {
  readonly operations: Operations
  readonly #components: OperationRunnerComponents
  readonly #pinLog: BurstLog
  readonly #calls = new Map<Operation, { abort: AbortController; done: Promise<void> } & CallReport>()
  readonly #stats = new WorkerStats('pin-tracker', () => this.#queueStatus())
  #stopped = new AbortController()
  #probe: Promise<void> | undefined
  #timer: NodeJS.Timeout | undefined
  /** Time of the timer on the clock of {@link StepContext.ms}; Infinity without a timer. */
  #wakesAt = Infinity
  /** True if the store contains unpins that did not fit in memory. */
  #hasStoredUnpins = false

  constructor(components: OperationRunnerComponents, limits: OperationLimits) {
    this.#components = components
    this.operations = new Operations(limits)
    this.#pinLog = new BurstLog({ log: components.log, rest: () => `, ${this.#remaining()}` })
  }

  /** Resolves when the operations of earlier runs are loaded. */
  async start(options: AbortOptions = {}): Promise<void> {
    this.#stopped = new AbortController()
    this.#stats.start()
    this.step({ type: 'opened' })
    // An outage persists if the node was unavailable when the runner was stopped.
    if (this.operations.outage !== undefined && this.#probe === undefined) this.#startProbe(0)
    await this.#resumeStored(options)
    this.#recheckFailures(this.#stopped).catch((err: unknown) => this.#components.log.debug(messageOf(err)))
  }

  async stop(): Promise<void> {
    this.step({ type: 'closed' })
    this.#clearTimer()
    this.#stopped.abort()
    const calls = [...this.#calls.values()]
    for (const call of calls) call.abort.abort()
    await Promise.all([...calls.map((call) => call.done), this.#probe])
    this.#stats.stop()
    this.#pinLog.flush()
    await this.#components.retryStore?.close()
  }

  /** Requeues unpins that did not fit in memory. */
  async requeue(options: AbortOptions = {}): Promise<void> {
    if (this.#hasStoredUnpins) await this.#resumeStored(options)
  }

  /**
   * Requests an operation for a CID.
   *
   * @returns false if the queue is full
   */
  request(
    kind: OperationKind,
    cid: CID,
    pinnedAt: number,
    hints: Pick<OperationRequest, 'mayBeHeld' | 'isUploaded'> = {}
  ): boolean {
    const effects = this.step({ type: 'requested', kind, key: keyOfCid(cid), pinnedAt, ...hints })
    const refused = effects.some((effect) => effect.type === 'refused')
    if (refused) this.#pinLog.warn('refused', `${kind} of ${cidToText(cid)}: ${FULL_QUEUE}`)
    return !refused
  }

  step(event: OperationEvent): OperationEffect[] {
    const effects = this.operations.step(event, currentContext())
    for (const effect of effects) {
      if (effect.type === 'start') this.#start(effect.operation)
      else if (effect.type === 'abort') this.#calls.get(effect.operation)?.abort.abort()
      else if (effect.type === 'probe') this.#onOutage(effect)
      else if (effect.type === 'changed') this.#onChange(effect)
      else if (effect.type === 'forgotten') this.#onForgotten(effect.operation)
    }
    this.#scheduleTimer()
    this.#components.onStep()
    return effects
  }

  /**
   * Sets the timer for the next wake-up. An existing timer that fires too early is kept: that is harmless, and cheaper
   * than a new timer at each step.
   */
  #scheduleTimer(): void {
    const at = this.operations.nextWake
    if (at === undefined || at < this.#wakesAt) this.#clearTimer()
    if (at === undefined || this.#timer !== undefined) return
    const delay = Math.min(Math.max(1, Math.ceil(at - performance.now())), LONGEST_DELAY)
    this.#wakesAt = at
    this.#timer = setTimeout(() => {
      this.#clearTimer()
      this.step({ type: 'woken' })
    }, delay).unref()
  }

  #clearTimer(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#wakesAt = Infinity
  }

  #onChange({ operation, status, attempts }: Extract<OperationEffect, { type: 'changed' }>): void {
    const { events, retryStore } = this.#components
    const { key, kind, phase, retryAt } = operation
    const isDone = this.operations.get(key) === undefined
    if (!isDone && operation.retainedAt !== undefined) retryStore?.recordUnpin(key)
    else if (phase === 'error' && attempts > 0 && kind !== 'remote')
      retryStore?.recordFailure(operation, retryAt - performance.now())
    // The record of an unpin is written with the change of the pinset, and kept until the unpin is done.
    else if (isDone || (kind === 'pin' && attempts === 0)) retryStore?.delete(key)
    this.#logEnd(operation, status)
    if (events?.hasListeners('pin:status') !== true) return
    const { error } = this.operations.view(operation)
    events.emit('pin:status', { cid: cidOfKey(key), status, error, attemptCount: attempts })
  }

  /** Logs each finished or failed operation, or a summary if there are many. */
  #logEnd({ key, kind, phase, attempts, error, retainedAt }: Operation, status: TrackerStatus): void {
    const text = (): string => cidToText(cidOfKey(key))
    if (status === 'pinned' || status === 'unpinned') this.#pinLog.info(status, `${status} ${text()}`)
    else if (retainedAt !== undefined) {
      if (phase === 'error' && attempts === 1) this.#pinLog.info('retained', `retaining ${text()}: ${error}`)
    } else if (phase === 'error' && attempts > 0) {
      this.#pinLog.warn('failed', `could not ${kind === 'pin' ? 'pin' : 'unpin'} ${text()}: ${plainReason(error)}`)
    }
  }

  #queueStatus(): Required<QueueStatus> {
    const {
      counts: { pin, unpin },
      outage
    } = this.operations
    const reason = outage === undefined ? '' : 'the IPFS node is unavailable'
    return { queued: pin.queued + pin.running + unpin.queued + unpin.running, failing: pin.error + unpin.error, reason }
  }

  #remaining(): string {
    const left = this.#queueStatus().queued
    return left === 0 ? 'none remaining' : `${left.toLocaleString('en')} remaining`
  }

  #onForgotten(operation: Operation): void {
    if (operation.kind === 'pin') this.#components.onForgotten(operation)
    else this.#hasStoredUnpins = true
  }

  #onOutage({ delay, error }: Extract<OperationEffect, { type: 'probe' }>): void {
    this.#components.log.warn(`pins and unpins are paused until the IPFS node is available: ${plainReason(error)}`)
    this.#startProbe(delay)
  }

  #startProbe(delay: number): void {
    const { signal } = this.#stopped
    const probe = this.#probeNode(delay, signal).then(
      () => {
        this.#components.log.info('the IPFS node is available again')
        this.#probe = undefined
        this.step({ type: 'answering' })
      },
      () => {
        this.#probe = undefined
        // The probe failed without being aborted, so it is retried after a pause.
        if (!signal.aborted) this.#startProbe(Math.max(1000, delay))
      }
    )
    this.#probe = probe
  }

  async #probeNode(delay: number, signal: AbortSignal): Promise<void> {
    if (delay > 0) await sleep(delay, undefined, { signal, ref: false })
    await this.#components.ipfs.ready({ signal })
  }

  /** The report is empty unless the operation is running. */
  reportOf(operation: Operation): CallReport {
    const { stall, bytes } = this.#calls.get(operation) ?? {}
    return { stall, bytes }
  }

  #start(operation: Operation): void {
    const abort = new AbortController()
    const call = this.#stats.record(() => this.#call(operation, abort.signal), abort.signal)
    const done = call.then(
      (outcome) => this.#settled(operation, outcome),
      async (err: unknown) => {
        const isOutage =
          isNodeUnreachable(err) && (!(err instanceof KuboError) || (await this.#isDown(operation, abort.signal)))
        this.#settled(operation, { error: messageOf(err), isOutage })
      }
    )
    this.#calls.set(operation, { abort, done })
  }

  /**
   * Confirms with a separate call that the IPFS node is down. An outage pauses all pins, and the text of an error can
   * come from content.
   */
  #isDown({ key }: Operation, signal: AbortSignal): Promise<boolean> {
    return this.#components.ipfs
      .pinStatus({ cid: cidOfKey(key), maxDepth: -1 }, { signal })
      .then(() => false, isNodeUnreachable)
  }

  #settled(operation: Operation, outcome: CallOutcome): void {
    this.#calls.delete(operation)
    const { kind, key } = operation
    const { error, needsFetch = false } = outcome
    if (error !== undefined) this.#components.log.debug(`${kind} of ${cidToText(cidOfKey(key))}: ${error}`)
    else if (kind === 'pin' && !needsFetch) this.#components.onPinned(key)
    this.step({ type: 'settled', operation, ...outcome })
  }

  /**
   * Executes an operation. The pin is read at the start of the call, because its options may have changed, and so that
   * queued operations need not store it.
   */
  async #call(operation: Operation, signal: AbortSignal): Promise<CallOutcome> {
    const { kind, key, isUploaded } = operation
    const cid = cidOfKey(key)
    if (kind === 'remote') {
      const reason = await this.#release(operation, cid, signal)
      return reason === undefined ? {} : { error: reason, isRetained: true }
    }
    if (isUploaded && !(await this.#holdsUpload(cid, signal))) return { needsFetch: true }
    await (kind === 'pin' ? this.#pin(operation, cid, signal) : this.#unpin(cid, signal))
    return {}
  }

  /** An upload pins its root in the IPFS node once all blocks are stored. It can have broken off before that. */
  async #holdsUpload(cid: CID, signal: AbortSignal): Promise<boolean> {
    return isPinnedAs(await this.#components.ipfs.pinStatus({ cid, maxDepth: -1 }, { signal }), -1)
  }

  /** @returns the reason to retain the content; undefined if it is released */
  async #release(operation: Operation, cid: CID, signal: AbortSignal): Promise<string | undefined> {
    const { state, ipfs, checkRelease, share } = this.#components
    if (share !== undefined && (await share.release(cid, { signal: this.#stopped.signal }))) return undefined
    const pin = await state.lookup(cid, { signal })
    if (pin === undefined) return undefined
    if (pin === 'damaged') return 'its pin cannot be decoded'
    const isHeld = async (maxDepth: number): Promise<boolean> =>
      isPinnedAs(await ipfs.pinStatus({ cid, maxDepth }, { signal, incomplete: operation.mayBeHeld }), maxDepth)
    // The content of a sharded pin was pinned recursively. An earlier pin may have had a different depth, so both
    // depths are checked if the content may be held.
    const depth = pin.type === 'meta-pin' || pin.maxDepth !== 0 ? -1 : 0
    const otherDepth = depth === 0 ? -1 : 0
    const hasContent = (await isHeld(depth)) || (operation.mayBeHeld && (await isHeld(otherDepth)))
    if (!hasContent) return undefined
    const now = performance.now()
    const reason = await checkRelease(pin, { signal, retainedFor: now - (operation.retainedAt ?? now) })
    if (reason === undefined) await this.#unpin(cid, signal)
    return reason
  }

  /**
   * Unpins a CID. An unpin that was sent is not aborted when a newer operation replaces it, because the IPFS node could
   * still carry it out after that operation has found the CID pinned.
   */
  async #unpin(cid: CID, signal: AbortSignal): Promise<void> {
    await this.#components.retryStore?.sync()
    signal.throwIfAborted()
    try {
      await this.#components.ipfs.unpin(cid, { signal: this.#stopped.signal })
    } finally {
      // A call that fails can have taken effect, so the event is emitted after a failure too.
      this.#components.events?.emit('pin:released', { cid })
    }
  }

  async #pin(operation: Operation, cid: CID, signal: AbortSignal): Promise<void> {
    const { state, ipfs, rebuildLost, retryStore } = this.#components
    await retryStore?.sync()
    const pin = await state.get(cid, { signal })
    signal.throwIfAborted()
    const onStall = (stall: string | undefined): void => {
      const call = this.#calls.get(operation)
      if (call !== undefined) call.stall = stall
    }
    const onProgress = (blocks: number): void => {
      onStall(undefined)
      this.step({ type: 'progress', operation, blocks })
    }
    const onBytes = (bytes: number): void => {
      const call = this.#calls.get(operation)
      if (call !== undefined) call.bytes = bytes
    }
    const onFlush = (): void => {
      onStall('waiting for a flush of its blocks to disk')
      this.step({ type: 'flushing', operation })
    }
    if (pin === undefined) return
    const lost = await rebuildLost?.(pin, { signal, onProgress }).then(() => undefined, shardsLost)
    try {
      await ipfs.pin(pin, { signal, onProgress, onBytes, onStall, onFlush })
    } catch (err) {
      if (lost === undefined || signal.aborted || isNodeUnreachable(err)) throw err
      throw lost
    }
  }

  async #resumeStored(options: AbortOptions): Promise<void> {
    const { retryStore, state } = this.#components
    if (retryStore === undefined) return
    this.#hasStoredUnpins = false
    for await (const stored of retryStore.load(options)) {
      const pins = await Promise.all(stored.map(({ key }) => state.lookup(cidOfKey(key), options)))
      for (const [i, each] of stored.entries()) {
        const pin = pins[i]
        // A pin that cannot be decoded is reported elsewhere; its record is kept.
        if (pin === 'damaged') continue
        options.signal?.throwIfAborted()
        this.#resume(each, pin)
      }
    }
  }

  /**
   * Requests the failed pins again that the IPFS node already holds. A crash can restore the failure of a pin that has
   * succeeded since, and its next retry may be an hour away.
   */
  async #recheckFailures({ signal }: AbortController): Promise<void> {
    const { state, ipfs } = this.#components
    const failed = [...this.operations.values()].filter(({ kind, attempts }) => kind === 'pin' && attempts > 0)
    if (failed.length > 0) await ipfs.ready({ signal })
    for (const { key } of failed) {
      const pin = await state.get(cidOfKey(key), { signal })
      if (pin === undefined || !isPinnedAs(await ipfs.pinStatus(pin, { signal }), pin.maxDepth)) continue
      if (this.operations.get(key)?.kind === 'pin')
        this.request('pin', pin.cid, pin.timestamp.seconds, { mayBeHeld: true })
    }
  }

  /** Resumes a stored operation if the current pinset still requires it. */
  #resume({ key, kind, failed }: StoredOperation, pin: Pin | undefined): void {
    if (this.operations.get(key) !== undefined) return
    const wanted = operationFor(pin, this.#components.peerId, this.#components.share) ?? 'remote'
    const isObsolete = (wanted === 'pin') !== (kind === 'pin')
    if (isObsolete) {
      this.#components.retryStore?.delete(key)
    } else if (failed === undefined || wanted === 'remote') {
      this.step({ type: 'requested', kind: wanted, key, pinnedAt: 0, mayBeHeld: wanted === 'remote' })
    } else {
      const failure = { ...failed.failure, pinnedAt: pin?.timestamp.seconds ?? 0 }
      this.step({ type: 'remembered', failure, retryIn: failed.retryIn })
    }
  }
}

/**
 * Returns an `ERR_SHARDS_LOST` error, and rethrows any other. Content that no peer stores may still come from other
 * IPFS nodes, such as the nodes of the cluster from which the pinset was exported.
 */
function shardsLost(err: unknown): ClusterError {
  if (err instanceof ClusterError && err.code === 'ERR_SHARDS_LOST') return err
  throw err
}

function currentContext(): StepContext {
  return { time: Time.now(), ms: performance.now(), random: Math.random() }
}
