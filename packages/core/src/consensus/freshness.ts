import type { Startable } from '@ipfs-cluster/runtime'
import type { Consensus } from './interface.ts'
import type { Records } from './records/index.ts'

/** The replicated stores of a peer. */
export type Store = 'pinset' | 'records'

export interface FreshnessComponents {
  consensus: Pick<Consensus, 'caughtUp' | 'progress' | 'quorum' | 'leader' | 'fault'>
  records: Pick<Records, 'caughtUp' | 'isComplete' | 'pollFault'>
}

/** True if a peer has received announcements of pinset changes that it has not merged. */
export function lacksChanges({ progress }: Pick<Consensus, 'progress'>): boolean {
  return progress !== undefined && progress.missing > 0
}

/**
 * The one definition of "up to date": a store has merged the changes that the other peers stored when this peer
 * started, and no change is known to be missing or lost. The definition does not cover the changes of unreachable
 * peers.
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
    // The waits reject only when the peer stops, so their errors are ignored.
    void Promise.allSettled([wait('pinset', consensus), wait('records', records)])
  }

  stop(): void {
    this.#stopping.abort()
  }

  /** Returns the reason why one of the stores is stale, or undefined if all of them are up to date. */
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
