import { describe, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { contextOf, FILE_STEPS } from '../consensus/files.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'

const ROWS = FILE_STEPS.flatMap(([name, stores, step]) => stores.map((store) => ({ name, store, step })))

needs('go-release').describe('documented file operations', () => {
  describe.each([
    ['this release', OUR_BINS],
    ['the Go release', pathOf('go-release')]
  ])('with %s', (_, bins) => {
    it.each(ROWS)('$store: $name', async ({ store, step }) => {
      await using namespace = await Namespace.open()
      await using cluster = new TestCluster({ namespace })
      await step(contextOf(cluster, bins, store))
    })
  })
})
