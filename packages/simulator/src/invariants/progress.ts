import { cidToText } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { SICK_NODE_FAULTS } from '../scenario/steps.ts'
import type { Step } from '../scenario/steps.ts'
import { HEALTH_DELAY } from './health.ts'

/** Milliseconds between two checks. */
const INTERVAL = 1000

/** The minimum time in milliseconds for which peers tolerate a sick node before they move the pins that it lacks. */
export const MIN_GRACE_PERIOD = 120_000

/**
 * Checks that the health checks name each sick IPFS node, and that each available pin gets its minimum of replicas in
 * time.
 */
export class Progress {
  /** Milliseconds from each acknowledgment until the pin had its minimum. */
  readonly pinTimes: number[] = []
  readonly #world: World
  /** The pins that lack their minimum, each with the time of its acknowledgment. */
  readonly #waiting = new Map<Pin, number>()
  #sick: Machine[] = []
  /** Time at which a node has last fallen sick or recovered. */
  #changedAt = -Infinity

  /** True if the time bound applies, which it does only without other faults and without requests that change pins. */
  static appliesTo({ unavailablePins }: Scenario, steps: readonly Step[]): boolean {
    const others = new Set(steps.map((step) => step.do)).difference(new Set(['pin']))
    return others.isSubsetOf(new Set(SICK_NODE_FAULTS)) && unavailablePins + others.size > 0
  }

  constructor(world: World) {
    this.#world = world
    world.events.on('placed', (pin) => this.#waiting.set(pin, world.scheduler.now))
  }

  async watch(): Promise<never> {
    const { scheduler, members } = this.#world
    let isHealthChecked = true
    for (;;) {
      // A fault can start and end between two checks, and still leave a call hanging.
      if (members.some(({ sicknessChangedAt }) => sicknessChangedAt > this.#changedAt)) {
        this.#sick = members.filter(({ node }) => node.fault !== undefined)
        this.#changedAt = scheduler.now
        isHealthChecked = false
      }
      for (const [pin, acknowledgedAt] of this.#waiting) this.#checkPin(pin, acknowledgedAt)
      if (!isHealthChecked && scheduler.now >= this.#changedAt + HEALTH_DELAY) {
        isHealthChecked = true
        void this.#checkHealth()
      }
      await scheduler.sleep(INTERVAL)
    }
  }

  #checkPin(pin: Pin, acknowledgedAt: number): void {
    const { scheduler, members, checks, timeline } = this.#world
    const cid = cidToText(pin.cid)
    const min = Math.max(1, pin.replicationFactorMin)
    const holders = members.filter(({ node }) => node.repository.holds(cid))
    const isLate = holders.length < min
    if (isLate && scheduler.now <= this.#deadlineOf(acknowledgedAt)) return
    this.#waiting.delete(pin)
    const usable = members.filter((machine) => holders.includes(machine) || !this.#sick.includes(machine))
    if (!checks.applies('progress', { 'too-few-peers': usable.length < min })) return
    const age = scheduler.now - acknowledgedAt
    if (isLate)
      timeline.fail('progress', `${cid} has ${holders.length} of ${min} replicas after ${Math.round(age / 1000)} s`)
    this.pinTimes.push(age)
  }

  /** Returns the deadline of a pin. A pin that was created before the peers detected a fault also waits for repair. */
  #deadlineOf(acknowledgedAt: number): number {
    const { config, scenario } = this.#world
    const knownAt = this.#changedAt + HEALTH_DELAY
    const start =
      acknowledgedAt >= knownAt ? acknowledgedAt : knownAt + Math.max(scenario.repairAfter, MIN_GRACE_PERIOD)
    return start + config.ipfsConnector.ipfshttp.pinTimeout + (1000 * scenario.pinSize) / scenario.bandwidth
  }

  async #checkHealth(): Promise<void> {
    const { members, checks, timeline, scheduler } = this.#world
    const sick = this.#sick
    const asked = members[Math.floor(scheduler.now) % members.length]
    const results = (await asked?.call((cluster) => cluster.members.healthChecks())) ?? []
    const failing = results.filter(({ name, state }) => name === 'pinning' && state !== 'unknown')
    const named = members.filter(({ id }) => failing.some(({ peers }) => peers.includes(id)))
    if (sick !== this.#sick || !checks.applies('health') || namesOf(named) === namesOf(sick)) return
    timeline.fail(
      'health',
      `${asked?.name} reports the sick nodes [${namesOf(named)}], but they are [${namesOf(sick)}]`
    )
  }
}

export function namesOf(machines: readonly Machine[]): string {
  return machines.map(({ name }) => name).join(' ')
}
