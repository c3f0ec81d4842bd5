import type { Effect, Entry, ServerId, SnapshotPosition } from '../../../packages/lib/raft/src/core/types.ts'
import { commandOf } from './simulated-server.ts'
import type { SimulatedServer } from './simulated-server.ts'

interface CommittedEntry {
  readonly entry: Entry
  /** Term of the server that applied it first. */
  readonly term: number
}

/** The properties of figure 3 of the Raft paper. Each method throws if a step of a server violates one. */
export class Invariants {
  readonly #leaders = new Map<number, ServerId>()
  /** All entries ever stored by any server, by index and term, with the term of the previous entry. */
  readonly #appended = new Map<string, { data: Uint8Array; previousTerm: number | undefined }>()
  readonly #committed: CommittedEntry[] = []

  check(server: SimulatedServer, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.type === 'append') for (const entry of effect.entries) this.#checkLogMatching(server, entry)
      else if (effect.type === 'roleChanged' && effect.role === 'leader') this.#checkLeader(server)
      else if (effect.type === 'restore') this.#checkRestored(server, effect.snapshot)
    }
  }

  /** State machine safety: no two servers apply different entries at an index. */
  checkApplied(server: SimulatedServer, entry: Entry): void {
    const known = this.#committed[entry.index]
    if (known === undefined) this.#committed[entry.index] = { entry, term: server.core?.term ?? 0 }
    else if (known.entry.term !== entry.term || Buffer.compare(known.entry.data, entry.data) !== 0) {
      throw new Error(`${server.id} applies another entry at ${entry.index} than was applied elsewhere`)
    }
  }

  /**
   * Log matching: an entry with a given index and term is identical on all servers, and so is the term of the previous
   * entry. By induction, the logs are identical up to that entry.
   */
  #checkLogMatching({ id, log }: SimulatedServer, { index, term, data }: Entry): void {
    // A later event of the same step may have replaced it.
    if (log.termAt(index) !== term) return
    const previousTerm = log.termAt(index - 1)
    const key = `${index}/${term}`
    const known = this.#appended.get(key)
    if (known === undefined) this.#appended.set(key, { data, previousTerm })
    else if (known.previousTerm !== previousTerm || Buffer.compare(known.data, data) !== 0) {
      throw new Error(`the log of ${id} up to ${key} is not the one that another server has`)
    }
  }

  /** Election safety and leader completeness: a leader has all entries committed in earlier terms. */
  #checkLeader({ id, core, log }: SimulatedServer): void {
    if (core === undefined) return
    const other = this.#leaders.get(core.term)
    if (other !== undefined && other !== id) throw new Error(`${other} and ${id} lead in term ${core.term}`)
    this.#leaders.set(core.term, id)
    const last = this.#committed.findLast((committed) => committed !== undefined && committed.term < core.term)?.entry
    if (last === undefined || last.index <= log.snapshot.last.index) return
    if (log.termAt(last.index) !== last.term) {
      throw new Error(`${id} leads in term ${core.term} without the entry ${last.index}, which was committed`)
    }
  }

  /** State machine safety: a snapshot equals the result of its entries. */
  #checkRestored({ id, registers }: SimulatedServer, { last }: SnapshotPosition): void {
    const expected = new Map<string, string>()
    for (const committed of this.#committed.slice(0, last.index + 1)) {
      const command = committed && commandOf(committed.entry)
      if (command?.type !== 'write') continue
      if (command.value === undefined) expected.delete(command.register)
      else expected.set(command.register, command.value)
    }
    if (registersText(registers) !== registersText(expected)) {
      throw new Error(`${id} took a snapshot of ${last.index} that is not what the log leads to`)
    }
  }
}

/** The registers in a deterministic order. */
export function registersText(registers: ReadonlyMap<string, string>): string {
  return [...registers]
    .map(([register, value]) => `${register}=${value}`)
    .sort()
    .join(' ')
}
