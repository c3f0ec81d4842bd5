import { randomUUID } from 'node:crypto'
import { cidToText, controlOf, withControl } from '@ipfs-cluster/api'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/** Limits `ControlState.converted`, so that the pin stays small. */
const MAX_CONVERTED = 1000

/** True for a child pin: a shard or cluster DAG, which is pinned only on behalf of a sharded pin. */
export function isChildPin({ type }: Pin): boolean {
  return type === 'shard-pin' || type === 'clusterdag-pin'
}

/** Returns the name that an add gives to one of its shards, as in the Go release. */
export function shardName(addName: string, index: number): string {
  return `${addName}-shard-${index}`
}

/** Returns the name that an add gives to its cluster DAG, as in the Go release. */
export function clusterDagName(addName: string): string {
  return `${addName}-clusterDAG`
}

/** Returns the name of the add that has created a child pin; undefined if the pin is not named after one. */
export function addNameOf({ name }: Pin): string | undefined {
  return /^(.*)-(?:shard-\d+|clusterDAG)$/s.exec(name)?.[1]
}

/**
 * True for a child pin through which other child pins are found: a cluster DAG, an index shard, or a shard of a sharded
 * pin without an erasure code while that pin is being added or removed.
 */
export function isIndexPin(pin: Pin): boolean {
  return pin.type === 'clusterdag-pin' || pin.reference === null || leaseHolderOf(pin) !== undefined
}

/** Leases an index pin whose sharded pin is being added by a peer. */
export function withAddLease(pin: Pin, peer: PeerId): Pin {
  return withControl(pin, { adding: peer, removing: undefined })
}

/** Creates a lease for one removal by a peer. Each removal gets a unique lease. */
export function removalLease(peer: PeerId): string {
  return `${peer} ${randomUUID()}`
}

/** Leases an index pin whose sharded pin is being removed. */
export function withRemovalLease(pin: Pin, lease: string): Pin {
  return withControl(pin, { adding: undefined, removing: lease })
}

/** Removes the lease of a pending add or removal. */
export function withoutLease(pin: Pin): Pin {
  return withControl(pin, { adding: undefined, removing: undefined })
}

/** The peer that is adding the sharded pin of an index pin, see {@link withAddLease}. */
export function addingPeer(pin: Pin): PeerId | undefined {
  return isChildPin(pin) ? controlOf(pin).adding : undefined
}

/** Returns the lease that {@link withRemovalLease} has set. */
export function removalOf(pin: Pin): string | undefined {
  return isChildPin(pin) ? controlOf(pin).removing : undefined
}

/** The peer that is adding or removing the sharded pin of an index pin; undefined if neither is the case. */
export function leaseHolderOf(pin: Pin): PeerId | undefined {
  return addingPeer(pin) ?? removalOf(pin)?.split(' ', 1)[0]
}

/**
 * Marks a cluster DAG whose shards cannot be child pins of any other cluster DAG.
 *
 * @param rootPins - number of sharded pins that refer to the cluster DAG
 */
export function withOwnShards(pin: Pin, rootPins: number): Pin {
  return withControl({ ...pin, metadata: null }, { roots: rootPins })
}

/** True for a cluster DAG that {@link withOwnShards} has marked. */
export function hasOwnShards(pin: Pin | undefined): boolean {
  return controlOf(pin).roots !== undefined
}

/** True for a cluster DAG whose child pins all belong to a single sharded pin. */
export function hasOneRoot(pin: Pin | undefined): boolean {
  return controlOf(pin).roots === 1
}

/** Records in a cluster DAG which of its sharded pins are about to be converted or added again. */
export function withConvertedPins(pin: Pin, rootPins: readonly CID[]): Pin {
  const unique = new Map(rootPins.map((cid) => [cidToText(cid), cid]))
  return withControl(pin, { converted: [...unique.values()].slice(0, MAX_CONVERTED) })
}

/** Returns the sharded pins that {@link withConvertedPins} has recorded; empty for any other pin. */
export function convertedPinsOf(pin: Pin): readonly CID[] {
  return (pin.type === 'clusterdag-pin' ? controlOf(pin).converted : undefined) ?? []
}
