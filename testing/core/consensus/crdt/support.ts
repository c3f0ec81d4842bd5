import type { CID } from 'multiformats/cid'
import { Pin } from '@ipfs-cluster/api'
import { crdt } from '@ipfs-cluster/core/consensus/crdt'
import type { CrdtComponents, CrdtConsensus, CrdtInit } from '@ipfs-cluster/core/consensus/crdt'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { PEER_A } from '../../../merkle-crdt/replicas.ts'

export { dump, PEER_A, PEER_B, TestBlocks, TestTopic, withoutRevoked } from '../../../merkle-crdt/replicas.ts'

/** A replica and its dependencies. */
export interface TestReplica {
  readonly consensus: CrdtConsensus
  readonly datastore: Datastore
  readonly events: string[]
  start(): Promise<void>
  stop(): Promise<void>
}

export function testReplica(init: CrdtInit = {}, components: Partial<CrdtComponents> = {}): TestReplica {
  const datastore = components.datastore ?? memoryDatastore()
  const events: string[] = []
  const consensus = crdt({ trustedPeers: ['*'], repairInterval: 0, ...init })({
    peerId: PEER_A,
    hooks: {
      onPut: (pin) => events.push(`put ${pin.cid.toString()} ${pin.name}`),
      onDelete: (cid) => events.push(`delete ${cid.toString()}`)
    },
    logger: nullLogger,
    ...components,
    datastore
  })
  return {
    consensus,
    datastore,
    events,
    start: async () => {
      await datastore.open()
      await consensus.start()
      consensus.afterStart()
    },
    stop: async () => {
      await consensus.stop()
      await datastore.close()
    }
  }
}

/** A pin as in the test vectors. */
export function vectorPin(json: unknown): Pin {
  return Pin.fromJSON(json)
}

/** A recursive pin on every peer. */
export function pinOf(cid: CID, name = ''): Pin {
  return {
    ...Pin.fromJSON({ cid: cid.toString(), name, type: 'pin', max_depth: -1 }),
    replicationFactorMin: -1,
    replicationFactorMax: -1
  }
}
