import { cidToText, formatGoDuration } from '@ipfs-cluster/api'
import { interruptBaseJoins } from '../cluster/base-faults.ts'
import { Faults } from '../cluster/faults.ts'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import { ChangeLog } from '../invariants/change-log.ts'
import { Checks } from '../invariants/checks.ts'
import { Durability } from '../invariants/durability.ts'
import { FailingDisks } from '../invariants/failing-disks.ts'
import { Followers } from '../invariants/followers.ts'
import { checkAllocations, checkPendingReplacements, checkReplaced } from '../invariants/handovers.ts'
import { Health, HEALTH_DELAY } from '../invariants/health.ts'
import {
  checkConvergence,
  checkMembership,
  checkReadable,
  checkReplication,
  pinsetOf,
  tryRead
} from '../invariants/pinsets.ts'
import { Placement } from '../invariants/placement.ts'
import { Progress } from '../invariants/progress.ts'
import { RaftSafety } from '../invariants/raft-safety.ts'
import { checkDrain } from '../invariants/verification.ts'
import type { Measurements, Sample, Violation } from '../result.ts'
import { stepsOf } from '../scenario/generate.ts'
import { isRequest } from '../scenario/steps.ts'
import type { Step } from '../scenario/steps.ts'
import { BackupWorkload } from './backup-workload.ts'
import { Client } from './client.ts'
import { CompactionCounts } from './compaction-counts.ts'
import { SnapshotWorkload } from './snapshot-workload.ts'
import { UnavailablePins } from './unavailable-pins.ts'
import { UserWorkload } from './user-workload.ts'

/** Milliseconds within which the peers start, and within which they must have formed a cluster. */
const START_WINDOW = 3000
const FORMATION_TIMEOUT = 5 * 60_000

/** The approximate number of samples in a run, and the minimum interval between them in milliseconds. */
const SAMPLES = { count: 120, minInterval: 5000 }

/** Milliseconds of recovery after which the operator skips the changes that only a lost disk stored. */
const GIVE_UP_DELAY = 5 * 60_000

type Problem = Omit<Violation, 'time'>

/**
 * Drives a run from the kernel process: forms a cluster, performs the steps, ends all faults and awaits the recovery.
 */
export class Simulation {
  readonly samples: Sample[] = []
  readonly #world: World
  readonly #changes: ChangeLog
  readonly #durability: Durability
  readonly #health: Health
  readonly #followers: Followers
  readonly #raft: RaftSafety
  readonly #placement: Placement | undefined
  readonly #progress: Progress | undefined
  readonly #disks: FailingDisks | undefined
  readonly #steps: readonly Step[]
  readonly #client: Client
  readonly #users: UserWorkload | undefined
  readonly #snapshots: SnapshotWorkload | undefined
  readonly #backups: BackupWorkload | undefined
  readonly #compaction: CompactionCounts | undefined
  /** Measurements that are taken at the end of a phase. */
  readonly #measured: Measurements = {}
  /** The peers that have logged missing records since the operator last skipped them. */
  readonly #lackingRecords = new Set<Machine>()
  #hasLostDisk = false

