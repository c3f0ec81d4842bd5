import { DeadPeerDetection, endIfDead } from '@ipfs-cluster/runtime'
import type { AbortOptions, DeadPeerDetectionInit } from '@ipfs-cluster/runtime'
import type { FindPinsOptions, IpfsConnector, IpfsPin } from '../ipfs/interface.ts'

/** The calls that list the pins of the IPFS node, and `ready`, which the node answers at once. */
export type PinLister = Pick<IpfsConnector, 'pins' | 'findPins' | 'ready'>

/**
 * Lists pins of the IPFS node for users. A call waits while the node is busy, but only two seconds if the node hangs. A
 * hanging node accepts requests, which would otherwise take five minutes to fail.
 */
export class ResponsivePins implements Pick<PinLister, 'pins' | 'findPins'> {
  readonly #ipfs: PinLister
  readonly #detection: DeadPeerDetectionInit

  constructor(ipfs: PinLister, times: Pick<DeadPeerDetectionInit, 'pingAfter' | 'pingTimeout'> = {}) {
    this.#ipfs = ipfs
    // The ping uses `ready`, because `id` may be cached.
    this.#detection = { ...times, peer: 'ipfs', suspects: new Set(), ping: (options) => ipfs.ready(options) }
  }

  pins(types: readonly ('recursive' | 'direct')[], options: AbortOptions): AsyncIterable<readonly IpfsPin[]> {
    return endIfDead({ ...this.#detection, ...options }, (limited) => this.#ipfs.pins(types, limited))
  }

  async findPins(
    type: 'recursive' | 'direct',
    cids: readonly string[],
    { onRefused, ...options }: FindPinsOptions
  ): Promise<ReadonlySet<string>> {
    using detection = new DeadPeerDetection({ ...this.#detection, ...options })
    detection.resume()
    return await this.#ipfs.findPins(type, cids, { signal: detection.signal, onRefused })
  }
}
