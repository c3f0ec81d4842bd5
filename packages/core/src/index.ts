/**
 * @packageDocumentation
 *
 * The library an IPFS Cluster peer is made of. `createPeer` builds a whole peer; each replaceable part has its own
 * entry point, such as `@ipfs-cluster/core/ipfs`, with a factory that gets what the part needs, so that it runs alone
 * and you can replace it. docs/how-to/embedding.md has whole programs.
 *
 * @example
 * import { defaultPinOptions, parseCid } from '@ipfs-cluster/api'
 * import { createIdentity } from '@ipfs-cluster/config'
 * import { createPeer } from '@ipfs-cluster/core'
 *
 * // Pins a CID with a cluster of this one peer, and returns the status of the pin on that peer.
 * export async function pinOnce(location: string, nodeMultiaddress: string, cid: string): Promise<string | undefined> {
 *   const { id: peerId } = await createIdentity()
 *   const peer = createPeer({
 *     peerId,
 *     cluster: { peername: 'example' },
 *     datastore: { location },
 *     ipfsHttp: { nodeMultiaddress }
 *   })
 *   await peer.start()
 *   try {
 *     await peer.cluster.pin(parseCid(cid), defaultPinOptions())
 *     const { peerMap } = await peer.cluster.status(parseCid(cid))
 *     return peerMap[peerId]?.status
 *   } finally {
 *     await peer.stop()
 *   }
 * }
 */
export type { Adder, AdderComponents, BlockSink } from './content/import/index.ts'
export { adder } from './content/import/index.ts'
export type { AllocationRequest, Allocator, AllocatorComponents, AllocatorInit } from './allocation/allocator/index.ts'
export { metricsAllocator } from './allocation/allocator/index.ts'
export type * from './peer/index.ts'
export { createPeer, loadPlugins, peerInitFromConfig } from './peer/index.ts'
export type { CrdtComponents, CrdtInit } from './consensus/crdt/index.ts'
export { crdt } from './consensus/crdt/index.ts'
export type { Consensus, ConsensusHooks, SyncProgress } from './consensus/interface.ts'
export type { Datastore, LevelDatastoreInit } from '@ipfs-cluster/datastore'
export { levelDatastore, memoryDatastore } from '@ipfs-cluster/datastore'
export type { IpfsConnector, IpfsHttpComponents, IpfsHttpInit } from './ipfs/index.ts'
export { ipfsHttp } from './ipfs/index.ts'
export type { Network, NetworkComponents, NetworkInit } from './network/index.ts'
export { network } from './network/index.ts'
export type {
  PinTracker,
  PinTrackerComponents,
  PinTrackerEvents,
  PinTrackerInit,
  StatusChange
} from './tracker/index.ts'
export { pinTracker } from './tracker/index.ts'
export type { ListOptions, PinState, PinView, StoredPin } from './state/index.ts'
export { exportState, importState } from './state/index.ts'
