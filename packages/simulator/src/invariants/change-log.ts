import type { Pin } from '@ipfs-cluster/api'
import type { Machine } from '../cluster/machine.ts'
import type { World, WorldEvents } from '../cluster/world.ts'
import { WRITEBACK_DELAY } from '../storage/disk.ts'
import { Checks } from './checks.ts'
import { Revival } from './revival.ts'
import type { RevivalSource } from './revival.ts'

/** The exemptions for a pin that has returned after its removal. */
type RevivalReason = 'restored-backup' | 'accepted-loss'

/** A request to change a pin. Times are in virtual milliseconds. */
export interface Change {
  /**
   * An `update` changes only an existing pin, and a `conversion` also keeps the pin's name. A `replacement` removes the
   * pin later.
   */
  kind: 'pin' | 'update' | 'conversion' | 'unpin' | 'replacement'
  /** The machine that received the request. */
  readonly origin: Machine
  /** A unique name. The request gives it to the pin, which shows where the change has arrived. */
  readonly name: string
  readonly startedAt: number
  /** The earlier changes to the pin that this one must override. All others are concurrent. */
  readonly overrides: ReadonlySet<Change>
  /** The machines that have applied the change. */
  readonly appliedOn: Set<Machine>
  /**
   * The time of the acknowledgment. Absent if the request is pending or has failed, so that the change may or may not
   * take effect.
   */
  acknowledgedAt?: number | undefined
  /** True if the change was acknowledged, and all disks that stored it were lost. */
  isLost?: boolean
  /**
   * The time at which the request ended. Absent while it can still write, like a failed request that was forwarded to a
   * Raft leader.
   */
  endedAt?: number
  /** True for an `update` that was requested as a pin. */
  isRepin?: boolean
  /** For a replacement, the CID of the new pin. */
  successor?: string
  /** For a replacement, the earlier pin requests that had certainly not reached its peer when it ended. */
  unseen?: readonly Change[]
  /** For a replacement, true if its peer was still fetching older changes. */
  isOnPartialHistory?: boolean
  /** For a finished conversion, the cluster DAG that its peer listed at the end. */
  clusterDag?: string | undefined
}

/** Checks that the pinset reflects the acknowledged requests, and measures how fast they spread. */
export class ChangeLog {
  /** Milliseconds from a request until all peers that were running had applied it. */
  readonly propagationTimes: number[] = []
  /** Milliseconds from the start of a peer until it had applied the changes that it had missed. */
  readonly catchUpTimes: number[] = []
  readonly byCid = new Map<string, Change[]>()
  readonly #world: World
  /** The operations that may have pinned a CID again, each with the changes of that CID that certainly follow it. */
  readonly #revivals: { cid: string; reason: RevivalReason; revival: Revival; later: Change[] }[] = []
  /** The changes by the number of their pin. */
  readonly #changes = new Map<number, Change[]>()
  readonly #byName = new Map<string, Change>()
  /** The CIDs that have reached their minimum of replicas at some time. */
  readonly #confirmed = new Set<string>()
  /** The cluster DAG of a sharded pin on each machine, by the changes of the pin. */
  readonly #clusterDags = new Map<Change[], Map<Machine, string | undefined>>()
  /** The pending replacements on each machine: the successor by the old CID. */
  readonly #successors = new Map<Machine, Map<string, string>>()
  /** Every successor that any machine has listed for a CID, including those after a redirection. */
  readonly #listedSuccessors = new Map<string, Set<string>>()
  /**
   * The requests that have kept a pin by unpinning its successor, by CID. `seen` lists the changes of the pin that the
   * origin had applied.
   */
  readonly #kept = new Map<string, { origin: Machine; seen: Change[] }>()
  /** The running machines that lack each acknowledged change. */
  readonly #propagating = new Map<Change, Set<Machine>>()
  readonly #catchingUp = new Map<Machine, { since: number; missing: Set<Change> }>()
  /** The machine that received each request. That machine must sync the change before it responds. */
  readonly #origins = new Map<Change, Machine>()
  /** The changes that each machine has merged recently, and so may not have synced. */
  readonly #merged = new Map<Machine, { time: number; change: Change }[]>()

