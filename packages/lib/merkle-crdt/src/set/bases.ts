import type { Datastore, DatastoreReader, Write } from '@ipfs-cluster/datastore'
import { Root } from '../../proto/base.js'
import { Base, BaseDamagedError } from '../base/base.ts'
import { additionKey, decodeAddition } from '../base/rows.ts'
import type { Addition } from '../base/rows.ts'
import type { BlockId } from '../blocks/block-id.ts'
import type { CrdtKeys } from './keys.ts'
import { isPrunedVersion, versionWrite } from './version.ts'

const INITIAL: Root = { slot: 0, isPruned: false, isJoining: false }

/** A change of state that is both stored and kept in memory. */
export interface Transition {
  readonly writes: readonly Write[]
  /** Call it when the writes are stored. */
  readonly apply: () => void
}

/** The base of a replica, and a second slot in which its successor is prepared. One write swaps them. */
export class Bases {
  /** Additions from a damaged base that no other replica has confirmed yet. */
  readonly salvaged: Base
  readonly #datastore: Datastore
  readonly #keys: CrdtKeys
  #root = INITIAL

  constructor(datastore: Datastore, keys: CrdtKeys) {
    this.#datastore = datastore
    this.#keys = keys
    this.salvaged = new Base(datastore, keys.base('salvaged'))
  }

  /** The current base, which contains only merged blocks. */
  get active(): Base {
    return new Base(this.#datastore, this.#keys.base(this.#root.slot))
  }

  get staged(): Base {
    return new Base(this.#datastore, this.#keys.base(1 - this.#root.slot))
  }

  /** True if blocks of the base may be absent from the store. Otherwise the base can be derived from the blocks. */
  get isPruned(): boolean {
    return this.#root.isPruned
  }

  /** True if the staged base is complete, and may be partly applied to the set. */
  get isJoining(): boolean {
    return this.#root.isJoining
  }

  /** @throws BaseDamagedError if the datastore is marked as pruned, but has no pruned base */
  async load(): Promise<void> {
    const root = await readRoot(this.#datastore, this.#keys)
    if (isPrunedVersion(await this.#datastore.get(this.#keys.version))) {
      if (root?.isPruned !== true) throw new BaseDamagedError()
      this.#root = root
      return
    }
    this.#root = { ...INITIAL, slot: root?.slot ?? 0 }
    // `state cleanup` and `state import` of the Go release delete the set, but not its base, so a base whose heads are
    // not merged is discarded.
    const heads = [...(await this.active.heads()).keys()]
    const markers = await this.#datastore.getMany(heads.map((id) => this.#keys.processedBlock(id)))
    if (root?.isPruned === true || markers.includes(undefined)) await this.discard()
  }

  /** Replaces a base that is not pruned by an empty one. */
  async discard(): Promise<void> {
    await this.clearStaged()
    const { writes, apply } = this.#to({ ...INITIAL, slot: 1 - this.#root.slot })
    await this.#datastore.batch(writes, { sync: true })
    apply()
    await this.clearStaged()
  }

  async clearStaged(): Promise<void> {
    if (await this.#datastore.has(this.#keys.transfer)) await this.#datastore.delete(this.#keys.transfer)
    await this.staged.clear()
  }

  setPruned(isPruned: boolean): Transition {
    return this.#to({ ...this.#root, isPruned })
  }

  beginJoin(): Transition {
    return this.#to({ ...this.#root, isPruned: true, isJoining: true })
  }

  /** Makes the staged base the active one. */
  endJoin(): Transition {
    return this.#to({ slot: 1 - this.#root.slot, isPruned: true, isJoining: false })
  }

  /** Looks up the additions of these keys by a block in all bases. Keys that no base contains are omitted. */
  async additions(id: BlockId, keys: readonly string[]): Promise<Map<string, Addition>> {
    const found = new Map<string, Addition>()
    for (const base of [this.active, ...(this.isJoining ? [this.staged] : []), this.salvaged]) {
      const wanted = keys.filter((key) => !found.has(key)).map((key) => additionKey({ key, id }))
      const values = await base.getMany(wanted)
      for (const [i, key] of wanted.entries()) {
        const addition = values[i] && decodeAddition({ key, value: values[i] })
        if (addition !== undefined) found.set(addition.key, addition)
      }
    }
    return found
  }

  #to(root: Root): Transition {
    return {
      writes: [
        { type: 'put', key: this.#keys.baseRoot, value: Root.encode(root) },
        versionWrite(this.#keys, root.isPruned)
      ],
      apply: () => {
        this.#root = root
      }
    }
  }
}

/** @returns undefined if the state of the bases is absent or malformed */
export async function readRoot(store: DatastoreReader, keys: CrdtKeys): Promise<Root | undefined> {
  const bytes = await store.get(keys.baseRoot)
  try {
    const root = bytes && Root.decode(bytes)
    return root !== undefined && root.slot <= 1 ? root : undefined
  } catch {
    return undefined
  }
}
