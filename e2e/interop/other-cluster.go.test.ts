import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { call } from '../harness/public-network.ts'

needs('go-release', 'kubo').describe('a Go peer with the same secret', () => {
  it('gets no upload and no allocation if it has another cluster_name', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using kubos = new AsyncDisposableStack()
    await using cluster = new TestCluster({ namespace })
    async function addGoPeer(name: string): Promise<Peer> {
      const home = join(directory.path, name)
      mkdirSync(home)
      const kubo = kubos.adopt(await startKubo(pathOf('kubo'), home, namespace), (each) => each.stop())
      return cluster.add(pathOf('go-release'), { ipfsPort: kubo.port, env: { CLUSTER_CRDT_CLUSTERNAME: name } })
    }
    const peer = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const member = await addGoPeer('ipfs-cluster')
    const other = await addGoPeer('other')
    await cluster.settled()
    const file = join(directory.path, 'file')
    writeFileSync(file, 'only for this cluster')

    const cid = await ctl(peer, `add -Q --no-pin ${file}`)
    await call(member.ipfsRpc, `block/stat?arg=${cid}&offline=true`)
    await expect(call(other.ipfsRpc, `block/stat?arg=${cid}&offline=true`)).rejects.toThrow('not found')
    const { stderr } = await peer.ctl('pin', 'add', '--rmin=3', '--rmax=3', cid)
    expect(stderr).toContain('peer2 (it belongs to another cluster)')
  })
})
