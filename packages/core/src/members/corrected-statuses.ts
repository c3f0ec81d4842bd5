import { isHeld, matchesFilter, TrackerStatusBits } from '@ipfs-cluster/api'
import type { PinInfo, StatusFilter } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { DamageReports } from '../content/verify/index.ts'
import type { IpfsConnector } from '../ipfs/interface.ts'
import { detailedEntry, infoOf, mergeSorted, settledDetail } from '../tracker/index.ts'
import type { ListPinsOptions, MemberEntry, PinTracker, StatusCounts } from '../tracker/index.ts'

const OUTAGE = 'the S3 bucket of the IPFS node is failing. Run "ipfs-cluster-ctl health checks"'

const { pinned: PINNED, pinning: PINNING, pin_error: PIN_ERROR, cluster_error: CLUSTER_ERROR } = TrackerStatusBits

export interface CorrectedStatusesComponents {
  tracker: Pick<PinTracker, 'list' | 'counts'>
  damageReports: Pick<DamageReports, 'keys' | 'status' | 'counts'>
  ipfs: Pick<IpfsConnector, 'bucketStat'>
}

/**
 * The statuses that this peer reports. The tracker treats every pin that the IPFS node lists as an intact replica, so
 * each of its statuses passes {@link correct}, in listings too.
 */
export class CorrectedStatuses {
  readonly #components: CorrectedStatusesComponents

  constructor(components: CorrectedStatusesComponents) {
    this.#components = components
  }

  /**
   * Applies known damage, and an outage of the bucket. During an outage, replicas have the status `cluster_error`. With
   * `pinned`, other peers would release theirs. With `pin_error`, repair would move the pins.
   */
  correct(tracked: PinInfo): PinInfo {
    const info = this.#components.damageReports.status(tracked)
    if (!this.#hasOutage || !isHeld(info, { toleratesLoss: true })) return info
    const reason = 'the replica counts again when the bucket recovers'
    const detail = { ...settledDetail('cluster_error', OUTAGE), reason }
    return { ...tracked, status: 'cluster_error', error: OUTAGE, detail }
  }

  /** Lists the pins whose corrected status matches a filter. */
  async *list(
    filter: StatusFilter,
    options: ListPinsOptions = {}
  ): AsyncGenerator<readonly MemberEntry[], void, undefined> {
    const { tracker, damageReports } = this.#components
    const hasOutage = this.#hasOutage
    const tracked = hasOutage && (filter & CLUSTER_ERROR) !== 0 ? filter | PINNED : filter
    let listing = tracker.list(tracked, options)
    if ((damageReports.keys.size === 0 && !hasOutage) || options.withoutIpfs === true) {
      yield* listing
      return
    }
    if ((tracked & PINNED) === 0 && (tracked & (PIN_ERROR | PINNING)) !== 0)
      listing = mergeSorted(listing, this.#damagedEntries(options))
    for await (const entries of listing) {
      const corrected = entries.flatMap((entry) => {
        const [peer] = entry.peers
        const mayChange = hasOutage || damageReports.keys.has(entry.key)
        if (!mayChange || (peer.info === undefined && !isHeld(peer))) return entry
        const info = this.correct(infoOf(entry))
        return matchesFilter(info.status, filter) ? detailedEntry(entry.key, info) : []
      })
      if (corrected.length > 0) yield corrected
    }
  }

  async counts(options?: AbortOptions): Promise<StatusCounts> {
    const { tracker, damageReports } = this.#components
    const counts = await damageReports.counts(await tracker.counts(options), { toleratesLoss: this.#hasOutage })
    const { pinned, ...others } = counts.statuses
    if (!this.#hasOutage || pinned === undefined) return counts
    return { ...counts, statuses: { ...others, cluster_error: pinned + (others.cluster_error ?? 0) } }
  }

  /** Looks up only the damaged pins, so that a listing of errors does not scan the pinset. */
  async *#damagedEntries(options: ListPinsOptions): AsyncGenerator<MemberEntry> {
    const damaged = this.#components.damageReports.keys
    const keys = options.keys?.filter((key) => damaged.has(key)) ?? [...damaged.keys()].sort()
    for await (const entries of this.#components.tracker.list(PINNED, { ...options, keys }))
      yield* entries.filter(({ key }) => damaged.has(key))
  }

  get #hasOutage(): boolean {
    return this.#components.ipfs.bucketStat?.()?.isUnreadable === true
  }
}
