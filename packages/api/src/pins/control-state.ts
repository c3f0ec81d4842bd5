/**
 * Control state is the part of a pin that peers write for each other: moves, replacements and leases. It is stored in
 * the metadata, the only place where Go peers preserve unknown data (docs/dev/spec/wire.md#control-state).
 *
 * `pin update` on a Go peer copies the metadata to another pin, and possibly back. The state therefore names the `cid`
 * and the `pinUpdate` of its pin, and is ignored on any other. It is also ignored as a whole if a value is malformed.
 * No controller removes anything because state is absent.
 */
import type { CID } from 'multiformats/cid'
import { cidToText } from '../identifiers/cid-text.ts'
import { tryParseCid } from '../identifiers/cid.ts'
import type { PeerId } from '../identifiers/peer.ts'
import type { Placement } from '../policies/placement.ts'
import type { PolicyReplicas } from '../policies/policy.ts'
import type { Pin } from './pin.ts'

/** Prefix of the metadata keys that clients cannot set. */
export const CONTROL_PREFIX = 'ipfs-cluster.'

/** Metadata key of the CID that the control state belongs to. Every pin with control state contains this key. */
export const CONTROL_CID_KEY = `${CONTROL_PREFIX}cid`

const SOURCE_KEY = `${CONTROL_PREFIX}pin-update`

/** The control state of a pin. Most pins have none. */
export interface ControlState {
  /** True if the pin exists only because of pin requests. The flag names no user, because followers can read it. */
  readonly isRequested?: boolean | undefined
  /** True if `state import` has added a requested pin. Only a later removal of a request can release it. */
  readonly isImported?: boolean | undefined
  /**
   * Unix seconds at which the claim of the operator expires. Replaces `expireAt` while the pin also has other owners.
   */
  readonly claimedUntil?: number | undefined
  /**
   * The placement that an operator has chosen. Set if other owners need a different placement, or if only pin requests
   * keep the pin.
   */
  readonly claimedPlacement?: Placement | undefined
  /** The replicas that the owners need, if they exceed the replicas in the policy of the pin. */
  readonly raised?: PolicyReplicas | undefined
  /**
   * The untrusted peers that a client has chosen as the only allocations. The pinset does not store `user_allocations`.
   */
  readonly chosen?: readonly PeerId[] | undefined
  /** Allocations to remove once the other allocations store the content. */
  readonly leaving?: readonly PeerId[] | undefined
  /** The leaving peers whose replicas stayed damaged or kept failing. They stay allocated until they are replaced. */
  readonly failed?: readonly PeerId[] | undefined
  /** Target number of replicas of a drain or a manual repair. */
  readonly replicas?: number | undefined
  /**
   * A rebalancing move, which is reverted if it stalls. `from` is empty if the move adds a replica, and `to` is empty
   * if it removes one.
   */
  readonly rebalance?: { readonly from: PeerId; readonly to: PeerId } | undefined
  /** The pending replacement. This pin is removed once its successor is replicated. */
  readonly replacedBy?: Replacement | undefined
  /** The peer that is adding the sharded pin. Set only on a child pin. */
  readonly adding?: PeerId | undefined
  /** The lease of a removal: the ID of the peer, a space, and a random ID. Set only on a child pin. */
  readonly removing?: string | undefined
  /**
   * The number of sharded pins that were added with this cluster DAG. Set only if the DAG shares no shard with another
   * cluster DAG.
   */
  readonly roots?: number | undefined
  /**
   * The sharded pins of this cluster DAG that were converted, added again or removed automatically, and so may no
   * longer need the DAG.
   */
  readonly converted?: readonly CID[] | undefined
  /** The number of peer failures that the content tolerates. Set only on an erasure-coded shard. */
  readonly tolerance?: number | undefined
  /**
   * Unix seconds of the last request for the pin, if its timestamp differs. Written only while the cluster has accepted
   * losses, which cover only the pins that were requested before them.
   */
  readonly requestedAt?: number | undefined
  /** The entries that a newer version has written, by their metadata keys. */
  readonly unknown?: Readonly<Record<string, string>> | undefined
}

