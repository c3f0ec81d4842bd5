import type { Peer } from '../harness/peer.ts'
import { pinMany, untilHeld } from '../harness/pins.ts'

/** Pins enough CIDs for every member to be the owner of some, and waits until they have left the IPFS nodes again. */
export async function pinUntilExpired(peers: readonly [Peer, ...Peer[]]): Promise<void> {
  const kept = await pinMany(peers[0], 'kept', 1)
  await untilHeld(peers, [...kept, ...(await pinMany(peers[0], 'expiring', 20))])
  await pinMany(peers[0], 'expiring', 20, { 'expire-in': '5s' })
  // Far less than the five minutes between two scans.
  await untilHeld(peers, kept, 40_000)
}
