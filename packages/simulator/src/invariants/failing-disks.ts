import { leavingPeersOf } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { blockKey } from '@ipfs-cluster/dag'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { DISK_FAULTS, isRequest } from '../scenario/steps.ts'
import type { Step } from '../scenario/steps.ts'
import { HEALTH_DELAY } from './health.ts'
import { CONFIRMATION_WINDOW } from './minimums.ts'
import { stayingPeers } from './policy-model.ts'
import { MIN_GRACE_PERIOD, namesOf } from './progress.ts'

/** Milliseconds between two checks. */
const INTERVAL = 1000

/** Milliseconds that a move may take once it is due. */
const MOVE_TIME = 60_000

const FAULTS = new Set<Step['do']>([...DISK_FAULTS, 'fetches-fail', 'shared-outage'])

/**
 * The faults of one machine that follow each other too closely for a peer to tell them apart. Times are those of steps.
 */
interface Episode {
  readonly start: number
  end: number
  /** True if it consists only of shared outages. */
  isShared: boolean
  /** True if it includes a fault that no probe detects. Only the next retry of each pin shows that it has ended. */
  isSilent: boolean
}

/** A pin in the pinset of one machine. */
interface View {
  /** The staying peers. */
  readonly peers: readonly PeerId[]
  readonly leaving: readonly PeerId[]
  /** The peers that have stayed after all, because the move away from them was canceled. */
  readonly resumed: readonly PeerId[]
  /** The number of peers that were replaced. */
  readonly moves: number
  /** The number of those moves that repeated a canceled move, to a peer that can store the pin. */
  readonly repeats: number
  /** The number of those moves that replaced a stored replica with a peer that had failed, as no other was free. */
  readonly returns: number
}

interface TrackedPin {
  pin: Pin
  /** The peers to which the pin has ever been allocated. */
  readonly visited: Set<PeerId>
  readonly views: Map<Machine, View>
  /** The time since which the pin has waited for its next move, if it needs one. */
  waitingSince?: number | undefined
  /** The number of readable replicas at the last check. */
  replicas: number
}

/** Checks that replicas leave a failing disk in time, and that nothing else moves or is released. */
export class FailingDisks {
  readonly #world: World
  readonly #grace: number
  readonly #episodes: Episode[][]
  /** The times at which a fault begins or ends. */
  readonly #changes: number[]
  readonly #pins = new Map<string, TrackedPin>()

  /** True if only the faults of disks can move a pin. */
  static appliesTo({ policies, userChanges, snapshots, backups }: Scenario, steps: readonly Step[]): boolean {
    const others = new Set(steps.map((step) => step.do)).difference(new Set(['pin', 'add']))
    const pins = steps.filter(isRequest).map(({ pin }) => pin)
    const changesPins = new Set(pins).size < pins.length || policies.length + userChanges + snapshots + backups > 0
    return others.size > 0 && others.isSubsetOf(FAULTS) && !changesPins
  }

