import type { PeerId, PinCountsInfo } from '@ipfs-cluster/api'
import type { LiveLine } from '@ipfs-cluster/cli-kit'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { hasSynced } from './status.ts'

/** The number of pinned and failed CIDs, out of the total that the follower must pin. */
export interface Progress {
  readonly pinned: number
  readonly failed: number
  readonly total: number
}

/** Statuses of pins that this peer does not have to pin. */
const IGNORED_STATUSES = new Set(['remote', 'sharded', 'unpinning', 'unpin_queued', 'unpin_error', 'unpinned'])

export function progressOf({ statuses }: Pick<PinCountsInfo, 'statuses'>): Progress {
  const counted = Object.entries(statuses).filter(([status]) => !IGNORED_STATUSES.has(status))
  return {
    pinned: statuses['pinned'] ?? 0,
    failed: statuses['pin_error'] ?? 0,
    total: counted.reduce((sum, [, count]) => sum + count, 0)
  }
}

/** Formats the progress as a sentence, such as `3 of 120 CIDs are pinned, 1 failed`. */
export function formatProgress({ pinned, failed, total }: Progress): string {
  if (total === 0) return 'the cluster has nothing for this peer to pin yet'
  const failures = failed === 0 ? '' : `, ${failed} failed and will be retried`
  return `${pinned} of ${total} CIDs are pinned${failures}`
}

const IDLE = 'there is nothing to store'
const NOT_SYNCED = '; the pinset is not synced yet, so more CIDs may follow'

/** Milliseconds between two requests for the counts. */
const INTERVAL = 5_000
const LIVE_INTERVAL = 500

/** Largest share of the time that may be spent counting a large pinset. */
const MAX_SHARE = 0.02

/** The maximum milliseconds that counting one pin takes. A longer time means that the machine is temporarily busy. */
const MAX_TIME_PER_PIN = 0.1

/** Milliseconds without a change of the counts after which the growth of the repository is logged. */
const SIZE_INTERVAL = 60_000

/** Milliseconds without further pins after which a share counts as complete. */
const SHARE_SETTLE_TIME = 5000

export interface ProgressLogComponents {
  readonly log: Logger
  readonly client: Pick<ClusterClient, 'pinCounts' | 'sync' | 'allocationPage'>
  readonly peerId: PeerId
  /** Shows the first sync on a live line instead of in log lines. Absent unless the log goes to a terminal. */
  readonly line?: Pick<LiveLine, 'show' | 'clear'> | undefined
  /** True for a volunteer, whose share grows in steps. @default false */
  readonly hasShare?: boolean
  readonly ipfs: Pick<IpfsConnector, 'repoStat'>
  /** Monotonic time in milliseconds. */
  readonly now?: () => number
}

/**
 * Logs changes in the progress of a running follower. Each line includes the size of the IPFS repository, because the
 * size of content that is not fetched yet is unknown.
 */
export class ProgressLog implements Startable {
  readonly #components: ProgressLogComponents
  readonly #now: () => number
  readonly #task: RepeatingTask
  #logged = { text: '', size: -1n, at: 0 }
  #duration = 0
  /** True from the end of the first sync. Later changes arrive all the time, and are not worth a mention. */
  #isSynced = false
  /** The last total of the first sync, and the last time at which the total changed or the sync was incomplete. */
  #active = { total: -1, at: 0 }
  /** The live line. It stays set until each pin is stored or has failed. */
  #line: ProgressLogComponents['line']

