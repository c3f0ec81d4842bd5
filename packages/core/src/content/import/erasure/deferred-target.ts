import { whyReplicas } from '@ipfs-cluster/erasure'
import { blockKey, sizeOf } from '@ipfs-cluster/dag'
import type { AddedOutput, PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { ErasureCode } from '@ipfs-cluster/erasure'
import type { Block } from '../../../ipfs/interface.ts'
import type { AddTarget, PinAddedOptions } from '../interface.ts'

export interface DeferredTargetInit {
  code: ErasureCode
  /** Opens the target for content that is large enough for the code. */
  openCoded(): AddTarget
  /** Opens the target for smaller content. @param size - bytes of all its blocks */
  openReplicated(size: number): Promise<AddTarget>
}

/** Buffers content until it is large enough for an erasure code. Small content is stored in replicas. */
export class DeferredTarget implements AddTarget {
  readonly #init: DeferredTargetInit
  readonly #failed = new AbortController()
  /** The buffered blocks, deduplicated by multihash. */
  #buffered = new Map<string, { readonly block: Block; isRoot: boolean }>()
  #size = 0
  #target: AddTarget | undefined

  constructor(init: DeferredTargetInit) {
    this.#init = init
  }

  get allocations(): readonly PeerId[] {
    return this.#target?.allocations ?? []
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  put(block: Block): Promise<void> | undefined {
    if (this.#target !== undefined) return this.#target.put(block)
    const key = blockKey(block.cid)
    if (this.#buffered.has(key)) return undefined
    this.#buffered.set(key, { block, isRoot: false })
    this.#size += sizeOf(block)
    return whyReplicas(this.#init.code, this.#size) === undefined ? this.#flushTo(this.#init.openCoded()) : undefined
  }

  markRoot(cid: CID): void {
    this.#target?.markRoot(cid)
    const buffered = this.#buffered.get(blockKey(cid))
    if (buffered !== undefined) buffered.isRoot = true
  }

  get details(): string | undefined {
    return this.#target?.details
  }

  takeOutputs(): AddedOutput[] {
    return this.#target?.takeOutputs() ?? []
  }

  async complete(roots: readonly CID[], options: PinAddedOptions): Promise<void> {
    if (this.#target === undefined) await this.#flushTo(await this.#init.openReplicated(this.#size))
    await this.#target?.complete(roots, options)
  }

  async abort(reason: unknown): Promise<void> {
    this.#buffered.clear()
    await this.#target?.abort(reason)
  }

  async #flushTo(target: AddTarget): Promise<void> {
    this.#target = target
    target.failed.addEventListener('abort', () => this.#failed.abort(target.failed.reason), { once: true })
    const buffered = this.#buffered
    this.#buffered = new Map()
    for (const { block, isRoot } of buffered.values()) {
      await target.put(block)
      if (isRoot) target.markRoot(block.cid)
    }
  }
}
