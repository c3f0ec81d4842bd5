import { cidToText, ClusterError, PinTypeBits } from '@ipfs-cluster/api'
import type { Pin, SizedPin, SizeTotal } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isMeasurable, RecordedSizes } from '../../allocation/recorded-sizes.ts'
import { SIZES } from '../../consensus/records/index.ts'
import { isNodeUnreachable } from '../../ipfs/index.ts'
import type { IpfsPinOptions } from '../../ipfs/interface.ts'
import { measureDag } from '../../ipfs/measure-dag.ts'
import { pinKey } from '../../state/codec/index.ts'
import { isCodedPin, isPinnedEverywhere, isRequested, notPinned } from '../../state/index.ts'
import type { PinView } from '../../state/index.ts'
import { operationFor } from '../../tracker/placement.ts'
import type { Controller, Queue } from '../runtime/index.ts'
import { abandonedError, FetchGuard, isAbandoned } from './fetch-guard.ts'
import type { ClusterSizes, SizesComponents } from './interface.ts'
import { measureStored } from './measure.ts'
import { measuringController } from './measurer.ts'
import { overheadsOf } from './overheads.ts'
import { SizeRecorder } from './size-recorder.ts'
import { sizeSurvey } from './size-survey.ts'

/** Minimum milliseconds between two scans for sharded pins. */
const RECOUNT_INTERVAL = 60_000

/** The sizes of the pins of a cluster. A follower neither records nor receives any. */
export class Sizes extends RecordedSizes implements ClusterSizes {
  readonly controller: Controller
  readonly survey: Controller
  readonly #components: SizesComponents
  readonly #isFollower: boolean
  readonly #recorder: SizeRecorder
  /** The queue of {@link controller}, while it runs. */
  #unsized: Queue | undefined
  #sharded = { count: 0, unindexed: 0, at: -Infinity }

