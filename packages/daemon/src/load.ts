import { setFlagsFromString } from 'node:v8'
import { heapGrowth } from '@ipfs-cluster/utils'
import type { DaemonInit } from './run.ts'

/** V8 flags that optimize WebAssembly when it is loaded, instead of compiling it without optimization on first use. */
const OPTIMIZE = ['--no-liftoff', '--no-wasm-lazy-compilation']

/** V8 flags that never optimize WebAssembly. */
const DO_NOT_OPTIMIZE = ['--liftoff', '--wasm-lazy-compilation', '--no-wasm-tier-up', '--no-wasm-dynamic-tiering']

/**
 * V8 allocates in the old generation for good where it has once seen all objects survive, as the first batch of a list does
 * while the IPFS node lists its pins. In about every second process, lists then took twice the time. Pins cost the same.
 */
const NO_PRETENURING = '--no-allocation-site-pretenuring'

/**
 * Loads the peer on demand, since loading all its modules would slow down short commands.
 *
 * Sets the V8 flags for WebAssembly first. The cipher of connections between peers is four times as fast with
 * optimization. The parser of the HTTP client, which is loaded later, gains little, and optimizing it would cost 20 MiB.
 * The flags cannot be options of Node: V8 would then ignore the code cache of Node's own modules, which slows down every
 * command.
 *
 * @returns `runDaemon`
 */
export async function loadDaemon(): Promise<(init: DaemonInit) => Promise<number>> {
  for (const flag of OPTIMIZE) setFlagsFromString(flag)
  await import('@libp2p/noise')
  for (const flag of DO_NOT_OPTIMIZE) setFlagsFromString(flag)
  setFlagsFromString(NO_PRETENURING)
  heapGrowth.limit()
  return (await import('./run.ts')).runDaemon
}
