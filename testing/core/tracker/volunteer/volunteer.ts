import { setImmediate, setTimeout } from 'node:timers/promises'
import type { IpfsRepoGc, Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { until } from '../../../until.ts'
import { encodePin, pinKey } from '../../../../packages/core/src/state/codec/index.ts'
import type { IpfsPinOptions } from '../../../../packages/core/src/ipfs/interface.ts'
import { pinTracker } from '../../../../packages/core/src/tracker/index.ts'
import type { PinTracker } from '../../../../packages/core/src/tracker/index.ts'
import { Share } from '../../../../packages/core/src/tracker/volunteer/index.ts'
import type { VolunteerInit } from '../../../../packages/core/src/tracker/volunteer/index.ts'
import { FakeIpfs, FakeState, PEER, testCid, testPin } from '../fakes.ts'

export const MB = 1_000_000

/** Reports its progress in steps of 1 MB, which is also the default size of a DAG. */
class SizedIpfs extends FakeIpfs {
  readonly sizes = new Map<string, number>()
  readonly names = new Map<string, string>()
  /** A pin of these CIDs waits until they are deleted from the set. */
  readonly unavailable = new Set<string>()
  /** Root blocks that the node can fetch. */
  readonly rootBlocks = new Map<string, Uint8Array>()
  /** False for Kubo before 0.40. */
  reportsBytes = true
  /** Leaves each pin unanswered after it has taken effect. */
  losesReplies = false
  fetched = 0
  collections = 0

  get bytes(): number {
    return this.held.keys().reduce((sum, cid) => sum + (this.sizes.get(cid) ?? MB), 0)
  }

  override async pin(pin: Pin, options: IpfsPinOptions = {}): Promise<void> {
    if (this.held.get(pin.cid.toString()) === 'recursive') return
    while (this.unavailable.has(pin.cid.toString())) await setTimeout(10, undefined, { signal: options.signal })
    for (let bytes = MB; bytes <= (await this.dagSize(pin.cid)); bytes += MB) {
      await setImmediate(undefined, { signal: options.signal })
      this.fetched += MB
      if (this.reportsBytes) options.onBytes?.(bytes)
      options.onProgress?.(Math.floor(bytes / 262_144))
    }
    await super.pin(pin, options)
    this.names.set(pin.cid.toString(), options.name ?? '')
    if (this.losesReplies) await until(() => options.signal?.aborted === true)
    options.signal?.throwIfAborted()
  }

  async pinName(cid: CID): Promise<string> {
    return this.names.get(cid.toString()) ?? ''
  }

  async dagSize(cid: CID): Promise<number> {
    return this.sizes.get(cid.toString()) ?? MB
  }

  override async getBlock(cid: CID): Promise<Uint8Array> {
    return (
      this.rootBlocks.get(cid.toString()) ?? (this.held.has(cid.toString()) ? new Uint8Array(MB) : super.getBlock(cid))
    )
  }

  async *repoGc(): AsyncIterable<IpfsRepoGc> {
    this.collections++
  }
}

/** A real share and tracker on a pinset and an IPFS node in memory. */
export class Volunteer implements AsyncDisposable {
  readonly ipfs = new SizedIpfs()
  readonly state = new FakeState()
  readonly pins: readonly Pin[]
  /** The sizes that the cluster has recorded, by CID. */
  readonly recorded = new Map<string, number>()
  /** The answer to each request for a safe release. */
  refusal: string | undefined = 'no replica is confirmed'
  maxBacklog: number | undefined
  share!: Share
  tracker!: PinTracker
  readonly #datastore = memoryDatastore()
  readonly #name: string

  /** @param name - determines the ranks */
  constructor(pins: number, name: string = PEER) {
    this.#name = name
    this.pins = Array.from({ length: pins }, (_, i) => this.state.put(testPin(testCid(i))))
  }

  get held(): string[] {
    return [...this.ipfs.held.keys()].sort()
  }

  /** Starts or restarts. */
  async start(megabytes: number, init: Partial<VolunteerInit> = {}): Promise<void> {
    await (this.share === undefined ? this.#datastore.open() : this.stop())
    const { state, ipfs } = this
    const common = { state, datastore: this.#datastore }
    const log = nullLogger.forComponent('pintracker')
    const recordedSize = async (cid: CID): Promise<number | undefined> => this.recorded.get(cid.toString())
    const share = new Share(
      { ...common, log, ipfs, recordedSize, peerId: this.#name, isBehind: () => false, tracker: () => this.tracker },
      { budget: megabytes * MB, interval: 1, ...init }
    )
    this.share = share
    this.tracker = pinTracker({ recoversAtStart: true, maxBacklog: this.maxBacklog })({
      ...common,
      logger: nullLogger,
      peerId: PEER,
      peername: '',
      share,
      ipfs: {
        pin: (pin, options) => share.pin(pin, options),
        unpin: (cid, options) => share.unpin(cid, options),
        pinStatus: (pin) => ipfs.pinStatus(testPin(pin.cid)),
        findPins: (type, cids) => ipfs.findPins(type, cids),
        pins: (types) => ipfs.pins(types),
        getBlock: (cid) => ipfs.getBlock(cid),
        ready: (options) => ipfs.ready(options)
      },
      ipfsIdentity: () => ({ id: '', addresses: [] }),
      checkRelease: async () => this.refusal
    })
    await startAll([share, this.tracker])
    await Array.fromAsync(this.tracker.recoverAll({ isAutomatic: true }))
  }

  put(pin: Pin, megabytes = 1): Pin {
    const before = this.state.now(pin.cid)
    this.ipfs.sizes.set(pin.cid.toString(), megabytes * MB)
    this.tracker.outbox([{ key: pinKey(pin.cid), before: before && encodePin(before), after: encodePin(pin) }])
    this.tracker.track(this.state.put(pin))
    return pin
  }

  /** Waits until nothing is being pinned, and the node holds between `min` and `max` megabytes. */
  async settle(min: number, max = min): Promise<void> {
    const isIdle = (): boolean => !this.share.isGrowing && this.tracker.operationTotals().inProgress === 0
    await until(`${min} to ${max} MB`, () => isIdle() && this.ipfs.bytes >= min * MB && this.ipfs.bytes <= max * MB)
  }

  async stop(): Promise<void> {
    await stopAll([this.share, this.tracker])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }
}
