import { RaftCore } from '../../../packages/lib/raft/src/core/core.ts'
import { RaftLog } from '../../../packages/lib/raft/src/core/log.ts'
import { EntryType } from '../../../packages/lib/raft/src/core/types.ts'
import type {
  Ballot,
  Configuration,
  Effect,
  Entry,
  Position,
  RaftEvent,
  Request,
  Response,
  ServerId,
  SnapshotPosition
} from '../../../packages/lib/raft/src/core/types.ts'
import type { Timeline } from './simulated-network.ts'

/** Short timeouts, so that a run covers many elections. */
const TIMEOUTS = { heartbeat: 100, election: 100, lease: 50, maxEntries: 8, trailing: 5 }

/** A command of a simulated client. Without `value`, it only reads or clears the register. */
export interface Command {
  /** Makes each command unique. */
  readonly id: number
  readonly register: string
  readonly type: 'read' | 'write'
  readonly value?: string
}

/** A snapshot with the values of the registers. */
export interface StoredSnapshot {
  readonly position: SnapshotPosition
  readonly registers: ReadonlyMap<string, string>
}

/** An injected bug that the checks must detect. */
export type Fault = 'votes twice' | 'forgets entries' | 'answers early'

interface Disk {
  ballot: Ballot
  entries: Entry[]
  /** The snapshot that the log continues from. */
  snapshot: StoredSnapshot | undefined
}

export interface SimulatedServerInit {
  readonly id: ServerId
  readonly timeline: Timeline
  readonly random: () => number
  /** Milliseconds that the next write takes. */
  diskDelay(): number
  /** If absent, the server waits until it is added. */
  readonly configuration?: Configuration
  readonly fault?: Fault
  send(to: ServerId, request: Request, snapshot?: StoredSnapshot): void
  reply(id: number, response: Response): void
  /** Called with the effects of each step, for checks. */
  observe(server: SimulatedServer, effects: readonly Effect[]): void
  /** Called with each applied entry and the resulting value of its register. */
  applied(server: SimulatedServer, entry: Entry, value: string | undefined): void
}

function emptyDisk({ configuration }: SimulatedServerInit): Disk {
  const entries: Entry[] =
    configuration === undefined ? [] : [{ index: 1, term: 1, type: 5, data: new Uint8Array(0), configuration }]
  return { ballot: { term: entries.length, vote: undefined, isNew: true }, entries, snapshot: undefined }
}

/** A server with a slow disk that loses unwritten data in a crash. */
export class SimulatedServer {
  readonly id: ServerId
  readonly #init: SimulatedServerInit
  #disk: Disk
  /** Effects that wait for the disk, in order. */
  #queue: Effect[] = []
  #isWriting = false
  /** Incremented by each crash, to cancel earlier operations. */
  #life = 0
  #core: RaftCore | undefined
  #log = new RaftLog()
  #registers = new Map<string, string>()
  appliedTo = 0
  readonly #received = new Map<number, StoredSnapshot>()
  /** The last snapshot saved or received. The log on disk may not continue from it yet. */
  #newest: StoredSnapshot | undefined

  constructor(init: SimulatedServerInit) {
    this.#init = init
    this.id = init.id
    this.#disk = emptyDisk(init)
    this.start()
  }

  /** Undefined while the server is down. */
  get core(): RaftCore | undefined {
    return this.#core
  }

  /** The log in memory. */
  get log(): RaftLog {
    return this.#log
  }

  /** True if the server has not caught up since it started with an empty disk. */
  get isNew(): boolean {
    return this.#disk.ballot.isNew === true
  }

  get registers(): ReadonlyMap<string, string> {
    return this.#registers
  }

  /** Identifies this server until its next crash, which may revert its state. */
  get replica(): string {
    return `${this.id} (start ${this.#life + 1})`
  }

  start(): void {
    const { timeline, random } = this.#init
    const { ballot, entries, snapshot } = this.#disk
    this.#log = new RaftLog(snapshot?.position, entries)
    this.#newest = snapshot
    this.#registers = new Map(snapshot?.registers)
    this.appliedTo = snapshot?.position.last.index ?? 0
    const now = timeline.now
    this.#core = new RaftCore({ id: this.id, timeouts: TIMEOUTS, random, ballot, log: this.#log, now })
    this.#scheduleTick()
  }

