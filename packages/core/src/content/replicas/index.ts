/**
 * @packageDocumentation
 *
 * The replicas that exist, as opposed to those that the pinset plans. Each peer reports where its IPFS node differs
 * from the pinset. All health reports are computed from a snapshot of these holdings.
 *
 * @example
 * const holders = await watch.refresh()
 * console.log(holders.replicasOf(pin, pinKey(pin.cid)).held) // the peers whose IPFS nodes hold the pin
 * console.log((await countReplicas(state, holders)).pins.underReplicated)
 */
export { LostPins } from './lost-pins.ts'
export { AcceptedPins, findNeverStored, findUnfetched } from './accepted-pins.ts'
export { CompletedPins } from './completed-pins.ts'
export { isDoubted } from './never-stored.ts'
export { countReplicas, findLastReplicas } from './count-replicas.ts'
export type { ReplicaCounts } from './count-replicas.ts'
export { Holders } from './holders.ts'
export type { HolderState, Replicas } from './holder-state.ts'
export { holdingsMsgpack, noHoldings } from './holdings-message.ts'
export { HoldingsWatch } from './holdings-watch.ts'
export type * from './interface.ts'
export { listByReplicas } from './list-by-replicas.ts'
