import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, WaitOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { BlockRange, ReadBlock, RepairPlan, ShardBlock, ShardList } from '@ipfs-cluster/erasure'
import { planRepair, rebuildBlocks } from '@ipfs-cluster/erasure'
import type { AskOptions } from './interface.ts'
import type { FoundGroup, ShardFinder, ShardLocation } from './shard-finder.ts'

const LOST: ShardLocation = { state: 'lost', holders: [], unreachable: [] }

interface StoredGroupComponents {
  finder: ShardFinder
  log: Logger
}

/** Reads the data and parity shards of a group from the peers that stored them when the group was opened. */
export class StoredGroup {
  readonly #finder: ShardFinder
  readonly #log: Logger
  readonly #group: FoundGroup
  readonly #locations: readonly ShardLocation[]
  /** Peers that have stopped responding since the group was opened. */
  readonly #unreachable = new Set<PeerId>()
  /** Shards with blocks that could not be read. Other shards are preferred to them. */
  readonly #failed = new Set<number>()
  #lists: readonly ShardList[] | undefined

  /** @param locations - locations of the data and parity shards */
  private constructor({ finder, log }: StoredGroupComponents, group: FoundGroup, locations: readonly ShardLocation[]) {
    this.#finder = finder
    this.#log = log
    this.#group = group
    this.#locations = locations
  }

  /** @param options - `lost`: a shard that is known to be lost */
  static async open(
    components: StoredGroupComponents,
    group: FoundGroup,
    { lost, ...options }: AskOptions & { lost?: CID } = {}
  ): Promise<StoredGroup> {
    const locate = async (cid: CID): Promise<ShardLocation> =>
      lost?.equals(cid) === true ? LOST : components.finder.locate(cid, options)
    return new StoredGroup(components, group, await Promise.all(group.shards.map(locate)))
  }

  get plan(): RepairPlan {
    const states = this.#locations.map(({ state }) => state)
    return planRepair(this.#group.code, states)
  }

  /** True if enough shards can be read to rebuild the others. */
  get canRebuild(): boolean {
    return this.#readable().length >= this.#group.code.data
  }

  /** True if a peer of the shard responds. */
  isAvailable(shard: number): boolean {
    return this.#holders(shard).length > 0
  }

  /** Reads the lists of blocks of all shards. */
  async lists(options: AbortOptions): Promise<readonly ShardList[]> {
    this.#lists ??= (await this.#group.layout(options)).lists
    return this.#lists
  }

  /**
   * Reads and verifies a block of a shard.
   *
   * @throws ClusterError `ERR_SHARDS_LOST` if no peer returns the block
   */
  async read(shard: number, cid: CID, options: WaitOptions): Promise<Uint8Array> {
    return this.#finder.read(this.#holders(shard), cid, {
      ...options,
      onUnreachable: (peer) => this.#unreachable.add(peer)
    })
  }

  /**
   * Rebuilds blocks of a shard from the others.
   *
   * @param readBlock - reads the blocks of the others; by default {@link StoredGroup.read}
   * @throws ClusterError `ERR_SHARDS_LOST` if too few shards can be read
   */
  async *rebuild(
    wanted: BlockRange,
    options: AbortOptions,
    readBlock: ReadBlock = (shard, cid, each) => this.read(shard, cid, each)
  ): AsyncGenerator<ShardBlock, void, undefined> {
    const request = {
      code: this.#group.code,
      lists: await this.lists(options),
      wanted: [wanted],
      sources: this.#readable().filter((shard) => shard !== wanted.shard),
      readBlock,
      onFailure: (shard: number, reason: unknown) => this.recordFailure(shard, reason)
    }
    try {
      yield* rebuildBlocks(request, options)
    } catch (err) {
      if (err instanceof ClusterError && err.code === 'ERR_SHARDS_LOST') {
        this.#finder.checkEnough(this.#group.code, this.#currentLocations(), { cause: err })
      }
      throw err
    }
  }

  /** Records that a block of a shard could not be read. */
  recordFailure(shard: number, reason: unknown): void {
    if (this.#failed.has(shard)) return
    this.#failed.add(shard)
    this.#log.warn(`failed to read a block of shard ${String(this.#group.shards[shard])}: ${messageOf(reason)}`)
  }

  #holders(shard: number): PeerId[] {
    return (this.#locations[shard]?.holders ?? []).filter((peer) => !this.#unreachable.has(peer))
  }

  /** Available shards, in order of preference. */
  #readable(): number[] {
    const shards = this.plan.read.filter((shard) => this.isAvailable(shard))
    return [...shards.filter((shard) => !this.#failed.has(shard)), ...shards.filter((shard) => this.#failed.has(shard))]
  }

  /** Locations without the peers that have stopped responding. */
  #currentLocations(): ShardLocation[] {
    return this.#locations.map((location, shard) => {
      const holders = this.#holders(shard)
      return {
        ...location,
        holders,
        unreachable: holders.length > 0 ? location.unreachable : [...location.unreachable, ...location.holders]
      }
    })
  }
}
