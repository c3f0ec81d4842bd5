import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { abortable, messageOf } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { BlockQueue } from './block-queue.ts'
import { QUEUE_BYTES } from './defaults.ts'
import { withPin } from '@ipfs-cluster/dag'
import type { Block, IpfsConnector } from '../../ipfs/interface.ts'
import type { BlockSink } from './interface.ts'

export interface IpfsSinkInit {
  allocations: readonly PeerId[]
  /**
   * True if the content is allocated to the node's peer. The node then pins the root as soon as it is stored.
   *
   * @default true
   */
  isAllocated?: boolean
  /**
   * Maximum bytes of queued blocks.
   *
   * @default 1 MiB
   */
  queueBytes?: number
}

/**
 * Creates a sink that stores blocks in the IPFS node of a peer.
 *
 * @example
 * const sink = ipfsSink({ allocations: [peerId] })({ ipfs })
 */
export function ipfsSink(init: IpfsSinkInit): (components: { ipfs: Pick<IpfsConnector, 'putBlocks'> }) => BlockSink {
  return (components) => new IpfsSink(components.ipfs, init)
}

class IpfsSink implements BlockSink {
  readonly allocations: readonly PeerId[]
  readonly #failed = new AbortController()
  readonly #queue: BlockQueue
  readonly #isAllocated: boolean
  readonly #stored: Promise<void>

  constructor(ipfs: Pick<IpfsConnector, 'putBlocks'>, init: IpfsSinkInit) {
    this.allocations = init.allocations
    this.#isAllocated = init.isAllocated ?? true
    this.#queue = new BlockQueue(init.queueBytes ?? QUEUE_BYTES)
    this.#stored = ipfs.putBlocks(this.#queue, { signal: this.#failed.signal }).catch((cause: unknown) => {
      const message = `failed to put block on all destinations: ${messageOf(cause)}`
      this.abort(new ClusterError('ERR_BLOCK_PUT', message, { cause }))
    })
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  put(block: Block): Promise<void> | undefined {
    return this.#queue.push(this.#isAllocated || block.pin !== true ? block : withPin(block, false))
  }

  async close(options: AbortOptions = {}): Promise<void> {
    this.#queue.end()
    await abortable(this.#stored, options)
    this.#failed.signal.throwIfAborted()
  }

  abort(reason: unknown): void {
    this.#failed.abort(reason)
    this.#queue.fail(reason)
  }
}
