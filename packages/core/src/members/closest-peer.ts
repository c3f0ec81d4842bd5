import { BoundedCache, peerIdToBytes } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { blake2b } from '@noble/hashes/blake2.js'
import type { CID } from 'multiformats/cid'

/** Repair needs the hashes of all members every few seconds. */
const peerHashes = new BoundedCache<PeerId, Uint8Array>(4096)

/**
 * Selects the one peer that runs a task for a CID, without communication: the peer whose hash is closest to that of the
 * CID (docs/spec/wire.md#95-repinning).
 *
 * @param others - the other peers that select in the same way
 * @param leader - runs the tasks for all CIDs, if it is one of the peers
 * @returns a function that is true if this peer is selected
 */
export function closestPeer(self: PeerId, others: readonly PeerId[], leader?: PeerId): (cid: CID) => boolean {
  const closest = closestOf([self, ...others], leader)
  return (cid) => closest(cid) === self
}

/** Like {@link closestPeer}, but returns the selected peer. */
export function closestOf(peers: readonly PeerId[], leader?: PeerId): (cid: CID) => PeerId | undefined {
  if (leader !== undefined && peers.includes(leader)) return () => leader
  if (peers.length < 2) return () => peers[0]
  const hashed = peers.map((peer) => ({ peer, hash: hashOfPeer(peer) }))
  return (cid) => {
    const target = hash(cid.bytes)
    return hashed.reduce((best, each) => (isCloser(best.hash, each.hash, target) ? best : each)).peer
  }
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
