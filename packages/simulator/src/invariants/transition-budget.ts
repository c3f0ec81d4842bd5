import type { Pin, Policy } from '@ipfs-cluster/api'
import type { World } from '../cluster/world.ts'

const HOUR = 3_600_000
const DEFAULT_CHANGES_PER_HOUR = 1000

/** Milliseconds within which peers receive each other's metrics again after a partition. */
const REJOIN_TIME = 60_000

/** Checks that the transitions in every period of time are within the `changes_per_hour` of their policy. */
export class TransitionBudget {
  count = 0
  readonly #world: World
  /**
   * The sequence of a pin's policies under one name. Each request sets a new name, so a change under the same name is a
   * transition.
   */
  readonly #histories = new Map<string, string[]>()
  /** Virtual milliseconds of the transitions from each policy. */
  readonly #times = new Map<string, number[]>()
  /** The highest budget that each policy has had. */
  readonly #budgets = new Map<string, number>()
  /** The time of the last transition during a partition. */
  #partitionedAt = -Infinity

  constructor(world: World) {
    this.#world = world
    world.events.on('policy', ({ name, changesPerHour = DEFAULT_CHANGES_PER_HOUR }: Policy) =>
      this.#budgets.set(name, Math.max(changesPerHour, this.#budgets.get(name) ?? 0))
    )
    world.events.on('pinset', ({ pin }) => {
      if (pin?.type === 'pin' || pin?.type === 'meta-pin') this.#onPin(pin)
    })
  }

  #onPin({ name, metadata }: Pin): void {
    const history = this.#histories.get(name) ?? []
    const from = history.at(-1)
    const to = metadata?.policy
    if (to === undefined || history.includes(to)) return
    this.#histories.set(name, [...history, to])
    if (from !== undefined) this.#onTransition(from)
  }

  #onTransition(policy: string): void {
    const { scheduler, config, machines, fabric, timeline } = this.#world
    const times = [...(this.#times.get(policy) ?? []), scheduler.now]
    this.#times.set(policy, times)
    this.count++
    if (fabric.cuts.size > 0) this.#partitionedAt = scheduler.now
    const rejoinedAt = this.#partitionedAt + config.cluster.stateSyncInterval + REJOIN_TIME
    this.#world.checks.applies('placement', { partition: scheduler.now <= rejoinedAt })
    for (const [i, since] of times.entries()) {
      // Each side of a partition can spend the whole budget.
      const rate = ((this.#budgets.get(policy) ?? 0) / HOUR) * (since <= rejoinedAt ? machines.length : 1)
      // A scan spends the budget of the interval before it, and each peer can save up for one change.
      const limit = Math.floor(rate * (scheduler.now - since + config.cluster.stateSyncInterval)) + machines.length
      if (times.length - i > limit)
        timeline.fail(
          'placement',
          `${times.length - i} pins left the policy ${policy} while its budget allowed ${limit}`
        )
    }
  }
}
