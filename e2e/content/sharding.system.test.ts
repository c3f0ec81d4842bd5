import { describe } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ENV, spreads } from './sharding.shared.ts'
import type { Node } from './sharding.shared.ts'

describe('a file sharded across four peers', () => {
  spreads(async () => {
    const cluster = new TestCluster({ env: ENV })
    const apart = new TestCluster()
    for (let i = 0; i < 4; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const outsider = await apart.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    return {
      peers: cluster.peers,
      nodes: cluster.peers.map(nodeOf),
      outsider: nodeOf(outsider),
      async [Symbol.asyncDispose]() {
        await Promise.all([cluster[Symbol.asyncDispose](), apart[Symbol.asyncDispose]()])
      }
    }
  })
})

function nodeOf(peer: Peer): Node {
  return { rpc: peer.ipfsRpc }
}
