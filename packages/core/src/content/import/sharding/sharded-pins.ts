import { cidToText, defaultPinOptions, pinWithOptions, withControl } from '@ipfs-cluster/api'
import type { AddedOutput, AddParams, PeerId, Pin, PinOptions } from '@ipfs-cluster/api'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import type { CID } from 'multiformats/cid'
import type { Block } from '../../../ipfs/interface.ts'
import { clusterDagName, shardName, withOwnShards } from '../../../state/child-pin-metadata.ts'
import { policyNameOf, withPolicyName } from '../../../state/index.ts'
import type { ChildPin, PinAddedOptions, PinChildOptions, ShardComponents } from '../interface.ts'
import { pinOptionsOf } from '../pin-options.ts'

/** A shard whose blocks are all stored. */
export interface StoredShard {
  cid: CID
  /** Total bytes of the shard's blocks. */
  size: number
  allocations: readonly PeerId[]
}

/** A shard with its position in the sharded pin. */
export interface PlacedShard extends StoredShard {
  index: number
  /** The shard by which this one is found. */
  reference: CID | null
  /**
   * Number of replicas.
   *
   * @default the replication factors of the other child pins
   */
  replicas?: number
}

/** A child pin, and whether this add created it. */
interface AddedChildPin extends ChildPin {
  isNew: boolean
}

/**
 * Creates the pins of a sharded pin (docs/dev/spec/rest.md#6-post-add): each shard is pinned on its peers, the cluster
 * DAG, which lists the shards, on all peers, and the sharded pin as a reference to the cluster DAG.
 */
export class ShardedPins {
  readonly #components: Omit<ShardComponents, 'openGroup' | 'relocate'>
  readonly #params: AddParams
  readonly #childOptions: PinOptions
  readonly #isCoded: boolean
  readonly #tolerance: number | undefined
  /** The CIDs of the shards, in the order in which they were added. */
  readonly shards: CID[] = []
  #childPins: AddedChildPin[] = []
  #outputs: AddedOutput[] = []
  #size = 0

  /** @param coded - set for an erasure-coded pin, whose child pins get only the policy of the add */
  constructor(
    components: Omit<ShardComponents, 'openGroup' | 'relocate'>,
    params: AddParams,
    coded?: { readonly toleratedPeers: number }
  ) {
    this.#components = components
    this.#params = params
    this.#isCoded = coded !== undefined
    this.#tolerance = coded?.toleratedPeers
    this.#childOptions = coded ? withPolicyName(defaultPinOptions(), policyNameOf(params)) : pinOptionsOf(params)
  }

  /** Returns the outputs for shards and cluster DAG since the last call. */
  takeOutputs(): AddedOutput[] {
    return this.#outputs.splice(0)
  }

  async addShard({ cid, size, allocations }: StoredShard, options: AbortOptions): Promise<void> {
    const index = this.shards.length
    const reference = this.shards.at(-1) ?? null
    await this.pinShard({ index, cid, size, allocations, reference }, { ...options, isIndexPin: true })
    this.#addOutput(`shard-${index}`, cid, size, allocations)
    this.shards.push(cid)
    this.#size += size
  }

  async pinShard(
    { index, cid, size, allocations, reference, replicas }: PlacedShard,
    options: PinChildOptions
  ): Promise<void> {
    const pinOptions: PinOptions = {
      ...this.#childOptions,
      ...(replicas !== undefined && { replicationFactorMin: replicas, replicationFactorMax: replicas }),
      name: shardName(this.#params.name, index),
      shardSize: size
    }
    const pin = withControl(pinWithOptions(cid, pinOptions), { tolerance: this.#tolerance })
    await this.#pin({ ...pin, type: 'shard-pin', maxDepth: 1, allocations: [...allocations], reference }, options)
  }

  /**
   * Pins the cluster DAG, then the sharded pins. Several roots share the cluster DAG, which is kept while any is
   * pinned.
   */
  async complete(clusterDag: Block, roots: readonly CID[], options: PinAddedOptions): Promise<void> {
    const last = roots.at(-1)
    if (last === undefined) return
    await this.#components.putLocal([clusterDag], options)
    const name = clusterDagName(this.#params.name)
    this.#addOutput(name, clusterDag.cid, this.#size, [])
    if (this.#params.noPin) return
    const everywhere = { replicationFactorMin: -1, replicationFactorMax: -1, mode: 'direct' } as const
    const dagPin = pinWithOptions(clusterDag.cid, { ...this.#childOptions, ...everywhere, name })
    const dag: Pin = { ...dagPin, type: 'clusterdag-pin', reference: last }
    const unique = new Map(roots.map((root) => [cidToText(root), root]))
    await this.#pin(this.#isCoded ? withOwnShards(dag, unique.size) : dag, { ...options, isIndexPin: true })
    // Garbage collection may delete the block until it is pinned, and the shards cannot be found without it.
    await this.#components.pinLocal?.(dag, clusterDag, options)
    // The mode marks a sharded pin as erasure-coded, see `isCodedPin`.
    const rootOptions = { ...pinOptionsOf(this.#params), mode: this.#isCoded ? 'recursive' : 'direct' } as const
    const rootPins = Array.from(unique.values(), (root): Pin => {
      return { ...pinWithOptions(root, rootOptions), type: 'meta-pin', reference: clusterDag.cid }
    })
    await this.#components.pinRootPins(rootPins, this.#childPins, options)
    this.#childPins = []
  }

  /** Removes the pins that were created. Has no effect after `complete` has resolved. */
  async revert(): Promise<void> {
    const childPins = this.#childPins.reverse()
    this.#childPins = []
    const created = childPins.filter(({ isNew }) => isNew).map(({ pin }) => pin)
    const indexPins = childPins.filter(({ isIndexPin }) => isIndexPin).map(({ pin }) => pin.cid)
    if (created.length + indexPins.length > 0) await this.#components.unpinChildren(created, indexPins)
  }

  async #pin(pin: Pin, options: PinChildOptions): Promise<void> {
    if (this.#params.noPin) return
    const childPin = { pin, isIndexPin: options.isIndexPin === true, isNew: false }
    this.#childPins.push(childPin)
    childPin.isNew = await this.#components.pinChild(pin, options)
  }

  #addOutput(name: string, cid: CID, size: number, allocations: readonly PeerId[]): void {
    this.#outputs.push({ name, cid, bytes: 0, size, allocations: [...allocations] })
  }
}
