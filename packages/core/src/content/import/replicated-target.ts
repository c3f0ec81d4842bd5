import { cidToText } from '@ipfs-cluster/api'
import { ROOTS_AT_ONCE } from './defaults.ts'
import { pinOptionsOf } from './pin-options.ts'
import { withPin } from '@ipfs-cluster/dag'
import type { AddedOutput, AddParams, PeerId } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { Block } from '../../ipfs/interface.ts'
import type { AdderComponents, AddTarget, BlockSink, CompleteOptions } from './interface.ts'

/** Stores all blocks on the same peers, and pins the roots there. */
export class ReplicatedTarget implements AddTarget {
  readonly #sink: BlockSink
  readonly #params: AddParams
  readonly #components: Pick<AdderComponents, 'pin'>
  /** The latest block, held back until it is known whether it is a root. IPFS nodes pin a root as they store it. */
  #last: Block | undefined

  constructor(sink: BlockSink, params: AddParams, components: Pick<AdderComponents, 'pin'>) {
    this.#sink = sink
    this.#params = params
    this.#components = components
  }

  get allocations(): readonly PeerId[] {
    return this.#sink.allocations
  }

  get failed(): AbortSignal {
    return this.#sink.failed
  }

  put(block: Block): Promise<void> | undefined {
    const before = this.#last
    this.#last = block
    return before === undefined ? undefined : this.#sink.put(before)
  }

  markRoot(cid: CID): void {
    if (!this.#params.noPin && this.#last?.cid.equals(cid) === true) this.#last = withPin(this.#last, true)
  }

  takeOutputs(): AddedOutput[] {
    return []
  }

  async complete(roots: readonly CID[], { onStored, ...options }: CompleteOptions): Promise<void> {
    if (this.#last !== undefined) await this.#sink.put(this.#last)
    await this.#sink.close(options)
    const { partialFailure } = this.#sink
    // The old shards are removed next, so all new replicas must be complete.
    if (options.isConversion === true && partialFailure !== undefined) throw partialFailure
    await onStored?.()
    if (this.#params.noPin) return
    const unique = [...new Map(roots.map((root) => [cidToText(root), root])).values()]
    for (let i = 0; i < unique.length; i += ROOTS_AT_ONCE) {
      const some = unique.slice(i, i + ROOTS_AT_ONCE)
      await this.#components.pin(some, pinOptionsOf(this.#params), this.allocations, options)
    }
  }

  async abort(reason: unknown): Promise<void> {
    this.#sink.abort(reason)
  }
}
