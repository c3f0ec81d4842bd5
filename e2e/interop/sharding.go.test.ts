import { describe } from '@jest/globals'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ENV, spreads } from '../content/sharding.shared.ts'

needs('go-release', 'kubo').describe('a file sharded across TypeScript and Go peers', () => {
  describe('with Kubo nodes', () => {
    spreads(async () => {
      const directory = temporaryDirectory()
      const namespace = await Namespace.open()
      const cluster = new TestCluster({ namespace, env: ENV })
      const kubos: Kubo[] = []
      for (let i = 0; i < 5; i++) {
        const home = join(directory.path, `kubo${i}`)
        mkdirSync(home)
        kubos.push(await startKubo(pathOf('kubo'), home, namespace))
      }
      for (const [i, bins] of [OUR_BINS, pathOf('go-release'), OUR_BINS, pathOf('go-release')].entries()) {
        await cluster.add(bins, { ipfsPort: kubos[i]?.port })
      }
      await cluster.settled()
      const [outsider = { rpc: '' }] = kubos.slice(4)
      return {
        peers: cluster.peers,
        nodes: kubos.slice(0, 4),
        outsider,
        async [Symbol.asyncDispose]() {
          await cluster[Symbol.asyncDispose]()
          await Promise.all(kubos.map(async (kubo) => kubo.stop()))
          await namespace[Symbol.asyncDispose]()
          directory[Symbol.dispose]()
        }
      }
    })
  })
})