/**
 * A pending replacement, with the values that detect a later pin of the old CID that did not cancel the replacement.
 */
export interface Replacement {
  /** CID of the successor. */
  readonly cid: CID
  /**
   * Number of times that clients had pinned the old CID. A concurrent re-pin increases the count. Always 0 with Raft.
   */
  readonly timesPinned: number
  /** Timestamp of the old pin in Unix seconds. A Go peer that stores the same metadata again does not update it. */
  readonly timestamp: number
}

/** The fields of a pin that hold and identify its control state. */
export type ControlledPin = Pick<Pin, 'cid' | 'metadata' | 'pinUpdate'>

interface Codec<T> {
  /** @returns undefined if the text is malformed */
  read(text: string): T | undefined
  /** @returns an empty text to omit the entry */
  write(value: T): string
}

const text: Codec<string> = { read: (value) => value || undefined, write: (value) => value }
const flag: Codec<boolean> = { read: (value) => value === 'true' || undefined, write: (is) => (is ? 'true' : '') }
const count: Codec<number> = { read: (value) => (/^\d{1,12}$/.test(value) ? Number(value) : undefined), write: String }
const peers: Codec<readonly PeerId[]> = { read: (value) => value.split(' '), write: (list) => list.join(' ') }

type Field = Exclude<keyof ControlState, 'unknown'>

const FIELDS: { readonly [F in Field]-?: { key: string } & Codec<NonNullable<ControlState[F]>> } = {
  isRequested: { key: 'requested', ...flag },
  isImported: { key: 'imported', ...flag },
  claimedUntil: { key: 'claimed-until', ...count },
  claimedPlacement: {
    key: 'claimed-placement',
    read(value) {
      const [, min, max, policy = ''] = /^(-?\d{1,9}) (-?\d{1,9})(?: (\S+))?$/.exec(value) ?? []
      return min === undefined
        ? undefined
        : { policy, replicationFactorMin: Number(min), replicationFactorMax: Number(max) }
    },
    write: ({ policy, replicationFactorMin: min, replicationFactorMax: max }) => `${min} ${max} ${policy}`.trimEnd()
  },
  raised: {
    key: 'raised',
    read(value) {
      const [, min, max] = /^(\d{1,9}) (\d{1,9})$/.exec(value) ?? []
      return min === undefined ? undefined : { min: Number(min), max: Number(max) }
    },
    write: ({ min, max }) => `${min} ${max}`
  },
  chosen: { key: 'chosen', ...peers },
  leaving: { key: 'leaving', ...peers },
  failed: { key: 'failed', ...peers },
  replicas: { key: 'replicas', ...count },
  rebalance: {
    key: 'rebalance',
    read(value) {
      const [, from, to = ''] = /^(\w*):(\w*)$/.exec(value) ?? []
      return from === undefined || (from === to && to !== '') ? undefined : { from, to }
    },
    write: ({ from, to }) => `${from}:${to}`
  },
  replacedBy: {
    key: 'replaced-by',
    read(value) {
      const [, successor = '', times, seconds] = /^(\w+) (\d{1,9}) (-?\d{1,12})$/.exec(value) ?? []
      const cid = tryParseCid(successor)
      return cid && { cid, timesPinned: Number(times), timestamp: Number(seconds) }
    },
    write: ({ cid, timesPinned, timestamp }) => `${cidToText(cid)} ${timesPinned} ${timestamp}`
  },
  adding: { key: 'adding', ...text },
  removing: { key: 'removing', ...text },
  roots: { key: 'roots', ...count },
  converted: {
    key: 'converted',
    read(value) {
      const cids = value.split(' ').map((each) => tryParseCid(each))
      return cids.every((cid) => cid !== undefined) ? cids : undefined
    },
    write: (cids) => cids.map(cidToText).join(' ')
  },
  tolerance: { key: 'tolerance', ...count },
  requestedAt: { key: 'requested-at', ...count }
}

const ENTRIES = (Object.keys(FIELDS) as Field[]).map((field) => ({
  field,
  key: controlKey(field),
  codec: FIELDS[field] as Codec<unknown>
}))

