import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { mockIpfs, startKubo } from '../harness/ipfs.ts'
import type { IpfsNode } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { ipfsPins, pin as pinOn } from '../harness/pins.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'

needs('go-release').describe('TypeScript and Go followers', () => {
  const goBins = pathOf('go-release')
  describe.each([
    ['a Go peer', goBins],
    ['a peer of ours', OUR_BINS]
  ])('that trust %s', (_, bins) => {
    const directory = temporaryDirectory()
    let namespace: Namespace
    let cluster: TestCluster
    let publisher: Publisher
    let trusted: Peer
    const nodes: IpfsNode[] = []
    const followers: Follower[] = []

    beforeAll(async () => {
      namespace = await Namespace.open()
      cluster = new TestCluster({ namespace })
      trusted = await cluster.add(bins)
      publisher = await Publisher.start(join(directory.path, 'published'), namespace)
      const url = publisher.publish('service.json', { ...templateOf(trusted), datastore: { leveldb: {} } })
      for (const [index, program] of [OUR_BINS, goBins].entries()) {
        const node = await mockIpfs(namespace)
        nodes.push(node)
        const follower = new Follower({
          directory: join(directory.path, `follower${index}`),
          bins: program,
          ipfsPort: node.port,
          namespace
        })
        followers.push(follower)
        await follower.run('--init', url)
      }
    })
    afterAll(async () => {
      await Promise.all(followers.map(async (follower) => follower.dispose()))
      await publisher[Symbol.asyncDispose]()
      await Promise.all(nodes.map(async (node) => node.stop()))
      await cluster[Symbol.asyncDispose]()
      await namespace[Symbol.asyncDispose]()
      directory[Symbol.dispose]()
    })

    it('mirror its pins and unpins and report their status', async () => {
      const [first, second, third] = ['a', 'b', 'c'].map((name) => rawCid(name).toString()).sort()
      for (const cid of [first, second]) await pin(cid)
      await everyoneHas(first, second)
      await until(async () => (await trusted.ctl('status', first ?? '')).stdout.match(/: PINNED/g)?.length === 3)
      await fetch(`${trusted.rest}/pins/${first}`, { method: 'DELETE' })
      await pin(third)
      await everyoneHas(second, third)
    })

    it('list the same pins while stopped and can switch implementations', async () => {
      const lists = new Set<string>()
      for (const follower of followers) {
        expect(await follower.stop()).toBe(0)
        lists.add((await follower.command('list')).stdout.split('\n').sort().join('\n'))
        follower.bins = follower.bins === goBins ? OUR_BINS : goBins
        lists.add((await follower.command('list')).stdout.split('\n').sort().join('\n'))
        await follower.run()
      }
      expect([...lists]).toEqual([expect.stringMatching(/^\noffline +\S+ \noffline +\S+ $/)])
      const cids = ['b', 'c', 'd'].map((name) => rawCid(name).toString())
      await pin(rawCid('d').toString())
      await until(async () => (await followers[0]?.pinned())?.includes(cids[2] ?? '') === true)
      await until(async () => (await followers[1]?.pinned())?.includes(cids[2] ?? '') === true)
    })

    async function pin(cid = ''): Promise<void> {
      expect((await fetch(`${trusted.rest}/pins/${cid}`, { method: 'POST' })).status).toBe(200)
    }

    async function everyoneHas(...cids: (string | undefined)[]): Promise<void> {
      for (const follower of followers) await until(async () => (await follower.pinned()).join() === cids.join())
    }
  })
})

needs('go-release', 'kubo').describe('a volunteer that follows a Go peer', () => {
  it("stores a share in Kubo, and keeps the pins of Kubo's owner", async () => {
    using directory = temporaryDirectory()
    await using namespace = await Namespace.open()
    await using cluster = new TestCluster({ namespace })
    await using publisher = await Publisher.start(join(directory.path, 'published'), namespace)
    await using cleanup = new AsyncDisposableStack()
    const trusted = await cluster.add(pathOf('go-release'))
    const kubo = await startKubo(pathOf('kubo'), directory.path, namespace)
    cleanup.defer(() => kubo.stop())
    const cids: string[] = []
    for (let i = 0; i < 30; i++) {
      const body = new FormData()
      body.append('file', new Blob([Buffer.alloc(95_000, i)]))
      const response = await fetch(`${kubo.rpc}/add?pin=${i < 3}`, { method: 'POST', body })
      cids.push(((await response.json()) as { Hash: string }).Hash)
    }
    for (const cid of cids) await pinOn(trusted, cid)
    const own = await ipfsPins(kubo.rpc)

    const volunteer = new Follower({ directory: join(directory.path, 'volunteer'), ipfsPort: kubo.port, namespace })
    cleanup.defer(() => volunteer.dispose())
    const url = publisher.publish('service.json', { ...templateOf(trusted), datastore: { leveldb: {} } })
    await volunteer.run('--init', url, '--storage', '1MB')
    await until(async () => (await ipfsPins(kubo.rpc)).length === own.length + 10)
    await until(async () => {
      const { stdout } = await trusted.ctl('status')
      return stdout.match(/: (?:PINNED|REMOTE)/g)?.length === 60 && stdout.includes(': REMOTE')
    })
    await until(async () => (await trusted.ctl('health', 'metrics', 'volunteer')).stdout.includes(volunteer.id))

    expect(await volunteer.stop()).toBe(0)
    expect((await volunteer.command('leave', '--force', '--unpin')).code).toBe(0)
    expect((await ipfsPins(kubo.rpc)).sort()).toEqual(own.sort())
  })
})