  constructor(world: World) {
    this.#world = world
    world.events.on('directory:erased', () => (this.#hasLostDisk = true))
    world.events.on('log', ({ machine, component, text }) => {
      if (component === 'records' && text.includes('state accept-loss')) this.#lackingRecords.add(machine)
    })
    this.#changes = new ChangeLog(world)
    this.#durability = new Durability(world, this.#changes)
    this.#health = new Health(world, this.#durability)
    this.#followers = new Followers(world)
    this.#raft = new RaftSafety(world)
    this.#steps = stepsOf(world.scenario)
    this.#client = new Client(world, this.#changes, this.#durability, this.#steps)
    if (world.scenario.policies.length > 0) this.#placement = new Placement(world, this.#durability)
    if (Progress.appliesTo(world.scenario, this.#steps)) this.#progress = new Progress(world)
    if (FailingDisks.appliesTo(world.scenario, this.#steps)) this.#disks = new FailingDisks(world, this.#steps)
    if (world.scenario.userChanges > 0) this.#users = new UserWorkload(world, this.#durability)
    if (world.scenario.snapshots > 0) this.#snapshots = new SnapshotWorkload(world)
    if (world.scenario.backups > 0) this.#backups = new BackupWorkload(world)
    if (world.scenario.history !== undefined) this.#compaction = new CompactionCounts(world)
  }

  async run(): Promise<void> {
    const { scenario, scheduler, timeline, fabric } = this.#world
    await this.#formCluster()
    await scheduler.sleep(scenario.warmup)
    await this.#placement?.start()
    await this.#users?.start()
    await this.#snapshots?.start()
    this.#backups?.start()
    timeline.origin = scheduler.now
    fabric.bytes = 0
    void this.#observe()
    void this.#progress?.watch()
    void this.#disks?.watch()
    const unavailable = new UnavailablePins(this.#world)
    unavailable.start()
    const reading = scenario.readInterval === undefined ? undefined : this.#read(scenario.readInterval)

    const faults = new Faults(this.#world)
    const perform = async (step: Step): Promise<void> => {
      timeline.record(`peer${step.peer}`, 'step', describeStep(step))
      if (isRequest(step)) void this.#client.send(step)
      else await faults.inject(step)
    }
    interruptBaseJoins(this.#world, (fault) => void perform(fault))
    for (const step of this.#steps) {
      await scheduler.sleep(Math.max(0, step.at - timeline.now))
      await perform(step)
    }
    await scheduler.sleep(Math.max(0, scenario.duration - timeline.now))
    if (timeline.now > 0) this.#measured.traffic = (1000 * fabric.bytes) / timeline.now / scenario.peers
    this.#measured.unavailability = 100 * this.#durability.unavailability()

    timeline.record('simulator', 'step', 'all faults end')
    faults.endAll()
    await unavailable.remove()
    await this.#awaitRecovery()
    await reading
    for (const machine of this.#world.running) await this.#raft.check(machine)
    await this.#compaction?.measureBases()
  }

  measurements(): Measurements {
    const { machines, members } = this.#world
    const { requests, latencies } = this.#client
    const { propagationTimes, catchUpTimes } = this.#changes
    const { repairTimes, wanted } = this.#durability
    const disks = members.map(({ node }) => ({
      used: node.repository.size,
      total: node.repository.size + node.freeSpace
    }))
    const stored = sum(disks.map(({ used }) => used))
    const fullest = Math.max(...disks.map(({ used, total }) => used / total))
    return {
      requests,
      failedRequests: requests === 0 ? undefined : 100 * (1 - latencies.length / requests),
      latencyMedian: quantile(latencies, 0.5),
      latencyP99: quantile(latencies, 0.99),
      propagationMedian: quantile(propagationTimes, 0.5),
      propagationP99: quantile(propagationTimes, 0.99),
      catchUpMedian: quantile(catchUpTimes.map(toSeconds), 0.5),
      catchUpMax: quantile(catchUpTimes.map(toSeconds), 1),
      pinTimeMax: quantile(this.#progress?.pinTimes.map(toSeconds) ?? [], 1),
      repairMedian: quantile(repairTimes.map(toSeconds), 0.5),
      repairMax: quantile(repairTimes.map(toSeconds), 1),
      diskMoves: this.#disks?.moves,
      transitions: this.#placement?.transitions.count,
      lostPins: wanted.filter(({ isStored }) => !isStored).length,
      contentTraffic: sum(machines.map(({ node }) => node.downloaded)) / 1e6,
      stored: stored / 1e6,
      imbalance: stored === 0 ? undefined : fullest / (stored / sum(disks.map(({ total }) => total))),
      ...this.#compaction?.counts,
      ...this.#users?.counts,
      ...this.#backups?.counts,
      ...this.#measured
    }
  }

  async #formCluster(): Promise<void> {
    const { scenario, scheduler, timeline } = this.#world
    const random = scheduler.random('starts')
    if (scenario.followers > 0)
      await this.#world.distrustFollowers(this.#steps.filter((step) => step.do === 'join').length)
    for (let i = 0; i < scenario.peers + scenario.followers; i++) {
      const machine = await this.#world.addMachine()
      setTimeout(() => machine.start(), random.below(START_WINDOW))
    }
    for (;;) {
      const problem = await checkMembership(this.#world)
      if (problem === undefined) return
      if (scheduler.now > FORMATION_TIMEOUT) timeline.fail('convergence', `the cluster did not form: ${problem}`)
      await scheduler.sleep(1000)
    }
  }

  /** Takes samples, and audits one peer with each. */
  async #observe(): Promise<never> {
    const { scenario, scheduler, timeline, fabric, all } = this.#world
    const interval = Math.max(SAMPLES.minInterval, scenario.duration / SAMPLES.count)
    for (;;) {
      const { bytes } = fabric
      await scheduler.sleep(interval)
      const { wanted } = this.#durability
      this.samples.push({
        time: toSeconds(Math.round(timeline.now)),
        peersUp: this.#world.running.length,
        pins: wanted.filter(({ isStored }) => isStored).length,
        propagating: this.#changes.propagating,
        degraded: wanted.filter(({ degradedSince }) => degradedSince !== undefined).length,
        unavailable: wanted.filter(({ unavailableSince }) => unavailableSince !== undefined).length,
        traffic: (fabric.bytes - bytes) / toSeconds(interval) / scenario.peers
      })
      const machine = this.#world.runningFrom(this.samples.length % all.length)
      if (machine !== undefined) void this.#audit(machine)
    }
  }

  /** Reads the uploads through one peer after another. */
  async #read(interval: number): Promise<void> {
    const { scenario, scheduler, timeline, all } = this.#world
    let reads = 0
    let successes = 0
    while (timeline.now < scenario.duration) {
      for (const { pin, root, blocks } of this.#durability.wanted) {
        const machine = this.#world.runningFrom(reads % all.length)
        if (machine === undefined || blocks.length === 1) continue
        const error = await tryRead(machine, root)
        if (error === undefined) successes++
        else timeline.record(machine.name, 'response', `read pin${pin} failed: ${error}`)
        reads++
        this.#measured.failedReads = 100 * (1 - successes / reads)
        // Cached blocks would hide an outage from the next read.
        machine.node.repository.collectGarbage(blocks)
      }
      await scheduler.sleep(interval)
    }
  }

  async #audit(machine: Machine): Promise<void> {
    try {
      await this.#raft.check(machine)
      const problem = await this.#health.checkOptimism(machine)
      if (problem !== undefined) this.#world.timeline.fail('health', problem)
      await checkDrain(this.#world, machine)
    } catch (error) {
      if (machine.isUp) throw error
    }
  }

  async #awaitRecovery(): Promise<void> {
    const { scenario, scheduler, timeline } = this.#world
    const start = scheduler.now
    let recoveredAt: number | undefined
    let reason = ''
    for (;;) {
      const elapsed = scheduler.now - start
      const problem = await this.#findProblem()
      if (problem?.invariant !== 'convergence') this.#measured.convergenceTime ??= toSeconds(elapsed)
      recoveredAt = problem === undefined || problem.invariant === 'health' ? (recoveredAt ?? elapsed) : undefined
      this.#measured.recoveryTime = recoveredAt && toSeconds(recoveredAt)
      if (problem === undefined) return
      if (problem.message !== reason) {
        reason = problem.message
        timeline.record('simulator', 'log', `waiting: ${reason}`)
      }
      // Until the operator accepts the loss, peers keep uploads and report replicas as uncertain, because the missing
      // changes could still arrive.
      const incomplete = this.#hasLostDisk ? await this.#incompleteMembers() : []
      if (incomplete.length > 0) recoveredAt = undefined
      if (elapsed >= GIVE_UP_DELAY) for (const each of incomplete) await this.#acceptLoss(each)
      const deadline = recoveredAt === undefined ? scenario.recovery + scenario.repairAfter : recoveredAt + HEALTH_DELAY
      if (elapsed >= deadline) timeline.fail(problem.invariant, problem.message)
      // A check reads all pinsets, so the interval grows.
      await scheduler.sleep(Math.max(1000, Math.min(elapsed / 4, 30_000, deadline - elapsed)))
    }
  }

  async #acceptLoss(machine: Machine): Promise<void> {
    this.#lackingRecords.delete(machine)
    this.#followers.onAcceptLoss(machine)
    const kept = new Set<string>()
    await machine.call(async ({ consensus, events }) => {
      const stop = events.on('pin:put', ({ pin }) => void kept.add(cidToText(pin.cid)))
      await consensus.giveUpUnavailable?.().finally(stop)
    })
    for (const cid of kept) this.#world.events.emit('loss:accepted', { cid, origin: machine })
  }

  /** The running members that lack changes. */
  async #incompleteMembers(): Promise<Machine[]> {
    const found: Machine[] = []
    for (const machine of this.#world.running) {
      const lacksPins = await machine.call(async ({ consensus }) => (consensus.progress?.missing ?? 0) > 0)
      if (lacksPins || this.#lackingRecords.has(machine)) found.push(machine)
    }
    return found
  }

  /** Returns the first reason why the cluster has not recovered. */
  async #findProblem(): Promise<Problem | undefined> {
    const world = this.#world
    world.finalChecks = new Checks()
    world.finalChecks.applies('convergence')
    const of = (invariant: Problem['invariant'], message: string | void): Problem | undefined =>
      message === undefined ? undefined : { invariant, message }
    const [first] = world.members
    const unready = of('convergence', await checkMembership(world))
    if (unready !== undefined || first === undefined) return unready
    const pinset = await first.call(pinsetOf)
    const replaced = [...this.#changes.byCid].filter(([, changes]) =>
      changes.some(({ kind }) => kind === 'replacement')
    )
    if (replaced.length > 0) this.#measured.replacedPins = replaced.filter(([cid]) => !pinset.has(cid)).length
    return (
      of('convergence', await checkConvergence(world.members, pinset)) ??
      of('convergence', await this.#followers.check(first, pinset)) ??
      of(
        'lifecycle',
        this.#client.pending + (this.#backups?.pending ?? 0) > 0
          ? 'a request has not returned after its client canceled it'
          : undefined
      ) ??
      of('acknowledged', this.#changes.check(pinset, world.finalChecks).next().value) ??
      of('owners', await this.#users?.check(pinset)) ??
      of('history', await this.#snapshots?.check(pinset)) ??
      of(
        'replication',
        checkReplication(
          world,
          this.#durability,
          pinset,
          (pin, machine) => this.#placement?.isEligible(pin, machine) ?? true
        )
      ) ??
      of('replacement', checkReplaced(world, this.#changes, pinset)) ??
      of('replacement', await checkPendingReplacements(world, pinset)) ??
      of('placement', await this.#placement?.check(pinset)) ??
      of('surplus', checkAllocations(world, pinset)) ??
      of('health', await this.#health.checkPessimism(pinset)) ??
      of('durability', await checkReadable(world, this.#durability))
    )
  }
}

function describeStep({ do: action, at: _at, peer: _peer, ...details }: Step): string {
  const words = Object.entries(details).map(([key, value]) => {
    if (key === 'pin') return `pin${Number(value)}`
    if (key === 'from') return `from pin${Number(value)}`
    return `${key} ${key === 'for' || key === 'by' ? formatGoDuration(Number(value)) : JSON.stringify(value)}`
  })
  return [action, ...words].join(' ')
}

function quantile(values: readonly number[], share: number): number | undefined {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1]
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

function toSeconds(milliseconds: number): number {
  return milliseconds / 1000
}
