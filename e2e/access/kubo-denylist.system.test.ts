import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { rawBlock } from '@ipfs-cluster/dag'
import { expect, it } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import { LONG_TRASH_RETENTION, NO_TRASH } from '../harness/safeguards.ts'
import { until } from '../harness/until.ts'

/** Kubo reports a collected block by its multihash, as a raw CID. */
function rawBlockOf(text: string): string {
  return CID.createV1(0x55, CID.parse(text).multihash).toString()
}

needs('kubo', 'namespaces').describe('the denylist of Kubo', () => {
  it('affects only the pins that Kubo denies, and the guide removes them', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using resources = new AsyncDisposableStack()
    const kubo = resources.adopt(await startKubo(pathOf('kubo'), directory.path, namespace), (node) => node.stop())
    await using cluster = new TestCluster({ namespace, env: LONG_TRASH_RETENTION })
    const peer = await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    await cluster.settled()
    const add = (name: string, ...flags: string[]): Promise<string> => {
      writeFileSync(join(directory.path, name), name)
      return ctl(peer, ['add', '-Q', '--rmin', '1', '--rmax', '1', ...flags, join(directory.path, name)])
    }
    const [denied = '', trashed = '', other = '', removed = ''] = await Promise.all(
      ['denied', 'trashed', 'other', 'removed'].map((name) => add(name, '--wait'))
    )
    const absent = rawBlock(Buffer.from('absent')).cid.toString()
    for (const cid of [trashed, removed]) await ctl(peer, ['pin', 'rm', '--wait', cid])
    const restartWith = async (cids: string[]): Promise<void> => {
      mkdirSync(join(directory.path, 'ipfs', 'denylists'), { recursive: true })
      writeFileSync(join(directory.path, 'ipfs', 'denylists', 'a.deny'), cids.map((cid) => `/ipfs/${cid}\n`).join(''))
      await kubo.stop()
      await kubo.start()
    }
    const inKubo = async (): Promise<string> => (await peer.callNode('pin/ls?type=recursive')).text()
    await restartWith([denied, trashed, absent])

    // The audit finds the pin, without a request for its status.
    await until(async () => (await peer.ctl('status', '--filter', 'error')).stdout.includes(denied))
    for (const command of ['status', `status ${denied}`, `status --why ${denied}`])
      expect((await peer.ctl(...command.split(' '))).stdout).toContain(`ipfs-cluster-ctl recover ${denied}`)
    expect((await peer.ctl('health', 'checks')).stdout).toContain('pins or unpins are failing')
    await add('new', '--wait')
    for (const command of ['recover', 'safety', `verify ${other}`]) await ctl(peer, command)

    // A denied CID that Kubo has never pinned neither stops a collection, nor lingers after its removal.
    expect(await peer.ctl('pin', 'add', '--wait', absent)).toMatchObject({
      stderr: expect.stringContaining('denylist')
    })
    // Neither do CIDs that Kubo rejects: with MD5, with a short digest, and with an inline block that is malformed.
    const rejected = ['bafk5kaiqaaaaaaaaaaaaaaaaaaaaaaaaa4', 'bafkrebg6vw7o6', 'bafyaaaybaibq']
    for (const cid of rejected) expect((await peer.ctl('pin', 'add', '--wait', cid)).code).toBe(1)
    expect(await ctl(peer, 'ipfs gc')).not.toContain('ERROR')
    for (const cid of rejected) await ctl(peer, ['pin', 'rm', '--wait', cid])
    await ctl(peer, ['pin', 'rm', '--wait', absent])

    expect((await peer.ctl('trash', 'empty', '--force')).code).not.toBe(0)
    expect(await inKubo()).not.toContain(removed)
    for (const cid of [denied, denied, trashed]) {
      const { code, stdout, stderr } = await peer.ctl('denylist', 'add', '--unpin', cid)
      expect([code, stdout]).toEqual([1, `Denied ${cid}.\n`])
      expect(stderr).toContain(`ipfs-cluster-ctl recover ${cid}`)
    }

    await restartWith([])
    for (const cid of [denied, trashed]) {
      await ctl(peer, ['recover', cid])
      await ctl(peer, ['denylist', 'add', '--unpin', cid])
      expect(await inKubo()).not.toContain(cid)
    }
    expect(await ctl(peer, ['denylist', 'add', '--unpin', other])).toContain(`Unpinned ${other}.`)
    expect(await inKubo()).not.toContain(other)
    await restartWith([denied, trashed, other])
    expect(await ctl(peer, 'ipfs gc')).toContain(rawBlockOf(denied))
  })

  it('keeps other peers from reporting a refused unpin as done', async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using resources = new AsyncDisposableStack()
    const kubo = resources.adopt(await startKubo(pathOf('kubo'), directory.path, namespace), (node) => node.stop())
    await using cluster = new TestCluster({ namespace, env: NO_TRASH })
    const holder = await cluster.add(OUR_BINS, { ipfsPort: kubo.port })
    const peer = await cluster.add()
    await cluster.settled()
    const commands = ['pin rm', 'pin rm --wait', 'denylist add --unpin']
    const cids: string[] = []
    for (const name of commands) {
      writeFileSync(join(directory.path, name), name)
      cids.push(await ctl(peer, ['add', '-Q', '--wait', join(directory.path, name)]))
    }
    const list = join(directory.path, 'ipfs', 'denylists', 'a.deny')
    mkdirSync(dirname(list))
    writeFileSync(list, cids.map((cid) => `/ipfs/${cid}\n`).join(''))
    await kubo.stop()
    await kubo.start()

    for (const [i, command] of commands.entries()) {
      const { code, stdout } = await peer.ctl(...command.split(' '), cids[i]!)
      expect([command, code]).toEqual([command, i === 0 ? 0 : 1])
      expect(stdout).not.toMatch(/Unpinned|peer0 +: UNPINNED/)
      await until(async () => /peer0 +: UNPIN_ERROR/.test((await peer.ctl('status', cids[i]!)).stdout))
    }

    rmSync(list)
    await kubo.stop()
    await kubo.start()
    for (const cid of cids) await ctl(peer, ['recover', cid])
    for (const cid of cids)
      await until(async () => !(await (await holder.callNode('pin/ls?type=recursive')).text()).includes(cid))
    await ctl(peer, ['denylist', 'add', '--unpin', cids[2]!])
  })
})
