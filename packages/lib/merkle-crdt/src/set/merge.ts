import type { Addition } from '../base/rows.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { Delta, Tombstone } from '../blocks/delta.ts'

/** The value of a key, with the height of its block. */
export interface Winner {
  readonly value: Uint8Array
  readonly priority: number
}

/** Additions of a key and their revocations. */
export interface History {
  /** Blocks that added the key, revoked or not. */
  readonly elements: ReadonlySet<BlockId>
  /** Blocks whose addition of the key is revoked, including blocks that have not arrived. */
  readonly tombstones: ReadonlySet<BlockId>
}

/** Read access to the set for a merge. Keys are looked up in groups where possible, which is cheap for the store. */
export interface SetView {
  /** Heights of the current values; undefined for absent keys. */
  priorities(keys: readonly string[]): Promise<readonly (number | undefined)[]>
  value(key: string): Promise<Uint8Array | undefined>
  values(keys: readonly string[]): Promise<readonly (Uint8Array | undefined)[]>
  /** For each key, the blocks that added it and the revoked ones. */
  histories(keys: readonly string[]): Promise<readonly History[]>
  /** For each addition, true if it has a tombstone. */
  areTombstoned(additions: readonly Tombstone[]): Promise<readonly boolean[]>
  /** The values that a block added for these keys. The additions must not be revoked. */
  additions(id: BlockId, keys: readonly string[]): Promise<ReadonlyMap<string, Winner>>
}

/** A key whose value changed; without a winner it was removed. */
export interface KeyChange {
  readonly key: string
  readonly winner: Winner | undefined
  /** True if the key was in the set before. */
  readonly existed: boolean
}

/** Effect of a delta on the set. */
export interface Merge {
  /** Keys to which the block adds a value. */
  readonly elements: readonly string[]
  /** The keys in `elements` whose addition was revoked before the block arrived. */
  readonly alreadyRevoked: readonly string[]
  readonly tombstones: readonly Tombstone[]
  readonly changes: readonly KeyChange[]
}

/** Options of {@link mergeDelta}. */
export interface MergeOptions {
  /**
   * True for a block that was just created, whose additions cannot be revoked yet. This saves a read per element.
   *
   * @default false
   */
  fresh?: boolean
}

/** A key during the merge. `value` is absent while it is the stored one and has not been read. */
interface KeyState {
  /** Height of the stored value; undefined if the key is absent. */
  readonly storedPriority: number | undefined
  winner: { value?: Uint8Array; priority: number } | undefined
  changed: boolean
}

/**
 * Merges a delta into an add-wins observed-remove set with one value per key (docs/dev/spec/wire.md#44-merging). The
 * result does not depend on the order or number of merges: of the additions that are not revoked, the one with the
 * greatest height wins, then the bytewise greatest value.
 *
 * If a delta contains several elements of one key, the last counts. The Go release also takes the last when it merges,
 * but the greatest when it looks for a successor after a tombstone; taking the last in both cases keeps the result
 * independent of the order.
 */
export async function mergeDelta(delta: Delta, id: BlockId, view: SetView, options: MergeOptions = {}): Promise<Merge> {
  const values = new Map(delta.elements.map(({ key, value }) => [key, value]))
  const removed = groupTombstones(delta.tombstones)
  const states = await loadStates([...new Set([...removed.keys(), ...values.keys()])], view)
  await removeElements(removed, states, view)
  const elements = [...values.keys()]
  const revoked = options.fresh === true ? [] : await view.areTombstoned(elements.map((key) => ({ key, id })))
  const alreadyRevoked = elements.filter((key, i) => revoked[i] === true || removed.get(key)?.has(id) === true)
  for (const key of alreadyRevoked) values.delete(key)
  for (const [key, value] of values) {
    await addElement(key, { value, priority: delta.priority }, stateOf(states, key), view)
  }
  return { elements, alreadyRevoked, tombstones: delta.tombstones, changes: changesOf(states) }
}

/** The effect of additions of several blocks, none of which is revoked. */
export async function mergeAdditions(additions: readonly Addition[], view: SetView): Promise<KeyChange[]> {
  const states = await loadStates([...new Set(additions.map(({ key }) => key))], view)
  for (const addition of additions) await addElement(addition.key, addition, stateOf(states, addition.key), view)
  return changesOf(states)
}

