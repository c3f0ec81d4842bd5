import type { Request, Response, ServerId } from '../../../packages/lib/raft/src/core/types.ts'
import { Invariants, registersText } from './invariants.ts'
import { SimulatedClients } from './simulated-clients.ts'
import { seededRandom, Timeline } from './simulated-network.ts'
import { SimulatedServer } from './simulated-server.ts'
import type { Fault, StoredSnapshot } from './simulated-server.ts'

export interface SimulationInit {
  readonly seed: number
  readonly servers: number
  /** Milliseconds of simulated time with failures, before a period without. @default 5000 */
  readonly duration?: number
  /** Some crashes also lose the disk, of one server at a time. @default false */
  readonly wipes?: boolean
  /** An injected bug that the checks must detect. */
  readonly fault?: Fault
}

interface Pending {
  readonly from: ServerId
  readonly to: ServerId
  readonly request: Request
}

/**
 * Milliseconds without failures: clients continue for the first half, then a server restarts, and all must converge.
 */
const QUIET_TIME = 4000

/**
 * Deterministic simulation of servers on a network that drops, delays, duplicates and reorders messages, with crashes,
 * partitions, snapshots and membership changes. Checks the invariants of the Raft paper after each step, and the
 * linearizability of the client operations at the end.
 */
export class Simulation {
  readonly #init: SimulationInit
  readonly #random: () => number
  readonly #timeline = new Timeline()
  readonly #servers = new Map<ServerId, SimulatedServer>()
  readonly #pending = new Map<number, Pending>()
  #requests = 0
  /** Pairs of servers that cannot communicate. */
  #cuts = new Set<string>()
  #isQuiet = false
  readonly #invariants = new Invariants()
  readonly #clients: SimulatedClients

