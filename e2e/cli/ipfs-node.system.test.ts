import { access, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { spawnMain, startChild } from '@ipfs-cluster/testing/ipfs-node/child'
import { CodedGroup } from '@ipfs-cluster/testing/ipfs-node/exchange/coded-group'
import { after, startNode, temporaryDirectory } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import type { CID } from 'multiformats/cid'
import { Channel } from '../../packages/ipfs-node/src/channel.ts'
import type { NodeCalls, PeerCalls } from '../../packages/ipfs-node/src/channel.ts'

describe('the program', () => {
  it('prints its addresses, and keeps its identity', async () => {
    const repo = await temporaryDirectory()
    const first = await startChild(repo)
    expect(first.ready).toMatchObject({
      ready: true,
      api: expect.stringMatching(/^\/ip4\/127\.0\.0\.1\/tcp\/\d+$/),
      swarm: []
    })
    expect(await readFile(join(repo, 'api'), 'utf8')).toBe(first.ready.api)
    first.process.kill('SIGTERM')
    expect(await first.exited).toBe(0)
    await expect(access(join(repo, 'api'))).rejects.toThrow()
    const second = await startChild(repo)
    expect(second.ready.id).toBe(first.ready.id)
  })

  it('stops when its standard input ends', async () => {
    const child = await startChild(await temporaryDirectory())
    child.process.stdin.end()
    expect(await child.exited).toBe(0)
  })

  it('requests lost erasure-coded blocks from its parent process', async () => {
    const child = await startChild(await temporaryDirectory(), ['--profile', 'loopback'])
    const group = new CodedGroup()
    const [[lost, gone]] = group.shards as [CodedGroup['shards'][0]]
    const channel = new Channel<Pick<PeerCalls, 'rebuildBlock'>, NodeCalls>(child.process)
    channel.handlers = {
      rebuildBlock({ cid, indexShard }) {
        expect(indexShard).toBe(group.indexShard.toString())
        return cid === lost.cid.toString() ? lost.bytes : undefined
      }
    }
    await group.pinIndex(child.api)
    const get = async (cid: CID): Promise<Response> =>
      fetch(`${child.api}/block/get?arg=${cid.toString()}&timeout=2s`, { method: 'POST' })
    expect(Buffer.from(await (await get(lost.cid)).arrayBuffer())).toEqual(lost.bytes)
    expect((await get(gone.cid)).status).toBe(500)
  })

  it('does not start if another process uses the repo', async () => {
    const repo = await temporaryDirectory()
    await startChild(repo)
    const second = spawnMain(['--repo', repo, '--api', '/ip4/127.0.0.1/tcp/0'])
    expect(await second.exited).toBe(1)
    expect(await second.stderr).toContain('is in use by another process: stop it, or choose another directory')
  })

  it('can use the repo of a process that was killed', async () => {
    const repo = await temporaryDirectory()
    const first = await startChild(repo)
    first.process.kill('SIGKILL')
    expect(await first.exited).toBe('SIGKILL')
    expect((await startChild(repo)).ready.id).toBe(first.ready.id)
  })

  it('names the address that is in use', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    after(async () => server.close())
    await new Promise((resolve) => server.once('listening', resolve))
    const { port } = server.address() as AddressInfo
    const taken = `/ip4/127.0.0.1/tcp/${port}`
    const free = '/ip4/127.0.0.1/tcp/0'
    for (const args of [
      ['--profile', 'offline', '--api', taken, '--gateway', free],
      ['--profile', 'offline', '--api', free, '--gateway', taken],
      ['--profile', 'loopback', '--api', free, '--gateway', free, '--swarm', taken]
    ]) {
      const child = spawnMain(['--repo', await temporaryDirectory(), ...args])
      expect(await child.exited).toBe(1)
      expect(await child.stderr).toContain(`cannot listen on ${taken}: address in use by another program`)
    }
  })

  it('explains invalid arguments', async () => {
    const noRepo = spawnMain([])
    expect([await noRepo.exited, await noRepo.stderr]).toEqual([1, expect.stringContaining('--repo is missing')])
    const unknown = spawnMain(['--nonsense'])
    expect(await unknown.exited).toBe(2)
    const profile = spawnMain(['--repo', await temporaryDirectory(), '--profile', 'moon'])
    expect([await profile.exited, await profile.stderr]).toEqual([
      1,
      expect.stringContaining('offline, loopback, private, online')
    ])
    const storage = spawnMain(['--repo', await temporaryDirectory(), '--storage', '5GB'])
    expect([await storage.exited, await storage.stderr]).toEqual([1, expect.stringContaining('--storage 5GB')])
    const address = spawnMain(['--repo', await temporaryDirectory(), '--profile', 'offline', '--api', 'localhost:5001'])
    expect([await address.exited, await address.stderr]).toEqual([
      1,
      expect.stringContaining('--api: "localhost:5001"')
    ])
  })
})

describe('ipfsNode', () => {
  it('releases its repo if it cannot start', async () => {
    const { node } = await startNode()
    const repo = await temporaryDirectory()
    await expect(startNode({ repo, api: node.apiMultiaddr })).rejects.toThrow('address in use')
    const again = await startNode({ repo })
    expect(again.node.peerId).toMatch(/^12D3Koo/)
  })

  it('does not start with a key that does not match its peer ID', async () => {
    const repo = await temporaryDirectory()
    const { node } = await startNode({ repo })
    await node.stop()
    const file = join(repo, 'config')
    const config = JSON.parse(await readFile(file, 'utf8')) as { Identity: { PeerID: string } }
    config.Identity.PeerID = '12D3KooWAk2z2zZL2UeA69uzy7WHGC9JFJ4LHuJy27BhWwGppLXw'
    await writeFile(file, JSON.stringify(config))
    await expect(startNode({ repo })).rejects.toThrow('correct the config file')
  })

  it('listens for other nodes unless it is offline', async () => {
    const offline = await startNode()
    expect(offline.node.swarmMultiaddrs).toEqual([])
    const loopback = await startNode({ profile: 'loopback' })
    expect(loopback.node.swarmMultiaddrs).toEqual([
      expect.stringMatching(new RegExp(`^/ip4/127.0.0.1/tcp/\\d+/p2p/${loopback.node.peerId}$`))
    ])
  })

  it('reports a full disk, and continues to run', async () => {
    const { post, client } = await startNode({ diskReserve: Number.MAX_SAFE_INTEGER })
    const form = new FormData()
    form.append('file', new Blob(['x']), 'x')
    const response = await post('add', { body: form })
    expect(response.status).toBe(500)
    expect(await response.json()).toMatchObject({ Message: expect.stringContaining('no space left on device') })
    expect((await client.repo.stat()).numObjects).toBe(0n)
    expect((await client.id()).id.toString()).toMatch(/^12D3Koo/)
  })
})
