import { it } from '@jest/globals'
import { needs } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { TWO_REPLICAS, keepsChangesOfUsers, livesThroughSplits, makeHalves } from './partition.shared.ts'

needs('namespaces').describe('two halves of a cluster without a way between them', () => {
  it('go on by themselves, and agree on all of it when there is a way again', async () => {
    await using halves = await makeHalves([OUR_BINS, OUR_BINS], [OUR_BINS, OUR_BINS])
    await livesThroughSplits(halves)
  })

  it('keep what users removed and changed, though both made new replicas of every pin meanwhile', async () => {
    await using halves = await makeHalves([OUR_BINS, OUR_BINS], [OUR_BINS, OUR_BINS], { env: TWO_REPLICAS })
    await keepsChangesOfUsers(halves, 100)
  })
})
