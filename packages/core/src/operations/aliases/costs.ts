import { compareText } from '@ipfs-cluster/api'
import type { PeerId, SizeRecord, VersionBase } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { SIZES } from '../../consensus/records/index.ts'
import type { Records } from '../../consensus/records/index.ts'
import { sharedBytes } from '../../consensus/records/shared-bytes.ts'
import { pinKey } from '../../state/codec/index.ts'
import { timeDigits } from '../../state/creation-time.ts'
import type { PinState } from '../../state/index.ts'
import type { BlockHolders } from '../add/holders.ts'
import type { PinRequests } from '../requests/index.ts'
import type { History } from './history.ts'
import { isLive, isVersion, withTag } from './version.ts'
import type { Version } from './version.ts'

/** The largest error in the size of a version, as a fraction of that size. Beyond it, all blocks are counted again. */
const MAX_MARGIN = 0.05

export interface VersionCostsComponents {
  livePeers: () => readonly PeerId[]
  holders: Pick<BlockHolders, 'compare' | 'measure'>
  records: Records
  requests: Pick<PinRequests, 'update'>
  state: Pick<PinState, 'get'>
}

/** Sizes in bytes, by pin key. */
export type Sizes = ReadonlyMap<string, number>

/** The size of a version, and the bytes that it adds to its base. Both are undefined if the size is unknown. */
export interface VersionSize {
  readonly size: number | undefined
  readonly addedBytes: number | undefined
}

interface MeasureOptions extends AbortOptions {
  allocations?: readonly PeerId[] | undefined
  bytes?: number | undefined
}

interface Measured extends SizeRecord {
  base: VersionBase
}

/**
 * The quota costs of versions for their owner. The *base* of a version is the live one that was created before it. A
 * version costs the bytes that its base lacks, or its full size if they were not measured
 * (`consensus/records/shared-bytes.ts`).
 */
export class VersionCosts {
  readonly #components: VersionCostsComponents

  constructor(components: VersionCostsComponents) {
    this.#components = components
  }