/** The effect of tombstones that come without a block. */
export async function mergeTombstones(tombstones: readonly Tombstone[], view: SetView): Promise<KeyChange[]> {
  const removed = groupTombstones(tombstones)
  const states = await loadStates([...removed.keys()], view)
  await removeElements(removed, states, view)
  return changesOf(states)
}

/** The values that a delta adds for these keys. They are copied, so that they do not keep the block in memory. */
export function additionsIn({ elements, priority }: Delta, keys: readonly string[]): Map<string, Winner> {
  const wanted = new Set(keys)
  const found = elements.filter(({ key }) => wanted.has(key))
  return new Map(found.map(({ key, value }) => [key, { value: Buffer.from(value), priority }]))
}

function groupTombstones(tombstones: readonly Tombstone[]): Map<string, Set<BlockId>> {
  const groups = new Map<string, Set<BlockId>>()
  for (const { key, id } of tombstones) {
    const ids = groups.get(key)
    if (ids === undefined) groups.set(key, new Set([id]))
    else ids.add(id)
  }
  return groups
}

async function loadStates(keys: readonly string[], view: SetView): Promise<Map<string, KeyState>> {
  const priorities = await view.priorities(keys)
  return new Map(keys.map((key, i) => [key, stateFrom(priorities[i])]))
}

function stateFrom(priority: number | undefined): KeyState {
  return { storedPriority: priority, winner: priority === undefined ? undefined : { priority }, changed: false }
}

function stateOf(states: Map<string, KeyState>, key: string): KeyState {
  const state = states.get(key)
  if (state === undefined) throw new Error(`the state of ${key} was not loaded`)
  return state
}

async function removeElements(
  removed: ReadonlyMap<string, ReadonlySet<BlockId>>,
  states: Map<string, KeyState>,
  view: SetView
): Promise<void> {
  const keys = [...removed.keys()]
  const histories = await view.histories(keys)
  for (const [i, [key, ids]] of [...removed].entries()) {
    const state = stateOf(states, key)
    const best = await bestOf(
      key,
      liveIds(histories[i]).filter((id) => !ids.has(id)),
      view
    )
    state.changed = best === undefined ? state.storedPriority !== undefined : !(await isCurrent(key, best, state, view))
    state.winner = best
  }
}

/** Blocks whose addition of the key is not revoked. */
export function liveIds(history: History | undefined): BlockId[] {
  return history === undefined ? [] : [...history.elements].filter((id) => !history.tombstones.has(id))
}

async function isCurrent(key: string, winner: Winner, state: KeyState, view: SetView): Promise<boolean> {
  if (state.storedPriority !== winner.priority) return false
  const value = await view.value(key)
  return value !== undefined && Buffer.compare(value, winner.value) === 0
}

/** The winner among the additions of a key by the given blocks. */
export async function bestOf(key: string, ids: Iterable<BlockId>, view: SetView): Promise<Winner | undefined> {
  let best: Winner | undefined
  for (const id of ids) {
    const addition = (await view.additions(id, [key])).get(key)
    if (addition !== undefined && (best === undefined || beats(addition, best))) best = addition
  }
  return best
}

export function beats(challenger: Winner, champion: Winner): boolean {
  if (challenger.priority !== champion.priority) return challenger.priority > champion.priority
  return Buffer.compare(challenger.value, champion.value) > 0
}

async function addElement(key: string, challenger: Winner, state: KeyState, view: SetView): Promise<void> {
  const current = state.winner
  if (current !== undefined && challenger.priority <= current.priority) {
    if (challenger.priority < current.priority) return
    const value = current.value ?? (await view.value(key))
    if (value !== undefined && Buffer.compare(challenger.value, value) <= 0) return
  }
  state.winner = challenger
  // A delta can revoke the stored value and add the same one, which is not a change.
  state.changed = !state.changed || !(await isCurrent(key, challenger, state, view))
}

function changesOf(states: Map<string, KeyState>): KeyChange[] {
  const changes: KeyChange[] = []
  for (const [key, { storedPriority, winner, changed }] of states) {
    const existed = storedPriority !== undefined
    // A winner without a value is the stored one.
    if (changed) changes.push({ key, existed, winner: winner?.value === undefined ? undefined : (winner as Winner) })
  }
  return changes
}
