import { it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { TWO_REPLICAS, keepsChangesOfUsers, livesThroughSplits, makeHalves } from './partition.shared.ts'

needs('namespaces').describe('the two sides of a network partition', () => {
  it('keep working and converge after the partition heals', async () => {
    await using halves = await makeHalves([OUR_BINS, OUR_BINS], [OUR_BINS, OUR_BINS])
    await livesThroughSplits(halves)
  })

  it('preserve user removals and updates despite concurrent repairs', async () => {
    await using halves = await makeHalves([OUR_BINS, OUR_BINS], [OUR_BINS, OUR_BINS], { env: TWO_REPLICAS })
    await keepsChangesOfUsers(halves, 100)
  })
})