  crash(): void {
    this.#life++
    this.#core = undefined
    this.#queue = []
    this.#isWriting = false
    this.#received.clear()
    if (this.#init.fault === 'forgets entries') this.#disk.entries = this.#disk.entries.slice(0, -2)
  }

  /** Replaces the disk by an empty one while the server is down. */
  wipe(): void {
    this.#disk = emptyDisk(this.#init)
  }

  step(event: RaftEvent): readonly Effect[] {
    if (this.#core === undefined) return []
    const effects = this.#core.step(event, this.#init.timeline.now)
    for (const effect of effects) this.#perform(effect)
    this.#init.observe(this, effects)
    this.#write()
    this.#scheduleTick()
    return effects
  }

  /** @returns the place of the first command in the log; undefined when they were refused */
  propose(commands: readonly Command[]): Position | undefined {
    const effects = this.step({ type: 'propose', commands: commands.map((each) => Buffer.from(JSON.stringify(each))) })
    return effects.find((effect) => effect.type === 'accepted')?.first
  }

  receive(from: ServerId, id: number, request: Request, snapshot: StoredSnapshot | undefined): void {
    if (snapshot !== undefined) this.#received.set(id, snapshot)
    if (this.#init.fault === 'votes twice' && request.type === 'vote') {
      return this.#init.reply(id, { term: request.term, success: true })
    }
    this.step({ type: 'request', from, id, request })
  }

  saveSnapshot(): void {
    const core = this.#core
    const { snapshot } = this.#disk
    if (core === undefined || snapshot !== this.#newest || this.appliedTo <= (snapshot?.position.last.index ?? 0))
      return
    const position = this.#positionAt(this.appliedTo)
    if (position === undefined) return
    this.#newest = { position, registers: new Map(this.#registers) }
    this.#disk.snapshot = this.#newest
    this.step({ type: 'snapshotSaved', snapshot: position })
  }

  #appliedEntries: Entry[] = []

  #positionAt(index: number): SnapshotPosition | undefined {
    const last = this.#appliedEntries.find((entry) => entry.index === index)
    if (last === undefined) return undefined
    const known = this.#appliedEntries.findLast((entry) => entry.configuration !== undefined && entry.index <= index)
    const before = this.#disk.snapshot?.position
    const configuration = known?.configuration ?? before?.configuration
    const configurationIndex = known?.configuration === undefined ? before?.configurationIndex : known.index
    if (configuration === undefined || configurationIndex === undefined) return undefined
    return { last: { index, term: last.term }, configuration, configurationIndex }
  }

  #perform(effect: Effect): void {
    switch (effect.type) {
      case 'replicate':
        return this.#init.send(effect.to, effect.request)
      case 'sendSnapshot': {
        const snapshot = this.#newest
        if (snapshot === undefined) throw new Error(`${this.id} has no snapshot to send`)
        return this.#init.send(
          effect.to,
          { type: 'snapshot', term: effect.term, snapshot: snapshot.position },
          snapshot
        )
      }
      case 'apply':
        for (const entry of effect.entries) this.#apply(entry)
        return
      case 'restore':
        this.#registers = new Map(this.#newest?.registers)
        this.appliedTo = effect.snapshot.last.index
        this.#appliedEntries = []
        this.#queue.push(effect)
        return
      case 'receiveSnapshot':
        return this.#takeSnapshot(effect.id)
      default:
        this.#queue.push(effect)
    }
  }

  #apply(entry: Entry): void {
    if (entry.index !== this.appliedTo + 1) {
      throw new Error(`${this.id} applies ${entry.index} behind ${this.appliedTo}`)
    }
    this.appliedTo = entry.index
    this.#appliedEntries.push(entry)
    const command = commandOf(entry)
    if (command?.type === 'write') {
      if (command.value === undefined) this.#registers.delete(command.register)
      else this.#registers.set(command.register, command.value)
    }
    this.#init.applied(this, entry, command && this.#registers.get(command.register))
  }

  /** The transfer takes time, and may corrupt the data. */
  #takeSnapshot(id: number): void {
    const life = this.#life
    const { timeline, random } = this.#init
    timeline.after(random() * 40, () => {
      if (life !== this.#life) return
      const snapshot = random() < 0.1 ? undefined : this.#received.get(id)
      this.#received.delete(id)
      const isNewer = (snapshot?.position.last.index ?? 0) > (this.#newest?.position.last.index ?? 0)
      if (snapshot !== undefined && isNewer) this.#newest = snapshot
      this.step({ type: 'snapshotReceived', id, snapshot: snapshot?.position })
    })
  }

  /** Writes the pending entries, then sends the messages that waited for them. */
  #write(): void {
    if (this.#isWriting || this.#queue.length === 0) return
    this.#isWriting = true
    const life = this.#life
    const { timeline } = this.#init
    const effects = this.#queue.splice(0)
    timeline.after(this.#init.diskDelay(), () => {
      if (life !== this.#life) return
      // A crash may keep only some of the writes, but each of them completely.
      this.#isWriting = false
      for (const effect of effects) this.#settle(effect)
      const last = this.#disk.entries.at(-1)
      if (last !== undefined && effects.some(({ type }) => type === 'append')) this.step({ type: 'persisted', last })
      this.#write()
    })
  }

  #settle(effect: Effect): void {
    const disk = this.#disk
    if (effect.type === 'saveBallot') disk.ballot = effect.ballot
    else if (effect.type === 'truncate') disk.entries = disk.entries.filter(({ index }) => index < effect.from)
    else if (effect.type === 'append') disk.entries.push(...effect.entries)
    else if (effect.type === 'compact') disk.entries = disk.entries.filter(({ index }) => index > effect.to)
    else if (effect.type === 'restore') disk.snapshot = this.#newest
    else if (effect.type === 'send') this.#init.send(effect.to, effect.request)
    else if (effect.type === 'reply') this.#init.reply(effect.id, effect.response)
  }

  #scheduleTick(): void {
    const { timeline } = this.#init
    const deadline = this.#core?.deadline ?? Infinity
    if (deadline === Infinity || deadline === this.#tickAt) return
    this.#tickAt = deadline
    const life = this.#life
    timeline.after(Math.max(0, deadline - timeline.now), () => {
      if (life !== this.#life || this.#tickAt !== deadline) return
      this.#tickAt = undefined
      this.step({ type: 'tick' })
    })
  }

  #tickAt: number | undefined
}

/** @returns undefined for an entry that is no command */
export function commandOf({ type, data }: Entry): Command | undefined {
  return type === EntryType.command ? (JSON.parse(Buffer.from(data).toString()) as Command) : undefined
}
