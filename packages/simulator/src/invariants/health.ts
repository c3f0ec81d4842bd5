import { cidToText } from '@ipfs-cluster/api'
import type { Pin, Safety } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { isReplicated } from '@ipfs-cluster/core/internal-do-not-import/state'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Durability } from './durability.ts'
import { pinsetOf } from './pinsets.ts'
import type { Pinset } from './pinsets.ts'

/** Milliseconds by which a health report may lag behind the IPFS nodes. */
export const HEALTH_DELAY = 90_000

/** Compares the health reports of the peers with the IPFS nodes. */
export class Health {
  readonly #world: World
  readonly #durability: Durability
  /** For each CID, the time until which each machine has served it. */
  readonly #servedUntil = new Map<string, Map<Machine, number>>()
  readonly #pinsetChangedAt = new Map<Machine, number>()

  constructor(world: World, durability: Durability) {
    this.#world = world
    this.#durability = durability
    const updateAll = (machine: Machine, isServed: boolean): void => {
      for (const { cid, isDamaged } of machine.node.repository.pins.values())
        this.#update(machine, cid, isServed && !isDamaged)
    }
    world.events.on('added', (machine) => {
      machine.node.events.on('pinned', ({ cid }) => this.#update(machine, cid, machine.node.isServing))
      machine.node.events.on('unpinned', ({ cid }) => this.#update(machine, cid, false))
    })
    world.events.on('node:changed', (machine) => updateAll(machine, machine.node.isServing))
    world.events.on('node:erasing', (machine) => updateAll(machine, false))
    world.events.on('log', ({ machine, text }) => {
      if (!text.includes('different cluster secret')) return
      world.timeline.fail('health', `all peers have the same secret, but ${machine.name} logged: ${text}`)
    })
    world.events.on('pinset', ({ machine }) => this.#pinsetChangedAt.set(machine, world.scheduler.now))
  }

  /** Checks that a peer counts no replica that has not existed within {@link HEALTH_DELAY}. */
  async checkOptimism(machine: Machine): Promise<string | undefined> {
    const { now } = this.#world.scheduler
    const [safety, pinset] = await machine.call((cluster) => Promise.all([safetyOf(cluster), pinsetOf(cluster)]))
    // The report and the listing may describe different pinsets.
    const hasChanged = (this.#pinsetChangedAt.get(machine) ?? 0) >= now
    if (!this.#world.checks.applies('health', { 'changing-state': hasChanged })) return undefined
    const since = now - HEALTH_DELAY
    const deficient = this.#deficient(pinset, since)
    if (unhealthyCount(safety) < deficient.length) {
      return `${machine.name} reports ${unhealthyCount(safety)} unhealthy pins, but these lack replicas: ${deficient.slice(0, 10).join(' ')}`
    }
    const unavailable = this.#durability.wanted
      .filter(({ isDiscarded }) => isDiscarded !== true)
      .flatMap(({ root, unavailableSince = now }) => (unavailableSince < since ? cidToText(root) : []))
      .filter((cid) => pinset.has(cid))
    const reported = safety.unavailable + safety.possiblyUnavailable + (safety.pins.doubted ?? 0)
    if (reported >= unavailable.length) return undefined
    return `${machine.name} reports at most ${reported} unavailable pins, but these are: ${unavailable.slice(0, 10).join(' ')}`
  }

  /** Checks that no peer of a recovered cluster reports a problem that does not exist. */
  async checkPessimism(pinset: Pinset): Promise<string | undefined> {
    const { length } = this.#deficient(pinset, this.#world.scheduler.now)
    const isCorrupt = this.#world.members.some(({ node }) => node.repository.corrupt.size > 0)
    for (const machine of this.#world.members) {
      const safety = await machine.call(safetyOf)
      if (!this.#world.finalChecks.applies('health', { 'corrupt-block': isCorrupt })) continue
      if (unhealthyCount(safety) <= length) continue
      const { underReplicated, unavailable, uncertain } = safety.pins
      const report = `${underReplicated} under-replicated, ${unavailable} unavailable and ${uncertain} uncertain pins`
      return `${machine.name} reports ${report}, but only ${length} pins lack replicas`
    }
    return undefined
  }

  /** Returns the CIDs that fewer nodes than their minimum have served since a time. */
  #deficient(pinset: Pinset, since: number): string[] {
    const isDeficient = ([cid, pin]: [string, Pin]): boolean => {
      const replicas = [...(this.#servedUntil.get(cid)?.values() ?? [])].filter((until) => until >= since)
      return isReplicated(pin) && replicas.length < Math.max(1, pin.replicationFactorMin)
    }
    return [...pinset].filter(isDeficient).map(([cid]) => cid)
  }

  #update(machine: Machine, cid: string, isServed: boolean): void {
    const times = this.#servedUntil.get(cid) ?? new Map<Machine, number>()
    const until = isServed ? Infinity : Math.min(times.get(machine) ?? Infinity, this.#world.scheduler.now)
    this.#servedUntil.set(cid, times.set(machine, until))
  }
}

/** The report behind the metrics and alerts. Reading it causes no traffic. */
function safetyOf({ members }: Cluster): Promise<Safety> {
  return members.safety({ isCached: true })
}

function unhealthyCount({ pins }: Safety): number {
  return pins.underReplicated + pins.unavailable + pins.neverStored + pins.uncertain
}
