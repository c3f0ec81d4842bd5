/** Figures that the CLI and the console derive from an overview, so that both show the same values. */
import { SCHEDULING_LABELS } from './operator.ts'
import type { Overview, PeerOverview } from './overview.ts'

/** Threshold in bytes. Kubo reports a larger storage limit than this if its storage is unlimited. */
const UNLIMITED = 2n ** 60n

/** Days beyond which a forecast means nothing. */
const MAX_FORECAST_DAYS = 3650

/**
 * Counts the pins and shards of a peer. For a follower, returns the number that it reports to store, or undefined
 * without a report. For another peer, returns the number allocated to it, plus the pins for every peer unless the peer
 * is down.
 */
export function pinsOfPeer(peer: PeerOverview, { pins }: Pick<Overview, 'pins'>): number | undefined {
  const { allocated, state, trust, share, stored } = peer
  if (state === 'down') return allocated
  return trust === 'follower' || share !== undefined ? stored : allocated + pins.allocatedEverywhere
}

/**
 * Storage limit of the IPFS node of a peer in bytes. Undefined if the storage is unlimited, or no limit was reported.
 */
export function storageLimitOf({ storageMax }: Pick<PeerOverview, 'storageMax'>): bigint | undefined {
  return storageMax !== undefined && storageMax <= UNLIMITED ? storageMax : undefined
}

/** Disk space of a cluster. */
export interface ClusterStorage {
  /** Bytes in use. Undefined if no peer has reported them. */
  readonly used: bigint | undefined
  /** Sum of the storage limits in bytes. Undefined if a peer has no limit. */
  readonly limit: bigint | undefined
  /** Number of peers that the figures omit, because they have not reported their storage. */
  readonly unreported: number
}

/** The trusted peers whose storage counts: neither volunteers, nor drained peers that have stopped. */
export function storingPeers({ peer: self, peers }: Pick<Overview, 'peer' | 'peers'>): PeerOverview[] {
  return peers.filter(
    (peer) => (peer.id === self || (peer.trust === 'trusted' && peer.share === undefined)) && !isRetired(peer)
  )
}

/** Sums the storage of the {@link storingPeers}. */
export function storageOf(overview: Pick<Overview, 'peer' | 'peers'>): ClusterStorage {
  const members = storingPeers(overview)
  const known = members.filter(({ repoSize, storageMax }) => repoSize !== undefined && storageMax !== undefined)
  const sum = (key: 'repoSize' | 'storageMax'): bigint => known.reduce((total, peer) => total + (peer[key] ?? 0n), 0n)
  return {
    used: known.length === 0 ? undefined : sum('repoSize'),
    limit: known.every((peer) => storageLimitOf(peer) !== undefined) ? sum('storageMax') : undefined,
    unreported: members.length - known.length
  }
}

/** True for a peer that has stopped after its drain was complete. */
export function isRetired({ state, schedulingState, allocated, retained = 0 }: PeerOverview): boolean {
  return state !== 'up' && schedulingState === 'drain' && allocated === 0 && retained === 0
}

/** Counts the peers for a headline. Followers without pins join and leave freely, so they do not count as members. */
export function countPeers(peers: readonly PeerOverview[]): { up: number; members: number; followers: number } {
  // A revoked member of Raft may respond, but does no work for the cluster.
  const isUp = ({ state, trust }: PeerOverview): boolean => state === 'up' && trust !== 'revoked'
  const members = peers.filter(({ trust, allocated }) => trust !== 'follower' || allocated > 0)
  const up = members.filter(isUp).length
  return { up, members: members.length, followers: peers.filter(isUp).length - up }
}

/** Counts the followers that are up, but have nothing to store because no pin is allocated to them or to every peer. */
export function countIdleFollowers({ pins, peers }: Pick<Overview, 'pins' | 'peers'>): number {
  if (pins.total === 0 || pins.allocatedEverywhere > 0) return 0
  return peers.filter(({ trust, state, allocated }) => trust === 'follower' && state === 'up' && allocated === 0).length
}

/** Describes a forecast for people. Each text continues its label. */
export function forecastTexts(
  { forecast, peers }: Pick<Overview, 'forecast' | 'peers'>,
  formatBytes: (bytes: number) => string
): [label: string, text: string][] {
  if (forecast === undefined) return []
  const {
    replicas,
    isCoded,
    usableBytes,
    growthBytes = 0,
    growthDays,
    state,
    daysUntilFull = 0,
    unknownPeers
  } = forecast
  const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`
  const spread = replicas < 0 ? 'on every peer' : `with ${counted(replicas, isCoded ? 'shard' : 'replica')}`
  const isUnlimited = peers.some((peer) => peer.storageMax !== undefined && storageLimitOf(peer) === undefined)
  const growth = `${growthBytes < 0 ? '-' : '+'}${formatBytes(Math.abs(growthBytes))}`
  const first = peers.find(({ id }) => id === forecast.firstFull)
  const days = daysUntilFull > MAX_FORECAST_DAYS ? 'more than 10 years' : counted(Math.ceil(daysUntilFull), 'day')
  const others = unknownPeers === 0 ? '' : `. Unknown for ${counted(unknownPeers, 'other peer')}`
  const outlooks: Record<string, string> = {
    filling: `${first?.peername || forecast.firstFull} ${daysUntilFull === 0 ? 'is full now' : `in ${days}`}${others}`,
    steady: 'none at the current rate'
  }
  const noSpace = isUnlimited ? 'no limit' : 'unknown'
  return [
    ['Usable space', usableBytes === undefined ? noSpace : `${formatBytes(usableBytes)} ${spread}`],
    ['Growth', growthDays === undefined ? 'unknown' : `${growth} in ${counted(growthDays, 'day')}, including replicas`],
    ['First full peer', outlooks[state] ?? 'unknown until each peer has reported its storage on 7 days']
  ]
}

type DrainFigures = Pick<PeerOverview, 'schedulingState' | 'allocated' | 'retained'>

/** True if the drain of a peer is complete: no pin is allocated to it, and it has reported that it retains none. */
export function isDrained({ schedulingState, allocated, retained }: DrainFigures): boolean {
  return schedulingState === 'drain' && allocated === 0 && retained === 0
}

/** Label of the scheduling state of a peer. Empty if the peer is in normal service. */
export function schedulingLabelOf(peer: DrainFigures): string {
  const { schedulingState, allocated, retained } = peer
  if (isDrained(peer)) return 'drained'
  if (schedulingState === 'drain' && allocated === 0 && retained === undefined) return 'draining, may retain replicas'
  return SCHEDULING_LABELS[schedulingState] ?? schedulingState
}

/** True if a row of the peer table lacks valid metrics, although enough time has passed for them to arrive. */
export function isDown({ liveness }: { readonly liveness: string }): boolean {
  return liveness === 'down' || liveness === 'skewed'
}
