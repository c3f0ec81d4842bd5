import { join } from 'node:path'
import { nullLogger } from '@ipfs-cluster/runtime'
import { PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { crdt } from '../../src/consensus/crdt/index.ts'
import { raft } from '../../src/consensus/raft/index.ts'
import { consensusSuite } from '@ipfs-cluster/core/test-suites/consensus'

const QUICK = { heartbeatTimeout: 20, electionTimeout: 20 }

consensusSuite('CRDT', ({ datastore, hooks }) =>
  crdt({ trustedPeers: [PEER] })({ peerId: PEER, datastore, hooks, logger: nullLogger })
)
consensusSuite('Raft', ({ directory, datastore, hooks }) =>
  raft({ dataFolder: join(directory, 'raft'), ...QUICK })({ peerId: PEER, datastore, hooks, logger: nullLogger })
)
