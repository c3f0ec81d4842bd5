import type { Write } from '@ipfs-cluster/datastore'
import type { BlockId } from '../blocks/block-id.ts'
import type { DeltaBlock } from '../blocks/delta-block.ts'
import type { Tombstone } from '../blocks/delta.ts'
import type { Transition } from './bases.ts'
import type { Heads } from './heads.ts'
import type { CrdtKeys } from './keys.ts'
import { blocksToLookUp, markerWrites } from './markers.ts'
import type { MarkerChanges, MergedBlocks } from './markers.ts'
import { additionsIn } from './merge.ts'
import type { History, KeyChange, Merge, SetView, Winner } from './merge.ts'
import { encodeVarint } from './varint.ts'

const EMPTY = new Uint8Array(0)

/** All changes of a key in a transaction. */
interface KeyChanges extends MarkerChanges {
  /** True if the key was in the set before the transaction. Set once the winner has changed. */
  existed?: boolean
  /** Set when the value changed; `value` is undefined if the key was removed. */
  current?: { value: Winner | undefined }
}

/** A key whose value changed in a transaction. `value` is undefined if the key was removed. */
export interface Effect {
  readonly key: string
  readonly value: Uint8Array | undefined
  /** True if the key was in the set before. */
  readonly existed: boolean
}

/** Additions and revocations, with the resulting changes of values. */
interface Markers {
  readonly elements?: readonly Tombstone[]
  readonly tombstones?: readonly Tombstone[]
  readonly changes: readonly KeyChange[]
}

/**
 * Changes of the replica that are written in one batch. Shows the set as it will be, so that deltas can be merged one
 * after another.
 */
export class Transaction implements SetView {
  readonly heads: Heads
  readonly keys: CrdtKeys
  /** Changes of the state in memory, to apply after the write. */
  readonly transitions: Transition[] = []
  readonly #set: SetView
  readonly #changes = new Map<string, KeyChanges>()
  readonly #blocks = new Map<BlockId, DeltaBlock>()
  readonly #foundMissing = new Set<BlockId>()
  readonly #forgottenMissing = new Set<BlockId>()
  readonly #otherWrites: Write[] = []

  /** @param heads - a copy that the transaction may change */
  constructor(set: SetView, heads: Heads, keys: CrdtKeys) {
    this.#set = set
    this.heads = heads
    this.keys = keys
  }

  /** Blocks whose deltas were merged. */
  get blocks(): ReadonlyMap<BlockId, DeltaBlock> {
    return this.#blocks
  }

  /** Blocks that are linked but not merged, not even in this transaction. */
  get foundMissing(): ReadonlySet<BlockId> {
    return this.#foundMissing
  }

  /** Blocks to be removed from the list of missing ones without being merged. */
  get forgottenMissing(): ReadonlySet<BlockId> {
    return this.#forgottenMissing
  }

  /** Adds a block and the effect of its delta. */
  addBlock(block: DeltaBlock, merge: Merge): void {
    this.#blocks.set(block.id, block)
    this.#foundMissing.delete(block.id)
    for (const key of merge.elements) this.#changesOf(key).elements.add(block.id)
    for (const key of merge.alreadyRevoked) this.#changesOf(key).alreadyRevoked.add(block.id)
    this.addMarkers({ tombstones: merge.tombstones, changes: merge.changes })
  }

  addTransition(transition: Transition): void {
    this.transitions.push(transition)
    this.addWrites(transition.writes)
  }

  /** Changes the set without marking a block as merged. */
  addMarkers({ elements = [], tombstones = [], changes }: Markers): void {
    for (const { key, id } of elements) this.#changesOf(key).elements.add(id)
    for (const { key, id } of tombstones) this.#changesOf(key).tombstones.add(id)
    for (const { key, winner, existed } of changes) this.setCurrent(key, winner, existed)
  }

  setCurrent(key: string, value: Winner | undefined, existed: boolean): void {
    const changes = this.#changesOf(key)
    changes.existed ??= existed
    changes.current = { value }
  }

  addMissing(id: BlockId): void {
    this.#foundMissing.add(id)
  }

  forgetMissing(ids: Iterable<BlockId>): void {
    for (const id of ids) this.#forgottenMissing.add(id)
  }

