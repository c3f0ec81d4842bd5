import { absentable, list, text, unsigned } from '../json/codec.ts'
import { cid, peerId, time } from '../json/kinds.ts'
import { field, optional, struct } from '../json/struct.ts'
import type { Infer } from '../json/struct.ts'
import { Pin } from './pin.ts'

/** A user or an alias that keeps a CID pinned. */
export interface PinOwner extends Infer<typeof PinOwner> {}
export const PinOwner = struct('PinOwner', {
  /** Name of the user. Omitted for an alias that belongs to no user. */
  user: optional('user', text),
  /** Full name of the alias, if the CID is one of its versions. */
  alias: optional('alias', text),
  /** Name that the owner gave to the content. */
  name: optional('name', text)
})

/** Result of pinning, changing or restoring a pin. */
export interface PinResult extends Infer<typeof PinResult> {}
export const PinResult = struct('PinResult', {
  ...Pin.fields,
  /** How the result differs from the request, for example because of another owner of the CID. */
  warning: optional('warning', absentable(text))
})

/** Result of an unpin. */
export interface RemovedPin extends Infer<typeof RemovedPin> {}
export const RemovedPin = struct('RemovedPin', {
  ...PinResult.fields,
  /** Up to 100 other owners. The CID stays pinned for them, unless the unpin was forced. Omitted if there are none. */
  owners: optional('owners', absentable(list(PinOwner)))
})

/** A removed pin that can be restored. */
export interface TrashEntry extends Infer<typeof TrashEntry> {}
export const TrashEntry = struct('TrashEntry', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** Name of the pin. */
  name: field('name', text),
  /** Users and aliases whose removal ended the pin. */
  owners: optional('owners', list(PinOwner)),
  /** Time of the removal. */
  removed: field('removed', time),
  /**
   * Earliest time at which the last peer frees the content, unless it needs the disk space. Downtime of a peer delays
   * this time.
   */
  due: field('due', time),
  /** Bytes of one replica. Omitted if unknown. */
  size: optional('size', unsigned),
  /** IDs of the peers that store the entry. Empty while the pin of a user awaits `access.unpin_after`. */
  peers: field('peers', list(peerId))
})

/** Amount of trash. */
export interface TrashUsage extends Infer<typeof TrashUsage> {}
export const TrashUsage = struct('TrashUsage', {
  /** Number of replicas and shards. */
  pins: field('pins', unsigned),
  /** Total size of the replicas and shards in bytes. A block counts once for each pin that contains it. */
  bytes: field('bytes', unsigned)
})

/** Result of emptying the trash of one peer. */
export interface EmptiedTrash extends Infer<typeof EmptiedTrash> {}
export const EmptiedTrash = struct('EmptiedTrash', {
  /** ID of the peer. */
  peer: field('peer', peerId),
  /** Name of the peer. */
  peername: field('peername', text),
  ...TrashUsage.fields,
  /** Error message if the operation failed. */
  error: optional('error', text)
})

/** A pin of an IPFS node that is neither in the pinset nor in the trash. */
export interface UntrackedPin extends Infer<typeof UntrackedPin> {}
export const UntrackedPin = struct('UntrackedPin', {
  /** CID of the pin. */
  cid: field('cid', cid),
  /** ID of the peer whose IPFS node holds the pin. */
  peer: field('peer', peerId)
})

/** Names an owner for people, such as `alice` or `alias alice:www`. */
export function ownerLabel({ user, alias }: PinOwner): string {
  return alias === '' ? user : `alias ${alias}`
}

/** Lists distinct owners, such as `alice, alias www`. */
export function ownerLabels(owners: readonly PinOwner[] = []): string {
  return [...new Set(owners.map(ownerLabel))].join(', ')
}

/** The name of a pin, or else the first name that one of its owners gave it. */
export function displayName({ name, owners = [] }: Pick<RemovedPin, 'name' | 'owners'>): string {
  return name || (owners.find((owner) => owner.name !== '')?.name ?? '')
}
