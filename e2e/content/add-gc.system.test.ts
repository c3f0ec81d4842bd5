import { afterAll, describe } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { keepsWhatIsAdded } from './add-gc.shared.ts'

describe('the embedded IPFS nodes', () => {
  const cluster = new TestCluster()
  keepsWhatIsAdded(async () => {
    for (let i = 0; i < 2; i++) await cluster.add(OUR_BINS, { ipfsPort: undefined })
    await cluster.settled()
    return { peers: cluster.peers, rpcs: cluster.peers.map(({ ipfsRpc }) => ipfsRpc) }
  })
  afterAll(async () => cluster[Symbol.asyncDispose]())
})
