import type { PeerId } from '@ipfs-cluster/api'
import { ClusterError, comparePeerIds, peerIdToBytes } from '@ipfs-cluster/api'

/**
 * Kind of a scheduling state:
 *
 * - `maintenance`: the peer may be offline without a reallocation of its pins;
 * - `cordon`: it keeps its pins, and gets no new ones;
 * - `drain`: its pins are moved to other peers, so that it can be removed;
 * - `left`: it has been removed, so nobody misses it; without effect once it is back online;
 * - `lost`: an imported pinset names it, but it has not been online since: its pins are reallocated if it does not
 * return;
 * - `none`: the state was cleared; kept for a while, so that a peer that was offline does not restore an old state.
 *
 * Peers ignore scheduling states of a kind that they do not know.
 */
export type SchedulingKind = 'maintenance' | 'cordon' | 'drain' | 'left' | 'lost' | 'none'

/** Scheduling state of a peer, replicated to all peers. Times are Unix milliseconds. */
export interface SchedulingState {
  readonly peer: PeerId
  readonly kind: SchedulingKind
  /** Time at which it was set, by the clock of the peer that set it. */
  readonly at: number
  /** Time at which it ends; 0 if it does not. */
  readonly until: number
  /** Drain: pins may be reduced to their minimum number of replicas if there are too few other peers. */
  readonly toMinimum: boolean
  /** Drain: number of pins on the peer when it began. */
  readonly pins?: number
}

/** The latest time with an RFC 3339 form, in which scheduling states are shown. */
const MAX_TIME = Date.parse('9999-12-31T23:59:59.999Z')

const KINDS: readonly string[] = ['maintenance', 'cordon', 'drain', 'left', 'lost', 'none'] satisfies SchedulingKind[]

/** True if a state replaces another state of the same peer. The latest wins, with the same result on every peer. */
export function replaces(state: SchedulingState, other: SchedulingState | undefined): boolean {
  if (other === undefined) return true
  return state.at === other.at ? encodeSchedulingState(state) > encodeSchedulingState(other) : state.at > other.at
}

/** Effect of a scheduling state on a peer that is online or expected back. */
export function kindAt({ kind, until }: SchedulingState, now: number): SchedulingKind {
  return kind === 'left' || (until !== 0 && until <= now) ? 'none' : kind
}

/** Encodes a scheduling state as JSON, for messages and the datastore. */
export function encodeSchedulingState({ peer, kind, at, until, toMinimum, pins }: SchedulingState): string {
  return JSON.stringify({ peer, kind, at, until, toMinimum, pins })
}

/**
 * Decodes a scheduling state.
 *
 * @throws ClusterError `ERR_BAD_ENCODING`
 */
export function parseSchedulingState(text: string): SchedulingState {
  const value = parseObject(text)
  const { peer, kind, at, until, toMinimum, pins } = value
  const isValid = typeof peer === 'string' && isKind(kind) && isTime(at) && isTime(until)
  if (!isValid) throw new ClusterError('ERR_BAD_ENCODING', 'malformed scheduling state')
  peerIdToBytes(peer)
  return { peer, kind, at, until, toMinimum: toMinimum === true, ...(isCount(pins) && { pins }) }
}

/** Sorts scheduling states by peer ID. */
export function compareSchedulingStates(a: SchedulingState, b: SchedulingState): number {
  return comparePeerIds(a.peer, b.peer)
}

function parseObject(text: string): Record<string, unknown> {
  try {
    const value: unknown = JSON.parse(text)
    if (typeof value === 'object' && value !== null) return value as Record<string, unknown>
  } catch {
    // Reported below.
  }
  throw new ClusterError('ERR_BAD_ENCODING', 'malformed scheduling state: not a JSON object')
}

function isKind(value: unknown): value is SchedulingKind {
  return typeof value === 'string' && KINDS.includes(value)
}

function isCount(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
}

function isTime(value: unknown): value is number {
  return isCount(value) && value <= MAX_TIME
}
