import { RECORDS_NAMESPACE } from '@ipfs-cluster/core/internal-do-not-import/consensus/records'
import { CrdtKeys, DEFAULT_NAMESPACE } from '@ipfs-cluster/merkle-crdt'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'

/** The replicated stores of a peer. */
export type Store = 'pinset' | 'records'

const KEYS: Record<Store, CrdtKeys> = {
  pinset: new CrdtKeys(DEFAULT_NAMESPACE),
  records: new CrdtKeys(RECORDS_NAMESPACE)
}

/** An operation that has just ended on a machine. */
export interface RevivalSource {
  readonly origin: Machine
  /** True if the operation failed. A Raft leader can still commit the writes that were forwarded to it. */
  readonly hasFailed?: boolean
}

/**
 * An operation that may have brought back removed data: a restore from a backup or the trash, or `state accept-loss`.
 * The operation excuses earlier and concurrent removals, but not a removal on a peer that had already merged its
 * writes.
 */
export class Revival {
  /** The heads of each CRDT on the origin when the operation ended. */
  readonly #heads: ReadonlyMap<CrdtKeys, readonly string[]>
  /** The changes whose loss the origin had accepted. They cannot include the writes of this operation. */
  readonly #skipped: ReadonlySet<string>
  readonly #isInDoubt: boolean

  /** @param stores - the stores that a later removal depends on */
  constructor({ scenario }: World, { origin, hasFailed = false }: RevivalSource, stores: readonly Store[]) {
    const isRaft = scenario.consensus === 'raft'
    // Raft orders the changes of the pinset by real time.
    const sets = stores.filter((store) => !isRaft || store !== 'pinset').map((store) => KEYS[store])
    this.#heads = new Map(sets.map((keys) => [keys, keysBelow(origin, keys.heads)]))
    this.#skipped = new Set(sets.flatMap((keys) => keysBelow(origin, keys.skipped)))
    this.#isInDoubt = isRaft && hasFailed
  }

  /** True if a request that starts now on a machine certainly follows the writes of the operation. */
  precedesRequestOn(machine: Machine): boolean {
    const hasMerged = (keys: CrdtKeys, heads: readonly string[]): boolean =>
      heads.every((id) => machine.database.tree.has(keys.processedBlock(id))) &&
      // A head can be merged before its ancestors.
      [keys.missing, keys.skipped].flatMap((prefix) => keysBelow(machine, prefix)).every((id) => this.#skipped.has(id))
    return !this.#isInDoubt && this.#heads.entries().every(([keys, heads]) => hasMerged(keys, heads))
  }
}

/** The keys with a prefix in the datastore of a machine, without that prefix. */
export function keysBelow({ database }: Machine, prefix: string): string[] {
  return database.tree.getRange(prefix, `${prefix}\xff`).map(([key]) => key.slice(prefix.length))
}
