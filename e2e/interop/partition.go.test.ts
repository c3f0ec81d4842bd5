import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { TWO_REPLICAS, keepsChangesOfUsers, livesThroughSplits, makeHalves } from '../faults/partition.shared.ts'

needs('go-release').describe('two halves with Go peers in both', () => {
  const go = pathOf('go-release')
  it('agree on all of it when there is a way again', async () => {
    await using halves = await makeHalves([OUR_BINS, go], [go, OUR_BINS])
    await livesThroughSplits(halves)
  })

  it('keep what users removed and changed, though our peers made new replicas of pins meanwhile', async () => {
    await using halves = await makeHalves([OUR_BINS, go], [go, OUR_BINS], { env: TWO_REPLICAS })
    await keepsChangesOfUsers(halves, 20)
  })
})
