import { setImmediate as nextTurn } from 'node:timers/promises'
import { FingerprintSet } from '@ipfs-cluster/dag'
import type { BlockLease } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'

interface LeaseEvents {
  onProtect(multihash: Uint8Array): void
  onProtectDag(root: CID): void
  onRelease(): void
}

/** Protects the blocks of one operation from garbage collection, until they are pinned. */
export class Lease implements BlockLease {
  readonly blocks: FingerprintSet = new FingerprintSet()
  /** Value of `performance.now()` at the start of the operation, for `BlockStore.flush`. */
  readonly since: number = performance.now()
  readonly #events: LeaseEvents

  constructor(events: LeaseEvents) {
    this.#events = events
  }

  protect(multihash: Uint8Array): void {
    this.blocks.add(multihash)
    this.#events.onProtect(multihash)
  }

  /** Protects all stored blocks of a DAG that is about to be pinned. */
  protectDag(root: CID): void {
    this.#events.onProtectDag(root)
  }

  release(): void {
    this.#events.onRelease()
  }

  [Symbol.dispose](): void {
    this.release()
  }
}

/**
 * Protects the blocks of running operations from garbage collection, without making either wait for the other: a pin
 * may wait for hours for a block that no peer stores.
 *
 * The garbage collector checks {@link protects} when it removes a block. Blocks protected during a collection stay so
 * until its end, even if their lease is released before, as the collector may have listed the pins before they were
 * pinned.
 */
export class Leases {
  /** Active leases, with the roots of their DAGs. */
  readonly #active = new Map<Lease, CID[]>()
  /** The blocks of all leases that were active since the collection started; undefined outside of a collection. */
  #protected: FingerprintSet | undefined
  /** Roots of protected DAGs that the running collection has not marked yet. */
  #newRoots: CID[] = []

  acquire(): Lease {
    const lease: Lease = new Lease({
      onProtect: (multihash) => this.#protected?.add(multihash),
      onProtectDag: (root) => {
        this.#active.get(lease)?.push(root)
        if (this.#protected !== undefined) this.#newRoots.push(root)
      },
      onRelease: () => this.#active.delete(lease)
    })
    this.#active.set(lease, [])
    return lease
  }

  /** True if a block must not be removed now. Protected DAGs are not considered, see {@link takeNewRoots}. */
  protects(multihash: Uint8Array): boolean {
    if (this.#protected !== undefined) return this.#protected.has(multihash)
    return this.#active.keys().some((lease) => lease.blocks.has(multihash))
  }

  get hasNewRoots(): boolean {
    return this.#newRoots.length > 0
  }

  /** Starts a collection. Only one collection can run at a time. */
  async beginCollection(): Promise<void> {
    const blocks = new FingerprintSet()
    this.#protected = blocks
    this.#newRoots = [...this.#active.values()].flat()
    for (const lease of [...this.#active.keys()]) for (const _ of blocks.addAll(lease.blocks)) await nextTurn()
  }

  /** Roots of protected DAGs that the collection must mark, each returned once. */
  takeNewRoots(): CID[] {
    return this.#newRoots.splice(0)
  }

  endCollection(): void {
    this.#protected = undefined
    this.#newRoots = []
  }
}
