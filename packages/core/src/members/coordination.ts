import { BoundedCache, peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { blake2b } from '@noble/hashes/blake2.js'
import type { CID } from 'multiformats/cid'
import type { Consensus } from '../consensus/index.ts'
import type { ClusterHoldings } from '../content/replicas/index.ts'
import type { PeerTable } from './peer-table.ts'

/** Caches the hashes of peer IDs, because every ranking needs the hashes of all candidates. */
const peerHashes = new BoundedCache<PeerId, Uint8Array>(4096)

/** The highest rank number. Later peers share this rank, so that no peer keeps work in memory for long. */
const LAST_RANK = 5

export interface CoordinationComponents {
  peerId: PeerId
  consensus: Pick<Consensus, 'leader'>
  peerTable: Pick<PeerTable, 'writers'>
  holdings: Pick<ClusterHoldings, 'mergeFailedAt' | 'nodeDownFor'>
}

/**
 * The one rule for which peer does the work for a CID, without communication. The candidates are ranked by
 * {@link byDistance}, after the Raft leader. The first candidate is the *coordinator*. Peers can disagree about who is
 * up, so the rule avoids duplicate work, but is not a lock.
 */
export class Coordination {
  readonly #components: CoordinationComponents
  readonly #nodeTimeout: number
  #candidates: readonly PeerId[] | undefined

  /** @param nodeTimeout - milliseconds for which an IPFS node is down before other peers take over from its peer */
  constructor(components: CoordinationComponents, nodeTimeout: number) {
    this.#components = components
    this.#nodeTimeout = nodeTimeout
  }

  /** See {@link PeerTable.writers}. */
  writers(): PeerId[] {
    return this.#components.peerTable.writers()
  }

  /** The writers that can merge changes and have an IPFS node. If there are none, each peer works alone. */
  candidates(): readonly PeerId[] {
    if (this.#candidates !== undefined) return this.#candidates
    const { peerId, holdings } = this.#components
    const able = this.writers().filter(
      (peer) => holdings.mergeFailedAt(peer) === undefined && holdings.nodeDownFor(peer) < this.#nodeTimeout
    )
    // The result is cached until the next microtask, because a scan ranks a whole batch of pins at once.
    queueMicrotask(() => (this.#candidates = undefined))
    this.#candidates = able.length > 0 ? able : [peerId]
    return this.#candidates
  }

  isCoordinator(cid: CID): boolean {
    return this.rank(cid) === 0
  }

  /**
   * The position of this peer among the candidates, from 0 for the coordinator to 5.
   *
   * @param preferred - peers that come first, because the work is cheaper for them
   */
  rank(cid: CID, preferred: readonly PeerId[] | null = null): number {
    const position = this.ranking(cid.bytes, preferred).indexOf(this.#components.peerId)
    return position < 0 ? LAST_RANK : Math.min(position, LAST_RANK)
  }

  /** The candidates for any key, the coordinator first. See {@link rank}. */
  ranking(key: Uint8Array, preferred: readonly PeerId[] | null = null): PeerId[] {
    const { consensus } = this.#components
    const priority = (peer: PeerId): number =>
      (preferred?.includes(peer) === true ? 2 : 0) + (peer === consensus.leader ? 1 : 0)
    return byDistance(key, this.candidates()).sort((a, b) => priority(b) - priority(a))
  }
}

/**
 * Sorts peers by the distance of their hashes to the hash of a key, as Go peers do
 * (docs/dev/spec/wire.md#95-repinning).
 */
export function byDistance(key: Uint8Array, peers: readonly PeerId[]): PeerId[] {
  if (peers.length < 2) return [...peers]
  const target = hash(key)
  return peers.toSorted((a, b) => (isCloser(hashOfPeer(a), hashOfPeer(b), target) ? -1 : 1))
}

function hashOfPeer(peer: PeerId): Uint8Array {
  const digest = peerHashes.get(peer) ?? hash(peerIdToBytes(peer))
  peerHashes.set(peer, digest)
  return digest
}

function hash(bytes: Uint8Array): Uint8Array {
  return blake2b(bytes, { dkLen: 32 })
}

/** Compares XOR distances as big-endian numbers. */
function isCloser(a: Uint8Array, b: Uint8Array, target: Uint8Array): boolean {
  for (let i = 0; i < target.length; i++) {
    const byte = target[i] ?? 0
    const difference = ((a[i] ?? 0) ^ byte) - ((b[i] ?? 0) ^ byte)
    if (difference !== 0) return difference < 0
  }
  return true
}
