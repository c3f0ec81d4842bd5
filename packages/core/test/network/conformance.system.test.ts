import { networkSuite } from '@ipfs-cluster/core/test-suites/network'
import { network } from '../../src/network/index.ts'
import { SECRET } from './networks.ts'

networkSuite(
  'libp2p',
  network({
    secret: SECRET,
    listenMultiaddress: ['/ip4/127.0.0.1/tcp/0'],
    pubsub: { heartbeatInterval: 200 },
    dialPeerTimeout: 20_000
  })
)