  /**
   * Measures the content of a new version against its base.
   *
   * @param options - `allocations` are the peers that received an upload, and `bytes` is its size if it contained all
   *   blocks
   */
  async compare(history: History, root: CID, options: MeasureOptions): Promise<Partial<Measured>> {
    const previous = chainOf(history).findLast(({ id }) => id < timeDigits(Date.now() + 1))
    return (previous && (await this.#measure(root, previous, options))) ?? {}
  }

  /**
   * Measures each version again if its base differs between two histories. Call it before a removal, and after a
   * restore.
   */
  async rebase(before: History, after: History, options: AbortOptions): Promise<void> {
    const former = chainOf(before)
    const chain = chainOf(after)
    const formerBases = new Map(former.map(({ id }, i) => [id, former[i - 1]?.id]))
    for (const [i, version] of chain.entries()) {
      const previous = chain[i - 1]
      if (previous === undefined) continue
      const hasSameBase = formerBases.get(version.id) === previous.id || version.alias.base?.id === previous.id
      if (hasSameBase) continue
      const base = (await this.#measure(version.cid, previous, options))?.base ?? estimateBase(version, before, after)
      if (base === undefined) continue
      await this.#components.requests.update(version, (stored) =>
        isVersion(stored) ? withTag(stored, { base }) : stored
      )
    }
  }

  /** @param known - sizes that are not recorded yet */
  async sizesOf({ versions }: History, known: Sizes = new Map()): Promise<Sizes> {
    const keys = [...new Set(versions.map(({ cid }) => pinKey(cid)))]
    const recorded = await this.#components.records.getMany(SIZES, keys)
    const sizes = new Map(known)
    for (const [i, key] of keys.entries()) if (recorded[i] !== undefined) sizes.set(key, recorded[i].bytes)
    return sizes
  }

  /** Returns the recorded bytes of a DAG, or else measures it. @throws ClusterError if no peer stores it */
  async sizeOf(root: CID, { allocations, signal }: MeasureOptions): Promise<number> {
    const { records, holders, livePeers } = this.#components
    const recorded = await records.get(SIZES, pinKey(root))
    return (recorded ?? (await holders.measure({ root }, allocations?.length ? allocations : livePeers(), { signal })))
      .bytes
  }

  /** Returns a lower bound for the bytes that the smaller history `after` would free. */
  async freedBy(before: History, after: History): Promise<number> {
    const rebased = after.versions.map((each) => withTag(each, { base: estimateBase(each, before, after) }))
    const sizes = await this.sizesOf(before)
    return Math.max(0, costOf(before, sizes) - costOf(after.with(rebased), sizes))
  }

  /**
   * Derives the size of a version from the size of its base and their difference. The result is wrong only if a changed
   * block also occurs in an unchanged subtree, so the difference is also the margin of error.
   *
   * @returns undefined if no peer stores both versions
   */
  async #measure(
    root: CID,
    base: Version,
    { allocations, bytes: counted, signal }: MeasureOptions
  ): Promise<Measured | undefined> {
    const { state, holders, records, livePeers } = this.#components
    const [pin, basePin] = await Promise.all([state.get(root), state.get(base.cid)])
    if (allocations === undefined && pin === undefined) return undefined
    const isAmong = (peer: PeerId, peers: readonly PeerId[] | null | undefined): boolean =>
      !peers?.length || peers.includes(peer)
    // This peer comes first, and cannot be unreachable.
    const peers = livePeers().filter(
      (peer) => isAmong(peer, allocations ?? pin?.allocations) && isAmong(peer, basePin?.allocations)
    )
    const dag = { root, base: base.cid }
    const split = (size: SizeRecord, added: number): Measured => {
      const addedBytes = Math.min(added, size.bytes)
      return { ...size, base: { id: base.id, sharedBytes: size.bytes - addedBytes, addedBytes } }
    }
    const [own, before] = await records.getMany(SIZES, [root, base.cid].map(pinKey))
    const difference = await holders.compare(dag, peers, { signal })
    if (difference !== undefined && before !== undefined) {
      const { addedBytes, removedBytes } = difference
      const bytes = before.bytes + addedBytes - removedBytes
      const margin = (before.margin ?? 0) + addedBytes + removedBytes
      if (margin <= MAX_MARGIN * bytes) {
        const size = counted === undefined ? (own ?? { bytes, margin }) : { bytes: counted }
        return split(size, addedBytes)
      }
    }
    const sizes = await holders.measure(dag, peers, { signal }).catch(() => undefined)
    if (sizes === undefined) return undefined
    // Measuring overstates the added bytes if the base is damaged. Comparing still works, so the lower figure counts.
    const added = Math.min(sizes.bytes - sizes.sharedBytes, difference?.addedBytes ?? Infinity)
    return split({ bytes: sizes.bytes }, added)
  }
}

/** The bytes that a history adds to the usage of an owner who has no other request for its content. */
export function costOf(history: History, sizes: Sizes): number {
  const costs = chainOf(history).map(({ id, cid, alias }) => ({ id, key: pinKey(cid), base: alias.base }))
  const keys = [...new Set(costs.map(({ key }) => key))]
  return keys.reduce((sum, key) => sum + (sizes.get(key) ?? 0), 0) - sharedBytes(costs)
}

/** The size of each live version, and its share of {@link costOf}. */
export function versionSizes(history: History, sizes: Sizes): Map<Version, VersionSize> {
  const result = new Map<Version, VersionSize>()
  const ids = new Set<string>()
  const keys = new Set<string>()
  for (const version of chainOf(history)) {
    const key = pinKey(version.cid)
    const { base } = version.alias
    const size = sizes.get(key)
    const added = base !== undefined && ids.has(base.id) ? base.addedBytes : size
    result.set(version, { size, addedBytes: keys.has(key) ? 0 : added })
    ids.add(version.id)
    keys.add(key)
  }
  return result
}

/** The live versions, in the order of their creation. */
function chainOf({ versions }: History): Version[] {
  return versions.filter(isLive).sort((a, b) => compareText(a.id, b.id))
}

/**
 * Follows the bases of a version to one that stays, assuming that it contains all blocks that the removed versions
 * added.
 */
function estimateBase({ alias }: Version, before: History, after: History): VersionBase | undefined {
  let { base } = alias
  for (const removed of chainOf(before.without(after.versions)).reverse()) {
    if (base?.id !== removed.id) continue
    const next = removed.alias.base
    if (next === undefined) return undefined
    const shared = Math.max(0, base.sharedBytes - next.addedBytes)
    base = { id: next.id, sharedBytes: shared, addedBytes: base.addedBytes + base.sharedBytes - shared }
  }
  return base
}
