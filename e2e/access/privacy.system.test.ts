/** A plain snapshot needs no flag only while each member is known to keep it private. */
import { expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const EMBEDDED = { ipfsPort: undefined }

/** A peer with a loopback node, which would serve a public member. */
const LENIENT = { ...EMBEDDED, env: { CLUSTER_IPFSNODE_REFUSEPUBLICNODES: 'false' } }

/** Waits until a dry run of a plain snapshot is refused for a reason, or else is accepted. */
async function untilSnapshot(peer: Peer, reason?: string): Promise<void> {
  const source = join(peer.directory, 'notes.txt')
  await writeFile(source, 'private')
  await until(async () => {
    const { code, stderr } = await peer.ctl('add', '--archive', '--dry-run', source)
    return reason === undefined ? code === 0 : code === 1 && stderr.includes(reason)
  })
}

needs('kubo', 'namespaces').describe('a plain snapshot', () => {
  it('is refused while a member is public or down', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const first = await cluster.add(undefined, LENIENT)
    await untilSnapshot(first)
    const second = await cluster.add(undefined, { ...EMBEDDED, env: { CLUSTER_IPFSNODE_PROFILE: 'online' } })
    await untilSnapshot(first, 'the IPFS node of peer1 is public')
    await second.stop()
    await untilSnapshot(first, 'peer1 is down')
    second.env['CLUSTER_IPFSNODE_PROFILE'] = 'offline'
    await cluster.join(second)
    await untilSnapshot(first)
  })

  it('is accepted beside a public member only while all others refuse it', async () => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const add = (profile: string): Promise<Peer> =>
      cluster.add(undefined, {
        ...EMBEDDED,
        init: ['--ipfs-profile', profile],
        env: { CLUSTER_IPFSNODE_PROFILE: profile }
      })
    const first = await add('private')
    const second = await add('online')
    await cluster.settled()
    await untilSnapshot(first)
    await untilSnapshot(second, 'the IPFS node of peer1 is public')
    await cluster.add(undefined, LENIENT)
    await cluster.settled()
    await untilSnapshot(first, 'the IPFS node of peer1 is public')
  })

  it('is accepted once Kubo runs with a swarm key', async () => {
    await using namespace = await Namespace.open()
    using directory = temporaryDirectory()
    await using stack = new AsyncDisposableStack()
    const kubo = await startKubo(pathOf('kubo'), directory.path, namespace, { 'AutoConf.Enabled': false })
    stack.defer(() => kubo.stop())
    const key = `/key/swarm/psk/1.0.0/\n/base16/\n${randomBytes(32).toString('hex')}\n`
    // Kubo reads the file only when it starts.
    await writeFile(join(directory.path, 'ipfs/swarm.key'), key)
    const cluster = stack.use(new TestCluster({ namespace }))
    const peer = await cluster.add(undefined, { ipfsPort: kubo.port })
    await cluster.settled()
    const refused = await peer.ctl('add', '--archive', directory.path)
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('not known to have a swarm key') })
    await kubo.stop()
    await kubo.start()
    await untilSnapshot(peer)
    await untilSnapshot(await cluster.add(undefined, EMBEDDED))
    await kubo.stop()
    await rm(join(directory.path, 'ipfs/swarm.key'))
    await kubo.start()
    expect(await peer.ctl('add', '--archive', directory.path)).toMatchObject({ code: 1, stderr: refused.stderr })
  })
})
