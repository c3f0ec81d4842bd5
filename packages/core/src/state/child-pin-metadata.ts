import { randomUUID } from 'node:crypto'
import type { PeerId, Pin } from '@ipfs-cluster/api'
import { cidToText, tryParseCid } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'

/**
 * Keys in the metadata of anchors: the peer that is adding the item, and the token of a peer that is removing it. Both
 * are absent while the item is pinned.
 */
const ADDING = 'pending'
const REMOVING = 'removing'

/**
 * Keys in the metadata of a cluster DAG whose shards are parts of no other cluster DAG. The first value is its own CID,
 * unlike that of any metadata of users. The second is the number of items that were added with it.
 */
const OWN_SHARDS = 'own-shards'
const ITEMS = 'items'

/**
 * Key in the metadata of a cluster DAG. The value lists the items that have been stored in another form since,
 * separated by spaces. The list is limited so that the pin stays small.
 */
const REPLACED = 'replaced'
const MAX_REPLACED = 1000

/** True for a child pin: a shard or cluster DAG, which is pinned only on behalf of a sharded item. */
export function isChildPin({ type }: Pin): boolean {
  return type === 'shard-pin' || type === 'clusterdag-pin'
}

/**
 * True for a child pin by which others are found: a cluster DAG, an index shard, or a shard of an item without an
 * erasure code while that is being added or removed.
 */
export function isAnchor(pin: Pin): boolean {
  return pin.type === 'clusterdag-pin' || pin.reference === null || pendingOn(pin) !== undefined
}

/** Marks an anchor whose item is being added by a peer. */
export function asPending(pin: Pin, peer: PeerId): Pin {
  return { ...pin, metadata: { ...withoutPending(pin).metadata, [ADDING]: peer } }
}

/** Creates a token for one removal by a peer. Each removal has its own. */
export function removalToken(peer: PeerId): string {
  return `${peer} ${randomUUID()}`
}

/** Marks an anchor whose item is being removed. */
export function asRemoved(pin: Pin, token: string): Pin {
  return { ...pin, metadata: { ...withoutPending(pin).metadata, [REMOVING]: token } }
}

/** Removes the pending add or removal. */
export function withoutPending(pin: Pin): Pin {
  const { [ADDING]: _adding, [REMOVING]: _removing, ...metadata } = pin.metadata ?? {}
  return { ...pin, metadata }
}

/** The peer that is adding the item of an anchor, see {@link asPending}. */
export function addingPeer(pin: Pin): PeerId | undefined {
  return isChildPin(pin) ? pin.metadata?.[ADDING] : undefined
}

/** The token of {@link asRemoved}. */
export function removalOf(pin: Pin): string | undefined {
  return isChildPin(pin) ? pin.metadata?.[REMOVING] : undefined
}

/** The peer that is adding or removing the item of an anchor; undefined if neither is the case. */
export function pendingOn(pin: Pin): PeerId | undefined {
  return addingPeer(pin) ?? removalOf(pin)?.split(' ', 1)[0]
}

/**
 * Marks a cluster DAG whose shards cannot be child pins of any other cluster DAG.
 *
 * @param items - number of items that refer to it
 */
export function withOwnShards(pin: Pin, items: number): Pin {
  return { ...pin, metadata: { [OWN_SHARDS]: cidToText(pin.cid), [ITEMS]: String(items) } }
}

/** True for a cluster DAG with the mark of {@link withOwnShards}. */
export function hasOwnShards(pin: Pin | undefined): boolean {
  return pin !== undefined && pin.metadata?.[OWN_SHARDS] === cidToText(pin.cid)
}

/** True for a cluster DAG of which no child pin belongs to a second item. */
export function isOfOneItem(pin: Pin | undefined): boolean {
  return hasOwnShards(pin) && pin?.metadata?.[ITEMS] === '1'
}

/** Lists the items of a cluster DAG that are about to be stored in another form. An empty list removes that mark. */
export function withReplacedItems(pin: Pin, items: readonly CID[]): Pin {
  const { [REPLACED]: before = '', ...metadata } = pin.metadata ?? {}
  const list = [...new Set(items.map(cidToText))].slice(0, MAX_REPLACED).join(' ')
  if (list === before) return pin
  return { ...pin, metadata: list === '' ? metadata : { ...metadata, [REPLACED]: list } }
}

/** The items of {@link withReplacedItems}; empty for any other pin. */
export function replacedItemsOf({ type, metadata }: Pin): CID[] {
  const list = type === 'clusterdag-pin' ? metadata?.[REPLACED] : undefined
  return list?.split(' ', MAX_REPLACED).flatMap((text) => tryParseCid(text) ?? []) ?? []
}
