import type { Pin } from '@ipfs-cluster/api'
import type { CrdtConsensus } from '@ipfs-cluster/core/consensus/crdt'
import { afterEach, expect, it } from '@jest/globals'
import { until } from '../../../../lib/runtime/test/helpers/until.ts'
import { testCid } from '../../tracker/fakes.ts'
import { PEER_A, PEER_B, pinOf, TestBlocks, testReplica, TestTopic } from './helpers.ts'
import type { TestReplica } from './helpers.ts'

const CID = testCid(1)
const running: TestReplica[] = []

afterEach(async () => {
  for (const replica of running.splice(0)) await replica.stop()
})

/** A replica that receives no broadcasts. */
async function start(deltas: TestBlocks): Promise<CrdtConsensus> {
  const replica = testReplica({}, { deltas, broadcaster: new TestTopic().broadcaster(PEER_A) })
  running.push(replica)
  await replica.start()
  deltas.peers.push(replica.consensus.set)
  return replica.consensus
}

const read = async (consensus: CrdtConsensus): Promise<Pin> => (await consensus.state.get(CID))!

async function rename(consensus: CrdtConsensus, name: string): Promise<void> {
  for (let isDone = false; !isDone;) {
    const pin = await read(consensus)
    isDone = await consensus.swapPin(pin, { ...pin, name })
  }
}

async function repin(consensus: CrdtConsensus, name: string): Promise<void> {
  await consensus.logPin({ ...(await read(consensus)), name }, { isRepin: true })
}

it('keeps a concurrent move if a re-pin arrives before the conflict is resolved', async () => {
  const deltas = new TestBlocks()
  const [a, b] = [await start(deltas), await start(deltas)]
  await a.logPin({ ...pinOf(CID, 'old'), allocations: [PEER_A] })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  const pin = await read(a)
  await a.logPin({ ...pin, allocations: [PEER_B] }, { replaces: pin })
  for (const name of ['first', 'second']) await rename(b, name)
  await b.syncFrom(a.heads, PEER_A, 60_000)
  await repin(b, 'new')
  expect(await read(b)).toMatchObject({ name: 'new', allocations: [PEER_B] })
})

it.each([
  ['rename', rename],
  ['re-pin', repin]
])('keeps a %s that arrives between a merge and the resolution of its conflict', async (_, change) => {
  const deltas = new TestBlocks()
  const [a, b] = [await start(deltas), await start(deltas)]
  await a.logPin({ ...pinOf(CID, 'old'), allocations: [PEER_A] })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  for (const name of ['first', 'second']) await rename(a, name)
  // The reallocation is higher in the DAG, so it hides the renames until the conflict is resolved.
  for (const n of [2, 3, 4]) await b.logPin(pinOf(testCid(n)))
  const pin = await read(b)
  await b.logPin({ ...pin, allocations: [PEER_B] }, { replaces: pin })
  await b.syncFrom(a.heads, PEER_A, 60_000)
  await change(b, 'new')
  // A swap resolves the conflict first.
  await until('the conflict is resolved', async () => b.swapPin(await read(b), await read(b)))
  expect(await read(b)).toMatchObject({ name: 'new', allocations: [PEER_B] })
})
