import { isDeepStrictEqual } from 'node:util'
import type { Datastore } from '@ipfs-cluster/datastore'
import { liveIds } from '@ipfs-cluster/merkle-crdt'
import type { BlockId, Change, MerkleCrdt, SetView, Winner } from '@ipfs-cluster/merkle-crdt'
import { messageOf } from '@ipfs-cluster/runtime'
import type { Logger } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import { hasOneRoot, removalOf } from '../../state/child-pin-metadata.ts'
import { decodePin, pinKey } from '../../state/codec/index.ts'
import type { PinVersion } from '../interface.ts'
import type { ContestedKeys } from './contested-keys.ts'
import { RECONCILE_DELAY } from './defaults.ts'
import { mergeValues } from './merge-values.ts'
import { isMergeable, retentionIn } from './retention-stamps.ts'
import { asKept, covers, isRevision, revisionOf } from './revision.ts'

/** Options of a {@link Reconciler}. */
export interface ReconcilerInit {
  datastore: Datastore
  set: Pick<MerkleCrdt, 'isComplete' | 'commit'>
  contested: ContestedKeys
  /**
   * If true, the reconciler only clears the marks of contested keys. Other peers correct those keys, and would reject
   * the corrections of this peer.
   */
  followerMode: boolean
  log: Logger
}

/**
 * Merges concurrent changes of a pin, and withdraws changes of pins that users removed concurrently. Any peer can do
 * this, no matter which peer made the changes. Each peer waits for a random time, so that usually one peer corrects a
 * pin and the others find nothing to do.
 */
export class Reconciler {
  readonly #init: ReconcilerInit
  #timer: NodeJS.Timeout | undefined
  #running: Promise<void> = Promise.resolve()
  #isStopped = false
  /** The generation of the contested keys at the last complete {@link settle}. */
  #settled: number | undefined

  constructor(init: ReconcilerInit) {
    this.#init = init
  }

