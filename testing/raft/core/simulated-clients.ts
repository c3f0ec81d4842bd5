import type { Entry } from '../../../packages/lib/raft/src/core/types.ts'
import { History } from '../../core/consensus/history.ts'
import type { Timeline } from './simulated-network.ts'
import type { Command, SimulatedServer } from './simulated-server.ts'

const CLIENTS = 5
const REGISTERS = ['a', 'b', 'c', 'd', 'e', 'f']
/** Milliseconds until a request times out. */
const TIMEOUT = 250

export interface SimulatedClientsInit {
  readonly timeline: Timeline
  readonly random: () => number
  /** Selects the server of the next request. */
  choose(): SimulatedServer
  /** An injected bug: the leader responds before a command is committed. */
  readonly isAnsweredEarly: boolean
}

/**
 * Clients that read, write and clear registers. Each sends its next commands after the responses to the previous ones.
 */
export class SimulatedClients {
  readonly history = new History()
  readonly #init: SimulatedClientsInit
  /** Pending commands by server and index. */
  readonly #waiting = new Map<string, (entry: Entry, value: string | undefined) => void>()
  #commands = 0
  #isStopped = false

  constructor(init: SimulatedClientsInit) {
    this.#init = init
    for (let i = 0; i < CLIENTS; i++) this.#pause()
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Responds to the client that waits for this entry of the server, if any. */
  answer(server: SimulatedServer, entry: Entry, value: string | undefined): void {
    const key = `${server.id} ${entry.index}`
    const settle = this.#waiting.get(key)
    this.#waiting.delete(key)
    settle?.(entry, value)
  }

  /** Reads all registers of a server that is up to date. */
  readAll({ registers }: SimulatedServer): void {
    const { now } = this.#init.timeline
    for (const register of REGISTERS) {
      this.history.add(register, { type: 'read', value: registers.get(register), invokedAt: now, returnedAt: now })
    }
  }

  #pause(): void {
    const { timeline, random } = this.#init
    timeline.after(random() * 30, () => {
      if (this.#isStopped) return
      const server = this.#init.choose()
      if (random() < 0.2) this.#readState(server)
      else this.#propose(server)
    })
  }

  /** Reads the local state of the server, which may be stale. */
  #readState({ core, registers, replica }: SimulatedServer): void {
    const register = this.#anyRegister()
    const { now } = this.#init.timeline
    const value = registers.get(register)
    if (core !== undefined)
      this.history.add(register, { type: 'read', value, invokedAt: now, returnedAt: now, replica })
    this.#pause()
  }

  #propose(server: SimulatedServer): void {
    const { now } = this.#init.timeline
    const commands = Array.from({ length: 1 + Math.floor(this.#init.random() * 3) }, () => this.#command())
    const first = server.propose(commands)
    let left = commands.length
    const settled = (): void => {
      if (--left === 0) this.#pause()
    }
    if (first === undefined) return this.#pause()
    for (const [i, command] of commands.entries()) {
      const key = `${server.id} ${first.index + i}`
      this.#waiting.set(key, this.#expectAnswer(command, first.term, now, settled))
    }
  }

  /** @returns what to call with the entry that came in the place of the command */
  #expectAnswer(
    { register, type, value: written }: Command,
    term: number,
    invokedAt: number,
    settled: () => void
  ): (entry: Entry, value: string | undefined) => void {
    const { timeline, isAnsweredEarly } = this.#init
    let isSettled = false
    const settle = (returnedAt: number, value: string | undefined): void => {
      if (isSettled) return
      isSettled = true
      this.history.add(register, { type, value, invokedAt, returnedAt })
      settled()
    }
    if (isAnsweredEarly && type === 'write') settle(timeline.now, written)
    timeline.after(TIMEOUT, () => settle(Infinity, written))
    return (entry, value) => settle(entry.term === term ? timeline.now : Infinity, value)
  }

  #command(): Command {
    const id = this.#commands++
    const register = this.#anyRegister()
    const dice = this.#init.random()
    if (dice < 0.3) return { id, register, type: 'read' }
    return { id, register, type: 'write', ...(dice < 0.85 && { value: `v${id}` }) }
  }

  #anyRegister(): string {
    return REGISTERS[Math.floor(this.#init.random() * REGISTERS.length)] ?? ''
  }
}
