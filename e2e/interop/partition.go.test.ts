import { it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { TWO_REPLICAS, keepsChangesOfUsers, livesThroughSplits, makeHalves } from '../network/partition.shared.ts'

needs('go-release').describe('the two sides of a partition, each with Go peers', () => {
  const go = pathOf('go-release')
  it('converge after the partition heals', async () => {
    await using halves = await makeHalves([OUR_BINS, go], [go, OUR_BINS])
    await livesThroughSplits(halves)
  })

  it('preserve user removals and updates despite concurrent repairs', async () => {
    await using halves = await makeHalves([OUR_BINS, go], [go, OUR_BINS], { env: TWO_REPLICAS })
    await keepsChangesOfUsers(halves, 20)
  })
})
