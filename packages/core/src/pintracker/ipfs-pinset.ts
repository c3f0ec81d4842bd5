import { cidBytesToText, ClusterError } from '@ipfs-cluster/api'
import { FingerprintSet } from '@ipfs-cluster/dag'
import { isTimeout, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsPinStatus } from '../ipfs/interface.ts'
import { isPinnedAs } from '../ipfs/pin-status.ts'
import type { CidKey } from './cid-key.ts'
import { bytesOfKey } from './cid-key.ts'
import { ResponsivePins } from './responsive-pins.ts'
import type { PinLister } from './responsive-pins.ts'

/** Pin statuses, indexed by the value that a FingerprintSet stores. */
const HELD_AS: readonly IpfsPinStatus[] = ['unpinned', 'direct', 'recursive']
/** Value of a pin that was made or removed since the snapshot was opened. */
const CHANGED = 3

/** Shared by all snapshots: an error of its own, with its stack, takes a twentieth of a short listing. */
const DISPOSED = new Error('the snapshot has been disposed')

/** A pin that the IPFS node should have. */
export interface PinDemand {
  /** Text of the CID. */
  readonly cid: string
  readonly maxDepth: number
}

type PinType = 'recursive' | 'direct'

/** Options of a snapshot. */
export interface SnapshotOptions {
  /** Set if no user waits for it: then an IPFS node that hangs has time to recover. @default false */
  isAutomatic?: boolean | undefined
}

/**
 * Snapshots of the IPFS node's pinset, for comparison with that of the cluster. The two are not read at the same moment,
 * so a pin that is made or removed while a snapshot is open is not reported as missing.
 */
export class IpfsPinset {
  readonly #ipfs: PinLister
  readonly #responsive: ResponsivePins
  readonly #open = new Set<FingerprintSet>()

  constructor(ipfs: PinLister) {
    this.#ipfs = ipfs
    this.#responsive = new ResponsivePins(ipfs)
  }

  /** A pin was made, or does not belong to this peer any more. */
  onChange(key: CidKey): void {
    if (this.#open.size === 0) return
    const cid = cidBytesToText(bytesOfKey(key))
    for (const held of this.#open) held.add(cid, CHANGED)
  }

  /**
   * Creates an empty snapshot. Dispose of it after the comparison.
   *
   * @param options - `size` is the expected number of pins
   */
  openSnapshot({ isAutomatic = false, size }: SnapshotOptions & { size?: number } = {}): IpfsPinsetSnapshot {
    const held = new FingerprintSet(size)
    this.#open.add(held)
    return new IpfsPinsetSnapshot(isAutomatic ? this.#ipfs : this.#responsive, held, () => this.#open.delete(held))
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
  readonly #held: FingerprintSet
  readonly #end: () => void
  readonly #closed = new AbortController()
  #failure: unknown

  constructor(ipfs: Pick<PinLister, 'pins' | 'findPins'>, held: FingerprintSet, end: () => void) {
    this.#ipfs = ipfs
    this.#held = held
    this.#end = end
  }

  /**
   * Loads the pins from the IPFS node.
   *
   * @throws ClusterError `ERR_IPFS_UNAVAILABLE`
   */
  async load(options: AbortOptions, types: readonly PinType[] = ['recursive', 'direct']): Promise<void> {
    // The user has waited for a node that hangs, and need not do so twice.
    if (isTimeout(this.#failure)) throw ipfsPinsetError(this.#failure)
    const signal = AbortSignal.any([this.#closed.signal, ...(options.signal ? [options.signal] : [])])
    try {
      for await (const pins of this.#ipfs.pins(types, { signal })) {
        for (const { cid, status } of pins) this.#held.add(cid, Math.max(0, HELD_AS.indexOf(status)))
      }
      this.#failure = undefined
    } catch (err) {
      options.signal?.throwIfAborted()
      throw ipfsPinsetError(err)
    }
  }

  /** Why {@link find} failed. */
  get error(): string | undefined {
    return this.#failure === undefined ? undefined : messageOf(this.#failure)
  }

  /** Looks up some pins only. If the IPFS node fails, the others can still be listed. */
  async find(pins: readonly PinDemand[], options: AbortOptions): Promise<void> {
    const { recursive = [], direct = [] } = Object.groupBy(pins, ({ maxDepth }) =>
      isPinnedAs('direct', maxDepth) ? 'direct' : 'recursive'
    )
    try {
      for (const [type, demanded] of [['recursive', recursive] as const, ['direct', direct] as const]) {
        const cids = demanded.map(({ cid }) => cid)
        for (const cid of await this.#ipfs.findPins(type, cids, options)) this.#held.add(cid, HELD_AS.indexOf(type))
      }
    } catch (err) {
      options.signal?.throwIfAborted()
      this.#failure = err
    }
  }

  /** True if the CID is pinned with the given depth. */
  has({ cid, maxDepth }: PinDemand): boolean {
    const status = this.#held.get(cid)
    return status === CHANGED || isPinnedAs(HELD_AS[status] ?? 'unpinned', maxDepth)
  }

  [Symbol.dispose](): void {
    this.#closed.abort(DISPOSED)
    this.#end()
  }
}

function ipfsPinsetError(cause: unknown): ClusterError {
  return new ClusterError('ERR_IPFS_UNAVAILABLE', `could not get pinset from IPFS: ${messageOf(cause)}`, { cause })
}
