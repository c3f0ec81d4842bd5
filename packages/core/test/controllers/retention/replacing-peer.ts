import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { openGate, testFreshness, testCoordination, TestRuntime } from '@ipfs-cluster/testing/core/controllers'
import { scratchDatastore } from '@ipfs-cluster/testing/core/datastore'
import { FakeIpfsNode } from '@ipfs-cluster/testing/core/peer/fakes'
import { PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { Users } from '../../../src/access/index.ts'
import { PinWriter } from '../../../src/consensus/index.ts'
import type { Consensus } from '../../../src/consensus/index.ts'
import { Records } from '../../../src/consensus/records/index.ts'
import { Owners } from '../../../src/operations/removal/owners.ts'
import { Removals } from '../../../src/operations/removal/removals.ts'
import { replacementController } from '../../../src/controllers/retention/replacements.ts'
import type { ClusterEvents } from '../../../src/members/events.ts'
import type { Confirmations } from '../../../src/operations/pin/confirmations.ts'
import { Pinning } from '../../../src/operations/pin/pinning.ts'
import { Replacements } from '../../../src/operations/pin/replacements.ts'
import { ChildPins } from '../../../src/operations/pin/sharded/child-pins.ts'
import { PinRequests } from '../../../src/operations/requests/index.ts'
import { NO_PLACEMENTS, NO_POLICIES } from '../../allocation/policies/no-policies.ts'
import { NO_ACCEPTED } from '../../helpers/accepted.ts'

/** The parts of a peer that start and finish replacements. */
export interface ReplacingPeer {
  writer: PinWriter
  pinning: Pinning
  replacements: Replacements
  runtime: TestRuntime
  removals: Removals
}

/** Its runtime is not started. */
export function replacingPeer(
  consensus: Consensus,
  confirm: Confirmations['confirm'],
  events = new EventBus<ClusterEvents>(),
  coordination = testCoordination()
): ReplacingPeer {
  const base = {
    consensus,
    events,
    coordination,
    peerId: PEER,
    state: consensus.state,
    log: nullLogger.forComponent(''),
    writer: new PinWriter(consensus),
    freshness: testFreshness({
      consensus: {
        get progress() {
          return consensus.progress!
        }
      }
    }),
    ipfs: new FakeIpfsNode(),
    policies: NO_POLICIES,
    placements: NO_PLACEMENTS,
    records: new Records({ datastore: scratchDatastore(), logger: nullLogger }),
    accepted: NO_ACCEPTED,
    denials: { check: async () => {}, checkPath: async () => {} }
  }
  const childPins = new ChildPins({ ...base, hasGoPeers: () => false })
  const pinning = new Pinning(
    {
      ...base,
      goPeers: () => [],
      allocator: { allocate: async ({ pin }) => pin.userAllocations ?? [PEER] },
      childPins,
      schedulingStates: { list: () => [] },
      isTrustedToStore: () => true,
      untilPinned: async () => {}
    },
    { disableRepinning: true, followerMode: false, replicationFactorMin: 1, replicationFactorMax: 2 }
  )
  const requests = new PinRequests({ ...base, pinning, users: new Users(base.records) })
  const replacements = new Replacements(base)
  const parts = { ...base, pinning, requests, replacements, childPins, removalGate: openGate() }
  const removals = new Removals({ ...parts, owners: new Owners(parts) }, 0)
  const runtime = new TestRuntime(base)
  runtime.add(replacementController({ ...base, replacements, removals, confirmations: { confirm } }))
  return { writer: base.writer, pinning, replacements, runtime, removals }
}
