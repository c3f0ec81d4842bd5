import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { Namespace } from '../harness/namespace.ts'
import { OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { ownHost, pinAndList } from '../api/libp2p-api.shared.ts'

needs('go-release').describe('the REST API over libp2p, with the Go release', () => {
  const goBins = pathOf('go-release')
  it.each([
    ['ctl of the Go release at a peer of ours', OUR_BINS],
    ['a client of ours at a Go peer', goBins]
  ])('%s', async (_, bins) => {
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    const [port = 0] = namespace.ports(1)
    const { env, address } = await ownHost(port)
    // With an embedded node, as the mock takes no blocks.
    const peer = await cluster.add(bins, bins === OUR_BINS ? { env, ipfsPort: undefined } : { env })
    if (bins === goBins) {
      const outside = address.replace(`/tcp/${port}/`, `/tcp/${await namespace.reach(port)}/`)
      expect(await pinAndList(outside, 'by ours')).toEqual(['by ours'])
    } else {
      await drivenByGo(peer, address)
    }
  })

  async function drivenByGo(peer: Peer, address: string): Promise<void> {
    const goCtl = async (...args: string[]): Promise<string> => {
      const words = ['--host', address, ...args]
      const prefix = peer.prefix
      const outcome = await runProgram(join(goBins, 'ipfs-cluster-ctl'), words, { env: peer.env, prefix })
      expect(outcome).toEqual({ code: 0, stdout: expect.any(String), stderr: '' })
      return outcome.stdout
    }
    expect(await goCtl('version')).toMatch(/^1\.1\.6/)
    const cid = rawCid('by Go').toString()
    await goCtl('pin', 'add', '--name', 'by Go', '--no-status', cid)
    expect(await goCtl('pin', 'ls')).toContain(cid)
    // An upload, whose body is streamed, and an answer that is streamed while it is sent.
    expect(await goCtl('add', '--no-stream', join(import.meta.dirname, '../package.json'))).toMatch(/^added /)
  }
})