  constructor(components: SizesComponents, { followerMode = false }: { followerMode?: boolean | undefined } = {}) {
    super(components.records)
    this.#components = components
    this.#isFollower = followerMode
    this.#recorder = new SizeRecorder(components)
    this.survey = sizeSurvey(components, this.#recorder, async (options) => (await this.total(options))?.unknown !== 0)
    this.controller = {
      ...measuringController(components, this.#recorder),
      watch: (queue) => {
        this.#unsized = queue
        return () => (this.#unsized = undefined)
      }
    }
  }

  start(): void {
    if (this.#isFollower) return
    this.#recorder.start()
  }

  async stop(): Promise<void> {
    await this.#recorder.stop()
  }

  /** Records the size of content that this peer has added or restored. An unknown size is measured later. */
  record(cid: CID, bytes: number | undefined): void {
    if (bytes === undefined) this.#unsized?.add(pinKey(cid))
    else this.#recorder.record(pinKey(cid), bytes)
  }

  /**
   * Pins content on the IPFS node within the quotas of its owners, and records its size.
   *
   * @throws ClusterError `ERR_QUOTA` if the fetch was stopped, and the errors of the IPFS connector
   */
  async fetch(pin: Pin, options: IpfsPinOptions): Promise<void> {
    const { ipfs } = this.#components
    if (this.#isFollower || !isMeasurable(pin)) return ipfs.pin(pin, options)
    const isLimited = isRequested(pin)
    await using guard = isLimited ? new FetchGuard(this.#components, pin, options) : undefined
    // A fetch can end before it reports any progress.
    if (isLimited) await this.#components.requests.enforce(pinKey(pin.cid), 1)
    if (isLimited && (await isAbandoned(this.#components, pin))) {
      if ((await ipfs.pinStatus(pin, options)) === 'recursive') return
      throw abandonedError()
    }
    let size: number | undefined
    const onBytes = (bytes: number): void => {
      size = bytes
      guard?.onBytes(bytes)
      options.onBytes?.(bytes)
    }
    // The bytes of the remaining blocks are not the size of the content.
    const onLoss = (): void => {
      size = undefined
    }
    const onShortcut = (): void => this.record(pin.cid, undefined)
    await ipfs.pin(pin, { ...options, signal: (guard ?? options).signal, onBytes, onLoss, onShortcut })
    if (size !== undefined) this.#recorder.record(pinKey(pin.cid), size, pin)
  }

  /** Measures a DAG on the IPFS node of this peer. Returns undefined if that fails, for example for a missing block. */
  measureLocal(cid: CID, options: AbortOptions): Promise<number | undefined> {
    return measureDag(this.#components.ipfs, cid, { ...options, isLocal: true }).catch(() => undefined)
  }

  async sum(pins: AsyncIterable<Pin>, options?: AbortOptions): Promise<SizeTotal> {
    const total = { bytes: 0, unknown: 0 }
    for await (const { size } of this.attachAll(pins, options)) {
      if (size === undefined) total.unknown++
      else total.bytes += size
    }
    return total
  }

  overheadsOf(pins: readonly PinView[], options: AbortOptions = {}): Promise<(number | undefined)[]> {
    return overheadsOf(this.#components, pins, options)
  }

  /** The recorded size of a pin for every peer, which followers may read; undefined for any other CID. */
  async sharedSize(cid: CID, options?: AbortOptions): Promise<number | undefined> {
    const pin = await this.#components.consensus.state.get(cid, options)
    return pin !== undefined && isPinnedEverywhere(pin) ? (await this.attach([pin], options))[0]?.size : undefined
  }

  /** See `SizeRecorder.total`. */
  recorded(): Promise<{ count: number; bytes: number }> {
    return this.#recorder.total()
  }

  /** The size of the pinset without child pins, from indexes. Undefined on a follower. */
  async total(options: AbortOptions = {}): Promise<SizeTotal | undefined> {
    if (this.#isFollower) return undefined
    const { consensus } = this.#components
    const [sized, indexed, all] = await Promise.all([
      this.recorded(),
      consensus.state.countByCreation(options),
      consensus.state.count()
    ])
    const pins = indexed + (await this.#countSharded(all - indexed, options))
    return { bytes: sized.bytes, unknown: Math.max(0, pins - sized.count) }
  }

  async *measure(cid: CID | undefined, options: AbortOptions = {}): AsyncGenerator<SizedPin> {
    if (cid === undefined) yield* this.#measureAll(options)
    else yield await this.#measureOne(cid, options)
    await this.#recorder.flush()
  }

  async #measureOne(cid: CID, options: AbortOptions): Promise<SizedPin> {
    const { ipfs, records, consensus } = this.#components
    const pin = await consensus.state.get(cid, options)
    if (pin === undefined) throw notPinned()
    if (!isMeasurable(pin))
      throw new ClusterError('ERR_BAD_REQUEST', 'only the root of a recursive or sharded pin can be measured')
    const size =
      (await records.get(SIZES, pinKey(cid), options))?.bytes ??
      (await measureStored(this.#components, pin, options)) ??
      (await measureDag(ipfs, cid, { ...options, isLocal: false }))
    this.record(cid, size)
    return { ...pin, size }
  }

  async *#measureAll(options: AbortOptions): AsyncGenerator<SizedPin> {
    const { peerId, consensus } = this.#components
    let failures = 0
    let firstFailure = ''
    for await (const pin of this.attachAll(consensus.state.list(options), options)) {
      if (pin.size !== undefined || !isMeasurable(pin) || operationFor(pin, peerId) === 'remote') continue
      const size = await measureStored(this.#components, pin, options).catch((err: unknown) => {
        if (options.signal?.aborted === true || isNodeUnreachable(err)) throw err
        failures++
        if (failures === 1) firstFailure = `${cidToText(pin.cid)}: ${messageOf(err)}`
        return undefined
      })
      if (size === undefined) continue
      this.record(pin.cid, size)
      yield { ...pin, size }
    }
    if (failures > 0)
      throw new ClusterError(
        'ERR_CONTENT_UNAVAILABLE',
        `could not measure ${failures} of the pins, such as ${firstFailure}`
      )
  }

  /**
   * Counts the sharded pins without an erasure code, for which the pinset has no index.
   *
   * @param unindexed - number of these pins and of all child pins. The pinset is scanned only after it has changed
   */
  async #countSharded(unindexed: number, options: AbortOptions): Promise<number> {
    const { consensus } = this.#components
    const at = performance.now()
    if (unindexed <= 0) return 0
    if (unindexed !== this.#sharded.unindexed && at - this.#sharded.at > RECOUNT_INTERVAL) {
      let count = 0
      for await (const pin of consensus.state.list({ ...options, types: PinTypeBits['meta-pin'] }))
        if (!isCodedPin(pin)) count++
      this.#sharded = { count, unindexed, at }
    }
    return this.#sharded.count
  }
}
