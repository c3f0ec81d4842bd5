import type { Pin } from '@ipfs-cluster/api'
import type { Machine } from '../cluster/machine.ts'
import type { World, WorldEvents } from '../cluster/world.ts'
import { WRITEBACK_DELAY } from '../storage/disk.ts'

/** A request to change a pin. Times are in virtual milliseconds. */
export interface Change {
  /** An `update` changes only a pin that exists, and a `conversion` also keeps its name. */
  kind: 'pin' | 'update' | 'conversion' | 'unpin'
  /** Unique. The request gives this name to the pin, which shows where the change has arrived. */
  readonly name: string
  readonly startedAt: number
  /** The earlier changes to the pin that this one must override. All others are concurrent. */
  readonly overrides: ReadonlySet<Change>
  /** The machines that have applied the change. */
  readonly appliedOn: Set<Machine>
  /** Absent: the request is pending or has failed, so the change may or may not take effect. */
  acknowledgedAt?: number | undefined
  /** Set if the change was acknowledged, and all disks that had it were lost. */
  isLost?: boolean
}

/** Checks that the pinset reflects the acknowledged requests, and measures how fast they spread. */
export class ChangeLog {
  /** Milliseconds from a request until all peers that were running had applied it. */
  readonly propagationTimes: number[] = []
  /** Milliseconds from the start of a peer until it had applied the changes that it had missed. */
  readonly catchUpTimes: number[] = []
  readonly #world: World
  /** By the number of the pin. */
  readonly #changes = new Map<number, Change[]>()
  readonly #byName = new Map<string, Change>()
  readonly #byCid = new Map<string, Change[]>()
  /** The running machines that lack each acknowledged change. */
  readonly #propagating = new Map<Change, Set<Machine>>()
  readonly #catchingUp = new Map<Machine, { since: number; missing: Set<Change> }>()
  /** The machine that received each request. It must sync the change before it responds. */
  readonly #origins = new Map<Change, Machine>()
  /** The changes that each machine has merged recently, and so may not have synced. */
  readonly #merged = new Map<Machine, { time: number; change: Change }[]>()

