import type { AbortOptions } from '@ipfs-cluster/runtime'
import { DEFAULT_NUMPIN_TTL } from './defaults.ts'
import type { Informer } from './interface.ts'

/** Settings of the pin count informer: section `informer.numpin` of service.json, which `init` does not write. */
export interface NumpinInformerInit {
  /**
   * Milliseconds for which a reading is valid. The node lists its pins twice in that time.
   *
   * @default 10_000
   */
  metricTtl?: number
}

export interface NumpinInformerComponents {
  ipfs: { pins(types: readonly ('recursive' | 'direct')[], options?: AbortOptions): AsyncIterable<readonly unknown[]> }
}

/** Counts the pins of the IPFS node; fewer are better. */
export function numpinInformer(init: NumpinInformerInit = {}): (components: NumpinInformerComponents) => Informer {
  const { metricTtl = DEFAULT_NUMPIN_TTL } = init
  return ({ ipfs }) => ({
    name: 'numpin',
    ttl: metricTtl,
    read: async (options) => {
      let count = 0
      for await (const pins of ipfs.pins(['recursive', 'direct'], options)) count += pins.length
      return [{ name: 'numpin', value: String(count), weight: -BigInt(count) }]
    }
  })
}
