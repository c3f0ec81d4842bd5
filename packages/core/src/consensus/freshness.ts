import type { Startable } from '@ipfs-cluster/runtime'
import type { Consensus } from './interface.ts'
import type { Records } from './records/index.ts'

/** The replicated stores of a peer. */
export type Store = 'pinset' | 'records'

export interface FreshnessComponents {
  consensus: Pick<Consensus, 'caughtUp' | 'progress' | 'quorum' | 'leader' | 'fault'>
  records: Pick<Records, 'caughtUp' | 'isComplete' | 'pollFault'>
}

/** True if a peer has heard of changes of the pinset that it has not merged. */
export function lacksChanges({ progress }: Pick<Consensus, 'progress'>): boolean {
  return progress !== undefined && progress.missing > 0
}

/**
 * The one definition of "up to date": a store has merged what the other peers had when this one started, and no change is
 * known to be missing or lost. That says nothing about the changes of peers that are unreachable.
 */
export class Freshness implements Startable {
  readonly #components: FreshnessComponents
  readonly #caughtUp = new Set<Store>()
  readonly #stopping = new AbortController()

  constructor(components: FreshnessComponents) {
    this.#components = components
  }

  start(): void {
    const { consensus, records } = this.#components
    const wait = async (store: Store, replica: Pick<Consensus, 'caughtUp'>): Promise<void> => {
      await replica.caughtUp?.(this.#stopping)
      this.#caughtUp.add(store)
    }
    // They reject only at the stop.
    void Promise.allSettled([wait('pinset', consensus), wait('records', records)])
  }

  stop(): void {
    this.#stopping.abort()
  }

  /** @returns undefined if all these stores are up to date */
  whyStale(...stores: readonly Store[]): string | undefined {
    const stale = stores.find((store) => !this.#caughtUp.has(store) || !this.#isComplete(store))
    return stale && `this peer may lack changes to the ${stale}`
  }

  /** True if the pinset is stale, and waiting does not help: some changes cannot be merged. */
  get isStalled(): boolean {
    return this.#components.consensus.progress?.state === 'incomplete'
  }

  #isComplete(store: Store): boolean {
    const { consensus, records } = this.#components
    if (store === 'records') return records.pollFault() === undefined && records.isComplete
    const lacksLeader = consensus.quorum !== undefined && consensus.leader === undefined
    return !lacksLeader && consensus.fault === undefined && !lacksChanges(consensus)
  }
}