  constructor(world: World) {
    this.#world = world
    world.events.on('pinset', (event) => this.#onPinsetChange(event))
    world.events.on('backup:restored', (event) => this.#onRevived('restored-backup', event))
    world.events.on('loss:accepted', (event) => this.#onRevived('accepted-loss', event))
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
    const clusterDag = this.#clusterDags.get(earlier)?.get(machine)
    // A conversion sets no name, so its result shows where it has arrived.
    const hasArrived = (each: Change): boolean =>
      each.kind === 'conversion' &&
      each.endedAt !== undefined &&
      (each.origin === machine || each.clusterDag === clusterDag)
    const overrides = new Set(
      earlier.filter((each) => each.appliedOn.has(machine) || hasArrived(each) || (isRaft && isAcknowledged(each)))
    )
    const name = `pin${pin}.v${this.#byName.size}`
    const change = {
      kind,
      name,
      origin: machine,
      startedAt: this.#world.scheduler.now,
      overrides,
      appliedOn: new Set<Machine>()
    }
    earlier.push(change)
    for (const { cid, revival, later } of this.#revivals) {
      if (this.byCid.get(cid) === earlier && revival.precedesRequestOn(machine)) later.push(change)
    }
    if (kind === 'unpin' && !isRaft) this.#keepPredecessors(earlier, machine)
    this.#origins.set(change, machine)
    this.#byName.set(name, change)
    return change
  }

  /** Records the CID of a pin. The CID of an upload is known only at its end. */
  identify(pin: number, cid: string): void {
    this.byCid.set(cid, this.#changesOf(pin))
  }

  acknowledge(pin: number, change: Change): void {
    change.acknowledgedAt = this.#world.scheduler.now
    this.#end(pin, change)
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

  /** Records an error after which the change may or may not have taken effect. */
  fail(pin: number, change: Change): void {
    if (this.#world.scenario.consensus !== 'raft' || change.kind === 'conversion') this.#end(pin, change)
  }

  /** Records that a CID has its minimum of replicas, so that the pins that it replaces may be removed. */
  confirm(cid: string): void {
    this.#confirmed.add(cid)
  }

  /** Returns the successors that any machine has listed for a CID at some time. */
  successorsOf(cid: string): string[] {
    return [...(this.#listedSuccessors.get(cid) ?? [])]
  }

  /** True if a pin request was acknowledged, and no removal is later or concurrent. */
  isWanted(pin: number): boolean {
    return lastingPin(this.#effective(this.#changesOf(pin))) !== undefined
  }

  /** Returns the time at which a wanted pin was pinned again after a removal, or undefined if it was never removed. */
  repinnedAt(pin: number): number | undefined {
    const changes = this.#effective(this.#changesOf(pin))
    return changes.some(isRemoval) ? lastingPin(changes)?.acknowledgedAt : undefined
  }

  /**
   * Returns whether each exemption lets a CID be pinned despite its removal.
   *
   * @param ends - true for a change that ends the exemptions of the operations before it
   */
  revivalsOf(cid: string, ends: (change: Change) => boolean): Record<RevivalReason, boolean> {
    const lasting = this.#revivals.filter((each) => each.cid === cid && !each.later.some(ends))
    const has = (wanted: RevivalReason): boolean => lasting.some(({ reason }) => reason === wanted)
    return { 'restored-backup': has('restored-backup'), 'accepted-loss': has('accepted-loss') }
  }

  /** Yields the differences between a converged pinset and the acknowledged requests. */
  *check(pinset: ReadonlyMap<string, Pin>, checks = new Checks()): Generator<string, void> {
    for (const [cid, changes] of this.byCid) {
      const reasons = this.revivalsOf(cid, (each) => each.kind === 'unpin' && isAcknowledged(each))
      const mayBeBack = Object.values(reasons).includes(true) && pinset.has(cid) && changes.some(isRemoval)
      if (mayBeBack && !checks.applies('acknowledged', reasons)) continue
      const kept = pinset.has(cid) ? this.#kept.get(cid) : undefined
      const isDefeated = (each: Change): boolean =>
        each.kind === 'replacement' ||
        (each.kind === 'unpin' && each.origin !== kept?.origin && !kept?.seen.includes(each))
      // The pin survives a concurrent removal, with the version of the peer that kept it.
      const name = pinset.get(cid)?.name
      let binding = this.#effective(changes)
      if (kept && !checks.applies('acknowledged', { 'canceled-replacement': binding.some(isDefeated) }))
        binding = binding.filter((each) => !isRemoval(each) && (each.name === name || kept.seen.includes(each)))
      const problem = checkPin(binding, name, checks)
      if (problem !== undefined) yield `${cid} ${problem}`
    }
  }

  #onRevived(reason: RevivalReason, source: RevivalSource & { cid: string }): void {
    this.#revivals.push({ cid: source.cid, reason, revival: new Revival(this.#world, source, ['pinset']), later: [] })
  }

  #keepPredecessors(unpinned: readonly Change[], origin: Machine): void {
    for (const [cid, kept] of this.#kept)
      if (kept.origin === origin && this.byCid.get(cid) === unpinned) this.#kept.delete(cid)
    for (const [cid, successor] of this.#successors.get(origin) ?? []) {
      if (this.byCid.get(successor) !== unpinned) continue
      this.#kept.set(cid, { origin, seen: this.byCid.get(cid)?.filter(({ appliedOn }) => appliedOn.has(origin)) ?? [] })
    }
  }

  /** Omits the replacements that must not remove anything, because no successor has reached its minimum of replicas. */
  #effective(changes: readonly Change[], visited: readonly string[] = []): Change[] {
    const isConfirmed = (cid: string): boolean =>
      this.#confirmed.has(cid) ||
      (!visited.includes(cid) &&
        this.#effective(this.byCid.get(cid) ?? [], [...visited, cid]).some(({ kind }) => kind === 'replacement'))
    return changes.filter(({ successor }) => successor === undefined || isConfirmed(successor))
  }

  #end(pin: number, change: Change): void {
    const changes = this.#changesOf(pin)
    change.endedAt = this.#world.scheduler.now
    if (change.kind === 'conversion') change.clusterDag = this.#clusterDags.get(changes)?.get(change.origin)
    if (change.kind !== 'replacement' || this.#world.scenario.consensus === 'raft') return
    // A request that overrides all versions of the peer would have been visible there.
    const seen = changes.filter((each) => each !== change && each.appliedOn.has(change.origin))
    change.unseen = changes.filter(({ overrides }) => seen.length > 0 && seen.every((each) => overrides.has(each)))
  }

  #changesOf(pin: number): Change[] {
    const changes = this.#changes.get(pin) ?? []
    this.#changes.set(pin, changes)
    return changes
  }

  #onPinsetChange({ machine, cid, pin, replacedBy }: WorldEvents['pinset']): void {
    const changes = this.byCid.get(cid) ?? []
    if (replacedBy === undefined) this.#successors.get(machine)?.delete(cid)
    else {
      this.#successors.set(machine, (this.#successors.get(machine) ?? new Map<string, string>()).set(cid, replacedBy))
      this.#listedSuccessors.set(cid, (this.#listedSuccessors.get(cid) ?? new Set<string>()).add(replacedBy))
    }
    if (pin === undefined) {
      // A removal can be attributed only if a single request explains it.
      const [removal, ...others] = changes.filter(
        ({ kind, appliedOn }) => kind === 'replacement' || (kind === 'unpin' && !appliedOn.has(machine))
      )
      if (removal !== undefined && others.length === 0) this.#onApplied(machine, removal)
      return
    }
    if (changes.length > 0 && (pin.type === 'meta-pin' || this.#clusterDags.has(changes))) {
      const clusterDags = this.#clusterDags.get(changes) ?? new Map<Machine, string | undefined>()
      this.#clusterDags.set(changes, clusterDags.set(machine, pin.reference?.toString()))
    }
    const replacement = changes.findLast(({ successor }) => successor !== undefined && successor === replacedBy)
    for (const change of [this.#byName.get(pin.name), replacement]) if (change) this.#onApplied(machine, change)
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
export function checkPin(
  changes: readonly Change[],
  name: string | undefined,
  checks = new Checks()
): string | undefined {
  const acknowledged = changes.filter(
    (change) =>
      change.kind !== 'replacement' &&
      change.kind !== 'conversion' &&
      (isAcknowledged(change) ||
        checks.applies('acknowledged', { 'lost-change': change.isLost === true, 'failed-request': true }))
  )
  if (name === undefined) {
    const lost = lastingPin(changes)
    for (const change of acknowledged) {
      const isOverridden = changes.some((each) => isRemoval(each) && each.overrides.has(change))
      checks.applies('acknowledged', { 'concurrent-unpin': change.kind === 'pin' && !lost && !isOverridden })
    }
    return lost && `is not in the pinset, although ${lost.name} was acknowledged and not unpinned`
  }
  const winner = changes.find((change) => change.name === name)
  if (winner === undefined) return `has the name "${name}", which no request has set`
  // A conversion writes its peer's version of the pin, which can undo a concurrent change.
  const mayBeUndone = (change: Change): boolean =>
    changes.some((each) => each.kind === 'conversion' && areConcurrent(each, change))
  // An unpin also defeats concurrent updates. Otherwise, they would restore a pin whose content has been deleted.
  const pins = changes.filter(({ kind }) => kind === 'pin')
  // The pin can remain nevertheless: the withdrawal of such an update can outlive the unpin, and a pin request that the
  // unpin has not seen keeps its own version.
  const mayWithdraw = (unpin: Change, update: Change): boolean =>
    (unpin.kind === 'replacement' || !update.overrides.has(unpin)) &&
    !unpin.overrides.has(update) &&
    (unpin.isLost === true ||
      (!unpin.overrides.has(winner) &&
        pins.some((pin) => unpin.overrides.has(pin) && update.overrides.has(pin) && !winner.overrides.has(pin))))
  const mayBeWithdrawn = (change: Change): boolean =>
    change.kind === 'update' && changes.some((each) => isRemoval(each) && mayWithdraw(each, change))
  // A peer that has not seen an unpin merges its own re-pin with the version that the unpin removes. The re-pin then
  // keeps the result of that merge.
  const isDefeated = (change: Change): boolean =>
    change.kind === 'unpin' &&
    pins.some(
      (pin) =>
        pin !== winner &&
        areConcurrent(pin, change) &&
        areConcurrent(pin, winner) &&
        winner.appliedOn.has(pin.origin) &&
        !change.appliedOn.has(pin.origin)
    )
  const later = acknowledged
    .filter((change) =>
      checks.applies('acknowledged', {
        'concurrent-unpin': mayBeWithdrawn(change) || isDefeated(change),
        'concurrent-conversion': mayBeUndone(change)
      })
    )
    .find(
      ({ kind, overrides }) => overrides.has(winner) || (kind === 'unpin' && pins.every((pin) => overrides.has(pin)))
    )
  return later && `is still ${name}, although the later ${later.kind} ${later.name} was acknowledged`
}

/** Returns the first acknowledged pin request that no removal can have affected. */
function lastingPin(changes: readonly Change[]): Change | undefined {
  const removals = changes.filter(isRemoval)
  const survives = (pin: Change, removal: Change): boolean =>
    (removal.endedAt ?? Infinity) < pin.startedAt ||
    (removal.endedAt === undefined && pin.overrides.has(removal)) ||
    removal.unseen?.includes(pin) === true
  return changes.find(
    (pin) => pin.kind === 'pin' && isAcknowledged(pin) && removals.every((each) => survives(pin, each))
  )
}

function areConcurrent(a: Change, b: Change): boolean {
  return !a.overrides.has(b) && !b.overrides.has(a)
}

function isRemoval({ kind }: Change): boolean {
  return kind === 'unpin' || kind === 'replacement'
}

export function isAcknowledged({ acknowledgedAt }: Change): boolean {
  return acknowledgedAt !== undefined
}
