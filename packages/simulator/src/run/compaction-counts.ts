import type { World, WorldEvents } from '../cluster/world.ts'
import type { Measurements } from '../result.ts'
import { storedSet } from '../storage/stored-set.ts'

/** Measures how much of the CRDT history the peers compact, so that tests can verify that a scenario covers it. */
export class CompactionCounts {
  readonly counts = { foldedChanges: 0, prunedChanges: 0, baseJoins: 0, recordBaseJoins: 0 } satisfies Measurements
  readonly #world: World

  constructor(world: World) {
    this.#world = world
    for (const events of [world.events, world.followerEvents]) events.on('log', (entry) => this.#onLog(entry))
  }

  /** Measures the largest history base. Call this at the end of the run. */
  async measureBases(): Promise<void> {
    for (const { database } of this.#world.all) {
      const { base } = await (await storedSet(database)).historyStatus()
      this.counts.foldedChanges = Math.max(this.counts.foldedChanges, base.blocks)
    }
  }

  #onLog({ component, text }: WorldEvents['log']): void {
    const isPinset = component === 'crdt'
    if (text.startsWith('joined a history base')) this.counts[isPinset ? 'baseJoins' : 'recordBaseJoins']++
    if (isPinset) this.counts.prunedChanges += Number(/deleted (\d+) old changes/.exec(text)?.[1] ?? 0)
  }
}
