import { cidToText } from '@ipfs-cluster/api'
import type { Alias } from '@ipfs-cluster/api'
import type { Cluster } from '@ipfs-cluster/core'
import { blockKey, rawBlock } from '@ipfs-cluster/dag'
import { messageOf, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'
import { CONFIRMATION_WINDOW } from '../invariants/minimums.ts'
import type { Pinset } from '../invariants/pinsets.ts'
import { dayOf, SnapshotModel } from '../invariants/snapshot-model.ts'
import type { Removal, Run, Step } from '../invariants/snapshot-model.ts'
import type { Random } from '../platform/random.ts'
import { REQUEST_TIMEOUT } from './client.ts'

const USER = 'dana'
const RULES = { keep: 3, keepDaily: 2 }

const KINDS = [
  'add',
  'add',
  'add',
  'add',
  'add',
  'add',
  'add-pending',
  'add-pending',
  'remove-version',
  'remove-alias'
] as const

/** The maximum delay in milliseconds after which an owner undoes a removal. */
const UNDO_DELAY = 8000

interface Sent {
  readonly origin: Machine
}

interface Snapshot extends Run, Sent {
  readonly cid: CID
}

type Model = SnapshotModel<Snapshot>

/** Runs the backup jobs of an operator and of a user, and checks their histories against `SnapshotModel`. */
export class SnapshotWorkload {
  readonly #world: World
  readonly #random: Random
  readonly #models = new Map([`${USER}:photos`, 'photos'].map((name) => [name, new SnapshotModel<Snapshot>(RULES)]))
  readonly #steps: (Step & Sent)[] = []
  readonly #fromBackup = new Set<Run>()
  /** The last time at which an IPFS node has lost blocks. */
  #lostAt = -Infinity

  constructor(world: World) {
    this.#world = world
    this.#random = world.scheduler.random('snapshots')
    world.events.on('directory:erased', (machine) => {
      for (const step of this.#steps) step.isLost ||= step.origin === machine
    })
    world.events.on('node:erased', () => {
      this.#lostAt = world.scheduler.now
    })
    world.events.on('backup:restored', ({ cid }) => {
      for (const model of this.#models.values()) {
        const run = model.runs.find((each) => cidToText(each.cid) === cid)
        if (run === undefined) continue
        model.restored.add(run)
        model.hasRestoredBackup = true
        this.#fromBackup.add(run)
      }
    })
  }

  async start(): Promise<void> {
    const { scenario, members, machines, events } = this.#world
    await this.#random.pick(members).call(({ access }) => access.addUser(USER, {}))
    const watch = ({ node, name }: Machine): void =>
      void node.events.on('unpinned', ({ blocks }) => this.#checkRelease(name, blocks))
    machines.forEach(watch)
    events.on('added', watch)
    for (let i = 0; i < scenario.snapshots; i++)
      setTimeout(() => void this.#step(`snapshot${i}`), this.#random.below(scenario.duration))
  }

  /** Returns the first difference between a converged cluster and the promises of the rules. */
  async check(pinset: Pinset): Promise<string | undefined> {
    if (this.#steps.some(({ endedAt }) => endedAt === undefined)) return 'a request to an alias has not returned'
    for (const machine of this.#world.members)
      for (const [name, model] of this.#models) {
        const alias = await describe(machine, name)
        const problem = model.runs.map((run) => this.#checkRun(model, run, alias, pinset)).find(Boolean)
        if (problem !== undefined) return `${problem} (listed by ${machine.name})`
        const { current } = model
        if (current !== undefined && this.#isReplicated(current, pinset) && !current.cid.equals(alias?.cid))
          return `${machine.name} serves another version of ${name} than ${current.name}`
      }
    return undefined
  }

  #checkRun(model: Model, run: Snapshot, alias: Alias | undefined, pinset: Pinset): string | undefined {
    const { finalChecks } = this.#world
    const version = alias?.versions.find(({ cid, state }) => cid.equals(run.cid) && state !== 'failed')
    const pin = pinset.get(cidToText(run.cid))
    const [holder] = this.#holdersOf(run)
    if (model.isPromised(run) && finalChecks.applies('history') && version === undefined)
      return `${run.name} is not in its alias, although the rules keep it`
    if (version !== undefined) {
      if (pin === undefined || pin.expireAt.seconds > 0 || holder === undefined)
        return `${run.name} is a version, but is not stored`
      const isRemoved = model.isRemoved(run)
      if (!isRemoved && !this.#isDisplaced(model, run, alias, pinset)) return undefined
      const isDue = finalChecks.applies('history', {
        'spared-version': !isRemoved && model.restored.size > 0 && version.keptBy?.includes('restored') === true,
        'lost-change': alias?.keep !== RULES.keep && model.runs.some(({ isLost }) => isLost)
      })
      return isDue
        ? `${run.name} is still in its alias, although it was ${isRemoved ? 'removed' : 'displaced'}`
        : undefined
    }
    // Without its records, a pin has no evidence for its release.
    const isDue = finalChecks.applies('history', {
      'lost-change': this.#steps.some(({ isLost }) => isLost),
      'failed-request': run.isAcknowledged !== true
    })
    return isDue && (pin !== undefined || holder !== undefined)
      ? `${run.name} has left its alias, but is not freed`
      : undefined
  }

  /** Only versions with their replicas displace others, and too few peers may be left for that. */
  #isDisplaced(model: Model, run: Snapshot, alias: Alias | undefined, pinset: Pinset): boolean {
    const versions = alias?.versions.filter(({ state }) => state !== 'failed') ?? []
    const kept = model.runs.filter((each) => versions.some(({ cid }) => cid.equals(each.cid)))
    const listed = model.runs.filter(({ cid }) => pinset.has(cidToText(cid)))
    return model.isDisplaced(run, kept) && listed.every((each) => this.#isReplicated(each, pinset))
  }

  #isReplicated(run: Snapshot, pinset: Pinset): boolean {
    return this.#holdersOf(run).length >= Math.max(1, pinset.get(cidToText(run.cid))?.replicationFactorMin ?? 1)
  }

  #holdersOf({ cid }: Snapshot): Machine[] {
    return this.#world.members.filter(({ node }) => node.repository.isPinned(blockKey(cid)))
  }

  /**
   * Checks a release when it happens. The network always provides the content, so a wrong removal could otherwise heal
   * unnoticed.
   */
  #checkRelease(peer: string, blocks: { has(key: string): boolean }): void {
    const { checks, timeline, scheduler, machines } = this.#world
    for (const model of this.#models.values())
      for (const run of model.runs.filter(({ cid }) => blocks.has(blockKey(cid)))) {
        if (!model.isPromised(run) || model.restored.has(run)) continue
        const isLast = machines.every(({ node }) => !node.repository.isPinned(blockKey(run.cid)))
        const isRecent = scheduler.now - this.#lostAt < CONFIRMATION_WINDOW
        if (checks.applies('history', { 'recent-disk-loss': isLast && isRecent }) && isLast)
          timeline.fail('history', `${peer} released the last replica of ${run.name}, although the rules keep it`)
      }
  }

  async #step(name: string): Promise<void> {
    const [alias, model] = this.#random.pick([...this.#models])
    const origin = this.#pickOrigin()
    if (origin === undefined) return
    const { versions = [] } = (await describe(origin, alias).catch(() => undefined)) ?? {}
    const runOf = ({ cid }: Alias['versions'][number]): Snapshot[] => model.runs.filter((run) => run.cid.equals(cid))
    const kind = this.#random.pick(KINDS)
    const previous = versions.findLast(({ state }) => state !== 'current')
    if (kind === 'remove-alias' && versions.length > 0)
      return this.#remove(alias, model, origin, versions.flatMap(runOf))
    if (kind === 'remove-version' && previous !== undefined && versions.length > 1)
      return this.#remove(alias, model, origin, runOf(previous), previous.version)
    return this.#add(alias, model, { name, origin, seen: versions.flatMap(runOf), isPending: kind === 'add-pending' })
  }

  async #add(
    alias: string,
    model: Model,
    { name, origin, seen, isPending }: { name: string; origin: Machine; seen: readonly Snapshot[]; isPending: boolean }
  ): Promise<void> {
    const { scenario, scheduler, timeline, externalBlocks } = this.#world
    const block = rawBlock(new TextEncoder().encode(name))
    const { cid } = block
    const offer = (): unknown => externalBlocks.set(blockKey(cid), { ...block, size: scenario.pinSize })
    if (isPending) setTimeout(offer, this.#random.below(Math.max(1, scenario.duration - timeline.now)))
    else offer()
    timeline.names.set(cidToText(cid), name)
    const follows = model.predecessorsOf(seen)
    const run: Snapshot = { name, cid, origin, startedAt: scheduler.now, follows, days: new Set(), isSkewed: false }
    const readClock = (): void => {
      run.days.add(dayOf(Date.now() + origin.clock.skew))
      run.isSkewed ||= origin.clock.skew !== 0
    }
    model.runs.push(run)
    readClock()
    const clock = setInterval(readClock, 50)
    await this.#send(
      run,
      `add ${name} to ${alias}${isPending ? ', before its content exists' : ''}`,
      alias,
      ({ aliases }, abort) => aliases.set(alias, { target: cidToText(cid), name, ...RULES }, abort)
    )
    clearInterval(clock)
    readClock()
  }

  /** @param version - the version to remove. By default, the whole alias is removed. */
  async #remove(alias: string, model: Model, origin: Machine, removes: Snapshot[], version?: string): Promise<void> {
    const { scheduler } = this.#world
    const removal: Removal & Sent = { origin, startedAt: scheduler.now, isWhole: version === undefined, removes }
    model.removals.push(removal)
    await this.#send(
      removal,
      `remove ${alias}${version === undefined ? '' : `@${version}`}`,
      alias,
      ({ aliases }, abort) =>
        version === undefined ? aliases.remove(alias, abort) : aliases.removeVersion(alias, version, abort)
    )
    if (removal.isAcknowledged !== true || this.#random.chance(0.3)) return
    const undo: Step & Sent = { origin, startedAt: scheduler.now }
    this.#steps.push(undo)
    await scheduler.sleep(this.#random.below(UNDO_DELAY))
    // The restore can bring back the versions of any removal of the alias, even a removal that happens while the
    // restore waits for a peer.
    const markRestored = (): void => model.runs.forEach((each) => model.restored.add(each))
    markRestored()
    const run = this.#random.pick(removes)
    const { cid } = run
    await this.#send(undo, `restore ${cidToText(cid)} from the trash`, alias, async ({ trash }, abort) => {
      const { warning = '' } = await trash.restore(cid, abort)
      // A version that a backup has restored is no longer in the trash, and brings no other version back.
      if (!warning.includes('purged') && !this.#fromBackup.has(run)) removal.undo = undo
    })
    markRestored()
  }

  async #send(
    step: Step & Sent,
    text: string,
    alias: string,
    perform: (cluster: Cluster, options: AbortOptions) => Promise<unknown>
  ): Promise<void> {
    const { scheduler, timeline } = this.#world
    const viewOf = (cluster: Cluster): Cluster =>
      alias.includes(':') ? cluster.as({ api: 'library', user: USER, role: 'user' }) : cluster
    if (!this.#steps.includes(step)) this.#steps.push(step)
    timeline.record(step.origin.name, 'step', text)
    const result = await step.origin
      .call((cluster) => withDeadline(REQUEST_TIMEOUT, undefined, (signal) => perform(viewOf(cluster), { signal })))
      .then(
        () => 'ok',
        (error: unknown) => `failed: ${messageOf(error)}`
      )
    step.isAcknowledged = result === 'ok'
    step.endedAt = scheduler.now
    timeline.record(step.origin.name, 'response', `${text}: ${result}`)
  }

  #pickOrigin(): Machine | undefined {
    return this.#world.runningFrom(this.#random.below(this.#world.scenario.peers))
  }
}

/** Returns an alias, or undefined if the machine does not list it. */
function describe(machine: Machine, name: string): Promise<Alias | undefined> {
  return machine.call(async ({ aliases }) =>
    (await aliases.list()).some((each) => each.name === name) ? aliases.get(name) : undefined
  )
}