  constructor(world: World, steps: readonly Step[]) {
    const { peers, duration, repairAfter } = world.scenario
    const faults = steps.flatMap((step) => {
      if (!FAULTS.has(step.do)) return []
      const end = Math.min(duration, step.at + (('for' in step ? step.for : undefined) ?? duration))
      return {
        peer: step.peer,
        start: step.at,
        end,
        isShared: step.do === 'shared-outage',
        isSilent: step.do === 'fetches-fail'
      }
    })
    this.#world = world
    this.#grace = Math.max(repairAfter, MIN_GRACE_PERIOD)
    this.#changes = faults.flatMap(({ start, end }) => [start, end])
    this.#episodes = Array.from({ length: peers }, (_, index) =>
      episodesOf(faults.filter(({ peer, isShared }) => isShared || peer === index))
    )
    world.events.on('pinset', ({ machine, cid, pin }) => pin && this.#onPut(machine, cid, pin))
    world.events.on('added', (machine) =>
      machine.node.events.on('unpinned', ({ cid }) => this.#onRelease(machine, cid))
    )
  }

  /** The number of replicas that were allocated to another peer. */
  get moves(): number {
    return this.#pins.values().reduce((sum, tracked) => sum + movesOf(tracked), 0)
  }

  async watch(): Promise<never> {
    const { scheduler, timeline } = this.#world
    let checkedChange = -Infinity
    for (;;) {
      const changedAt = this.#changedAt
      for (const [cid, tracked] of this.#pins) this.#checkReplicas(cid, tracked, changedAt)
      if (changedAt > checkedChange && timeline.now >= changedAt + HEALTH_DELAY) {
        checkedChange = changedAt
        void this.#checkHealth(changedAt)
      }
      await scheduler.sleep(INTERVAL)
    }
  }

  get #changedAt(): number {
    return Math.max(...this.#changes.filter((time) => time <= this.#world.timeline.now))
  }

  #readableOn(cid: string): Machine[] {
    return this.#world.members.filter(({ node }) => node.isServing && node.repository.holds(cid))
  }

  #checkReplicas(cid: string, tracked: TrackedPin, changedAt: number): void {
    const { members, externalBlocks, config, checks, timeline } = this.#world
    const { pin } = tracked
    const holders = this.#readableOn(cid)
    const awaitsRetry = ({ id }: Machine, index: number): boolean =>
      tracked.visited.has(id) &&
      this.#episodes[index]?.some(({ start, isSilent }) => isSilent && start < timeline.now) === true
    const free = members.filter((each, index) => canStore(each) && !holders.includes(each) && !awaitsRetry(each, index))
    const hasSource = holders.length > 0 || (externalBlocks.has(blockKey(pin.cid)) && !members.some(awaitsRetry))
    const isDeficient = holders.length < pin.replicationFactorMin
    if (tracked.replicas < pin.replicationFactorMin && !isDeficient && movesOf(tracked) > 0) checks.applies('disks')
    // The grace period begins with the first replica.
    if (tracked.replicas === 0 && holders.length > 0) tracked.waitingSince = undefined
    tracked.replicas = holders.length
    const isRepairable = isDeficient && hasSource && free.length > 0 && !config.cluster.disableRepinning
    tracked.waitingSince = isRepairable ? (tracked.waitingSince ?? timeline.now) : undefined
    const waited = timeline.now - Math.max(tracked.waitingSince ?? Infinity, changedAt)
    if (waited <= HEALTH_DELAY + this.#grace + MOVE_TIME) return
    const count = `${holders.length} of ${pin.replicationFactorMin} readable replicas`
    timeline.fail(
      'disks',
      `${cid} has ${count} after ${Math.round(waited / 1000)} s, although [${namesOf(free)}] are free`
    )
  }

  #onPut(machine: Machine, cid: string, pin: Pin): void {
    const { members, checks, timeline } = this.#world
    const tracked: TrackedPin = this.#pins.get(cid) ?? { pin, visited: new Set(), views: new Map(), replicas: 0 }
    const peers = stayingPeers(pin)
    const before = tracked.views.get(machine) ?? { peers, leaving: [], resumed: [], moves: 0, repeats: 0, returns: 0 }
    const newcomers = members.filter(({ id }) => peers.includes(id) && !before.peers.includes(id))
    const added = newcomers.length
    const departed = before.peers.length + added - peers.length
    // A peer that brings a pin to its maximum replaces none. A surplus counts when it arises, not when it is removed.
    const max = pin.replicationFactorMax
    const moves = before.moves + (before.peers.length > max ? added : Math.max(departed, peers.length - max))
    this.#pins.set(cid, tracked)
    tracked.pin = pin
    const resumed = [...before.resumed, ...before.leaving].filter((peer) => peers.includes(peer))
    // The fault that caused a canceled move still justifies one move, as long as it costs the pin a replica.
    const holders = this.#readableOn(cid).map(({ id }) => id)
    const leavesFault = before.resumed.some((peer) => !peers.includes(peer) && !holders.includes(peer))
    const isRepeat = leavesFault && holders.length < pin.replicationFactorMax && newcomers.every(canStore)
    const repeats = before.repeats + (isRepeat && moves > before.moves ? 1 : 0)
    // A peer that has failed a pin may have recovered, so the pin may try it again when its last alternative fails.
    const losesReplica = members.some(
      ({ id, node }) => before.peers.includes(id) && !peers.includes(id) && node.repository.holds(cid)
    )
    const hasFreePeer = members.some((each) => canStore(each) && pin.allocations?.includes(each.id) !== true)
    const isReturn = losesReplica && !hasFreePeer && newcomers.some(({ id }) => tracked.visited.has(id))
    const returns = before.returns + (isReturn && !newcomers.every(canStore) ? 1 : 0)
    tracked.views.set(machine, { peers, leaving: leavingPeersOf(pin), resumed, moves, repeats, returns })
    const causes = members.flatMap(({ id }, index) => (tracked.visited.has(id) ? (this.#episodes[index] ?? []) : []))
    for (const peer of peers) tracked.visited.add(peer)
    if (moves === before.moves) return
    // The destination may have a fault that no peer has noticed, and then gets a grace period of its own.
    tracked.waitingSince = undefined
    const { length } = causes.filter(
      ({ start, end, isShared, isSilent }) =>
        !isShared && Math.min(isSilent ? Infinity : end, timeline.now) - start >= this.#grace
    )
    if (checks.applies('moves') && moves - repeats - returns > length)
      timeline.fail(
        'moves',
        `${cid} has made ${moves} moves, but ${length} faults of its peers outlasted the grace period`
      )
  }

  #onRelease({ name }: Machine, cid: string): void {
    const { members, checks, timeline } = this.#world
    const min = this.#pins.get(cid)?.pin.replicationFactorMin
    if (min === undefined) return
    const readable = this.#readableOn(cid).length
    const stored = members.filter(({ node }) => node.repository.holds(cid)).length
    const isRecent = stored > readable && timeline.now - this.#changedAt < CONFIRMATION_WINDOW
    if (checks.applies('disks', { 'recent-disk-loss': isRecent }) && readable < min)
      timeline.fail('disks', `${name} released ${cid}, which leaves ${readable} of ${min} readable replicas`)
  }

  /** A fault may stay unnoticed until a read or a write fails, so only a dead disk with replicas must be named. */
  async #checkHealth(changedAt: number): Promise<void> {
    const { members, checks, timeline, scheduler } = this.#world
    const asked = members[Math.floor(scheduler.now) % members.length]
    const dead = members.filter(({ node }) => node.isUp && !node.isServing && node.repository.pins.size > 0)
    const results = (await asked?.call((cluster) => cluster.members.healthChecks())) ?? []
    const failing = results.filter(({ name, state }) => name === 'pinning' && state !== 'unknown')
    const named = members.filter(({ id }) => failing.some(({ peers }) => peers.includes(id)))
    if (changedAt !== this.#changedAt || !checks.applies('health')) return
    if (dead.every((machine) => named.includes(machine)) && !named.some(canStore)) return
    timeline.fail(
      'health',
      `${asked?.name} reports the sick nodes [${namesOf(named)}], but [${namesOf(dead)}] have dead disks`
    )
  }
}

function canStore({ node }: Machine): boolean {
  return node.isUp && node.canFetch && node.diskFault === undefined
}

function movesOf({ views }: TrackedPin): number {
  return Math.max(...views.values().map(({ moves }) => moves))
}

/** @param faults - sorted by their start */
function episodesOf(faults: readonly Episode[]): Episode[] {
  const episodes: Episode[] = []
  for (const { start, end, isShared, isSilent } of faults) {
    const last = episodes.at(-1)
    if (last === undefined || start > last.end + HEALTH_DELAY) {
      episodes.push({ start, end, isShared, isSilent })
    } else {
      last.end = Math.max(last.end, end)
      last.isShared &&= isShared
      last.isSilent ||= isSilent
    }
  }
  return episodes
}
