import { cidToText, controlOf, Policy } from '@ipfs-cluster/api'
import type { Pin } from '@ipfs-cluster/api'
import { isCodedPin, isCodedShard } from '@ipfs-cluster/core/internal-do-not-import/state'
import { blockKey } from '@ipfs-cluster/dag'
import type { Machine } from '../cluster/machine.ts'
import { describePin } from '../cluster/world.ts'
import type { World, WorldEvents } from '../cluster/world.ts'
import { tagsOf } from '../scenario/scenario.ts'
import type { Durability } from './durability.ts'
import type { Pinset } from './pinsets.ts'
import { allows, fitsCode, satisfies, stayingPeers, successorOf } from './policy-model.ts'
import type { Tags } from './policy-model.ts'
import { TransitionBudget } from './transition-budget.ts'

/** Milliseconds between two readings of the policies of each peer. */
const POLL_INTERVAL = 1000

/** Milliseconds for which a version of a policy explains an allocation after the last peer has replaced it. */
const COMMIT_WINDOW = 15_000

/** Milliseconds without a change of the pinset before a plan, so that the sizes of new pins are known. */
const SETTLE_TIME = 10_000

/** The versions of a pin on all peers. */
interface PinHistory {
  readonly latest: Map<Machine, Pin>
  /** The timestamp and allocations of each version. */
  readonly placements: Set<string>
}

/** Checks allocations and the content of the IPFS nodes against the placement policies. */
export class Placement {
  readonly transitions: TransitionBudget
  readonly #world: World
  readonly #durability: Durability
  /** The policies that each peer listed when it was last up. */
  readonly #views = new Map<Machine, Policy[]>()
  /** All policy versions by their text, with the last time at which a peer listed each. */
  readonly #versions = new Map<string, { policy: Policy; seenAt: number }>()
  readonly #pins = new Map<string, PinHistory>()
  #changedAt = 0
  #hasRebalanced = false
  #hasRetried = false
  /**
   * True if repair has moved an erasure-coded shard off a crowded peer, or a pin off a destroyed one, since the
   * rebalancing began.
   */
  #hasRepaired = false

