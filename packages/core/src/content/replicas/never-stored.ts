/**
 * Distinguishes content that was never stored, such as a mistyped CID, from content that is lost. That takes two kinds
 * of evidence, which peers report with their holdings (docs/dev/spec/wire.md#28-holdings-and-release):
 *
 * - A trusted peer has accepted the pin by CID, when it was not in the pinset. Its report names the peers that the pin
 *   was allocated to, and the other trusted peers repeat that (see `AcceptedPins`).
 * - Each of those peers reports that it has never completed the pin (`Holdings.unfetched`), and is still the
 *   incarnation that the trusted peers have seen. A peer that has lost its datastore cannot know what it has completed.
 *
 * A removed peer no longer reports. It is excused if no trusted peer has seen it with the pin. The pin then stays
 * *doubted*, because that peer may have completed it after its last report.
 *
 * A report of damage, or that the content was stored once, overrides all that. Any pin without the evidence counts as
 * stored, so the loss of evidence can only cause a false alarm.
 */
import type { PeerId } from '@ipfs-cluster/api'
import type { HoldersInit, HolderState, PastHolders, Replicas } from './holder-state.ts'

/** The state of a past holder that no report has shown with the pin. */
export const LACKING = 'lacking'

/** The state of a past holder that was removed from the cluster while it was {@link LACKING}. */
const REMOVED = 'removed'

interface PastHolder {
  readonly peer: PeerId
  readonly incarnation: string
  readonly state: string
}

type Reports = ReadonlyMap<PeerId, HolderState>

/** True if the reports show that no peer ever stored a pin. Reports of peers that only count as lost are included. */
export function wasNeverStored({ peers: reports }: HoldersInit, key: string, allocated: readonly PeerId[]): boolean {
  const entries = entriesOf(reports, key)
  if (entries.length === 0 || wasStoredOnce(reports, key)) return false
  const past = entries.flatMap(holdersIn)
  const isExcused = (peer: PeerId): boolean => {
    const states = past.flatMap((each) => (each.peer === peer ? each.state : []))
    return states.includes(REMOVED) && states.every(isWithoutPin)
  }
  return [...past, ...allocated.map((peer) => ({ peer, incarnation: '' }))].every(
    ({ peer, incarnation }) => isUnfetchedOn(reports.get(peer), key, incarnation) || isExcused(peer)
  )
}

/** True if the evidence that a pin was never stored omits a removed peer. */
export function isDoubted(reports: Reports, key: string): boolean {
  return entriesOf(reports, key).some(hasRemovedHolder)
}

export function hasRemovedHolder({ states = [] }: PastHolders): boolean {
  return states.includes(REMOVED)
}

/** What the trusted peers report about the past holders of a pin. */
export function entriesOf(reports: Reports, key: string): PastHolders[] {
  return [...reports.values()].flatMap((state) => (state.node === 'up' && state.accepted?.get(key)) || [])
}

/** The current facts about an accepted pin. */
export interface Observation {
  readonly key: string
  readonly reports: Reports
  readonly replicas: Pick<Replicas, 'held' | 'presumed' | 'claimed'>
  readonly allocated: readonly PeerId[]
  readonly incarnationOf: (peer: PeerId) => string | undefined
  readonly isRemoved: (peer: PeerId) => boolean
}

/**
 * Merges what several peers know about the past holders of a pin, and adds an observation. Once a peer may have stored
 * the pin, only its own report makes it {@link LACKING} again.
 */
export function mergeHolders(entries: readonly PastHolders[], observation: Observation): PastHolders {
  const { key, reports, replicas, allocated, incarnationOf, isRemoved } = observation
  const past = Map.groupBy(entries.flatMap(holdersIn), ({ peer }) => peer)
  const withPin = new Set([...replicas.held, ...replicas.presumed, ...replicas.claimed])
  const wasStored = wasStoredOnce(reports, key)
  const merge = (peer: PeerId): PastHolder => {
    const known = past.get(peer) ?? []
    const current = incarnationOf(peer) ?? ''
    const incarnation = known.find((each) => ![current, ''].includes(each.incarnation))?.incarnation ?? current
    const report = reports.get(peer)
    if (isUnfetchedOn(report, key, incarnation)) return { peer, incarnation, state: LACKING }
    // A peer that remembers its first fetches, and lacks a pin that is not among them, has lost that pin.
    const hasLost = report?.node === 'up' && report.incarnation === incarnation && report.missing.has(key)
    // A holder that is first noticed when it is offline has not been watched.
    const wasWatched = known.length === 0 ? report !== undefined : known.every(({ state }) => isWithoutPin(state))
    if (wasStored || hasLost || withPin.has(peer) || !wasWatched) return { peer, incarnation, state: '' }
    // The record of a removal expires, so the state has to outlast it.
    const hasLeft = report === undefined && (isRemoved(peer) || known.some(({ state }) => state === REMOVED))
    return { peer, incarnation, state: hasLeft ? REMOVED : LACKING }
  }
  const merged = [...new Set([...past.keys(), ...allocated, ...replicas.held])].sort().map(merge)
  return {
    peers: merged.map(({ peer }) => peer),
    incarnations: merged.map(({ incarnation }) => incarnation),
    states: merged.map(({ state }) => state)
  }
}

function holdersIn({ peers, incarnations, states }: PastHolders): PastHolder[] {
  return peers.map((peer, i) => ({ peer, incarnation: incarnations[i] ?? '', state: states?.[i] ?? '' }))
}

function isWithoutPin(state: string): boolean {
  return state === LACKING || state === REMOVED
}

/** @param incarnation - the incarnation that must report. Empty for any */
function isUnfetchedOn(report: HolderState | undefined, key: string, incarnation: string): boolean {
  if (report?.node !== 'up' || report.unfetched?.has(key) !== true) return false
  return incarnation === '' || incarnation === report.incarnation
}

function wasStoredOnce(reports: Reports, key: string): boolean {
  return reports.values().some((state) => state.node === 'up' && (state.damaged?.has(key) || state.lost?.has(key)))
}
