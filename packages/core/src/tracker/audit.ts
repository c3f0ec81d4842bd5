import { ClusterError, TrackerStatusBits } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { IpfsConnector } from '../ipfs/interface.ts'
import type { PinState } from '../state/interface.ts'
import { AUDIT_SIZE } from './defaults.ts'
import { findLacking } from './holdings.ts'
import type { Operations } from './queue/operations.ts'
import type { PinsetListing } from './listing/pinset-listing.ts'
import { isRefusedInfo } from './status.ts'

export interface AuditComponents {
  state: Pick<PinState, 'listStored' | 'get'>
  ipfs: Pick<IpfsConnector, 'findPins'>
  pinset: Pick<PinsetListing, 'listSome'>
  operations: Pick<Operations, 'retained'>
  /** Called with the key of a settled pin that the IPFS node seems to lack. */
  onMissing(key: string, options: AbortOptions): Promise<void>
  /** Called if the IPFS node lacks some of the retained pins. */
  onRetainedMissing(): void
}

const FILTER = TrackerStatusBits.unexpectedly_unpinned | TrackerStatusBits.cluster_error

/**
 * Compares the pinset with the IPFS node, a few pins at a time. The audit detects an emptied repository at once, at a
 * cost that does not depend on the size of the pinset.
 */
export class Audit {
  readonly #components: AuditComponents
  readonly #interval: number
  /** Key of the last pin that was compared. */
  #after: string | undefined
  #dueAt = 0

  /** @param interval - minimum milliseconds between two comparisons; 0 disables them */
  constructor(components: AuditComponents, interval: number) {
    this.#components = components
    this.#interval = interval
  }

  /** Makes the next comparison due, for example because the IPFS node was restarted. */
  expire(): void {
    this.#dueAt = 0
  }

  /**
   * Compares the next pins, if a comparison is due.
   *
   * @throws ClusterError if the IPFS node fails
   */
  async run(options: AbortOptions): Promise<void> {
    if (this.#interval === 0 || performance.now() < this.#dueAt) return
    await this.#compareSettled(options)
    await this.#compareRetained(options)
    this.#dueAt = performance.now() + this.#interval
  }

  async #compareSettled(options: AbortOptions): Promise<void> {
    const { state, pinset } = this.#components
    const keysAfter = async (after: string | undefined, limit: number): Promise<string[]> => {
      const batches = await Array.fromAsync(state.listStored({ ...options, limit, ...(after && { after }) }))
      return batches.flat().map(({ key }) => key)
    }
    const next = await keysAfter(this.#after, AUDIT_SIZE)
    const left = this.#after === undefined ? 0 : AUDIT_SIZE - next.length
    const first = left === 0 ? [] : await keysAfter(undefined, left)
    const pins = await Array.fromAsync(pinset.listSome(FILTER, [...new Set([...first, ...next])].sort(), options))
    for (const { key, peers } of pins.flat()) {
      const [status] = peers
      // A refused pin is no evidence of a loss. The periodic recovery compares it with the listing of all pins.
      if (status.info !== undefined && isRefusedInfo(status.info)) continue
      if (status.info !== undefined) throw new ClusterError('ERR_IPFS', status.info.error)
      if (status.status !== 'unexpectedly_unpinned') continue
      await this.#components.onMissing(key, options)
      break
    }
    this.#after = first.at(-1) ?? next.at(-1)
  }

  async #compareRetained(options: AbortOptions): Promise<void> {
    const sample = [...this.#components.operations.retained.values().take(AUDIT_SIZE)]
    if ((await findLacking(sample, this.#components, options)).length > 0) this.#components.onRetainedMissing()
  }
}
