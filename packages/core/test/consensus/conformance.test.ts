import { join } from 'node:path'
import { nullLogger } from '@ipfs-cluster/runtime'
import { crdt } from '../../src/consensus/crdt/index.ts'
import { raft } from '../../src/consensus/raft/index.ts'
import { PEER } from '../pintracker/fakes.ts'
import { testConsensus } from './conformance.ts'

const QUICK = { heartbeatTimeout: 20, electionTimeout: 20 }

testConsensus('CRDT', ({ datastore, hooks }) =>
  crdt({ trustedPeers: [PEER] })({ peerId: PEER, datastore, hooks, logger: nullLogger })
)
testConsensus('Raft', ({ folder, datastore, hooks }) =>
  raft({ dataFolder: join(folder, 'raft'), ...QUICK })({ peerId: PEER, datastore, hooks, logger: nullLogger })
)