/** The metadata keys of this version. */
export const CONTROL_KEYS: ReadonlySet<string> = new Set([
  CONTROL_CID_KEY,
  SOURCE_KEY,
  ...ENTRIES.map(({ key }) => key)
])

/** The metadata key of a field, for scans that skip pins without decoding them. */
export function controlKey(field: Field): string {
  return CONTROL_PREFIX + FIELDS[field].key
}

/** Reads the control state. The result is empty if the state is absent, malformed, or copied from another pin. */
export function controlOf(pin: ControlledPin | Omit<ControlledPin, 'pinUpdate'> | undefined): ControlState {
  if (pin?.metadata?.[CONTROL_CID_KEY] === undefined) return {}
  const { cid, metadata } = pin
  if (metadata[CONTROL_CID_KEY] !== cidToText(cid)) return {}
  // The status of a pin lacks `pinUpdate`.
  if ('pinUpdate' in pin && metadata[SOURCE_KEY] !== sourceOf(pin)) return {}
  const state: Record<string, unknown> = {}
  for (const { field, key, codec } of ENTRIES) {
    if (metadata[key] === undefined) continue
    state[field] = codec.read(metadata[key])
    if (state[field] === undefined) return {}
  }
  const unknown = Object.entries(metadata).filter(([key]) => key.startsWith(CONTROL_PREFIX) && !CONTROL_KEYS.has(key))
  return unknown.length === 0 ? state : { ...state, unknown: Object.fromEntries(unknown) }
}

/** Changes fields of the control state; `undefined` removes one. Drops state that {@link controlOf} ignores. */
export function withControl<T extends ControlledPin>(pin: T, changes: ControlState): T {
  const state = { ...controlOf(pin), ...changes }
  const entries: Record<string, string> = { ...state.unknown }
  for (const { field, key, codec } of ENTRIES) {
    const value = state[field] === undefined ? '' : codec.write(state[field])
    if (value !== '') entries[key] = value
  }
  const metadata = clientMetadata(pin.metadata)
  if (Object.keys(entries).length === 0) return metadata === pin.metadata ? pin : { ...pin, metadata }
  const source = sourceOf(pin)
  const identity = { [CONTROL_CID_KEY]: cidToText(pin.cid), ...(source !== undefined && { [SOURCE_KEY]: source }) }
  return { ...pin, metadata: { ...metadata, ...identity, ...entries } }
}

/** True for a pin whose last owner was removed. Such a pin awaits its expiry, and must not be served. */
export function isReleased(pin: ControlledPin & Pick<Pin, 'expireAt'>): boolean {
  return pin.expireAt.seconds > 0 && controlOf(pin).isRequested === true
}

/** Returns the metadata without control state, or the same object if it contains no control state. */
export function clientMetadata<T extends Readonly<Record<string, unknown>> | null | undefined>(metadata: T): T {
  if (!Object.keys(metadata ?? {}).some((key) => key.startsWith(CONTROL_PREFIX))) return metadata
  return Object.fromEntries(Object.entries(metadata ?? {}).filter(([key]) => !key.startsWith(CONTROL_PREFIX))) as T
}

const LEAVING_KEY = controlKey('leaving')

/** The allocations that are in {@link ControlState.leaving}. */
export function leavingPeersOf(pin: ControlledPin & Pick<Pin, 'allocations'>): PeerId[] {
  if (pin.metadata?.[LEAVING_KEY] === undefined) return []
  return controlOf(pin).leaving?.filter((peer) => pin.allocations?.includes(peer)) ?? []
}

/** The allocations without {@link leavingPeersOf}. */
export function stayingPeersOf(pin: ControlledPin & Pick<Pin, 'allocations'>): PeerId[] {
  const leaving = leavingPeersOf(pin)
  return (pin.allocations ?? []).filter((peer) => !leaving.includes(peer))
}

function sourceOf({ pinUpdate }: ControlledPin): string | undefined {
  return pinUpdate === null ? undefined : cidToText(pinUpdate)
}
