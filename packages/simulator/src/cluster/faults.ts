import type { Cluster } from '@ipfs-cluster/core'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Cut } from '../network/fabric.ts'
import type { Fault } from '../scenario/steps.ts'
import { corruptBlocks, corruptLastCopies } from './block-rot.ts'
import type { Condition, Machine } from './machine.ts'
import type { World } from './world.ts'

/** Milliseconds until an operator repeats a command that has failed. */
const RETRY_DELAY = 10_000

/** Milliseconds within which the machines return from a shared outage. */
const RETURN_WINDOW = 3000

/** Injects faults, and ends them. */
export class Faults {
  readonly #world: World
  readonly #active = new Map<Fault, () => void>()

  constructor(world: World) {
    this.#world = world
  }

  async inject(fault: Fault): Promise<void> {
    if (fault.do === 'join') return (await this.#world.addMachine()).start()
    const machine = this.#world.all[fault.peer]
    if (machine === undefined || machine.isDestroyed) return
    const end = this.#begin(fault, machine)
    if (typeof end !== 'function') return
    this.#active.set(fault, end)
    const { scheduler } = this.#world
    if ('for' in fault && fault.for !== undefined)
      scheduler.schedule(fault.for, scheduler.kernel, () => this.#end(fault))
  }

  endAll(): void {
    for (const fault of this.#active.keys()) this.#end(fault)
  }

  #end(fault: Fault): void {
    const end = this.#active.get(fault)
    if (end === undefined) return
    this.#active.delete(fault)
    this.#world.timeline.record(`peer${fault.peer}`, 'step', `end of ${fault.do}`)
    end()
  }

  /** @returns a function that ends the fault, unless the fault is instantaneous or permanent */
  #begin(fault: Fault, machine: Machine): (() => void) | void {
    const machines = this.#world.all
    switch (fault.do) {
      case 'partition': {
        const side = new Set([fault.peer, ...fault.with].map((index) => machines[index]?.host))
        return this.#cut((from, to) => side.has(from) !== side.has(to))
      }
      case 'one-way-cut':
        return this.#cut((from, to) => from === machine.host && to === machines[fault.target]?.host)
      case 'delay':
        return increase(machine.host, 'extraDelay', fault.by)
      case 'clock-skew':
        return increase(machine.clock, 'skew', fault.by)
      case 'ipfs-slow':
        return increase(machine.node, 'slowdown', fault.by)
      case 'stop':
      case 'kill':
        machine[fault.do]()
        return machine.impose('stopped')
      case 'power-loss':
      case 'silent-power-loss':
        return machine.losePower(fault.do === 'silent-power-loss')
      case 'disk-loss':
        return this.#loseDisk(machine)
      case 'disk-rollback':
        // A Raft member must never return to an old log, so the operator erases it instead.
        return this.#world.scenario.consensus === 'raft' ? this.#loseDisk(machine) : this.#snapshot(machine)
      case 'late-network':
        return this.#bootOffline(machine, fault.by)
      case 'block-loss':
        this.#eraseNode(machine, () => machine.node.repository.loseBlocks())
        return machine.impose('ipfs-down')
      case 'block-rot':
        return corruptBlocks(this.#world, machine, this.#world.scheduler.random(`rot at ${fault.at}`))
      case 'last-copy-rot':
        return this.#corruptLastCopies(machine, fault)
      case 'disk-full':
      case 'ipfs-full':
      case 'ipfs-down':
      case 'pins-hang':
      case 'pins-locked':
      case 'pins-fail':
      case 'ipfs-disk-dead':
      case 'ipfs-disk-read-only':
      case 'fetches-fail':
        return machine.impose(fault.do)
      case 'shared-outage':
        return this.#failTogether(fault.of === 'disks' ? 'ipfs-disk-dead' : 'ipfs-down', fault)
      case 'ipfs-empty':
        return this.#eraseNode(machine)
      case 'ipfs-gc':
        return void machine.node.repository.collectGarbage()
      case 'destroy':
        return this.#destroy(machine)
      case 'drain':
        return this.#drain(machine)
      case 'rebalance':
        return void this.#command(machine, 'rebalance', async ({ repair }) =>
          repair.startRebalance(await repair.planRebalance())
        )
      case 'random-plan':
      case 'random-moves':
        return void this.#command(machine, fault.do, (cluster) => this.#startRandomPlan(cluster, fault))
      case 'set-policy':
        this.#world.events.emit('policy', fault.to)
        return void this.#command(machine, fault.do, ({ policies }) => policies.set(fault.to))
      case 'join':
        return undefined
    }
  }

  /** A `random-plan` tries to move or remove each replica, and to add one. `random-moves` are ordinary moves. */
  async #startRandomPlan({ state, repair }: Cluster, { at, do: kind }: Fault): Promise<void> {
    const random = this.#world.scheduler.random(`plan at ${at}`)
    const destination = (): string => (random.chance(0.3) ? '' : random.pick(this.#world.members).id)
    const moves = (await Array.fromAsync(state.list())).flatMap(({ cid, type, allocations }) => {
      const peers = allocations ?? []
      if (kind === 'random-plan') return [...peers, ''].map((from) => ({ cid, from, to: destination() }))
      const others = this.#world.members.filter(({ id }) => !peers.includes(id))
      const canMove = type === 'pin' && peers.length > 0 && others.length > 0
      return canMove ? { cid, from: random.pick(peers), to: random.pick(others).id } : []
    })
    await repair.startRebalance({ moves, before: new Map(), after: new Map(), capacity: new Map(), isComplete: true })
  }

  #failTogether(condition: Condition, { at }: Fault): () => void {
    const { all, scheduler } = this.#world
    const random = scheduler.random(`outage at ${at}`)
    const ends = all.map((machine) => machine.impose(condition))
    return () => {
      for (const end of ends) scheduler.schedule(random.below(RETURN_WINDOW), scheduler.kernel, end)
    }
  }

  #corruptLastCopies(machine: Machine, { at }: Fault): () => void {
    const supply = corruptLastCopies(this.#world, machine, this.#world.scheduler.random(`last copies at ${at}`))
    const verify = (): void =>
      void this.#command(machine, 'verify', (cluster) => Array.fromAsync(cluster.verify(undefined)))
    verify()
    return () => {
      supply()
      verify()
    }
  }

  #drain(machine: Machine): () => void {
    let drainedAt = 0
    const drained = this.#command(
      machine,
      'drain',
      async ({ repair }) => (drainedAt = (await repair.drain(machine.id)).at)
    )
    const uncordon = async ({ repair }: Cluster): Promise<void> => {
      // Timestamps order the commands of peers that have not yet synchronized.
      if (Date.now() <= drainedAt && repair.schedulingStates().every(({ at }) => at !== drainedAt)) {
        throw new Error('postponed, because the clock of this peer has not passed the time of the drain')
      }
      await repair.uncordon(machine.id)
    }
    const end = async (): Promise<void> => {
      const contacted = await this.#retry('uncordon', uncordon)
      // The contacted peer may lose its disk before the uncordon has reached the other peers.
      const unsubscribe = this.#world.events.on('directory:erased', (erased) => {
        if (erased !== contacted) return
        unsubscribe()
        this.#world.checks.applies('replication', { 'repeated-uncordon': true })
        void end()
      })
    }
    return () => void drained.then(end)
  }

  #cut(cut: Cut): () => void {
    this.#world.fabric.cuts.add(cut)
    return () => this.#world.fabric.cuts.delete(cut)
  }

  #loseDisk(machine: Machine): () => void {
    const restorePower = machine.losePower(false)
    machine.eraseDirectory()
    this.#world.eventsOf(machine).emit('directory:erased', machine)
    this.#eraseNode(machine)
    return restorePower
  }

  #snapshot(machine: Machine): () => void {
    const { repository, events } = machine.node
    const database = machine.database.copy()
    const restoreNode = repository.snapshot()
    return () => {
      if (machine.isDestroyed) return
      const restorePower = machine.losePower(false)
      machine.database = database
      this.#world.eventsOf(machine).emit('directory:erased', machine)
      this.#eraseNode(machine, restoreNode)
      for (const pin of repository.pins.values()) if (!pin.isDamaged) events.emit('pinned', pin)
      restorePower()
    }
  }

  #bootOffline(machine: Machine, skew: number): () => void {
    const restorePower = machine.losePower(false)
    const connect = this.#cut((from, to) => (from === machine.host) !== (to === machine.host))
    const correctClock = increase(machine.clock, 'skew', skew)
    restorePower()
    return () => {
      connect()
      correctClock()
    }
  }

  #eraseNode(machine: Machine, erase = () => machine.node.repository.erase()): void {
    this.#world.eventsOf(machine).emit('node:erasing', machine)
    erase()
    this.#world.eventsOf(machine).emit('node:erased', machine)
  }

  #destroy(machine: Machine): (() => void) | void {
    machine.isDestroyed = true
    this.#loseDisk(machine)
    const remove = (): void => void this.#retry('peers rm', ({ members }) => members.remove(machine.id))
    // Until its removal, the member counts toward majorities. With CRDT, that delays only automatic removals.
    return this.#world.scenario.consensus === 'raft' ? remove() : remove
  }

  /**
   * Repeats a command of the operator on one peer after another until it succeeds.
   *
   * @returns the machine on which the command succeeded
   */
  async #retry(name: string, task: (cluster: Cluster) => Promise<unknown>): Promise<Machine> {
    for (let attempt = 0; ; attempt++) {
      const machine = this.#world.runningFrom(attempt % this.#world.all.length)
      if (machine !== undefined && (await this.#command(machine, name, task))) return machine
      await this.#world.scheduler.sleep(RETRY_DELAY)
    }
  }

  /** @returns true if the command succeeded */
  async #command(machine: Machine, name: string, task: (cluster: Cluster) => Promise<unknown>): Promise<boolean> {
    const error = await machine.call(task).then(() => undefined, messageOf)
    this.#world.timeline.record(
      machine.name,
      'response',
      error === undefined ? `${name}: ok` : `${name} failed: ${error}`
    )
    return error === undefined
  }
}

function increase<Key extends string>(target: Record<NoInfer<Key>, number>, key: Key, amount: number): () => void {
  target[key] += amount
  return () => {
    target[key] -= amount
  }
}
