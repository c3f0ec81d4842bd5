import { blockIdOf, CrdtKeys, DEFAULT_NAMESPACE } from '@ipfs-cluster/merkle-crdt'
import type { BlockId } from '@ipfs-cluster/merkle-crdt'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import { storedSet } from '../storage/stored-set.ts'
import { checkConvergence } from './pinsets.ts'
import type { Pinset } from './pinsets.ts'
import { keysBelow } from './revival.ts'

const { missing: MISSING } = new CrdtKeys(DEFAULT_NAMESPACE)

/**
 * Checks that the followers have the pinset of the trusted peers. No peer accepts the heads or the base of a follower,
 * so its pinset may differ if it has a change that the trusted peers have lost with a disk.
 */
export class Followers {
  readonly #world: World
  readonly #skipped = new Set<BlockId>()
  #hasLostDisk = false

  constructor(world: World) {
    this.#world = world
    world.events.on('directory:erased', () => (this.#hasLostDisk = true))
  }

  /** Records the missing changes of a trusted peer. Call this before the peer skips them. */
  onAcceptLoss(machine: Machine): void {
    for (const id of keysBelow(machine, MISSING)) this.#skipped.add(id)
  }

  /** @param pinset - the pinset of `trusted` */
  async check(trusted: Machine, pinset: Pinset): Promise<string | undefined> {
    for (const follower of this.#world.followers.filter(({ isDestroyed }) => !isDestroyed)) {
      if (!follower.isUp) return `${follower.name} is down`
      const problem = await checkConvergence([trusted, follower], pinset)
      const isAhead = problem !== undefined && this.#hasLostDisk && (await this.#isAhead(follower, trusted))
      if (this.#world.finalChecks.applies('convergence', { 'lost-change': isAhead }) && problem !== undefined)
        return problem
    }
    return undefined
  }

  async #isAhead(follower: Machine, trusted: Machine): Promise<boolean> {
    const own = await storedSet(follower.database)
    const other = await storedSet(trusted.database)
    const ids = [...own.heads.map(blockIdOf), ...other.heads.map(blockIdOf), ...this.#skipped]
    const merged = await own.filterMerged(ids)
    const expected = await other.filterMerged(ids)
    return merged.isSupersetOf(expected) && merged.size > expected.size
  }
}
