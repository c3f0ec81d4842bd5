import assert from 'node:assert/strict'
import { foldFrom } from '../../../packages/lib/merkle-crdt/src/base/fold.ts'
import { nameOf, parseAdditionName, RowKind } from '../../../packages/lib/merkle-crdt/src/base/rows.ts'
import { makeBlock } from '../../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import type { DeltaBlock } from '../../../packages/lib/merkle-crdt/src/blocks/delta-block.ts'
import { importBase } from '../../../packages/lib/merkle-crdt/src/history/salvage.ts'
import { applyForeignBlocks } from '../../../packages/lib/merkle-crdt/src/set/apply.ts'
import { importBlocks } from '../../../packages/lib/merkle-crdt/src/set/import-blocks.ts'
import { ModelPeer } from './model-peer.ts'
import type { Role } from './model-peer.ts'

const KEYS = ['a', 'a/b', 'c']
const STEPS = 40
const NEVER = new AbortController().signal

/**
 * One random history of real replicas: changes, fetches in any order, folds, joins, crashes, isolation, damage and
 * restored backups. After each step, a replica must hold what the blocks that it counts as merged give without compaction.
 */
export class Model {
  /** All blocks ever made. */
  readonly blocks = new Map<string, DeltaBlock>()
  readonly peers: ModelPeer[] = []
  /** Lets a test plant a fault. */
  afterFold: (peer: ModelPeer) => Promise<unknown> = async () => {}
  readonly #hasLegacy: boolean
  readonly #losesData: boolean
  #state: number
  #isolated: ModelPeer | undefined

  constructor(seed: number) {
    this.#state = Math.imul(seed, 0x9e3779b1) | 1
    this.#hasLegacy = seed % 2 === 0
    this.#losesData = seed % 4 >= 2
  }