  /** Called after each change of the set. Does not wait. */
  schedule(): void {
    if (this.#isStopped) return
    const run = (): void => {
      this.#timer = undefined
      this.#running = this.#running.then(() => this.#tryReconcile())
    }
    this.#timer ??= setTimeout(run, RECONCILE_DELAY * (1 + 2 * Math.random())).unref()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    clearTimeout(this.#timer)
    await this.#running
  }

  /**
   * Resolves the conflicts of all contested keys, unless blocks are missing. The arrival of those blocks schedules the
   * next attempt.
   *
   * @returns number of keys whose value was corrected
   */
  async reconcile(): Promise<number> {
    const { datastore, contested } = this.#init
    return this.#decide(datastore.keys({ prefix: contested.prefix }))
  }

  /**
   * Like {@link reconcile}, but cheap to repeat while no conflict has been added.
   *
   * @returns false if conflicts are left
   */
  async settle(): Promise<boolean> {
    const { datastore, set, contested } = this.#init
    let generation: number | undefined
    // A merge increments the generation before it has stored its marks, so the generation is read between two commits.
    await set.commit(async () => {
      generation = contested.generation
      return []
    })
    if (generation === this.#settled) return true
    await this.reconcile()
    for await (const marks of datastore.keys({ prefix: contested.prefix })) if (marks.length > 0) return false
    this.#settled = generation
    return true
  }

  /** Like {@link reconcile}, for one key that has met a concurrent change. */
  async reconcileKey(key: string): Promise<void> {
    const { datastore, contested } = this.#init
    // A lookup comes first, because a listing would have to skip over all deleted marks.
    if (await this.isContested(key)) await this.#decide(datastore.keys({ prefix: `${contested.prefix}${key}/` }))
  }

  /** True if a key has met a concurrent change, and the conflict is not resolved yet. */
  isContested(key: string): Promise<boolean> {
    const { datastore, contested } = this.#init
    return datastore.has(contested.markRival(key).key)
  }

  async #decide(batches: AsyncIterable<readonly string[]>): Promise<number> {
    const { set, contested, followerMode } = this.#init
    let corrected = 0
    for await (const marks of batches) {
      if (this.#isStopped || !set.isComplete) break
      const keys = new Set(marks.map((mark) => contested.keyOf(mark)))
      const removed = contested.removalsOf(marks)
      await set.commit(async (view) => {
        // A merge may have happened before this commit started, so completeness is checked again.
        if (!set.isComplete) return []
        view.addWrites(marks.map((key) => ({ type: 'del', key })))
        const corrections = followerMode ? [] : await correctionsFor([...keys], removed, view)
        corrected += corrections.length
        return corrections
      })
    }
    return corrected
  }

  /**
   * Keeps the revisions whose original has not arrived. Call it before missing changes are given up: afterwards, a lost
   * original cannot be distinguished from a removed one.
   */
  async keepOrphans(): Promise<void> {
    const { datastore, set, contested, followerMode } = this.#init
    if (followerMode) return
    for await (const marks of datastore.keys({ prefix: contested.prefix })) {
      const removed = contested.removalsOf(marks)
      const orphans = marks.filter((mark) => contested.isOrphan(mark)).map((mark) => contested.keyOf(mark))
      const keys = orphans.filter((key) => !removed.has(key))
      await set.commit(async (view) => {
        const values = await view.values(keys)
        return keys.flatMap((key, i): Change | [] => {
          const value = values[i]
          return value === undefined || revisionOf(value).survivesUnpin
            ? []
            : { type: 'put', key, value: asKept(value) }
        })
      })
    }
  }

  async #tryReconcile(): Promise<void> {
    const { log } = this.#init
    try {
      const corrected = await this.reconcile()
      if (corrected > 0) log.info(`merged concurrent changes to ${corrected} pins`)
    } catch (err) {
      log.error(`could not merge concurrent changes to pins: ${messageOf(err)}`)
    }
  }
}

/**
 * Returns the changes that give each key the merge of its values. The merge is added above the others: a tombstone
 * would make Go peers unpin the content although a value is left.
 *
 * @param removed - heights up to which this peer removed keys while changes were missing
 */
async function correctionsFor(
  keys: readonly string[],
  removed: ReadonlyMap<string, number>,
  set: SetView
): Promise<Change[]> {
  const values = await set.values(keys)
  const current = keys.flatMap((key, i) => {
    const value = values[i]
    const removedAt = removed.get(key) ?? 0
    return value !== undefined && (isMergeable(value) || removedAt > 0) ? { key, value, removedAt } : []
  })
  const live = await liveValues(
    current.map(({ key }) => key),
    set
  )
  const corrections: Change[] = []
  for (const { key, value, removedAt } of current) {
    const versions = live.get(key)?.filter(({ priority }) => priority > removedAt) ?? []
    const wasRemoved = versions.every((version) => isRevision(version.value))
    const areLost = wasRemoved ? await Promise.all(versions.map((version) => hasLostShards(version.value, set))) : []
    const merged = mergeValues(versions.filter((_, i) => areLost[i] !== true))
    if (merged === undefined) {
      corrections.push({ type: 'delete', key })
      continue
    }
    const isWinnerLost = wasRemoved && (await hasLostShards(value, set))
    const needsCorrection =
      isWinnerLost || !covers(value, merged) || !isDeepStrictEqual(retentionIn(value), retentionIn(merged))
    if (needsCorrection) corrections.push({ type: 'put', key, value: merged })
  }
  return corrections
}

/**
 * True for a sharded pin whose cluster DAG is removed or being removed. A sharded pin can survive only an automatic
 * removal, because `pin rm` removes its shards at once.
 */
async function hasLostShards(value: Uint8Array, set: SetView): Promise<boolean> {
  const pin = retentionIn(value) && decodePin(value)
  if (pin?.type !== 'meta-pin' || pin.reference === null) return false
  const [stored] = await set.values([pinKey(pin.reference)])
  if (stored === undefined) return true
  const clusterDag = retentionIn(stored) && decodePin(stored)
  return clusterDag !== undefined && hasOneRoot(clusterDag) && removalOf(clusterDag) !== undefined
}

/** For each key, the values that no removal has revoked. */
export async function liveValues(keys: readonly string[], set: SetView): Promise<ReadonlyMap<string, Winner[]>> {
  const histories = await set.histories(keys)
  const addedBy = new Map<BlockId, Set<string>>()
  for (const [i, key] of keys.entries()) {
    for (const id of liveIds(histories[i])) {
      const added = addedBy.get(id) ?? new Set<string>()
      added.add(key)
      addedBy.set(id, added)
    }
  }
  const live = new Map(keys.map((key): [string, Winner[]] => [key, []]))
  // The values are read block by block, because one block may contain thousands of the keys.
  for (const [id, added] of addedBy) {
    for (const [key, addition] of await set.additions(id, [...added])) live.get(key)?.push(addition)
  }
  return live
}

/** See `Consensus.versions`. */
export async function versionsIn(set: SetView, cid: CID): Promise<PinVersion[]> {
  const live = await liveValues([pinKey(cid)], set)
  const [values = []] = live.values()
  return values
    .sort((a, b) => b.priority - a.priority)
    .map(({ value }) => ({ pin: decodePin(value, cid), survivesUnpin: revisionOf(value).survivesUnpin }))
}
