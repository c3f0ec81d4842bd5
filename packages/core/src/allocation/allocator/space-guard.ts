import { setImmediate as nextTurn } from 'node:timers/promises'
import { ClusterError, isDefined, readableSize } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import pLimit from 'p-limit'
import { pinKey } from '../../state/codec/index.ts'
import { FreeSpace } from './free-space.ts'
import type { FreeSpaceComponents, Reserved } from './free-space.ts'
import type { AllocationRequest, Allocator } from './interface.ts'
import { knownSize } from './pin-sizes.ts'
import type { PinSizes } from './pin-sizes.ts'
import { isShortage } from './place.ts'
import { withExclusionReason, wrapAllocator } from './wrap.ts'

/** The maximum number of peers that an error names. */
const MAX_NAMED_PEERS = 5

export interface SpaceGuardComponents extends FreeSpaceComponents {
  sizes: PinSizes
  /** Peers that reject writes beyond their free space. Kubo alone does not enforce the capacity that it reports. */
  limitedPeers: () => readonly PeerId[]
  fullPeers: () => readonly PeerId[]
  /** Peers that store the pin with this key although it is not allocated to them. */
  retainersOf: (key: string) => readonly PeerId[]
  nameOf: (peer: PeerId) => string
}

/** Keeps content away from peers where it does not fit (docs/dev/decisions/0060-capacity-aware-placement.md). */
export class SpaceGuard {
  readonly free: FreeSpace
  readonly #components: SpaceGuardComponents
  readonly #reserves: boolean
  readonly #inOrder = pLimit(1)
  /** False until an allocation uses reservations. Clusters that never use them skip the size lookup for each pin. */
  #isActive: boolean

  /** @param reserves - `allocator.balanced.reserve` */
  constructor(components: SpaceGuardComponents, reserves = false) {
    this.free = new FreeSpace(components)
    this.#components = components
    this.#reserves = reserves
    this.#isActive = reserves
  }

  /**
   * Makes an allocator respect sizes and reservations. The returned allocator reserves nothing, so callers can probe
   * with it.
   */
  wrap(allocator: Allocator): Allocator {
    return wrapAllocator(allocator, {
      allocate: async (original, options) => {
        const { request, lacking } = await this.#restrict(original, options)
        try {
          return await allocator.allocate(request, options)
        } catch (cause) {
          if (!isShortage(cause) || lacking.size === 0) throw cause
          const reason = `Some peers lack the disk space for ${readableSize(request.size ?? 0)}. ${this.advice(lacking)}`
          throw new ClusterError(cause.code, `${cause.message} ${reason}`, { cause })
        }
      },
      explain: async (explain, original, options) => {
        const { request, lacking } = await this.#restrict(original, options)
        return withExclusionReason(
          await explain(request, options),
          lacking,
          `too full for ${readableSize(request.size ?? 0)}`
        )
      }
    })
  }

  /**
   * Makes an allocator reserve the size of each pin on its new peers. An add has no CID yet, and reserves while it uploads.
   *
   * @param allocator - must include the result of {@link wrap}
   */
  reserving(allocator: Allocator): Allocator {
    return wrapAllocator(allocator, {
      allocate: (request, options = {}) => this.#allocate(allocator, request, options)
    })
  }

  async #allocate(allocator: Allocator, request: AllocationRequest, options: AbortOptions): Promise<PeerId[]> {
    const { pin, existing } = request
    if (!isDefined(pin.cid)) return allocator.allocate(request, options)
    if (!this.#isActive) {
      const peers = await allocator.allocate(request, options)
      if (!this.#isActive) return peers
    }
    const bytes = await this.#bytesOf(pin, options)
    return this.#alone(async () => {
      const peers = await allocator.allocate({ ...request, size: bytes.firm }, options)
      const added = peers.filter((peer) => existing?.allocations?.includes(peer) !== true)
      this.free.reserve(added, bytes, pinKey(pin.cid))
      return peers
    })
  }

  /** Reserves the size of a pin on peers that it was moved to. */
  async reserve(pin: Pin, peers: readonly PeerId[], options: AbortOptions): Promise<void> {
    if (this.#isActive) this.free.reserve(peers, await this.#bytesOf(pin, options), pinKey(pin.cid))
  }

  /**
   * Returns the bytes that each peer can still store. Omits peers whose free space is unknown. Without `reserve`, also
   * omits peers that are not full and do not enforce their limit.
   */
  available(reserve: boolean = this.#reserves): Map<PeerId, number> {
    const { limitedPeers, fullPeers } = this.#components
    const limited = reserve ? undefined : new Set(limitedPeers())
    const all = new Map(Array.from(this.free.peers(), ([peer, { available }]) => [peer, available]))
    for (const peer of fullPeers()) all.set(peer, 0)
    return new Map([...all].filter(([peer]) => limited?.has(peer) ?? true))
  }

  /** Lists the available bytes of peers, and suggests a fix. */
  advice(available: ReadonlyMap<PeerId, number>): string {
    const largest = [...available].sort(([, a], [, b]) => b - a).slice(0, MAX_NAMED_PEERS)
    const list = largest.map(([peer, bytes]) => `${readableSize(bytes)} on ${this.#components.nameOf(peer)}`).join(', ')
    return `Available: ${list}. Run "ipfs-cluster-ctl ipfs gc", raise the storage limits, or add a peer.`
  }

  /**
   * Serializes allocations, so that each pin of a burst reserves its space before the next one chooses. A slow plugin
   * delays the next allocation by only one turn of the event loop.
   */
  async #alone<T>(task: () => Promise<T>): Promise<T> {
    const { result } = await this.#inOrder(async () => {
      const running = task()
      await Promise.race([running, nextTurn()])
      return { result: running }
    })
    return result
  }

  async #bytesOf(pin: Pin, options: AbortOptions): Promise<Reserved> {
    const { sizes } = this.#components
    const size = await knownSize(sizes, pin, options)
    return size === undefined ? { firm: 0, estimated: await sizes.average() } : { firm: size, estimated: 0 }
  }

  async #restrict(
    request: AllocationRequest,
    options?: AbortOptions
  ): Promise<{ request: AllocationRequest; lacking: ReadonlyMap<PeerId, number> }> {
    const { sizes, retainersOf } = this.#components
    const { pin, existing, exclude = [] } = request
    const reserve = request.reserve === true || this.#reserves
    const isAdd = !isDefined(pin.cid)
    if (!reserve && !(isAdd && request.size !== undefined)) return { request, lacking: new Map() }
    this.#isActive ||= reserve
    const size = request.size ?? (isAdd ? 0 : await knownSize(sizes, pin, options)) ?? 0
    const skipped = [...exclude, ...(existing?.allocations ?? []), ...(isAdd ? [] : retainersOf(pinKey(pin.cid)))]
    const lacking = new Map(
      [...this.available(reserve)].filter(([peer, bytes]) => bytes < size && !skipped.includes(peer))
    )
    const reserved = new Map(Array.from(reserve ? this.free.peers() : [], ([peer, space]) => [peer, space.reserved]))
    return { request: { ...request, size, reserved, exclude: [...exclude, ...lacking.keys()] }, lacking }
  }
}
