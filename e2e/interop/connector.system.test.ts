import { dagStatSuite } from '@ipfs-cluster/testing/core/controllers/sizes/dag-stat.shared'
import { setupOf } from '@ipfs-cluster/testing/core/ipfs/conformance.shared'
import { startKubo } from '@ipfs-cluster/testing/core/kubo'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { ipfsConnectorSuite } from '../../packages/core/test-suites/ipfs-connector.ts'

needs('kubo').describe('ipfsHttp', () => {
  ipfsConnectorSuite('with Kubo', async () => {
    const { api, stop } = await startKubo(pathOf('kubo'))
    return setupOf(api, stop)
  })
})

needs('kubo').describe('sizes with Kubo', () => dagStatSuite(() => startKubo(pathOf('kubo'))))
