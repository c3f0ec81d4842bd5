import { describe, expect, it } from '@jest/globals'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Peer, PeerId, PeerStore } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { DedupingPeerStore } from '../../../src/network/addresses/deduping-peer-store.ts'

type Data = Parameters<PeerStore['merge']>[1]

const HOUR = 3_600_000
const SPOKEN = { protocols: ['/test/1.0.0'] }

/** A deduplicating peer store, and the merges that reach the underlying one. */
function setUp(): { store: PeerStore; merged: Data[]; clock: { time: number } } {
  const merged: Data[] = []
  const clock = { time: 0 }
  const known = (id: PeerId): Peer => ({ id, addresses: [], protocols: [], metadata: new Map(), tags: new Map() })
  const fake: Pick<PeerStore, 'merge' | 'patch'> = {
    merge: async (id, data) => {
      merged.push(data)
      return known(id)
    },
    patch: async (id) => known(id)
  }
  return { store: new DedupingPeerStore(fake as PeerStore, () => clock.time), merged, clock }
}

async function somebody(): Promise<PeerId> {
  return peerIdFromPrivateKey(await generateKeyPair('Ed25519'))
}

describe('DedupingPeerStore', () => {
  it('records a protocol of a peer once, and again after a while', async () => {
    const { store, merged, clock } = setUp()
    const [one, other] = [await somebody(), await somebody()]
    const first = await store.merge(one, SPOKEN)
    expect(await store.merge(one, SPOKEN)).toBe(first)
    await store.merge(other, SPOKEN)
    await store.merge(one, { protocols: ['/other/1.0.0'] })
    await store.merge(one, SPOKEN)
    expect(merged).toEqual([SPOKEN, SPOKEN, { protocols: ['/other/1.0.0'] }])
    clock.time = HOUR
    await store.merge(one, SPOKEN)
    expect(merged).toHaveLength(4)
  })

  it('passes all other merges through', async () => {
    const { store, merged } = setUp()
    const peer = await somebody()
    const others: Data[] = [{ protocols: ['/a', '/b'] }, { ...SPOKEN, addresses: [] }, { tags: {} }, {}]
    for (const data of [...others, ...others]) await store.merge(peer, data)
    expect(merged).toHaveLength(8)
  })

  it('records a protocol again after a patch', async () => {
    const { store, merged } = setUp()
    const peer = await somebody()
    await store.merge(peer, SPOKEN)
    await store.patch(peer, { protocols: [] })
    await store.merge(peer, SPOKEN)
    expect(merged).toEqual([SPOKEN, SPOKEN])
  })
})
