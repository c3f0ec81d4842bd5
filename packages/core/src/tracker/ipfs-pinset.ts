import { cidBytesToText, ClusterError } from '@ipfs-cluster/api'
import { isTimeout, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { LRUCache } from 'lru-cache'
import { isPinnedAs } from '../ipfs/pin-status.ts'
import type { CidKey } from '../state/cid-key.ts'
import { bytesOfKey } from '../state/cid-key.ts'
import { MAX_REFUSED_PINS } from './defaults.ts'
import { ObservedPins } from './observed-pins.ts'
import { ResponsivePins } from './responsive-pins.ts'
import type { PinLister } from './responsive-pins.ts'

/** The abort reason that all snapshots share. Creating an error with its stack takes a twentieth of a short listing. */
const DISPOSED = new Error('the snapshot has been disposed')

/** A pin that the IPFS node should hold. */
export interface PinDemand {
  /** Text of the CID. */
  readonly cid: string
  readonly maxDepth: number
}

type PinType = 'recursive' | 'direct'

/** Options of a snapshot. */
export interface SnapshotOptions {
  /** Set if no user waits for the snapshot, so that an IPFS node that hangs gets time to recover. @default false */
  isAutomatic?: boolean | undefined
}

/**
 * Snapshots of the IPFS node's pinset, for comparison with the pinset of the cluster. The two are not read at the same
 * moment, so a pin that is made or removed while a snapshot is open is not reported as missing.
 */
export class IpfsPinset {
  /**
   * The CIDs that the IPFS node has refused at their last lookup. Its listing of all pins does not reveal them, so
   * listings look them up again.
   */
  readonly refused: LRUCache<string, true> = new LRUCache({ maxSize: MAX_REFUSED_PINS, sizeCalculation: () => 1 })
  readonly #ipfs: PinLister
  readonly #responsive: ResponsivePins
  readonly #open = new Set<ObservedPins>()
  #shared: ObservedPins | undefined

  constructor(ipfs: PinLister) {
    this.#ipfs = ipfs
    this.#responsive = new ResponsivePins(ipfs)
  }

  /** Records in all open snapshots that a pin was made, or no longer belongs to this peer. */
  onChange(key: CidKey): void {
    if (this.#open.size === 0 && this.refused.size === 0) return
    const cid = cidBytesToText(bytesOfKey(key))
    this.refused.delete(cid)
    for (const held of this.#open) held.record(cid, 'changed')
  }

  /**
   * Creates an empty snapshot. Dispose of it after the comparison.
   *
   * @param options - set `size` to the expected number of pins if the snapshot will load all of them. Such snapshots
   *   share one table.
   */
  openSnapshot({ isAutomatic = false, size }: SnapshotOptions & { size?: number } = {}): IpfsPinsetSnapshot {
    if (this.#shared?.isExhausted === true) this.#shared = undefined
    let held: ObservedPins
    if (size === undefined) {
      held = new ObservedPins()
    } else {
      this.#shared ??= new ObservedPins(size)
      held = this.#shared
    }
    this.#open.add(held)
    return new IpfsPinsetSnapshot(isAutomatic ? this.#ipfs : this.#responsive, held, this.refused, () => {
      this.#open.delete(held)
      if (this.#shared === held) this.#shared = undefined
    })
  }

  /** @throws ClusterError if the IPFS node cannot list its pins */
  async probe(options: AbortOptions): Promise<void> {
    try {
      for await (const _ of this.#responsive.pins(['recursive'], options)) return
    } catch (err) {
      options.signal?.throwIfAborted()
      throw ipfsPinsetError(err)
    }
  }
}

/** A snapshot of the IPFS node's pinset. */
export class IpfsPinsetSnapshot implements Disposable {
  readonly #ipfs: Pick<PinLister, 'pins' | 'findPins'>
  readonly #held: ObservedPins
  readonly #generation: number
  readonly #dropTable: () => void
  readonly #closed = new AbortController()
  readonly #refusedBefore: IpfsPinset['refused']
  /** The error for each CID that the node has refused to look up. */
  readonly #refusals = new Map<string, string>()
  #failure: unknown
  #isLoaded = false

  constructor(
    ipfs: Pick<PinLister, 'pins' | 'findPins'>,
    held: ObservedPins,
    refusedBefore: IpfsPinset['refused'],
    dropTable: () => void
  ) {
    this.#refusedBefore = refusedBefore
    this.#ipfs = ipfs
    this.#held = held
    this.#generation = held.join()
    this.#dropTable = dropTable
  }

  /**
   * Loads the pins from the IPFS node.
   *
   * @throws ClusterError `ERR_IPFS_UNAVAILABLE` if the node cannot list its pins
   */
  async load(options: AbortOptions, types: readonly PinType[] = ['recursive', 'direct']): Promise<void> {
    // The user has already waited for a node that hangs, so an earlier timeout is thrown again without a new call.
    if (isTimeout(this.#failure)) throw ipfsPinsetError(this.#failure)
    const signal = AbortSignal.any([this.#closed.signal, ...(options.signal ? [options.signal] : [])])
    try {
      for await (const pins of this.#ipfs.pins(types, { signal })) {
        for (const { cid, status } of pins) {
          if (status === 'recursive' || status === 'direct') this.#held.record(cid, status, this.#generation)
        }
      }
      this.#failure = undefined
      this.#isLoaded = true
    } catch (err) {
      options.signal?.throwIfAborted()
      throw ipfsPinsetError(err)
    }
  }

  /** The reason why {@link find} failed; undefined if it has not. */
  get error(): string | undefined {
    return this.#failure === undefined ? undefined : messageOf(this.#failure)
  }

  /**
   * Looks up only the given pins. A failure of the IPFS node is stored in {@link error}, so that other pins can still
   * be listed.
   */
  async find(pins: readonly PinDemand[], options: AbortOptions): Promise<void> {
    const { recursive = [], direct = [] } = Object.groupBy(pins, ({ maxDepth }) =>
      isPinnedAs('direct', maxDepth) ? 'direct' : 'recursive'
    )
    const onRefused = (cid: string, error: Error): void => {
      this.#refusals.set(cid, error.message)
      this.#refusedBefore.set(cid, true)
    }
    try {
      for (const [type, demanded] of [['recursive', recursive] as const, ['direct', direct] as const]) {
        const cids = demanded.map(({ cid }) => cid)
        for (const cid of await this.#ipfs.findPins(type, cids, { ...options, onRefused }))
          this.#held.record(cid, type, this.#generation)
        if (this.#refusedBefore.size === 0) continue
        for (const cid of cids) if (!this.#refusals.has(cid)) this.#refusedBefore.delete(cid)
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#failure = err
    }
  }

  /** True if the node has refused a CID in {@link find}. Only {@link load} then shows whether it has that pin. */
  get hasRefusals(): boolean {
    return this.#refusals.size > 0
  }

  /** The error with which the node has refused a pin in {@link find}, unless it is known to lack that pin. */
  refusalOf(pin: PinDemand): string | undefined {
    if (!this.hasRefusals || (this.#isLoaded && !this.has(pin))) return undefined
    return this.#refusals.get(pin.cid)
  }

  /** True if the CID is pinned with the given depth. */
  has({ cid, maxDepth }: PinDemand): boolean {
    const status = this.#held.get(cid, this.#generation)
    return status === 'changed' || isPinnedAs(status, maxDepth)
  }

  [Symbol.dispose](): void {
    if (this.#closed.signal.aborted) return
    this.#closed.abort(DISPOSED)
    if (this.#held.leave()) this.#dropTable()
  }
}

/** The start of the message, as in the Go release. */
const NO_PINSET = 'could not get pinset from IPFS: '

function ipfsPinsetError(cause: unknown): ClusterError {
  return new ClusterError('ERR_IPFS_UNAVAILABLE', `${NO_PINSET}${messageOf(cause)}`, { cause })
}

/** True if a peer has responded that its IPFS node cannot list pins. RPC carries only the text of an error. */
export function isIpfsPinsetError(error: unknown): boolean {
  return messageOf(error).includes(NO_PINSET)
}
