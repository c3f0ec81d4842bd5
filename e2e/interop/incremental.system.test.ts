import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { skipsStoredBlocks } from '../content/incremental.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { OUR_BINS } from '../harness/peer.ts'

needs('kubo', 'bash').describe('an incremental upload to Kubo', () => {
  const parts = new AsyncDisposableStack()
  afterAll(() => parts.disposeAsync())
  skipsStoredBlocks(async () => {
    const directory = parts.use(temporaryDirectory())
    const cluster = parts.use(new TestCluster())
    const rpcs: string[] = []
    for (const name of ['a', 'b', 'c']) {
      mkdirSync(join(directory.path, name))
      const kubo = await startKubo(pathOf('kubo'), join(directory.path, name))
      parts.defer(() => kubo.kill())
      rpcs.push(kubo.rpc)
      await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    }
    await cluster.settled()
    return { peers: cluster.peers, rpcs }
  })
})
