/**
 * Collects the evidence for the state of the IPFS node (`node-state.ts`). There are three sources: the reads for the
 * holdings of this peer, a periodic probe, and the calls that pass through its connector. A stalled pin alone is no
 * evidence, because its content may be unavailable. It only makes the node *suspect*, as a failed change or read does.
 * The next probe of a suspect node is thorough: it changes a pin, and writes and reads a block.
 */
import { ClusterError, plainReason } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { isTimeout, LinkedAbortController, messageOf, RepeatingTask, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { PROBE_TIMES, STORAGE_PROBE_GAP } from '../defaults.ts'
import type { IpfsConnector, IpfsPin, IpfsPinOptions } from '../interface.ts'
import { isNodeUnreachable, isOutOfSpace, isUnknownCommand, KuboError } from '../kubo-error.ts'
import { probeCidOf } from '../probe.ts'
import { readFailureOf } from '../read-failure.ts'
import { Collections } from './collections.ts'
import { deriveNodeState } from './node-state.ts'
import type { NodeFailure, NodePinning, NodeState } from './node-state.ts'
import { overrideConnector } from './override.ts'
import { probeStorage } from './storage-probe.ts'

export interface NodeWatchComponents {
  log: Logger
  ipfs: IpfsConnector
  isFull(): boolean
  /** Called when the node stops taking new pins, or takes them again. */
  onChange(pinning: NodePinning): void
}

export interface NodeWatchInit {
  /** Set if the peer runs the embedded node, which pins during a garbage collection. @default false */
  isEmbedded?: boolean | undefined
  /** Determines the CID of the probe, so that a restart removes a pin that a crash has left. @default random bytes */
  secret?: Uint8Array | undefined
  /** @default {@link PROBE_TIMES} */
  times?: Readonly<Record<keyof typeof PROBE_TIMES, number>>
}

/** A running call that changes the node. Times are on the clock of `performance.now`. */
interface Change {
  readonly kind: 'pin' | 'unpin' | 'upload'
  /** The time of the last block, or of the start until a block arrives. */
  progressAt: number
  /** True if Kubo delays a garbage collection for this call. Kubo does not while it searches for the root of a pin. */
  blocksCollection: boolean
  /** Resolves when the call has ended, whatever its result. */
  readonly ended: Promise<void>
  /** Aborts a pin or an upload. An unpin is never aborted. */
  readonly abort: AbortController
}

/** The last of a series of failures. */
interface Failure {
  readonly error: unknown
  /** The time of the first failure in the series. */
  readonly since: number
}

export class NodeWatch implements Startable {
  /** The observed connector. Its listings fail at once while the node is known to hang on them. */
  readonly ipfs: IpfsConnector
  readonly collections: Collections
  readonly #components: NodeWatchComponents
  readonly #times: NonNullable<NodeWatchInit['times']>
  readonly #probeCid: CID
  readonly #task: RepeatingTask
  readonly #changes = new Set<Change>()
  /** The running listings of all pins, each with the time of its last batch. */
  readonly #listings = new Set<{ progressAt: number }>()
  #readFailure: Failure | undefined
  #probeFailure: Failure | undefined
  /** True if the last probe has timed out on the status of a pin. */
  #hangsOnListing = false
  /** True if a change or a read has failed since the last probe. */
  #hasFailedCall = false
  /** The time from which a thorough probe includes a test write. */
  #storageDueAt = 0
  /** A stored block whose read has timed out. Each probe reads it again, until the node responds. */
  #stalledBlock: CID | undefined
  /** Set while the node hangs on that block, and on other blocks or on the probe. */
  #stallFailure: Failure | undefined
  /** The time at which the node last returned a stored block. */
  #blockReadAt = -Infinity
  /** The time at which the node last completed a new pin. */
  #pinnedAt = -Infinity
  /** Time of the last batch of a listing that has run for longer than the interval of the probe. */
  #listedAt = -Infinity
  #reported: NodePinning = 'ok'

  constructor(
    components: NodeWatchComponents,
    { isEmbedded = false, secret, times = PROBE_TIMES }: NodeWatchInit = {}
  ) {
    const { log, ipfs } = components
    this.#components = components
    this.#times = times
    this.#probeCid = probeCidOf(secret)
    const interval = (): number => (this.#probeFailure === undefined ? times.interval : times.retry)
    this.#task = new RepeatingTask({
      name: 'ipfs-probe',
      delay: times.interval,
      get interval() {
        return interval()
      },
      run: async (signal) => {
        await Promise.all([this.#probe(signal), this.#probeStalledBlock(signal)])
        this.#report()
      },
      onError: (err) => log.debug(`could not probe the IPFS node: ${messageOf(err)}`)
    })
    const blockers = (): Promise<void>[] =>
      isEmbedded ? [] : [...this.#changes].flatMap(({ blocksCollection, ended }) => (blocksCollection ? ended : []))
    this.collections = new Collections({ log, ipfs, blockers, onEnd: () => this.#onCollected() })
    const replaceBlocks = ipfs.replaceBlocks?.bind(ipfs)
    this.ipfs = overrideConnector(ipfs, {
      pin: (pin, options) => this.#pin(pin, options),
      unpin: (cid, options) => this.#track('unpin', {}, () => ipfs.unpin(cid, options)),
      putBlocks: (blocks, options = {}) =>
        this.#track('upload', options, ({ abort }) => ipfs.putBlocks(blocks, { ...options, signal: abort.signal })),
      ...(replaceBlocks && {
        replaceBlocks: (blocks, options = {}) =>
          this.#track('upload', options, ({ abort }) => replaceBlocks(blocks, { signal: abort.signal }))
      }),
      getBlock: (cid, options) =>
        options?.isLocal === true ? this.#getStored(cid, options) : ipfs.getBlock(cid, options),
      pinStatus: (pin, options) => this.#unlessHanging(() => ipfs.pinStatus(pin, options)),
      findPins: (type, cids, options) => this.#unlessHanging(() => ipfs.findPins(type, cids, options)),
      pins: (types, options) => this.#list(types, options),
      repoGc: (options) => this.collections.run(options)
    })
  }

  start(): void {
    this.#task.start()
    this.collections.start()
  }

  async stop(): Promise<void> {
    this.collections.stop()
    await this.#task.stop()
  }

  get state(): NodeState {
    const bucket = this.#components.ipfs.bucketStat?.()
    return deriveNodeState({
      readFailure: this.#describe(this.#readFailure ?? this.#stallFailure),
      probeFailure: this.#describe(this.#probeFailure),
      isListing: this.#isListing,
      isCollecting: this.collections.isRunning || this.collections.mayBeQueued,
      lacksStorage: this.#components.isFull() || bucket?.bucketFault !== undefined,
      isUnreadable: bucket?.isUnreadable === true
    })
  }

  /** Makes the next probe thorough, for example because a block is damaged. */
  suspect(): void {
    this.#hasFailedCall = true
    this.#storageDueAt = 0
  }

  /**
   * Runs a function that reads the size and some pins of the node, and records whether that has worked.
   *
   * @returns undefined if the function has failed
   */
  async read<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await read()
      this.#readFailure = undefined
      return result
    } catch (error) {
      // A failure counts only from the end of a listing that may have caused it.
      const isExcused = this.#isListing && !isNodeUnreachable(error)
      const earlier = isExcused ? undefined : this.#readFailure
      this.#readFailure = { error, since: earlier?.since ?? performance.now() }
      return undefined
    } finally {
      this.#report()
    }
  }

  #describe(failure: Failure | undefined): NodeFailure | undefined {
    if (failure === undefined) return undefined
    const { error, since } = failure
    return {
      reason: isTimeout(error) ? 'it does not respond in time' : plainReason(messageOf(error)),
      isUnreachable: isNodeUnreachable(error),
      // A timer can fire a moment early, so 99% of the timeout is enough.
      isLasting: performance.now() - since >= 0.99 * this.#times.timeout
    }
  }

  get #isListing(): boolean {
    const since = performance.now() - this.#times.interval
    return this.#listings.values().some(({ progressAt }) => progressAt >= since)
  }

  async #probe(stopped: AbortSignal): Promise<void> {
    if (this.#isListing) return
    const { ipfs } = this.#components
    const { timeout } = this.#times
    const startedAt = performance.now()
    const isSuspect = this.#takeSuspicion()
    let hasListed = false
    try {
      await withDeadline(timeout, stopped, async (signal) => {
        await ipfs.pinStatus({ cid: this.#probeCid, maxDepth: 0 }, { signal })
        hasListed = true
        this.#hangsOnListing = false
        if (this.#components.isFull()) return
        await ipfs.checkPinning?.({ cid: this.#probeCid, signal, isSuspect, routineTimeout: timeout / 3 })
        if (!isSuspect || startedAt < this.#storageDueAt) return
        await probeStorage(ipfs, { signal }).catch(ignoreUnsupported)
        this.#storageDueAt = performance.now() + STORAGE_PROBE_GAP
      })
      this.#onProbePassed()
    } catch (error) {
      stopped.throwIfAborted()
      const isExcused = isOutOfSpace(messageOf(error)) || (isTimeout(error) && this.#hasWorkedSince(startedAt))
      this.#probeFailure = isExcused ? undefined : { error, since: this.#probeFailure?.since ?? startedAt }
      this.#hangsOnListing = !isExcused && !hasListed && isTimeout(error)
    }
    this.#report()
  }

  /**
   * Detects a disk that hangs. Its node still lists all pins, and no read returns evidence of damage. One block that
   * hangs is no fault of the node, as long as other blocks can be read and the probe passes.
   */
  async #probeStalledBlock(stopped: AbortSignal): Promise<void> {
    const cid = this.#stalledBlock
    if (cid === undefined) return
    const startedAt = performance.now()
    const read = (signal: AbortSignal): Promise<unknown> =>
      this.#components.ipfs.getBlock(cid, { signal, isLocal: true, isUncached: true })
    const error = await withDeadline(this.#times.timeout, stopped, read).catch((err: unknown) => err)
    stopped.throwIfAborted()
    if (!isTimeout(error)) this.#stalledBlock = undefined
    const isHanging = isTimeout(error) && (this.#blockReadAt < startedAt || this.#probeFailure !== undefined)
    this.#stallFailure = isHanging ? { error, since: this.#stallFailure?.since ?? startedAt } : undefined
  }

  async #getStored(cid: CID, options: AbortOptions): Promise<Uint8Array> {
    const { ipfs } = this.#components
    try {
      const data = await ipfs.getBlock(cid, options)
      this.#blockReadAt = performance.now()
      return data
    } catch (err) {
      // A slow bucket has its own check, and starts no repair.
      const hasStalled = isTimeout(err) && ipfs.bucketStat?.() === undefined
      if (hasStalled) this.#stalledBlock ??= cid
      if (hasStalled || readFailureOf(err) === 'unreadable') this.suspect()
      throw err
    }
  }

  /** True if calls have failed or stalled since the last probe, and no pin has shown that the node works. */
  #takeSuspicion(): boolean {
    const since = performance.now() - this.#times.interval
    // The pace of an upload depends on its client, so an upload never counts as stalled.
    const hasStalled = this.#changes.values().some(({ kind, progressAt }) => kind !== 'upload' && progressAt < since)
    const hasFailed = this.#hasFailedCall || this.#probeFailure !== undefined
    this.#hasFailedCall = false
    return (hasFailed || hasStalled) && !this.#hasWorkedSince(since)
  }

  /** True if the node has continued a long listing or has added pins, so that a slow probe only shows that it is busy. */
  #hasWorkedSince(time: number): boolean {
    const isUnpinStuck = this.#changes.values().some(({ kind, progressAt }) => kind === 'unpin' && progressAt < time)
    return this.#listedAt >= time || (this.#pinnedAt >= time && !isUnpinStuck)
  }

  #onProbePassed(): void {
    const failure = this.#describe(this.#probeFailure)
    this.#probeFailure = undefined
    this.collections.onNodeFree()
    if (failure === undefined) return
    if (failure.isUnreachable) this.#readFailure = undefined
    if (!failure.isLasting) return
    // The calls that the fault has stalled may never respond. The tracker repeats a pin at once after this error.
    const error = new ClusterError('ERR_IPFS_UNAVAILABLE', 'its stalled calls are being repeated after a fault')
    const since = performance.now() - this.#times.interval
    for (const { kind, progressAt, abort } of this.#changes)
      if (kind === 'pin' && progressAt < since) abort.abort(error)
  }

  /** After a collection, clears the probe failure, so that the node gets a whole probe timeout to recover. */
  #onCollected(): void {
    if (this.#reported !== 'collecting') return
    this.#probeFailure = undefined
    this.#report()
  }

  #report(): void {
    const { log } = this.#components
    const { pinning, reason } = this.state
    if (pinning === this.#reported) return
    this.#reported = pinning
    if (pinning === 'ok') log.info('the IPFS node can change pins again')
    else if (pinning === 'collecting') log.warn('a garbage collection delays pins, so new pins prefer other peers')
    else log.warn(`the IPFS node cannot list or change pins, so this peer gets no new pins: ${reason}`)
    if (pinning === 'failing') this.#abortUploads(reason)
    this.#components.onChange(pinning)
  }

  /** Aborts the running uploads, so that an upload to several peers continues without this one instead of waiting. */
  #abortUploads(reason: string): void {
    const error = new ClusterError('ERR_IPFS', `the IPFS node cannot change pins: ${reason}`)
    for (const { kind, abort } of this.#changes) if (kind === 'upload') abort.abort(error)
  }

  async #pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    await this.#track('pin', options, async (change) => {
      const startedAt = change.progressAt
      // An update reports no progress.
      change.blocksCollection = pin.pinUpdate !== null
      const onProgress = (blocks: number): void => {
        change.blocksCollection = true
        change.progressAt = performance.now()
        options.onProgress?.(blocks)
      }
      const { signal } = change.abort
      await this.#components.ipfs.pin(pin, { ...options, signal, onProgress }).catch((err: unknown) => {
        throw this.#explainTimeout(err)
      })
      if (change.progressAt > startedAt) this.#pinnedAt = performance.now()
    })
  }

  /**
   * Blames a timeout on the node if the node is faulty. The usual message would suggest that no provider stores the
   * content.
   */
  #explainTimeout(error: unknown): unknown {
    const { pinning, reason } = this.state
    if (pinning === 'ok' || !(error instanceof ClusterError) || error.code !== 'ERR_IPFS_TIMEOUT') return error
    const cause = pinning === 'collecting' ? 'a garbage collection delays it' : reason
    return new ClusterError(error.code, `the IPFS node cannot change pins: ${cause}`, { cause: error })
  }

  async #track(kind: Change['kind'], { signal }: AbortOptions, call: (change: Change) => Promise<void>): Promise<void> {
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    using abort = new LinkedAbortController(signal)
    const change: Change = {
      kind,
      progressAt: performance.now(),
      blocksCollection: kind === 'upload',
      ended,
      abort
    }
    this.#changes.add(change)
    try {
      await call(change)
    } catch (err) {
      this.#hasFailedCall = true
      if (err instanceof KuboError) this.#storageDueAt = 0
      throw err
    } finally {
      this.#changes.delete(change)
      resolve()
    }
  }

  async *#list(types: readonly ('recursive' | 'direct')[], options?: AbortOptions): AsyncGenerator<readonly IpfsPin[]> {
    this.#checkListing()
    const startedAt = performance.now()
    const listing = { progressAt: -Infinity }
    this.#listings.add(listing)
    try {
      for await (const pins of this.#components.ipfs.pins(types, options)) {
        listing.progressAt = performance.now()
        if (listing.progressAt - startedAt > this.#times.interval) this.#listedAt = listing.progressAt
        yield pins
      }
    } finally {
      this.#listings.delete(listing)
    }
  }

  async #unlessHanging<T>(call: () => Promise<T>): Promise<T> {
    this.#checkListing()
    return call()
  }

  /**
   * Fails at once while the node hangs on listings. Otherwise, a status of the whole cluster would wait for
   * `ipfs_request_timeout`.
   */
  #checkListing(): void {
    if (this.#hangsOnListing) throw new ClusterError('ERR_IPFS_TIMEOUT', 'the IPFS node hangs when it lists pins')
  }
}

/** A node without block commands cannot be probed with a block, and can still take pins. */
function ignoreUnsupported(error: unknown): void {
  if (!isUnknownCommand(error)) throw error
}