  constructor(world: World) {
    this.#world = world
    world.events.on('pinset', (event) => this.#onPinsetChange(event))
    world.events.on('started', (machine) => this.#onStarted(machine))
    world.events.on('exited', (machine) => {
      this.#catchingUp.delete(machine)
      for (const change of this.#propagating.keys()) this.#stopWaiting(change, machine)
    })
    world.events.on('directory:erased', (machine) => this.#onLost(machine, this.#byName.values()))
    world.events.on('directory:rollback', ({ machine, since }) => {
      this.#onLost(
        machine,
        this.#merged.get(machine)?.flatMap(({ time, change }) => (time >= since ? change : [])) ?? []
      )
    })
  }

  /** Number of acknowledged changes that a running peer lacks. */
  get propagating(): number {
    return this.#propagating.size
  }

  /** Records a request to a machine. */
  begin(pin: number, kind: Change['kind'], machine: Machine): Change {
    const earlier = this.#changesOf(pin)
    // Raft orders changes by real time, and CRDT by what the peer has merged.
    const isRaft = this.#world.scenario.consensus === 'raft'
    const overrides = new Set(earlier.filter((each) => each.appliedOn.has(machine) || (isRaft && isAcknowledged(each))))
    const name = `pin${pin}.v${this.#byName.size}`
    const change = { kind, name, startedAt: this.#world.scheduler.now, overrides, appliedOn: new Set<Machine>() }
    earlier.push(change)
    this.#origins.set(change, machine)
    this.#byName.set(name, change)
    return change
  }

  /** Records the CID of a pin. For an upload, it is known only at the end. */
  identify(pin: number, cid: string): void {
    this.#byCid.set(cid, this.#changesOf(pin))
  }

  acknowledge(pin: number, change: Change): void {
    change.acknowledgedAt = this.#world.scheduler.now
    // Peers can skip a version that was overridden, so only pins with a single change are measured.
    const changes = this.#changesOf(pin)
    if (changes.length > 1) return changes.forEach((each) => this.#propagating.delete(each))
    const lacking = this.#world.running.filter((machine) => !change.appliedOn.has(machine))
    if (lacking.length > 0) this.#propagating.set(change, new Set(lacking))
    else this.propagationTimes.push(change.acknowledgedAt - change.startedAt)
  }

  /** Forgets a request that the peer has rejected without any effect. */
  reject(pin: number, change: Change): void {
    const changes = this.#changesOf(pin)
    changes.splice(changes.indexOf(change), 1)
  }

  /** True if the pin was acknowledged, and no client has tried to remove it. */
  isWanted(pin: number): boolean {
    const changes = this.#changesOf(pin)
    return (
      changes.some((each) => each.kind === 'pin' && isAcknowledged(each)) &&
      changes.every(({ kind }) => kind !== 'unpin')
    )
  }

  /** Yields the differences between a converged pinset and the acknowledged requests. */
  *check(pinset: ReadonlyMap<string, Pin>): Generator<string, void> {
    for (const [cid, changes] of this.#byCid) {
      const problem = checkPin(changes, pinset.get(cid)?.name)
      if (problem !== undefined) yield `${cid} ${problem}`
    }
  }

  #changesOf(pin: number): Change[] {
    const changes = this.#changes.get(pin) ?? []
    this.#changes.set(pin, changes)
    return changes
  }

  #onPinsetChange({ machine, cid, pin }: WorldEvents['pinset']): void {
    const change = pin && this.#byName.get(pin.name)
    if (change === undefined) {
      // A removal can be attributed only if there is a single unpin.
      const unpins = pin === undefined ? this.#byCid.get(cid)?.filter(({ kind }) => kind === 'unpin') : undefined
      if (unpins?.length === 1) for (const unpin of unpins) this.#onApplied(machine, unpin)
      return
    }
    this.#onApplied(machine, change)
  }

  #onApplied(machine: Machine, change: Change): void {
    if (change.appliedOn.has(machine)) return
    change.appliedOn.add(machine)
    const { now } = this.#world.scheduler
    const merged = this.#merged.get(machine) ?? []
    this.#merged.set(machine, merged)
    while ((merged[0]?.time ?? now) < now - WRITEBACK_DELAY) merged.shift()
    if (this.#origins.get(change) !== machine) merged.push({ time: now, change })
    this.#stopWaiting(change, machine)
    const progress = this.#catchingUp.get(machine)
    if (progress?.missing.delete(change) === true && progress.missing.size === 0) {
      this.catchUpTimes.push(now - progress.since)
    }
  }

  #stopWaiting(change: Change, machine: Machine): void {
    const lacking = this.#propagating.get(change)
    if (lacking?.delete(machine) !== true || lacking.size > 0) return
    this.#propagating.delete(change)
    this.propagationTimes.push(this.#world.scheduler.now - change.startedAt)
  }

  #onStarted(machine: Machine): void {
    const measured = this.#changes.values().flatMap((changes) => (changes.length === 1 ? changes : []))
    const missing = new Set(measured.filter((change) => isAcknowledged(change) && !change.appliedOn.has(machine)))
    this.#catchingUp.set(machine, { since: this.#world.scheduler.now, missing })
  }

  #onLost(machine: Machine, changes: Iterable<Change>): void {
    for (const change of changes) {
      if (this.#origins.get(change) === machine) this.#origins.delete(change)
      change.appliedOn.delete(machine)
      // Raft has stored an acknowledged change on a quorum, even if no other member has applied it.
      if (this.#origins.has(change) || change.appliedOn.size > 0 || this.#world.scenario.consensus === 'raft') continue
      change.isLost ||= isAcknowledged(change)
      change.acknowledgedAt = undefined
      this.#propagating.delete(change)
    }
  }
}

/**
 * Checks that some order of the changes explains the final state of a pin.
 *
 * @param name - the name of the pin; undefined if it is not in the pinset
 * @returns the problem, if any
 */
export function checkPin(changes: readonly Change[], name: string | undefined): string | undefined {
  const acknowledged = changes.filter(isAcknowledged)
  if (name === undefined) {
    const unpins = changes.filter(({ kind }) => kind === 'unpin')
    const lost = acknowledged.find(
      ({ kind, startedAt }) =>
        kind === 'pin' && unpins.every(({ acknowledgedAt = Infinity }) => acknowledgedAt < startedAt)
    )
    return lost && `is not in the pinset, although ${lost.name} was acknowledged and not unpinned`
  }
  const winner = changes.find((change) => change.name === name)
  if (winner === undefined) return `has the name "${name}", which no request has set`
  // A conversion writes the version that its peer has, which can be concurrent with any other.
  if (changes.some(({ kind }) => kind === 'conversion')) return undefined
  // An unpin also defeats concurrent updates. Otherwise, they would restore a pin whose content has been deleted.
  const pins = changes.filter(({ kind }) => kind === 'pin')
  // The pin can remain nevertheless: the withdrawal of such an update can outlive the unpin, and a pin request that the
  // unpin has not seen keeps its own version.
  const mayWithdraw = (unpin: Change, update: Change): boolean =>
    !update.overrides.has(unpin) &&
    !unpin.overrides.has(update) &&
    (unpin.isLost === true ||
      (!unpin.overrides.has(winner) &&
        pins.some((pin) => unpin.overrides.has(pin) && update.overrides.has(pin) && !winner.overrides.has(pin))))
  const mayBeWithdrawn = (change: Change): boolean =>
    change.kind === 'update' && changes.some((each) => each.kind === 'unpin' && mayWithdraw(each, change))
  const later = acknowledged
    .filter((change) => !mayBeWithdrawn(change))
    .find(
      ({ kind, overrides }) => overrides.has(winner) || (kind === 'unpin' && pins.every((pin) => overrides.has(pin)))
    )
  return later && `is still ${name}, although the later ${later.kind} ${later.name} was acknowledged`
}

function isAcknowledged({ acknowledgedAt }: Change): boolean {
  return acknowledgedAt !== undefined
}
