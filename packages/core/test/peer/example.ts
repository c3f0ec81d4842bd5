import { defaultPinOptions, parseCid } from '@ipfs-cluster/api'
import { createIdentity } from '@ipfs-cluster/config'
import { createPeer } from '@ipfs-cluster/core'

// Pins a CID with a cluster of this one peer, and returns the status of the pin on that peer.
export async function pinOnce(location: string, nodeMultiaddress: string, cid: string): Promise<string | undefined> {
  const { id: peerId } = await createIdentity()
  const peer = createPeer({
    peerId,
    cluster: { peername: 'example' },
    datastore: { location },
    ipfsHttp: { nodeMultiaddress }
  })
  await peer.start()
  try {
    await peer.cluster.pin(parseCid(cid), defaultPinOptions())
    const { peerMap } = await peer.cluster.status(parseCid(cid))
    return peerMap[peerId]?.status
  } finally {
    await peer.stop()
  }
}
