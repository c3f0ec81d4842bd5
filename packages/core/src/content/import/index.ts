/**
 * @packageDocumentation
 *
 * Adds files, directories and CARs: converts them to blocks, stores these on peers and pins the roots. CIDs, outputs
 * and their order are those of the Go release. Building DAGs is pure and synchronous, and follows the pace of the
 * sinks, so that content of any size is added in a few MiB of memory. With `shard`, the blocks fill one shard after the
 * other, each on its own peers.
 *
 * @example
 * const add = adder()({
 *   openSink: async () => ipfsSink({ allocations: [peerId] })({ ipfs }),
 *   pin: (root, pinOptions, allocations) => cluster.pin(root, pinOptions),
 *   shards: { openGroup, relocate, putLocal, pinChild, pinRootPins, unpinChildren }
 * })
 * for await (const { name, cid } of add.add(entries, defaultAddParams())) console.log(name, cid?.toString())
 */
import { ContentAdder } from './content-adder.ts'
import type { Adder, AdderComponents } from './interface.ts'

export { BlockQueue } from './block-queue.ts'
export { readCar } from './car/car-reader.ts'
export { dagBlocks } from './dag-blocks.ts'
export { ipfsSink } from './ipfs-sink.ts'
export type {
  Adder,
  AdderComponents,
  AddOptions,
  BlockSink,
  GroupOptions,
  ShardComponents,
  SinkOptions
} from './interface.ts'
export type { IpfsSinkInit } from './ipfs-sink.ts'

export function adder(): (components: AdderComponents) => Adder {
  return (components) => new ContentAdder(components)
}
