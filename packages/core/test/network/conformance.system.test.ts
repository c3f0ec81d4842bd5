import { networkSuite } from '@ipfs-cluster/core/test-suites/network'
import { SECRET } from '@ipfs-cluster/testing/core/network/networks'
import { network } from '../../src/network/index.ts'

networkSuite(
  'libp2p',
  network({
    secret: SECRET,
    listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    pubsub: { heartbeatInterval: 200 },
    dialPeerTimeout: 20_000
  })
)