  /** @throws AssertionError */
  async run(): Promise<void> {
    const first: Role[] = this.#hasLegacy ? ['legacy', 'archive'] : ['compacting']
    for (const role of [...first, 'compacting', 'compacting', 'follower'] as const) await this.#add(role)
    // A replica can keep blocks only for peers that it has met.
    for (const peer of this.peers.filter(({ role }) => this.#hasLegacy && role === 'compacting')) {
      await this.#write(peer)
      await peer.history.compact()
    }
    for (let step = 0; step < STEPS; step++) {
      const peer = this.#pick(this.peers)
      if (await this.#step(peer)) await this.#check(peer)
    }
    this.#isolated = undefined
    await this.#add(this.#hasLegacy ? 'legacy' : 'compacting')
    await this.#converge()
  }

  /** @returns false if the set has not changed */
  async #step(peer: ModelPeer): Promise<boolean> {
    const dice = this.#random()
    if (dice < 0.03) this.#isolated = this.#pick(this.peers)
    else if (dice < 0.33) return this.#write(peer)
    else if (dice < 0.55) return this.#fold(peer)
    else if (dice < 0.92 || !this.#losesData || peer.role === 'legacy') return this.#pullSome(peer)
    else if (dice < 0.97) return this.#damage(peer)
    else if (dice < 0.99) peer.backup = await peer.entries()
    else await peer.restore(peer.backup)
    return false
  }

  async #add(role: Role): Promise<void> {
    const peer: ModelPeer = new ModelPeer(`${role} ${this.peers.length}`, role, () => this.#neighbors(peer))
    await peer.restore([])
    this.peers.push(peer)
  }

  #neighbors(peer: ModelPeer): ModelPeer[] {
    return this.peers.filter((other) => other !== peer && other !== this.#isolated && peer !== this.#isolated)
  }

  async #write(peer: ModelPeer): Promise<boolean> {
    if (peer.role === 'follower') return false
    const keys = [...new Set([this.#pick(KEYS), this.#pick(KEYS)])]
    const removed = keys.filter(() => this.#random() < 0.45)
    const tombstones = (await peer.liveAdditions()).map(parseAdditionName).filter(({ key }) => removed.includes(key))
    const value = Buffer.of(this.blocks.size)
    const elements = keys.filter((key) => !removed.includes(key)).map((key) => ({ key, value }))
    // A Go peer can revoke an addition that its block does not descend from.
    const links = [...peer.replica.heads].filter(() => peer.role !== 'legacy' || this.#random() < 0.7)
    const priority = 1 + Math.max(0, ...links.map(({ height }) => height))
    const block = makeBlock(
      { elements, tombstones, priority, nonce: value },
      links.map(({ cid }) => cid)
    )
    this.blocks.set(block.id, block)
    return merge(peer, [block])
  }

  async #fold(peer: ModelPeer): Promise<boolean> {
    if (peer.role === 'legacy') return false
    if (this.#random() < 0.5) await this.#crashing(peer, () => peer.history.compact())
    else {
      const starts = [...this.blocks.keys()].filter(() => this.#random() < 0.3)
      await foldFrom(peer.replica.bases.active, starts, async (id) =>
        this.#random() < 0.8 ? peer.block(id) : undefined
      )
    }
    await this.afterFold(peer)
    return true
  }

  async #pullSome(peer: ModelPeer): Promise<boolean> {
    if (this.#neighbors(peer).length === 0) return false
    const from = this.#pick(this.#neighbors(peer))
    let count = 0
    while ((await this.#pull(peer, from, false)) && ++count < this.#random() * 6);
    return count > 0
  }

  /** Gets blocks from another peer, or its base. */
  async #pull(peer: ModelPeer, from: ModelPeer, isFinal: boolean): Promise<boolean> {
    const { replica } = peer
    const announced = new Set([...replica.missing, ...(from.role === 'follower' ? [] : from.replica.heads.ids())])
    const wanted = [...announced.difference(await replica.filterMerged([...announced]))]
    const blocks = (await Promise.all(wanted.map((id) => from.block(id)))).filter((block) => block !== undefined)
    const mayJoin = from.role !== 'follower' && peer.role !== 'legacy' && (peer.role !== 'archive' || this.#losesData)
    const folded = mayJoin ? [...(await from.replica.bases.active.filterFolded(wanted))] : []
    if (folded.length === 0 || (blocks.length > 0 && this.#random() < 0.5)) {
      return blocks.length > 0 && merge(peer, isFinal ? blocks : [this.#pick(blocks)])
    }
    const join = async (): Promise<void> => {
      await peer.history.join({ peer: from.name, blocks: folded }, NEVER)
      assert.equal((await peer.history.status()).joinError, undefined)
    }
    await (isFinal ? join() : this.#crashing(peer, join))
    return true
  }

  /** Sometimes kills the peer after a few writes. It then makes a change before it completes an interrupted join. */
  async #crashing(peer: ModelPeer, work: () => Promise<unknown>): Promise<void> {
    if (this.#random() < 0.4) peer.writesLeft = Math.floor(this.#random() * 12)
    try {
      await work()
      peer.writesLeft = Infinity
    } catch (err) {
      if (peer.writesLeft >= 0) throw err
      await peer.restart()
      await this.#write(peer)
      await peer.history.join(undefined, NEVER)
    }
  }

  /** Rebuilds the store after random entries were lost. */
  async #damage(peer: ModelPeer): Promise<boolean> {
    const damaged = peer.datastore
    for (const { key } of await peer.entries()) if (this.#random() < 0.08) await damaged.delete(key)
    await peer.restore([])
    await importBlocks(peer.replica, damaged)
    await importBase(peer, damaged, { keepsAdditions: peer.role !== 'follower' })
    return true
  }

  async #converge(): Promise<void> {
    for (let isChanged = true; isChanged;) {
      isChanged = false
      for (const peer of this.peers) {
        for (const from of this.#neighbors(peer)) while (await this.#pull(peer, from, true)) isChanged = true
      }
    }
    const states = new Set<string>()
    for (const peer of this.peers) {
      const merged = await this.#check(peer)
      if (!this.#losesData) assert.equal(merged.size, this.blocks.size, `${peer.name} lacks changes`)
      if (peer.role !== 'legacy' && peer.role !== 'follower') states.add([...merged].sort().join())
    }
    assert.equal(states.size, 1, 'the replicas have different blocks')
  }

  /** @returns the merged blocks */
  async #check(peer: ModelPeer): Promise<ReadonlySet<string>> {
    const { replica, name } = peer
    const merged = await replica.filterMerged([...this.blocks.keys()])
    const blocks = [...merged].map((id) => this.blocks.get(id)!)
    const revoked = new Set(blocks.flatMap(({ delta }) => delta.tombstones.map(({ key, id }) => `${key}/${id}`)))
    const added = blocks.flatMap(({ id, delta }) => delta.elements.map(({ key }) => `${key}/${id}`))
    const salvaged = this.#losesData ? await Array.fromAsync(replica.bases.salvaged.rows(RowKind.ADDITION)) : []
    const live = [...new Set([...added, ...salvaged.flat().map(nameOf)]).difference(revoked)].sort()
    assert.deepEqual(await peer.liveAdditions(), live, `${name} differs from its blocks`)

    const values = await peer.datastore.getMany(KEYS.map((key) => replica.keys.value(key)))
    assert.deepEqual(
      values.map((value) => value?.[0]),
      KEYS.map((key) => this.#winner(key, live)),
      `${name} has a wrong value`
    )
    assert.equal(replica.size, values.filter((value) => value !== undefined).length)

    const linked = new Set(blocks.flatMap(({ links }) => links))
    const lost = new Set(replica.heads.ids()).difference(merged)
    assert.deepEqual(replica.heads.ids(), [...merged.union(lost).difference(linked)].sort(), `${name} has wrong heads`)
    assert.deepEqual([...replica.missing].sort(), [...linked.union(lost).difference(merged)].sort())
    return merged
  }

  #winner(key: string, live: readonly string[]): number | undefined {
    return live
      .map(parseAdditionName)
      .filter((addition) => addition.key === key)
      .map(({ id }) => this.blocks.get(id)!.delta)
      .map(({ priority, elements }) => ({ priority, value: elements[0]!.value[0]! }))
      .sort((a, b) => b.priority - a.priority || b.value - a.value)[0]?.value
  }

  #pick<T>(items: readonly T[]): T {
    return items[Math.floor(this.#random() * items.length)]!
  }

  /** Xorshift, from 0 to below 1. */
  #random(): number {
    this.#state ^= this.#state << 13
    this.#state ^= this.#state >>> 17
    this.#state ^= this.#state << 5
    return (this.#state >>> 0) / 2 ** 32
  }
}

async function merge({ replica }: ModelPeer, blocks: readonly DeltaBlock[]): Promise<true> {
  await replica.update((tx) => applyForeignBlocks(tx, blocks, replica))
  return true
}