  constructor(components: ProgressLogComponents) {
    this.#components = components
    this.#line = components.line
    this.#now = components.now ?? ((): number => performance.now())
    const interval = (): number => this.interval
    this.#task = new RepeatingTask({
      name: 'follow-progress',
      get interval() {
        return interval()
      },
      run: (signal) => this.logProgress({ signal }),
      onError: (err) => components.log.debug(`counting pins: ${messageOf(err)}`)
    })
  }

  /** Milliseconds until the next count. */
  get interval(): number {
    return Math.max(this.#line === undefined ? INTERVAL : LIVE_INTERVAL, this.#duration / MAX_SHARE)
  }

  start(): void {
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
    this.#line?.clear()
  }

  /** Logs the progress if it has changed. */
  async logProgress(options: AbortOptions = {}): Promise<void> {
    const { log, client, ipfs } = this.#components
    // The sync is read first, so that the counts include everything that it has merged.
    this.#isSynced ||= hasSynced(await client.sync(options))
    const started = this.#now()
    const counts = await client.pinCounts(options)
    const pins = Object.values(counts.statuses).reduce((sum, count) => sum + count, 0)
    this.#duration = Math.min(this.#now() - started, pins * MAX_TIME_PER_PIN)
    const progress = progressOf(counts)
    const isSettled = this.#isSettled(progress)
    if (await this.#showFirstSync(progress, isSettled, options)) return
    if (progress.total === 0) return isSettled ? this.#logIdle(pins, options) : undefined
    const text = formatProgress(progress)
    const note = this.#isSynced ? '' : NOT_SYNCED
    const hasChanged = text + note !== this.#logged.text
    if (!hasChanged && started - this.#logged.at < SIZE_INTERVAL) return
    const { repoSize: size } = await ipfs.repoStat(options)
    if (!hasChanged && (size === this.#logged.size || progress.pinned === progress.total)) return
    log.info(`${text}; the IPFS node holds ${formatSize(size)}${note}`)
    this.#logged = { text: text + note, size, at: started }
  }

  /** True once the pinset is synced, and no pin is left to try. */
  #isSettled({ pinned, failed, total }: Progress): boolean {
    const isComplete = this.#isSynced && pinned + failed === total
    if (!isComplete || total !== this.#active.total) this.#active = { total, at: this.#now() }
    // The counts are also empty until the first comparison with the IPFS node.
    const mayGrow = this.#components.hasShare === true || total === 0
    return isComplete && (!mayGrow || this.#now() - this.#active.at >= SHARE_SETTLE_TIME)
  }

  /** Logs once why the follower stores nothing. @param pins - the size of the pinset */
  async #logIdle(pins: number, options: AbortOptions): Promise<void> {
    if (this.#logged.text === IDLE) return
    const { log, client, peerId } = this.#components
    const { items } = await client.allocationPage(['pin', 'shard-pin'], { ...options, peer: peerId, limit: 1 })
    let reason = 'no pin for followers fits in the storage budget so far'
    if (items.length === 0)
      reason = pins === 0 ? 'the cluster has no pins' : `none of the pins of the cluster (${pins}) is for followers`
    log.info(`${IDLE}: ${reason}. The follower keeps running, and stores new pins as they appear`)
    this.#logged = { ...this.#logged, text: IDLE }
  }

  /** @returns true while the live line is in use */
  async #showFirstSync(progress: Progress, isSettled: boolean, options: AbortOptions): Promise<boolean> {
    const { pinned, total } = progress
    if (this.#line === undefined) return false
    if (isSettled) {
      this.#line.clear()
      this.#line = undefined
      return false
    }
    const { repoSize } = await this.#components.ipfs.repoStat(options)
    const percent = Math.floor((100 * pinned) / total)
    const counts = `${formatProgress(progress)}, ${formatSize(repoSize)}`
    const text = this.#isSynced ? `Syncing: ${percent}%, ${counts}` : `Syncing: ${counts}${NOT_SYNCED}`
    this.#line.show(() => (total === 0 ? 'Syncing: waiting for the pins of the cluster' : text))
    return true
  }
}

export function formatSize(bytes: bigint | number): string {
  const megabytes = Number(bytes) / 1e6
  return megabytes < 1000 ? `${megabytes.toFixed(1)} MB` : `${(megabytes / 1000).toFixed(1)} GB`
}
