import { startChild } from '@ipfs-cluster/testing/child'
import { pinOf } from '@ipfs-cluster/testing/core/consensus/crdt/support'
import { expect, it } from '@jest/globals'
import { randomInt } from 'node:crypto'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { levelDatastore } from '@ipfs-cluster/datastore'
import { Ledger } from '../consensus/crdt-crash.shared.ts'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { appendCycles, compactStore, openStore } from '../harness/history.ts'

const VICTIM = new URL('../harness/programs/history-victim.ts', import.meta.url)
const PHASES = ['fold', 'prune', 'transfer', 'join'] as const
const KILLS_PER_PHASE = 25

type Phase = (typeof PHASES)[number]

const names = (label: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${label} ${i}`)
const SHARED = names('shared', 300)

/** Changes of each replica that the other one has not received. */
const CHANGES = {
  victim: { pinned: names('victim', 50), unpinned: SHARED.slice(0, 50) },
  provider: { pinned: names('provider', 300), unpinned: SHARED.slice(25, 150) }
}

it('loses and restores no pins in 100 kills during fold, prune, transfer and join', async () => {
  using template = temporaryDirectory()
  await prepare(template.path)
  using undisturbed = new Trial(template.path)
  const steps = await undisturbed.finish()
  const kills = { fold: 0, prune: 0, transfer: 0, join: 0 }
  const remaining = (): Phase[] => PHASES.filter((phase) => kills[phase] < KILLS_PER_PHASE)
  for (let round = 0; round < 3 * KILLS_PER_PHASE && remaining().length > 0; round++) {
    using trial = new Trial(template.path)
    // Each process continues the work of the killed one.
    for (const phase of remaining()) {
      if (!(await trial.kill(phase, 1 + randomInt(steps[phase])))) break
      kills[phase]++
    }
    await trial.finish()
  }
  process.stdout.write(`kills: ${JSON.stringify(kills)}, steps per phase: ${JSON.stringify(steps)}\n`)
  expect(remaining()).toEqual([])
}, 3_600_000)

/** Copies of both datastores, and the changes that the victim must have. */
class Trial implements Disposable {
  readonly #directory = temporaryDirectory()
  readonly #stores = ['victim', 'provider'].map((name) => join(this.#directory.path, name))
  readonly #ledger = new Ledger()
  readonly #cache: string

  constructor(template: string) {
    this.#cache = join(template, 'cache')
    cpSync(template, this.#directory.path, { recursive: true, filter: (path) => path !== this.#cache })
    this.#note('pinned', [...SHARED, ...CHANGES.victim.pinned])
    this.#note('unpinned', CHANGES.victim.unpinned)
    this.#note('unpinning', CHANGES.provider.unpinned)
  }

  /** @returns false if the phase had fewer steps */
  async kill(phase: Phase, step: number): Promise<boolean> {
    const last = await this.#run([phase, String(step)])
    await this.#check(this.#stores[0]!)
    return last === `killed ${phase}`
  }

  /** Lets both replicas converge. Returns the number of steps per phase. */
  async finish(): Promise<Record<Phase, number>> {
    const last = await this.#run([])
    this.#note('pinned', CHANGES.provider.pinned)
    this.#note('unpinned', CHANGES.provider.unpinned)
    const states: unknown[] = []
    for (const location of this.#stores) {
      await this.#check(location)
      await using store = await openStore(location)
      const { isComplete, heads, size } = store.consensus.set
      expect(isComplete).toBe(true)
      states.push({ heads: heads.map(String).sort(), size })
    }
    expect(states[0]).toEqual(states[1])
    return JSON.parse(last.slice('steps '.length)) as Record<Phase, number>
  }

  [Symbol.dispose](): void {
    this.#directory[Symbol.dispose]()
  }

  /** @returns the last line of the process */
  async #run(args: readonly string[]): Promise<string> {
    const child = startChild(VICTIM, [...this.#stores, ...args], `export NODE_COMPILE_CACHE='${this.#cache}'`)
    let last = ''
    for await (last of child.lines) this.#ledger.read(last)
    expect((await child.exited) ?? child.process.signalCode).toBe(last.startsWith('killed') ? 'SIGKILL' : 0)
    return last
  }

  async #check(location: string): Promise<void> {
    const datastore = levelDatastore({ location })
    await datastore.open()
    await this.#ledger.check(datastore).finally(() => datastore.close())
  }

  #note(what: string, all: readonly string[]): void {
    for (const name of all) this.#ledger.read(`${what} ${rawCid(name).toString()}`)
  }
}

async function prepare(directory: string): Promise<void> {
  const victim = join(directory, 'victim')
  const provider = join(directory, 'provider')
  await write(victim, { pinned: SHARED, unpinned: [] })
  await appendCycles(victim, 300)
  cpSync(victim, provider, { recursive: true })
  await write(victim, CHANGES.victim)
  await write(provider, CHANGES.provider)
  await compactStore(provider)
}

async function write(location: string, { pinned, unpinned }: typeof CHANGES.victim): Promise<void> {
  await using store = await openStore(location)
  await Promise.all(pinned.map((name) => store.consensus.logPin(pinOf(rawCid(name)))))
  await Promise.all(unpinned.map((name) => store.consensus.logUnpin(pinOf(rawCid(name)))))
}
