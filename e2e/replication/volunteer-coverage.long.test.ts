import { Volunteer } from '@ipfs-cluster/testing/core/tracker/volunteer/volunteer'
import { expect, it } from '@jest/globals'
import { coverageOf } from '../../packages/core/src/tracker/volunteer/index.ts'

it('20 volunteers with a tenth of the archive each reach the expected coverage', async () => {
  const shares = new Map<string, number>()
  const covered = new Set<string>()
  for (let i = 0; i < 20; i++) {
    await using volunteer = new Volunteer(1000, `volunteer ${i}`)
    await volunteer.start(100)
    await volunteer.settle(90, 100)
    shares.set(`volunteer ${i}`, volunteer.share.fraction)
    for (const cid of volunteer.held) covered.add(cid)
  }
  const actual = covered.size / 1000
  const reported = coverageOf(shares).coverage
  const formula = 1 - Math.exp(-2)
  console.log({ actual, reported, formula })
  expect(Math.abs(actual - reported)).toBeLessThan(0.05)
  expect(Math.abs(actual - formula)).toBeLessThan(0.05)
})
