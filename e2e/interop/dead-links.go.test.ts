import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import { clusterWithShortFetches, only, pinDeadLink, putBlock, untilAlarm } from '../replication/dead-links.shared.ts'

needs('root', 'kubo', 'go-release').it(
  'after the removal of a Go peer, its dead link is a warning and its content stays critical',
  async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using cluster = clusterWithShortFetches(namespace)
    await using stack = new AsyncDisposableStack()
    const repository = join(directory.path, 'kubo')
    mkdirSync(repository)
    const kubo = stack.adopt(await startKubo(pathOf('kubo'), repository, namespace), (each) => each.kill())
    const ours = await cluster.make(OUR_BINS, { ipfsPort: undefined })
    const go = await cluster.make(pathOf('go-release'), { ipfsPort: kubo.port })
    await cluster.joinAll([ours, go])
    const dead = await pinDeadLink(ours, only(go))
    await untilAlarm([ours], { check: 'critical', unavailable: [dead], doubted: [] })
    const stored = await putBlock(go)
    await ctl(ours, `pin add --wait ${only(go)} ${stored}`)
    await Promise.all([go.kill(), kubo.kill()])
    await ctl(ours, `peers rm --revoke ${go.id}`)
    await untilAlarm([ours], { check: 'critical', unavailable: [stored], doubted: [dead] })
  }
)
