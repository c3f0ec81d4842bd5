import { loadPlan, runBatch } from '@ipfs-cluster/simulator'
import { expect, it } from '@jest/globals'
import { hookOf, mutatedSource } from '../harness/mutation.ts'
import { PLANTED_FAULTS } from './planted-faults.shared.ts'

// Otherwise, only the weekly run of the long tests would notice a refactoring.
it.each(PLANTED_FAULTS)('matches the source: $name', (fault) => {
  expect(() => mutatedSource(fault)).not.toThrow()
})

// The unit tests of the platform cover each kind of I/O.
it('fails a run in which a peer uses real I/O', async () => {
  const from = 'const removed = groupTombstones(delta'
  const to = `await process.getBuiltinModule('fs/promises').access('.'); ${from}`
  const imports = [hookOf({ file: 'lib/merkle-crdt/src/set/merge.ts', from, to })]
  const [outcome] = await runBatch(await loadPlan(undefined, { peers: 2, pins: 1, duration: '1s' }), { imports })
  expect(outcome!.violation).toMatchObject({
    invariant: 'determinism',
    message: expect.stringMatching(/^peer\d used real I\/O/)
  })
})

it('fails a run in which half of the Raft members elect a leader', async () => {
  const imports = [
    hookOf({ file: 'lib/raft/src/core/quorum.ts', from: '> voters.length / 2', to: '>= voters.length / 2' })
  ]
  const steps = [{ at: '1s', do: 'partition', peer: 0, with: [1] }]
  const plan = await loadPlan(undefined, { consensus: 'raft', peers: 4, pins: 0, duration: '20s', steps })
  const [outcome] = await runBatch(plan, { imports })
  expect(outcome!.violation).toMatchObject({ invariant: 'raft', message: expect.stringContaining('leader of term') })
})
