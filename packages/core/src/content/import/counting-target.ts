import { sizeOf } from '@ipfs-cluster/dag'
import { DagCounter } from '@ipfs-cluster/dag/read'
import type { DagCount } from '@ipfs-cluster/dag/read'
import type { CID } from 'multiformats/cid'
import type { Block } from '../../ipfs/interface.ts'
import type { AddOptions, AddTarget } from './interface.ts'

type Listeners = Pick<
  AddOptions,
  'checkBlock' | 'inspectBlock' | 'onBlock' | 'onSize' | 'onRoot' | 'memory' | 'checkStored'
>

/** Passes the blocks of an add to its target, and reports their sizes. */
export class CountingTarget {
  /** The result for the last root. Undefined if the blocks are not counted. */
  count: DagCount | undefined
  readonly #target: AddTarget
  readonly #listeners: Listeners
  #dag: DagCounter | undefined

  constructor(target: AddTarget, listeners: Listeners) {
    this.#target = target
    this.#listeners = listeners
  }

  get allocations(): AddTarget['allocations'] {
    return this.#target.allocations
  }

  put(block: Block): Promise<void> | undefined {
    return this.#listeners.checkBlock?.(block.cid)?.then(() => this.#put(block)) ?? this.#put(block)
  }

  #put(block: Block): Promise<void> | undefined {
    this.#listeners.inspectBlock?.(block)
    this.#listeners.onBlock?.(sizeOf(block))
    if (this.#listeners.onSize === undefined) return this.#target.put(block)
    this.#dag ??= new DagCounter(this.#listeners.memory)
    const counted = this.#dag.add(block)
    return counted?.then(() => this.#target.put(block)) ?? this.#target.put(block)
  }

  markRoot(root: CID): void {
    this.#listeners.onRoot?.()
    this.endDag(root)
    // An IPFS node must not pin a DAG that may be incomplete, so an incremental upload marks only a fully counted root.
    if (this.#listeners.checkStored === undefined || this.count?.bytes !== undefined) this.#target.markRoot(root)
  }

  /** Reports the size of the blocks since the previous root. */
  endDag(root: CID): void {
    if (this.#dag === undefined) return
    this.count = this.#dag.finish([root])
    this.#dag = undefined
    if (this.count.bytes !== undefined) this.#listeners.onSize?.(root, this.count.bytes, false)
  }
}
