/** Turns the statuses that peers report into the evidence for `verdictOf`. */
import type { PeerId } from '../identifiers/peer.ts'
import { plainReason } from '../plain-reason.ts'
import { controlOf } from './control-state.ts'
import type { GlobalPinInfo, PeerRole } from './pin-info.ts'
import type { Evidence, Replica } from './verdict.ts'

/** The part of a status that tells whether a peer stores a pin. */
export interface ReplicaStatus {
  readonly status: string
  readonly error?: string
  readonly acceptedLoss?: number | undefined
}

export interface EvidenceOptions {
  /**
   * Counts a replica that lacks only blocks whose loss is accepted. Health, moves and releases do. Never use it for a
   * request, or to remove other content.
   *
   * @default false
   */
  readonly toleratesLoss?: boolean | undefined
}

/** Begins the `error` of an erasure-coded pin that has lost shards, and is `pinned` because it can still be read. */
export const DEGRADED = 'degraded: '

const UNKNOWN = new Set(['cluster_error', 'undefined', 'sharded'])

export function evidenceOf(info: ReplicaStatus | undefined, { toleratesLoss }: EvidenceOptions = {}): Evidence {
  const { status = 'undefined', error = '', acceptedLoss = 0 } = info ?? {}
  if (status === 'pinned') return error === '' || error.startsWith(DEGRADED) ? 'held' : 'missing'
  if (status === 'pin_error') return acceptedLoss > 0 && toleratesLoss === true ? 'held' : 'missing'
  if (status === 'unpin_error') return 'missing'
  // An allocated peer reports `remote` or `unpinned` until the pin reaches it, and pins again what its node has dropped.
  return UNKNOWN.has(status) ? 'unknown' : 'pending'
}

/** True if a status reports a complete replica. */
export function isHeld(info: ReplicaStatus | undefined, options?: EvidenceOptions): boolean {
  return evidenceOf(info, options) === 'held'
}

/** The fields of a pin, or of its status, that determine whose replicas count. */
export type AllocatedPin = Pick<GlobalPinInfo, 'cid' | 'metadata'> & { readonly allocations: readonly PeerId[] | null }

/** The statuses of a pin on its peers. */
export type ReportedPin = AllocatedPin & {
  readonly peerMap: Readonly<Record<PeerId, ReplicaStatus & { ipfsPeerId?: string; peername?: string }>>
  /** @default all peers are trusted */
  readonly peerRoles?: Readonly<Record<PeerId, PeerRole>> | undefined
}

interface ReplicaOptions extends EvidenceOptions {
  /** Includes the peers whose roles would exclude them. Their replicas stay untrusted. @default false */
  readonly includesFollowers?: boolean
}

/** The replicas that count in the status of a pin. An allocated peer without a status is `unknown`. */
export function replicasOf(info: ReportedPin, options: ReplicaOptions = {}): Replica[] {
  const { allocations, peerMap, peerRoles } = info
  // A Go peer reports no roles. There, only the status `remote` shows that a volunteer skips a pin for every peer.
  const isOrdinary = (peer: PeerId): boolean =>
    peerRoles && !options.includesFollowers ? !peerRoles[peer] : peerMap[peer]?.status !== 'remote'
  return [...new Set(allocations?.length ? allocations : Object.keys(peerMap).filter(isOrdinary))].flatMap((peer) => {
    const role = peerRoles?.[peer] ?? 'optional'
    const isTrusted = role === 'optional' || controlOf(info).chosen?.includes(peer) === true
    if (!isTrusted && role !== 'untrusted' && !options.includesFollowers) return []
    const { status = 'no status', error = '', ipfsPeerId: node = '', peername: name = '' } = peerMap[peer] ?? {}
    const evidence = evidenceOf(peerMap[peer], options)
    return { peer, node, isTrusted, evidence, name, reason: plainReason(error) || status }
  })
}
