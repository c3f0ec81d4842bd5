import { coefficientsOf } from './coefficients.ts'
import type { Kernel, Multiplier } from './interface.ts'
import { jsKernel } from './js-kernel.ts'
import { wasmKernel } from './wasm-kernel.ts'

let kernel: Kernel | undefined

/**
 * Returns a function that computes shards from others.
 *
 * @param wanted - indices of the shards to compute, in the order of the outputs
 * @param given - indices of the known shards, in the order of the inputs; as many as there are data shards
 */
export function shardMultiplier(wanted: readonly number[], given: readonly number[]): Multiplier {
  kernel ??= wasmKernel() ?? jsKernel
  return kernel(wanted.map((shard) => coefficientsOf(shard, given)))
}
