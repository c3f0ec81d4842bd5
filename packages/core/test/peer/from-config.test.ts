import { createIdentity, defaultServiceConfig } from '@ipfs-cluster/config'
import { expect, it } from '@jest/globals'
import { peerInitFromConfig } from '../../src/peer/index.ts'

it.each([
  { followerMode: false, ipfsNode: false, configured: 30_000, delay: 30_000 },
  { followerMode: true, ipfsNode: false, configured: 30_000, delay: 1 },
  { followerMode: false, ipfsNode: true, configured: 30_000, delay: 1 },
  { followerMode: true, ipfsNode: true, configured: 0, delay: 0 }
])('the delay until the IPFS nodes are connected: %j', async ({ followerMode, ipfsNode, configured, delay }) => {
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb', ipfsNode })
  config.cluster.followerMode = followerMode
  config.ipfsConnector.ipfshttp.connectSwarmsDelay = configured
  const place = { identity: await createIdentity(), location: '/none/leveldb', directory: '/none' }
  expect(peerInitFromConfig(config, place).ipfsHttp?.connectSwarmsDelay).toBe(delay)
})

it('counts an API with a public libp2p address as exposed', async () => {
  const config = defaultServiceConfig({ consensus: 'crdt', datastore: 'leveldb' })
  config.api.restapi!.libp2pListenMultiaddress = ['/ip4/0.0.0.0/tcp/9696']
  const place = { identity: await createIdentity(), location: '/none/leveldb', directory: '/none' }
  expect(peerInitFromConfig(config, place).cluster.openApis).toContainEqual({ name: 'restapi', isExposed: true })
})
