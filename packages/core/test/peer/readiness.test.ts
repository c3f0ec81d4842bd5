import { EventBus } from '@ipfs-cluster/runtime'
import { IPFS_ID, OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { memoryLogger } from '@ipfs-cluster/testing/memory-logger'
import { until } from '@ipfs-cluster/testing/until'
import { beforeEach, describe, expect, it } from '@jest/globals'
import { Readiness } from '../../src/peer/readiness.ts'
import type { Outage } from '../../../lib/raft/src/outage.ts'

/** Stages of the start, completed by the test. */
class Stages {
  readonly consensus = Promise.withResolvers<void>()
  readonly ipfs = Promise.withResolvers<void>()
  readonly caughtUp = Promise.withResolvers<void>()
  outage: Outage | undefined
}

let stages: Stages
let readiness: Readiness

beforeEach(() => {
  const made = new Stages()
  stages = made
  readiness = new Readiness({
    facts: { unsupported: undefined },
    log: memoryLogger().logger.forComponent('cluster'),
    peerId: PEER,
    consensus: {
      ready: () => made.consensus.promise,
      caughtUp: () => made.caughtUp.promise,
      peers: async () => [PEER],
      get outage() {
        return made.outage
      }
    },
    ipfs: { ready: () => made.ipfs.promise, id: async () => ({ id: IPFS_ID, addresses: [], error: '' }) },
    records: { pollFault: () => undefined },
    events: new EventBus()
  })
  readiness.begin(() => {})
})

const becomes = (expected: string | undefined): Promise<void> =>
  until(`it waits for ${expected}`, () => readiness.waitingFor === expected)

describe('a starting peer', () => {
  it('waits for the consensus, the IPFS node and missed changes', async () => {
    expect(readiness.waitingFor).toBe('the consensus')
    stages.consensus.resolve()
    await becomes('the IPFS node')
    stages.ipfs.resolve()
    await readiness.wait()
    await becomes('the changes that other peers made while this one was offline')
    stages.caughtUp.resolve()
    await becomes(undefined)
  })

  it('does not wait for offline members', () => {
    stages.outage = { since: 0, missing: [] }
    expect(readiness.waitingFor).toBe('the consensus')
    stages.outage = { since: 0, missing: [OTHER_PEER] }
    expect(readiness.waitingFor).toBeUndefined()
  })
})