  constructor(init: SimulationInit) {
    this.#init = init
    this.#random = seededRandom(init.seed)
    const ids = Array.from({ length: init.servers }, (_, i) => `s${i + 1}`)
    for (const id of ids) this.#add(id, ids)
    this.#clients = new SimulatedClients({
      timeline: this.#timeline,
      random: this.#random,
      choose: () => (this.#random() < 0.7 ? this.#leader() : undefined) ?? this.#any([...this.#servers.values()]),
      isAnsweredEarly: init.fault === 'answers early'
    })
  }

  /** Operations of the clients so far. */
  get operations(): number {
    return this.#clients.history.size
  }

  /** @throws Error when a rule is broken, the servers do not agree in the end, or clients have seen what cannot be */
  run(): void {
    const { duration = 5000 } = this.#init
    this.#timeline.after(0, () => this.#disturb())
    this.#timeline.after(duration, () => this.#calm())
    this.#timeline.after(duration + QUIET_TIME / 2, () => this.#clients.stop())
    this.#timeline.after(duration + QUIET_TIME * 0.75, () => this.#restart())
    while (this.#timeline.now < duration + QUIET_TIME && this.#timeline.next());
    this.#clients.readAll(this.#agreed())
    this.#clients.history.check()
  }

  #add(id: ServerId, voters?: readonly ServerId[]): void {
    const server = new SimulatedServer({
      id,
      timeline: this.#timeline,
      random: this.#random,
      diskDelay: () => (this.#isQuiet ? 1 : this.#random() ** 3 * 40),
      ...(voters !== undefined && { configuration: { voters, learners: [] } }),
      ...(this.#init.fault !== undefined && { fault: this.#init.fault }),
      send: (to, request, snapshot) => this.#send(id, to, request, snapshot),
      reply: (request, response) => this.#reply(request, response),
      observe: (each, effects) => this.#invariants.check(each, effects),
      applied: (each, entry, value) => {
        this.#invariants.checkApplied(each, entry)
        this.#clients.answer(each, entry, value)
      }
    })
    this.#servers.set(id, server)
  }

  // Network

  #send(from: ServerId, to: ServerId, request: Request, snapshot?: StoredSnapshot): void {
    const id = this.#requests++
    this.#pending.set(id, { from, to, request })
    const deliver = (): void => {
      if (this.#isCut(from, to)) return
      this.#servers.get(to)?.receive(from, id, request, snapshot)
    }
    if (this.#random() > this.#loss) this.#timeline.after(this.#delay, deliver)
    if (!this.#isQuiet && this.#random() < 0.05) this.#timeline.after(3 * this.#delay, deliver)
    // Requests without a response time out.
    this.#timeline.after(80, () => {
      if (this.#pending.delete(id)) this.#servers.get(from)?.step({ type: 'failure', to, request })
    })
  }

  #reply(id: number, response: Response): void {
    const pending = this.#pending.get(id)
    if (pending === undefined || this.#random() < this.#loss) return
    const { from, to, request } = pending
    this.#timeline.after(this.#delay, () => {
      if (this.#isCut(from, to) || !this.#pending.delete(id)) return
      this.#servers.get(from)?.step({ type: 'response', from: to, request, response })
    })
  }

  get #loss(): number {
    return this.#isQuiet ? 0 : 0.05
  }

  get #delay(): number {
    return this.#isQuiet ? 1 : 1 + this.#random() ** 4 * 60
  }

  #isCut(from: ServerId, to: ServerId): boolean {
    return this.#cuts.has([from, to].sort().join())
  }

  // Failures

  #disturb(): void {
    if (this.#isQuiet) return
    const server = this.#any([...this.#servers.values()])
    const dice = this.#random()
    if (dice < 0.3) this.#crash(server)
    else if (dice < 0.45) this.#cut()
    else if (dice < 0.6) this.#cuts.clear()
    else if (dice < 0.8) server.saveSnapshot()
    else if (dice < 0.9) this.#changeMembers()
    else server.step({ type: 'transfer' })
    this.#timeline.after(this.#random() * 150, () => this.#disturb())
  }

  #crash(server: SimulatedServer): void {
    if (server.core === undefined) return
    server.crash()
    if (this.#init.wipes === true && this.#random() < 0.2 && !this.#isAnyNew()) server.wipe()
    this.#timeline.after(this.#random() ** 3 * 400, () => server.core ?? server.start())
  }

  /** A cluster of three servers cannot survive the loss of two disks. */
  #isAnyNew(): boolean {
    return [...this.#servers.values()].some(({ isNew }) => isNew)
  }

  #cut(): void {
    const ids = [...this.#servers.keys()]
    const side = new Set(ids.filter(() => this.#random() < 0.5))
    this.#cuts = new Set(
      ids.flatMap((a) => ids.filter((b) => a < b && side.has(a) !== side.has(b)).map((b) => [a, b].join()))
    )
  }

  #changeMembers(): void {
    const leader = this.#leader()
    if (leader?.core === undefined) return
    const { voters } = leader.core.configuration
    if (voters.length > 2 && this.#random() < 0.5) {
      leader.step({ type: 'removeServer', server: this.#any(voters) })
      return
    }
    const absent = [...this.#servers.keys()].filter((id) => !voters.includes(id))
    const id = absent[0] ?? `s${this.#servers.size + 1}`
    if (absent.length === 0 && this.#servers.size < 7) this.#add(id)
    if (this.#servers.has(id)) leader.step({ type: 'addVoter', server: id })
  }

  #calm(): void {
    this.#isQuiet = true
    this.#cuts.clear()
    for (const server of this.#servers.values()) if (server.core === undefined) server.start()
  }

  /** A server must catch up even without new entries. */
  #restart(): void {
    const server = this.#any([...this.#servers.values()])
    server.crash()
    server.start()
  }

  #leader(): SimulatedServer | undefined {
    const leaders = [...this.#servers.values()].filter(({ core }) => core?.role === 'leader')
    return leaders.toSorted((a, b) => (b.core?.term ?? 0) - (a.core?.term ?? 0))[0]
  }

  #any<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.#random() * items.length)]
    if (item === undefined) throw new Error('there is nothing to choose from')
    return item
  }

  /** @returns the leader. @throws Error when there is none, or its members have anything else than it has */
  #agreed(): SimulatedServer {
    const leader = this.#leader()
    const members = leader?.core?.configuration.voters.map((id) => this.#servers.get(id)) ?? []
    const states = new Set(members.map((each) => each && `${each.appliedTo}: ${registersText(each.registers)}`))
    if (leader !== undefined && states.size === 1) return leader
    const places = [...this.#servers.values()].map(
      ({ id, core, appliedTo }) => `${id} is ${core?.role} in term ${core?.term}, applied ${appliedTo}`
    )
    throw new Error(`the servers do not agree in the end: ${places.join('; ')}`)
  }
}
