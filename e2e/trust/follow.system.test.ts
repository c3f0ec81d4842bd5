import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { mockIpfs } from '../harness/ipfs.ts'
import type { IpfsNode } from '../harness/ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { Publisher, templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'

/** Of the embedded IPFS nodes: they talk to this machine alone. */
const LOOPBACK = {
  CLUSTER_IPFSNODE_PROFILE: 'loopback',
  CLUSTER_IPFSNODE_SWARMMULTIADDRESS: '/ip4/127.0.0.1/tcp/0'
}

describe('a collaborative cluster', () => {
  const directory = temporaryDirectory()
  let trusted: Peer
  let publisher: Publisher
  let url: string
  let templateCid: string
  let node: IpfsNode
  let otherNode: IpfsNode
  /** With an IPFS node beside it, with one of its own, and one that has its configuration from IPFS. */
  let beside: Follower
  let alone: Follower
  let byIpfs: Follower
  const cids: string[] = []

  beforeAll(async () => {
    const env = { CLUSTER_MONITORPINGINTERVAL: '3s', CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }
    trusted = await Peer.init({ directory: join(directory.path, 'trusted'), env })
    await trusted.start()
    publisher = await Publisher.start(join(directory.path, 'published'))
    const template = templateOf(trusted)
    // On one machine the port is in use, and who waited for this time would get nothing.
    template.cluster['listen_multiaddress'] = [trusted.swarmAddress.replace(/\/p2p\/.*/, '')]
    template.ipfs_connector.ipfshttp['connect_swarms_delay'] = '1h'
    template.ipfs_connector.ipfshttp['auth_secret'] = 'bearer:published'
    url = publisher.publish('service.json', template)
    node = await mockIpfs(undefined)
    otherNode = await mockIpfs(undefined)
    beside = new Follower({ directory: join(directory.path, 'beside'), ipfsPort: node.port })
    alone = new Follower({ directory: join(directory.path, 'alone'), env: LOOPBACK })
    byIpfs = new Follower({ directory: join(directory.path, 'byIpfs'), ipfsPort: otherNode.port })
    templateCid = await add(join(directory.path, 'published/service.json'))
    cids.push(templateCid)
    for (const name of ['one', 'two']) {
      const path = join(directory.path, name)
      writeFileSync(path, `content ${name}`)
      cids.push(await add(path))
    }
    cids.sort()
  })
  afterAll(async () => {
    await Promise.all([beside, alone, byIpfs].map(async (follower) => follower.dispose()))
    await publisher[Symbol.asyncDispose]()
    await node.stop()
    await otherNode.stop()
    await trusted.kill()
    directory[Symbol.dispose]()
  })

  it('rejects an HTML page as its configuration with a concise error and a fix', async () => {
    writeFileSync(join(directory.path, 'published/page.html'), `<!doctype html>${'<p>Welcome</p>'.repeat(1000)}`)
    const run = await alone.command('run', '--embedded-ipfs', '--init', `${publisher.url}/page.html`)
    expect(run.stdout).toContain(`Using an embedded IPFS node in ${alone.home}/ipfs.`)
    expect(run.stdout).not.toContain('Remember to start your IPFS daemon')
    for (const { code, stderr } of [run, await alone.command('info')]) {
      expect(code).toBe(1)
      expect(stderr).toContain('the response is a web page')
      expect(stderr).toContain('correct it with "ipfs-cluster-follow friends run --init URL"')
      expect(stderr).not.toContain('Welcome')
    }
  })

  it('can be joined with a configuration from a URL or from IPFS', async () => {
    expect((await beside.command('init', url)).code).toBe(0)
    const { stdout } = await byIpfs.command('init', '--gateway', trusted.gateway, templateCid)
    expect(stdout).toContain(`${templateCid} will be read from IPFS: /ipfs/${templateCid}.`)
    await Promise.all([beside.run(), byIpfs.run(), alone.run('--init', url, '--embedded-ipfs')])
    expect(byIpfs.program.stderr).toContain(`loading configuration from ${trusted.gateway}/ipfs/${templateCid}`)
    await until(async () => (await trusted.ctl('peers', 'ls')).stdout.match(/Sees [23] other peers/g)?.length === 4)
  })

  it('replicates pins to followers with and without Kubo', async () => {
    for (const follower of [beside, alone, byIpfs]) {
      await until(async () => (await follower.pinned()).join() === cids.join())
    }
    await alone.program.waitFor(/3 of 3 CIDs are pinned/)
    const answer = await fetch(`${gatewayOf(alone)}/ipfs/${templateCid}`)
    expect(await answer.text()).toBe(readFileSync(join(directory.path, 'published/service.json'), 'utf8'))
  })

  it('protects the embedded node of a follower with a password that only its owner can read', async () => {
    const port = readFileSync(join(alone.home, 'ipfs/api'), 'utf8').split('/').at(-1)
    const statusWith = async (headers: Record<string, string>): Promise<number> =>
      (await fetch(`http://127.0.0.1:${port}/api/v0/pin/ls`, { method: 'POST', headers })).status
    const path = join(alone.home, 'service.json')
    const [, token] = /"auth_secret": "bearer:(\w{64})"/.exec(readFileSync(path, 'utf8')) ?? []
    expect(await statusWith({})).toBe(403)
    expect(await statusWith({ authorization: 'Bearer published' })).toBe(403)
    expect(await statusWith({ authorization: `Bearer ${token}` })).toBe(200)
    expect(statSync(path).mode & 0o777).toBe(0o600)
  })

  it('rejects pinset changes from followers', async () => {
    const refused = expect.stringContaining('this peer is configured to be in follower mode')
    const cid = rawCid('not wanted').toString()
    const [own = ''] = cids
    for (const words of [
      ['pin', 'add', cid],
      ['pin', 'rm', own],
      ['add', join(directory.path, 'one')]
    ]) {
      const { code, stdout, stderr } = await beside.ctl(...words)
      expect([code, stdout + stderr]).toEqual([2, refused])
    }
    expect((await fetch(`${trusted.rest}/allocations/${cid}`)).status).toBe(404)
    expect((await fetch(`${trusted.rest}/allocations/${own}`)).status).toBe(200)
  })

  it('reports the status of each follower', async () => {
    expect((await alone.command('info')).stdout).toContain('Cluster Peer online: true\nIPFS peer online: true\n')
    const info = JSON.parse((await beside.command('info', '--enc=json')).stdout) as Record<string, unknown>
    expect(info).toMatchObject({ id: beside.id, trusted_peers: [trusted.id], peer_online: true, config_source: url })
    await until(async () => (await trusted.ctl('status', cids[0] ?? '')).stdout.match(/: PINNED/g)?.length === 4)
  })

  it('propagates unpins to followers', async () => {
    const cid = cids.find((one) => one !== templateCid) ?? ''
    expect((await trusted.ctl('pin', 'rm', cid)).code).toBe(0)
    cids.splice(cids.indexOf(cid), 1)
    for (const follower of [beside, alone, byIpfs]) {
      await until(async () => (await follower.pinned()).join() === cids.join())
    }
  })

  it('lets followers use a cached configuration and list pins while stopped', async () => {
    await publisher[Symbol.asyncDispose]()
    expect(await beside.stop()).toBe(0)
    expect(existsSync(join(beside.home, 'api-socket'))).toBe(false)
    const { stdout, stderr } = await beside.command('info')
    expect(stdout).toContain(`failed retrieving configuration source (${url})`)
    expect(stderr).toContain('using the cached configuration from 2')
    expect((await beside.command('list')).stdout.match(/^offline +\S+ /gm)).toHaveLength(cids.length)
    await beside.run()
    expect(beside.program.stderr).toContain('using the cached configuration from 2')
    await until(async () => (await beside.pinned()).join() === cids.join())
  })

  it('does not report another node at the address of a stopped follower as its own', async () => {
    await alone.stop()
    const env = { ...LOOPBACK, CLUSTER_IPFSNODE_APIMULTIADDRESS: `/ip4/127.0.0.1/tcp/${node.port}` }
    const stopped = new Follower({ directory: join(directory.path, 'alone'), env })
    const { stdout } = await stopped.command('info')
    await alone.run()
    expect(stdout).toContain('Cluster Peer online: false\nIPFS peer online: false\n')
  })

  it('lets a killed follower resume and load the configuration from its embedded node', async () => {
    const gateway = gatewayOf(alone)
    const addresses = addressesIn(alone)
    await alone.stop('SIGKILL')
    expect(existsSync(join(alone.home, 'api-socket'))).toBe(true)
    const path = join(alone.home, 'service.json')
    const settings = JSON.parse(readFileSync(path, 'utf8')) as { source: string }
    writeFileSync(path, JSON.stringify({ ...settings, source: `127.0.0.1:8080/ipfs/${templateCid}` }))
    await alone.run()
    expect(alone.program.stdout).not.toContain('Using an embedded IPFS node')
    expect(addressesIn(alone)).toEqual(addresses)
    expect(alone.program.stderr).toContain(`loading configuration from ${gateway}/ipfs/${templateCid}`)
    expect(alone.program.stderr).not.toContain('using the cached')
    await until(async () => (await alone.pinned()).join() === cids.join())
  })

  it('lets a follower leave and unpin the content', async () => {
    const running = await beside.command('leave', '--force')
    expect(running).toMatchObject({ code: 1, stderr: expect.stringContaining('the peer must be stopped') })
    await beside.stop()
    expect(await beside.command('leave', '--unpin')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('To confirm, run')
    })
    expect(await pinnedBy(node)).toBe(cids.length)
    expect((await beside.command('leave', '--unpin', '--force')).stdout).toContain(
      `Removed ${cids.length} pins from the IPFS node.`
    )
    expect(await pinnedBy(node)).toBe(0)
    expect(existsSync(beside.home)).toBe(false)
    await alone.stop()
    expect(await alone.command('leave', '--force')).toMatchObject({ code: 0, stderr: '' })
    expect(existsSync(alone.home)).toBe(false)
  })

  it('rejects a Raft configuration', async () => {
    await using again = await Publisher.start(join(directory.path, 'published'))
    const raft = again.publish('raft.json', { ...templateOf(trusted), consensus: { raft: {} } })
    const follower = new Follower({ directory: join(directory.path, 'raft'), ipfsPort: node.port })
    const { code, stderr } = await follower.command('run', '--init', raft)
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining('this configuration uses Raft consensus, which does not support follower peers')
    ])
  })

  async function add(path: string): Promise<string> {
    const { code, stdout, stderr } = await trusted.ctl('add', path)
    expect([code, stderr]).toEqual([0, ''])
    return /^added (\S+)/m.exec(stdout)?.[1] ?? ''
  }
})

/** The gateway of the IPFS node that a follower has of its own. */
function gatewayOf(follower: Follower): string {
  const { ipfs_node: node } = JSON.parse(readFileSync(join(follower.home, 'service.json'), 'utf8')) as {
    ipfs_node: { gateway_multiaddress: string }
  }
  return `http://127.0.0.1:${node.gateway_multiaddress.split('/').at(-1)}`
}

/** Where the peer of a follower listens, by its log. */
function addressesIn({ program }: Follower): string[] {
  return program.stderr.match(/\/ip4\/\S+\/p2p\/\S+$/gm) ?? []
}

async function pinnedBy({ port }: IpfsNode): Promise<number> {
  return (await ipfsPins(`http://127.0.0.1:${port}/api/v0`)).length
}