  constructor(world: World, durability: Durability) {
    this.#world = world
    this.#durability = durability
    this.transitions = new TransitionBudget(world)
    world.events.on('policy', (policy) => this.#recordVersion(policy))
    world.events.on('pinset', (change) => this.#onPinsetChange(change))
    world.events.on('placed', (pin) => {
      if (pin.type === 'pin')
        this.#require(pin, 'was accepted', (policy) => satisfies(policy, stayingPeers(pin).map(this.#tagsOf)))
    })
  }

  /** Creates the policies, and waits until all peers have them. */
  async start(): Promise<void> {
    const { scenario, members, events, scheduler } = this.#world
    for (const policy of scenario.policies) events.emit('policy', policy)
    await members[0]?.call(async ({ policies }) => {
      for (const policy of scenario.policies) await policies.set(policy)
      await policies.setDefault(scenario.defaultPolicy ?? '')
    })
    while (this.#views.size < members.length) {
      await scheduler.sleep(POLL_INTERVAL)
      await this.#poll()
    }
    const isEdited = scenario.policyChanges > 0 || scenario.steps.some((step) => step.do === 'set-policy')
    setInterval(() => void this.#poll(), isEdited ? POLL_INTERVAL : COMMIT_WINDOW / 2)
  }

  isEligible(pin: Pin, { id }: Machine): boolean {
    const policy = this.#policies.get(pin.metadata?.policy ?? '')
    return policy === undefined || allows(policy, this.#tagsOf(id))
  }

  /** Returns the first problem of a converged pinset. When the automatic work has ended, it rebalances once. */
  async check(pinset: Pinset): Promise<string | undefined> {
    const { members, timeline, scheduler } = this.#world
    const [first] = members
    if (first === undefined) return undefined
    const views = members.map((each) => this.#views.get(each))
    const texts = views.map((view) => view?.map((policy) => Policy.toText(policy)).join())
    if (new Set(texts).size > 1) return 'the peers have different policies'
    for (const machine of members) {
      const { state } = await machine.call(({ repair }) => repair.rebalanceProgress())
      if (state !== 'idle') return `${machine.name} is still rebalancing`
    }
    const pending =
      this.#find(pinset, (pin, policy) => this.#pendingWork(pin, policy)) ?? (await this.#checkShards(pinset))
    if (pending !== undefined) return pending
    if (!this.#hasRebalanced && scheduler.now < this.#changedAt + SETTLE_TIME) return 'the pinset is still changing'
    const plan = await first.call(({ repair }) => repair.planRebalance())
    const move = plan.moves.find(({ cid }) => this.#holdersOf(cidToText(cid)).length > 0)
    if (move !== undefined && !this.#hasRebalanced) {
      this.#hasRebalanced = true
      this.#hasRepaired = false
      timeline.record(first.name, 'step', `rebalance with ${plan.moves.length} moves`)
      await first.call(({ repair }) => repair.startRebalance(plan))
      return `${first.name} is still rebalancing`
    }
    const { reasons } = await first.call(({ repair }) => repair.rebalanceProgress())
    // Repair can make a move fail, or change the balance after the plan. The operator then rebalances again.
    const wasDisturbed = this.#hasRepaired || reasons.some((reason) => /the pin (has|was) changed/.test(reason))
    if (move !== undefined && !this.#hasRetried && wasDisturbed) {
      this.#hasRetried = true
      this.#world.checks.applies('placement', { 'concurrent-repair': true })
      this.#hasRebalanced = false
      return ['repair has disturbed the rebalancing', ...reasons].join('; ')
    }
    const problem =
      this.#find(pinset, (pin, policy) => this.#violation(pin, policy, pinset)) ??
      (move && `the second plan moves ${cidToText(move.cid)} from [${move.from}] to [${move.to}]`)
    return problem && [problem, ...(this.#hasRebalanced ? reasons : [])].join('; ')
  }

  /** The policies of the first member. */
  get #policies(): Map<string, Policy> {
    const [first] = this.#world.members
    return new Map(first && this.#views.get(first)?.map((policy) => [policy.name, policy]))
  }

  readonly #tagsOf = (peer: string): Tags =>
    tagsOf(
      this.#world.scenario,
      this.#world.all.findIndex(({ id }) => id === peer)
    )

  async #poll(): Promise<void> {
    const { running, scenario } = this.#world
    for (const machine of running) {
      await machine
        .call(({ policies }) =>
          Promise.all(scenario.policies.map(async ({ name }) => (await policies.get(name)).policy))
        )
        .then(
          (view) => this.#views.set(machine, view),
          () => {}
        )
    }
    for (const machine of this.#world.members) this.#views.get(machine)?.forEach((each) => this.#recordVersion(each))
  }

  #recordVersion(policy: Policy): void {
    this.#versions.set(Policy.toText(policy), { policy, seenAt: this.#world.scheduler.now })
  }

  /**
   * Fails the run unless a recent version of the policy of a pin passes a test.
   *
   * @param since - time at which the peers were chosen
   */
  #require(pin: Pin, event: string, test: (policy: Policy) => boolean, since = this.#world.scheduler.now): void {
    const { timeline } = this.#world
    const name = pin.metadata?.policy
    const recent = this.#versions.values().filter(({ seenAt }) => seenAt >= since - COMMIT_WINDOW)
    if (name === undefined) return
    this.#world.checks.applies('placement')
    if (recent.some(({ policy }) => policy.name === name && test(policy))) return
    timeline.fail('placement', `${cidToText(pin.cid)} ${describePin(pin)} ${event} against its policy`)
  }

  #onPinsetChange({ machine, cid, pin }: WorldEvents['pinset']): void {
    const history: PinHistory = this.#pins.get(cid) ?? { latest: new Map(), placements: new Set() }
    this.#pins.set(cid, history)
    this.#changedAt = this.#world.scheduler.now
    // The late removal of unused shards changes the balance, and so does a late transition.
    const before = history.latest.get(machine)
    if (pin === undefined || (before !== undefined && before.metadata?.policy !== pin.metadata?.policy))
      this.#hasRebalanced = false
    if (pin?.type !== 'pin' && pin?.type !== 'shard-pin') return void history.latest.delete(machine)
    this.#hasRepaired ||= isCodedShard(pin) && controlOf(pin).leaving !== undefined
    const hasLeft = ({ id, isDestroyed }: Machine): boolean =>
      isDestroyed && before?.allocations?.includes(id) === true && pin.allocations?.includes(id) !== true
    this.#hasRepaired ||= controlOf(before).rebalance === undefined && this.#world.all.some(hasLeft)
    const placement = [pin.timestamp.seconds, pin.allocations].join()
    // An upload chooses the peers of its shards at its start, and can then wait for a peer that has failed.
    const since =
      pin.type === 'shard-pin' && history.placements.size === 0 ? this.#durability.storedAt.get(cid) : undefined
    for (const peer of history.placements.has(placement) ? [] : stayingPeers(pin)) {
      if (history.latest.values().some(({ allocations }) => allocations?.includes(peer))) continue
      this.#require(pin, `was allocated to ${peer}`, (policy) => allows(policy, this.#tagsOf(peer)), since)
    }
    history.placements.add(placement)
    history.latest.set(machine, pin)
  }

  #holdersOf(cid: string): string[] {
    return this.#world.members.flatMap(({ id, node }) => (node.repository.holds(cid) ? id : []))
  }

  #eligiblePeers(policy: Policy): string[] {
    return this.#world.members.flatMap(({ id }) => (allows(policy, this.#tagsOf(id)) ? id : []))
  }

  #isSatisfiable(policy: Policy): boolean {
    return satisfies(policy, this.#eligiblePeers(policy).map(this.#tagsOf))
  }

  /** Checks the pins whose content exists, and whose policy the members can satisfy. */
  #find(pinset: Pinset, check: (pin: Pin, policy: Policy) => string | undefined): string | undefined {
    const policies = this.#policies
    for (const [cid, pin] of pinset) {
      const policy = policies.get(pin.metadata?.policy ?? '')
      const exists = pin.type === 'meta-pin' ? this.#isStoredUpload(pin) : this.#holdersOf(cid).length > 0
      if (policy === undefined || pin.type === 'clusterdag-pin') continue
      const reasons = { 'lost-content': !exists, 'unsatisfiable-policy': !this.#isSatisfiable(policy) }
      const problem = this.#world.finalChecks.applies('placement', reasons) && check(pin, policy)
      if (problem) return `${cid} ${describePin(pin)} ${problem}`
    }
    return undefined
  }

  #isStoredUpload({ cid }: Pin): boolean {
    return this.#durability.contents
      .values()
      .some(({ root, blocks, isStored }) => isStored && blocks.length > 1 && root.equals(cid))
  }

  /** Describes a change that the peers must make without an operator. */
  #pendingWork(pin: Pin, policy: Policy): string | undefined {
    if (controlOf(pin).leaving !== undefined) return 'still has leaving peers'
    if (pin.type === 'shard-pin') return undefined
    const successor = successorOf(policy, this.#policies)
    if (successor !== undefined && (policy.after?.age ?? 0) < this.#world.scenario.recovery) {
      const reasons = { 'future-timestamp': pin.timestamp.toMilliseconds() > Date.now() }
      const isDue = this.#isSatisfiable(successor) && this.#world.finalChecks.applies('placement', reasons)
      return isDue ? 'has not transitioned' : undefined
    }
    const needsCode = policy.redundancy !== undefined
    if (needsCode && !fitsCode(policy, this.#eligiblePeers(policy).map(this.#tagsOf))) return undefined
    return this.#isStoredUpload(pin) && isCodedPin(pin) !== needsCode ? 'was not converted' : undefined
  }

  async #checkShards(pinset: Pinset): Promise<string | undefined> {
    for (const [cid, root] of pinset) {
      if (root.type !== 'meta-pin' || root.reference === null || !this.#isStoredUpload(root)) continue
      const blocks = new Set(await this.#durability.index.blocksOf(root.reference))
      const shards = pinset.values().filter((pin) => pin.type === 'shard-pin' && blocks.has(blockKey(pin.cid)))
      const shard = shards.find(({ metadata }) => metadata?.policy !== root.metadata?.policy)
      if (shard) return `${cid} ${describePin(root)} has the shard ${cidToText(shard.cid)} ${describePin(shard)}`
    }
    return undefined
  }

  #violation(pin: Pin, policy: Policy, pinset: Pinset): string | undefined {
    if (pin.type === 'meta-pin') return undefined
    const holders = this.#holdersOf(cidToText(pin.cid))
    const problem = `violates its policy on [${holders.join(' ')}] after rebalancing`
    if (!isCodedShard(pin)) return satisfies(policy, holders.map(this.#tagsOf)) ? undefined : problem
    // A shard stays if every eligible peer stores a shard of its group, because a move would reduce the redundancy.
    const group = [pin, ...pinset.values().filter(({ reference }) => reference?.equals(pin.reference))]
    const eligible = this.#eligiblePeers(policy)
    const free = eligible.filter((peer) => !group.some(({ allocations }) => allocations?.includes(peer)))
    const { length } = holders.filter((peer) => !eligible.includes(peer))
    return length > 0 && length <= free.length ? problem : undefined
  }
}
