import { peersWith, verdictOf } from '@ipfs-cluster/api'
import type { Evidence, PeerId, Pin, Replica, ReplicationState } from '@ipfs-cluster/api'
import { isPinnedEverywhere } from '../../state/index.ts'
import type { Placement } from '../../state/index.ts'
import type { HoldersInit, HolderState, Replicas, UntrustedHolders } from './holder-state.ts'
import { hasRemovedHolder, wasNeverStored } from './never-stored.ts'

/** A snapshot of the pins that the IPFS nodes of the cluster hold. Pure, and immutable. */
export class Holders {
  readonly peers: ReadonlyMap<PeerId, HolderState>
  readonly untrusted: UntrustedHolders | undefined
  readonly #init: HoldersInit
  /** Peers that hold, or may hold, pins that are not allocated to them. */
  readonly #retaining: readonly PeerId[]

  constructor(init: HoldersInit) {
    const { peers, lost = new Set(), untrusted } = init
    this.untrusted = untrusted
    this.peers = lost.size === 0 ? peers : new Map([...peers].filter(([peer]) => !lost.has(peer)))
    this.#init = init
    this.#retaining = [...this.peers]
      .filter(
        ([, state]) => state.node === 'up' && (state.retained.size + state.unverified.size > 0 || state.provisional)
      )
      .map(([peer]) => peer)
  }

  /** The snapshot after the loss of further peers. */
  without(peers: readonly PeerId[]): Holders {
    if (peers.length === 0) return this
    return new Holders({ ...this.#init, lost: new Set([...(this.#init.lost ?? []), ...peers]) })
  }

  /**
   * The snapshot for a peer whose pinset is outdated. The other peers report against a newer pinset, so they may have
   * released any of its pins.
   */
  forOutdatedPinset(own: PeerId, size: number): Holders {
    const peers = new Map(this.peers)
    for (const [peer, state] of peers)
      if (peer !== own && state.node === 'up') peers.set(peer, { ...state, unlisted: size })
    return new Holders({ ...this.#init, peers })
  }

  /** The peers whose reports count as evidence. */
  reliable(): ReadonlyMap<PeerId, HolderState> {
    return new Map([...this.peers].filter(([peer]) => this.untrusted?.isTrustedToStore(peer) !== false))
  }

  /** The peers that must still verify their pins allocated everywhere before a drained peer can be stopped. */
  verifyingFor(drained: PeerId): PeerId[] {
    return this.#init.everywhere.filter((peer) => {
      const state = this.peers.get(peer)
      return state?.node === 'up' && state.verifiedDrains?.includes(drained) === false
    })
  }

  /** The peers that can make a pin `uncertain`: their reports are missing, incomplete or not trusted. */
  inconclusive(): PeerId[] {
    const isInconclusive = (peer: PeerId, state: HolderState): boolean => {
      if (state.node !== 'up') return state.node === 'unknown'
      return doubtOf(state) > 0 || state.unverified.size > 0 || this.untrusted?.isTrustedToStore(peer) === false
    }
    return [...this.peers].flatMap(([peer, state]) => (isInconclusive(peer, state) ? peer : []))
  }

  /** The peers that report a damaged replica of a pin, as far as their reports count. */
  withDamaged(key: string): PeerId[] {
    return [...this.reliable()].flatMap(([peer, state]) => (state.node === 'up' && state.damaged?.has(key) ? peer : []))
  }

  /** True if a peer reports that a pin lacks blocks whose loss is accepted. */
  hasAcceptedLoss(key: string): boolean {
    const reports = this.peers.entries().filter(([peer]) => this.untrusted?.isTrustedToStore(peer) !== false)
    return reports.some(([, state]) => state.node === 'up' && state.acceptedLoss?.has(key) === true)
  }

  /** Keys of all pins that some peer reports: for any other pin, {@link replicasOf} does not depend on the key. */
  exceptions(): Set<string> {
    const keys = new Set<string>()
    for (const state of this.peers.values()) {
      if (state.node !== 'up') continue
      for (const listed of [
        state.missing,
        state.unverified,
        state.retained,
        state.provisional ?? [],
        state.damaged ?? [],
        state.acceptedLoss ?? []
      ])
        for (const key of listed) keys.add(key)
      for (const [key, past] of state.accepted ?? []) if (hasRemovedHolder(past)) keys.add(key)
    }
    return keys
  }

  /** @param key - undefined for a pin that is not among the {@link exceptions} */
  replicasOf(pin: Placement | Pin, key?: string): Replicas {
    const { everywhere, supplementary } = this.#init
    const isCounted = (peer: PeerId): boolean =>
      supplementary?.has(peer) !== true || ('cid' in pin && this.untrusted?.isTrustedToStore(peer, pin) === true)
    const allocated = isPinnedEverywhere(pin) ? everywhere : [...new Set(pin.allocations)].filter(isCounted)
    const others = key === undefined ? [] : this.#retaining.filter((peer) => !allocated.includes(peer))
    const { untrusted } = this
    const replicas = [...allocated, ...others].map((peer, i): Replica => {
      const state = this.peers.get(peer)
      const node = (state?.node === 'up' && state.nodeId) || ''
      const isTrusted = !untrusted?.peers.has(peer) || untrusted.isTrustedToStore(peer, 'cid' in pin ? pin : undefined)
      return { peer, node, isTrusted, evidence: polledEvidence(state, key ?? '', i < allocated.length) }
    })
    const verdict = verdictOf(pin, replicas)
    const held = peersWith(verdict, 'held')
    const presumed = peersWith(verdict, 'presumed')
    const unknown = peersWith(verdict, 'unknown', 'claimed')
    const claimed = peersWith(verdict, 'held', 'presumed', 'claimed').filter((peer) => untrusted?.peers.has(peer))
    const isNeverStored =
      key !== undefined &&
      held.length + presumed.length + unknown.length === 0 &&
      wasNeverStored(this.#init, key, allocated)
    return { held, presumed, unknown, claimed, wanted: allocated.length, min: verdict.needed, isNeverStored }
  }
}

/** Holdings list no replica with an accepted loss as missing, so such a replica raises no alarm. */
function polledEvidence(state: HolderState | undefined, key: string, isAllocated: boolean): Evidence {
  if (state?.node !== 'up') return state?.node === 'unknown' ? 'unknown' : 'missing'
  if (state.damaged?.has(key) === true) return 'missing'
  if (state.unverified.has(key)) return 'unknown'
  if (state.retained.has(key)) return 'held'
  if (!isAllocated) return state.provisional?.has(key) === true ? 'held' : 'missing'
  if (state.missing.has(key)) return 'missing'
  return doubtOf(state) > 0 ? 'presumed' : 'held'
}

/** Upper bound of the pins that a peer is presumed to hold, but lacks. */
export function doubtOf(state: HolderState): number {
  return state.node === 'up' ? state.unlisted + Math.max(0, state.lag) : 0
}

/**
 * State of a pin. Only replicas that are known to exist make it better; the others can make it `uncertain`.
 *
 * @param isPresuming - counts the presumed replicas as held
 */
export function replicationStateOf(replicas: Replicas, isPresuming: boolean): ReplicationState | 'complete' {
  const { held, presumed, unknown, wanted, min } = replicas
  const known = held.length + (isPresuming ? presumed.length : 0)
  const possible = held.length + presumed.length + unknown.length
  if (known >= min) return known >= wanted ? 'complete' : 'reduced'
  if (possible === 0) return replicas.isNeverStored ? 'never_stored' : 'unavailable'
  return known > 0 && possible < min ? 'under_replicated' : 'uncertain'
}
