import { crc32 } from 'node:zlib'
import { DATABASE, readRecords } from '@ipfs-cluster/raft'
import type { Machine } from '../cluster/machine.ts'
import type { World } from '../cluster/world.ts'

const DIRECTORY = '/raft'
const PATH = `${DIRECTORY}/${DATABASE}`

/** Checks the safety properties of Raft (Ongaro and Ousterhout, figure 3) against the logs on the disks. */
export class RaftSafety {
  readonly #world: World
  /** Facts that must never change, such as the leader of a term. */
  readonly #facts = new Map<string, { value: string | number; source: string }>()
  /** The latest term and the highest committed index on each disk. */
  readonly #progress = new Map<Machine, { term: number; commit: number }>()

  constructor(world: World) {
    this.#world = world
    world.events.on('directory:erased', (machine) => this.#progress.delete(machine))
    world.events.on('log', ({ machine, text }) => {
      const [, term] = /^this peer is the leader in term (\d+)$/.exec(text) ?? []
      if (term !== undefined) this.#assert(machine, `the leader of term ${term}`, machine.name)
    })
  }

  /** Reads the log of a running member, and compares it with all logs that were read before. */
  async check(machine: Machine): Promise<void> {
    // A power loss can legitimately revert unsynced data, so only synced files are checked.
    const isSynced = (path: string): boolean => machine.files.find(path)?.isSynced === true
    const records = await machine.call(async () =>
      isSynced(DIRECTORY) && isSynced(PATH) ? readRecords(PATH) : undefined
    )
    if (this.#world.scenario.consensus === 'raft')
      this.#world.checks.applies('raft', { 'changing-state': records === undefined })
    if (records === undefined) return
    const { ballot, commit, base } = records.header
    if (ballot.vote !== undefined)
      this.#assert(machine, `the vote of ${machine.name} in term ${ballot.term}`, ballot.vote)
    for (const [i, { index, term, data }] of records.entries.entries()) {
      const entry = `entry ${index} of term ${term}`
      const previous = records.entries[i - 1]
      // Each founder writes the first configuration itself, with the members in its own order.
      if (index > 1) this.#assert(machine, `the checksum of ${entry}`, crc32(data))
      if (previous !== undefined) this.#assert(machine, `the term before ${entry}`, previous.term)
      if (index <= commit) this.#assert(machine, `the term of committed entry ${index}`, term)
    }
    const before = this.#progress.get(machine) ?? { term: 0, commit: 0 }
    const { timeline } = this.#world
    if (ballot.term < before.term)
      timeline.fail('raft', `the term of ${machine.name} fell from ${before.term} to ${ballot.term}`)
    if (Math.max(base, records.entries.at(-1)?.index ?? 0) < before.commit) {
      timeline.fail('raft', `${machine.name} lost committed entry ${before.commit}`)
    }
    this.#progress.set(machine, { term: ballot.term, commit: Math.max(commit, before.commit) })
  }

  #assert({ name }: Machine, subject: string, value: string | number): void {
    const known = this.#facts.get(subject)
    if (known === undefined) this.#facts.set(subject, { value, source: name })
    else if (known.value !== value) {
      this.#world.timeline.fail('raft', `${subject} is ${value} on ${name}, but was ${known.value} on ${known.source}`)
    }
  }
}
