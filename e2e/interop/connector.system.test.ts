import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { ipfsConnectorSuite } from '../../packages/core/test-suites/ipfs-connector.ts'
import { startKubo } from '../../packages/core/test/helpers/kubo.ts'
import { setupOf } from '../../packages/core/test/ipfs/conformance.shared.ts'
import { dagStatSuite } from '../../packages/core/test/controllers/sizes/dag-stat.shared.ts'

needs('kubo').describe('ipfsHttp', () => {
  ipfsConnectorSuite('with Kubo', async () => {
    const { api, stop } = await startKubo(pathOf('kubo'))
    return setupOf(api, stop)
  })
})

needs('kubo').describe('sizes with Kubo', () => dagStatSuite(() => startKubo(pathOf('kubo'))))