  /** Adds writes to the same batch. */
  addWrites(writes: readonly Write[]): void {
    for (const write of writes) this.#otherWrites.push(write)
  }

  async priorities(keys: readonly string[]): Promise<(number | undefined)[]> {
    const stored = await this.#set.priorities(keys)
    return keys.map((key, i) => {
      const current = this.#changes.get(key)?.current
      return current === undefined ? stored[i] : current.value?.priority
    })
  }

  async value(key: string): Promise<Uint8Array | undefined> {
    const current = this.#changes.get(key)?.current
    return current === undefined ? this.#set.value(key) : current.value?.value
  }

  async values(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    const unchanged = keys.filter((key) => this.#changes.get(key)?.current === undefined)
    const values = await this.#set.values(unchanged)
    const stored = new Map(unchanged.map((key, i) => [key, values[i]]))
    return keys.map((key) => stored.get(key) ?? this.#changes.get(key)?.current?.value?.value)
  }

  async histories(keys: readonly string[]): Promise<History[]> {
    const unknown = keys.filter((key) => this.#changesOf(key).stored === undefined)
    const stored = await this.#set.histories(unknown)
    unknown.forEach((key, i) => {
      this.#changesOf(key).stored = stored[i]
    })
    return keys.map((key) => withChanges(this.#changesOf(key)))
  }

  async areTombstoned(additions: readonly Tombstone[]): Promise<boolean[]> {
    const stored = await this.#set.areTombstoned(additions)
    return additions.map(({ key, id }, i) => stored[i] === true || this.#changes.get(key)?.tombstones.has(id) === true)
  }

  async additions(id: BlockId, keys: readonly string[]): Promise<ReadonlyMap<string, Winner>> {
    const block = this.#blocks.get(id)
    return block === undefined ? this.#set.additions(id, keys) : additionsIn(block.delta, keys)
  }

  /** Blocks of other transactions whose merge state {@link writes} needs. */
  blocksToLookUp(): BlockId[] {
    const ids = new Set([...this.#changes.values()].flatMap(blocksToLookUp))
    return [...ids].filter((id) => !this.#blocks.has(id))
  }

  /**
   * All writes except the writes of heads, counts and missing blocks, which depend on the previous state.
   *
   * @param merged - the blocks from {@link blocksToLookUp} that are part of the set
   */
  writes(merged: MergedBlocks): Write[] {
    const writes: Write[] = [...this.#otherWrites]
    const all: MergedBlocks = { has: (id) => this.#blocks.has(id) || merged.has(id) }
    for (const [key, changes] of this.#changes) this.#writeKey(writes, key, changes, all)
    for (const { id, bytes } of this.#blocks.values()) {
      writes.push({ type: 'put', key: this.keys.blocks + id, value: bytes })
      writes.push({ type: 'put', key: this.keys.processedBlock(id), value: EMPTY })
    }
    return writes
  }

  effects(): Effect[] {
    const effects: Effect[] = []
    for (const [key, { existed = false, current }] of this.#changes) {
      if (current === undefined || (!existed && current.value === undefined)) continue
      effects.push({ key, value: current.value?.value, existed })
    }
    return effects
  }

  #changesOf(key: string): KeyChanges {
    let changes = this.#changes.get(key)
    if (changes === undefined) {
      changes = { elements: new Set(), alreadyRevoked: new Set(), tombstones: new Set() }
      this.#changes.set(key, changes)
    }
    return changes
  }

  #writeKey(writes: Write[], key: string, changes: KeyChanges, merged: MergedBlocks): void {
    for (const write of markerWrites(key, changes, merged, this.keys)) writes.push(write)
    if (changes.current === undefined) return
    const { value: winner } = changes.current
    if (winner === undefined) {
      writes.push({ type: 'del', key: this.keys.value(key) }, { type: 'del', key: this.keys.priority(key) })
    } else {
      writes.push(
        { type: 'put', key: this.keys.value(key), value: winner.value },
        { type: 'put', key: this.keys.priority(key), value: encodeVarint(winner.priority + 1) }
      )
    }
  }
}

function withChanges({ stored, elements, tombstones }: KeyChanges): History {
  if (stored === undefined) return { elements, tombstones }
  return {
    elements: new Set([...stored.elements, ...elements]),
    tombstones: new Set([...stored.tombstones, ...tombstones])
  }
}
