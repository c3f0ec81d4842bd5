import { cidToText, ClusterError, controlOf, withControl } from '@ipfs-cluster/api'
import type { Pin, ReplacementInfo } from '@ipfs-cluster/api'
import type { AbortOptions, EventSource, Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { isRepinned, timesPinnedSoFar } from '../../consensus/index.ts'
import type { Cause, Consensus, PinWriter } from '../../consensus/index.ts'
import type { ClusterEvents } from '../../members/events.ts'
import { pinKey } from '../../state/codec/index.ts'
import { isChildPin } from '../../state/index.ts'

/** The maximum number of pending replacements in the cluster. Each peer lists them in memory. */
export const MAX_REPLACEMENTS = 50_000

export interface ReplacementsComponents {
  log: Logger
  consensus: Pick<Consensus, 'versions' | 'resolveConflicts'>
  writer: PinWriter
  events: EventSource<ClusterEvents>
}

type EditOptions = AbortOptions & { cause?: Cause }

/** A replacement as this peer has last seen it. */
export interface PendingReplacement extends ReplacementInfo {
  /** True if the successor was unpinned since. That cancels the replacement, even if it is pinned again. */
  hasLostSuccessor?: boolean
}

/**
 * Starts, cancels and lists the replacements of `pin update --unpin`. Each is stored in the old pin, as
 * `ControlState.replacedBy`, and the `replacements` controller finishes it. The list is only an index of the pinset.
 */
export class Replacements {
  readonly #components: ReplacementsComponents
  /** The pending replacements, by the key of the old pin. */
  readonly #pending = new Map<string, PendingReplacement>()
  /** The pending replacements, by the key of the successor. */
  readonly #bySuccessor = new Map<string, Set<PendingReplacement>>()

  constructor(components: ReplacementsComponents) {
    this.#components = components
    components.events.on('pin:put', ({ pin }) => void this.index(pin.cid, pin))
    components.events.on('pin:delete', ({ cid }) => {
      this.index(cid, undefined)
      for (const pending of this.predecessorsOf(cid)) pending.hasLostSuccessor = true
    })
  }

  list(): ReplacementInfo[] {
    return Array.from(this.#pending.values(), ({ from, to, reason }) => ({ from, to, reason }))
  }

  predecessorsOf(cid: CID): PendingReplacement[] {
    return this.#pending.size === 0 ? [] : [...(this.#bySuccessor.get(pinKey(cid)) ?? [])]
  }

  /** True if a CID may be the successor of a pin. Also true while an unresolved conflict could hide a replacement. */
  async mayHavePredecessors(cid: CID): Promise<boolean> {
    return (await this.#components.consensus.resolveConflicts?.()) === false || this.predecessorsOf(cid).length > 0
  }

  /** Updates the list with the current pin of a CID. @returns its replacement, if it has one */
  index(from: CID, pin: Pin | undefined): PendingReplacement | undefined {
    const to = pin === undefined || isChildPin(pin) ? undefined : controlOf(pin).replacedBy?.cid
    const known = this.#pending.size === 0 ? undefined : this.#pending.get(pinKey(from))
    if (known?.to.equals(to) === true) return known
    if (known !== undefined) {
      this.#pending.delete(pinKey(from))
      const siblings = this.#bySuccessor.get(pinKey(known.to))
      siblings?.delete(known)
      if (siblings?.size === 0) this.#bySuccessor.delete(pinKey(known.to))
    }
    const pending = to && { from, to, reason: '' }
    if (pending === undefined || this.#pending.size >= MAX_REPLACEMENTS) return pending
    this.#pending.set(pinKey(from), pending)
    const successorKey = pinKey(pending.to)
    const predecessors = this.#bySuccessor.get(successorKey) ?? new Set<PendingReplacement>()
    predecessors.add(pending)
    this.#bySuccessor.set(successorKey, predecessors)
    return pending
  }

  /** @throws ClusterError `ERR_BUSY` if too many replacements are pending */
  checkLimit(): void {
    if (this.#pending.size < MAX_REPLACEMENTS) return
    throw new ClusterError('ERR_BUSY', `too many pending replacements: the limit is ${MAX_REPLACEMENTS}`)
  }

  /**
   * Starts a replacement, which overrides an earlier replacement of the same pin. Call it after the successor is
   * pinned.
   */
  async start(old: CID, successor: CID): Promise<void> {
    const { consensus, writer } = this.#components
    await writer.update(old, 'edit', async (pin) => {
      const replacement = { cid: successor, timesPinned: timesPinnedSoFar(await consensus.versions?.(old)) }
      return pin && withControl(pin, { replacedBy: { ...replacement, timestamp: pin.timestamp.seconds } })
    })
  }

  /**
   * Cancels the replacements whose successor is `cid`. Call it before a client unpins that CID. The old pins survive
   * even if another peer removes them concurrently.
   */
  async keepPredecessors(cid: CID, options?: AbortOptions): Promise<void> {
    for (const pending of this.predecessorsOf(cid))
      await this.cancel(pending, `${cidToText(cid)} was unpinned`, { ...options, cause: 'keep' })
  }

  /** Keeps the old pin, unless it has another successor by now. */
  async cancel(replacement: ReplacementInfo, reason: string, options?: EditOptions): Promise<void> {
    if (await this.redirect(replacement, undefined, options))
      this.#components.log.info(`${cidToText(replacement.from)} is no longer being replaced: ${reason}`)
  }

  /** Changes or removes the successor. @returns false if the replacement no longer exists */
  async redirect({ from, to }: ReplacementInfo, next: CID | undefined, options?: EditOptions): Promise<boolean> {
    // Opposite replacements can overlap, and the pin that remains must not replace itself.
    const cid = from.equals(next) ? undefined : next
    const edit = (pin: Pin | undefined): Pin | undefined => {
      const { replacedBy } = controlOf(pin)
      if (pin === undefined || replacedBy === undefined || !replacedBy.cid.equals(to)) return undefined
      return withControl(pin, { replacedBy: cid && { ...replacedBy, cid } })
    }
    return (await this.#components.writer.update(from, options?.cause ?? 'edit', edit, options)).isWritten
  }

  /** True if a client may have pinned a CID again without removing its replacement. */
  async isRepinned(pin: Pin): Promise<boolean> {
    return isRepinned(pin, await this.#components.consensus.versions?.(pin.cid))
  }
}
