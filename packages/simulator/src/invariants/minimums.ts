import type { Machine } from '../cluster/machine.ts'
import type { World, WorldEvents } from '../cluster/world.ts'

/**
 * Milliseconds within which a release can overtake the notification of a lost disk or a changed pin, although its
 * confirmation was true when it was sent. This covers the longest random delays of the network and the IPFS node.
 */
export const CONFIRMATION_WINDOW = 45_000

interface History {
  /** The minimum in the pinset of each machine: 0 after a conversion, and -1 after a removal. */
  readonly current: Map<Machine, number>
  /** The last time at which a machine replaced each minimum. */
  readonly replacedAt: Map<number, number>
  /** The last time at which a disk with a replica was lost. */
  lostAt: number
}

const REMOVED = -1

/** Checks that no release takes a pin below the lowest minimum of replicas that a peer can still act on. */
export class Minimums {
  readonly #world: World
  readonly #histories = new Map<string, History>()

  constructor(world: World) {
    this.#world = world
    world.events.on('pinset', (change) => this.#onPinsetChange(change))
    world.events.on('directory:erased', (machine) => this.#histories.forEach(({ current }) => current.delete(machine)))
    world.events.on('node:erasing', ({ node }) => {
      for (const cid of node.repository.pins.keys()) this.#historyOf(cid).lostAt = world.scheduler.now
    })
  }

  /** True if the pinset of any peer contains the CID. */
  isPinned(cid: string): boolean {
    return this.#historyOf(cid)
      .current.values()
      .some((minimum) => minimum !== REMOVED)
  }

  /** True if a peer can still act on a removal of the CID. */
  isRemoved(cid: string): boolean {
    return this.#lowest(cid) === REMOVED
  }

  /** The replicas that a release of the CID must leave. */
  required(cid: string): number {
    return Math.max(1, this.#lowest(cid))
  }

  /** Checks that enough replicas remain. Call this after the IPFS node of a machine has unpinned the CID. */
  checkRelease(machine: Machine, cid: string): void {
    const { members, scheduler, checks, timeline } = this.#world
    const { current, lostAt } = this.#historyOf(cid)
    if ((current.get(machine) ?? 0) <= 0) return
    const minimum = this.#lowest(cid)
    const isChecked = checks.applies('durability', {
      'concurrent-unpin': minimum === REMOVED,
      'concurrent-conversion': minimum === 0,
      'recent-disk-loss': scheduler.now - lostAt < CONFIRMATION_WINDOW
    })
    const { length } = members.filter(({ node }) => node.repository.holds(cid))
    if (isChecked && length === minimum - 1)
      timeline.fail('durability', `${machine.name} unpinned ${cid}, which leaves ${length} of ${minimum} replicas`)
  }

  #lowest(cid: string): number {
    const { current, replacedAt } = this.#historyOf(cid)
    const since = this.#world.scheduler.now - CONFIRMATION_WINDOW
    return Math.min(...current.values(), ...[...replacedAt].flatMap(([minimum, time]) => (time > since ? minimum : [])))
  }

  #onPinsetChange({ machine, cid, pin }: WorldEvents['pinset']): void {
    const { current, replacedAt } = this.#historyOf(cid)
    const before = current.get(machine)
    if (before !== undefined) replacedAt.set(before, this.#world.scheduler.now)
    if (pin === undefined) current.set(machine, REMOVED)
    else current.set(machine, pin.type === 'meta-pin' ? 0 : Math.max(1, pin.replicationFactorMin))
  }

  #historyOf(cid: string): History {
    const history = this.#histories.get(cid) ?? { current: new Map(), replacedAt: new Map(), lostAt: -Infinity }
    this.#histories.set(cid, history)
    return history
  }
}
