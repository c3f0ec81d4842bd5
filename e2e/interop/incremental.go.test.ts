import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { shell } from '../cli/encryption.shared.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

needs('go-release', 'kubo', 'bash').describe('an incremental upload beside a Go peer', () => {
  it('reaches its Kubo, and falls back to the same CID through it', async () => {
    await using parts = new AsyncDisposableStack()
    const namespace = parts.use(await Namespace.open())
    const { path } = parts.use(temporaryDirectory())
    const cluster = parts.use(new TestCluster({ namespace }))
    mkdirSync(join(path, 'kubo'))
    const kubo = await startKubo(pathOf('kubo'), join(path, 'kubo'), namespace)
    parts.defer(() => kubo.kill())
    const ours = await cluster.add(OUR_BINS, { ipfsPort: undefined })
    const go = await cluster.add(pathOf('go-release'), { ipfsPort: kubo.port })
    await cluster.settled()
    const add = async (peer = ours): Promise<string> =>
      (await peer.ctlOf(OUR_BINS, 'add', '-r', '-Q', join(ours.directory, 'tree'))).stdout.trim()
    const read = async (file: string): Promise<string> =>
      (await fetch(`${kubo.rpc}/cat?offline=true&arg=${file}`, { method: 'POST' })).text()

    await shell(ours, 'mkdir tree; seq 500000 > tree/large')
    const first = await add()
    expect(await read(`${first}/large`)).toHaveLength(3_388_895)
    await shell(ours, 'echo changed > tree/small')
    const second = await add()
    await until(async () => (await fetch(`${kubo.rpc}/pin/ls?type=recursive&arg=${second}`, { method: 'POST' })).ok)
    expect(await read(`${second}/small`)).toBe('changed\n')
    expect(await add(go)).toBe(second)
  })
})
