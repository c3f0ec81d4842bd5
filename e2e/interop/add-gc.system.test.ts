import { afterAll } from '@jest/globals'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { keepsWhatIsAdded } from '../content/add-gc.shared.ts'

needs('kubo').describe('Kubo nodes', () => {
  const kuboBin = pathOf('kubo')
  const directory = temporaryDirectory()
  const kubos: Kubo[] = []
  let namespace: Namespace
  let cluster: TestCluster
  keepsWhatIsAdded(async () => {
    namespace = await Namespace.open()
    cluster = new TestCluster({ namespace })
    for (let i = 0; i < 2; i++) {
      const home = join(directory.path, `kubo${i}`)
      mkdirSync(home)
      const kubo = await startKubo(kuboBin, home, namespace)
      kubos.push(kubo)
      await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    }
    await cluster.settled()
    return { peers: cluster.peers, rpcs: kubos.map(({ rpc }) => rpc) }
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    await Promise.all(kubos.map(async (kubo) => kubo.stop()))
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })
})
