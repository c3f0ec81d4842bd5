import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { chromium } from '../../scripts/tools/browser/index.ts'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { Follower } from '../harness/follower.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { ipfsPins } from '../harness/pins.ts'
import { runProgram } from '../harness/process.ts'
import { addBytes } from '../harness/public-network.ts'
import { templateOf } from '../harness/publisher.ts'
import { until } from '../harness/until.ts'

const EMBEDDED = { ipfsPort: undefined }

async function status(gateway: string, path: string): Promise<number> {
  const response = await fetch(`${gateway}/ipfs/${path}`)
  await response.bytes()
  return response.status
}

async function rpc<T>(api: string, command: string): Promise<T> {
  const response = await fetch(`${api}/${command}`, { method: 'POST' })
  expect(response.status).toBe(200)
  return (await response.json()) as T
}

needs('namespaces', 'kubo', 'chromium', 'verified-fetch').describe('a public gateway', () => {
  const resources = new AsyncDisposableStack()
  const directory = resources.use(temporaryDirectory())
  let namespace: Namespace
  let holder: Peer
  let edge: Peer
  let metricsUrl: string

  beforeAll(async () => {
    namespace = resources.use(await Namespace.open())
    const cluster = resources.use(new TestCluster({ namespace }))
    const [port = 0] = namespace.ports(1)
    metricsUrl = `http://127.0.0.1:${await namespace.reach(port)}/metrics`
    holder = await cluster.make(OUR_BINS, EMBEDDED)
    edge = await cluster.make(OUR_BINS, {
      ...EMBEDDED,
      env: {
        CLUSTER_IPFSNODE_GATEWAY_HOSTS: 'www.example.test:alias:www',
        CLUSTER_IPFSNODE_GATEWAY_SUBDOMAINHOSTS: 'gateway.test',
        CLUSTER_METRICS_ENABLESTATS: 'true',
        CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}`
      }
    })
    await cluster.joinAll([holder, edge])
    await until(async () => (await fetch(`${edge.rest}/health/ready`)).ok)
  })
  afterAll(() => resources.disposeAsync())

  const onHolder = (): string[] => ['--rmin=1', '--rmax=1', `--allocations=${holder.id}`]

  /** Adds a directory, and returns its CID. */
  async function add(peer: Peer, files: Record<string, string | Buffer>, ...flags: string[]): Promise<string> {
    const path = join(directory.path, randomBytes(4).toString('hex'))
    mkdirSync(path)
    for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content)
    return (await ctl(peer, ['add', '-r', '-Q', '--wait', ...flags, path])).split('\n')[0] ?? ''
  }

  async function untilKnown(cid: string): Promise<void> {
    await until(async () => (await fetch(`${edge.rest}/allocations/${cid}`)).ok)
  }

  it('sends no Bitswap message and stores nothing for a foreign CID', async () => {
    await using cleanup = new AsyncDisposableStack()
    const home = cleanup.use(temporaryDirectory())
    const kubo = cleanup.adopt(await startKubo(pathOf('kubo'), home.path, namespace), (node) => node.stop())
    const cid = await addBytes(kubo.rpc, randomBytes(1000))
    const { Addresses } = await rpc<{ Addresses: string[] }>(kubo.rpc, 'id')
    await rpc(edge.ipfsRpc, `swarm/connect?arg=${Addresses[0]}`)
    const received = async (): Promise<number> =>
      (await rpc<{ MessagesReceived: number }>(kubo.rpc, 'bitswap/stat')).MessagesReceived
    for (const rest of ['', '/a', '?format=raw', '/a?format=raw', '?format=car', '?format=tar']) {
      expect(await status(edge.gateway, cid + rest)).toBe(404)
    }
    expect(await received()).toBe(0)
    expect(
      await (await fetch(`${edge.ipfsRpc}/block/stat?offline=true&arg=${cid}`, { method: 'POST' })).text()
    ).toContain('not found')

    // The same Kubo does observe the request for a pin. The holder is not connected to it.
    await ctl(edge, ['pin', 'add', '--no-status', ...onHolder(), cid])
    expect(await status(edge.gateway, cid)).toBe(200)
    expect(await received()).toBeGreaterThan(0)
    await fetch(`${edge.rest}/pins/${cid}`, { method: 'DELETE' })
    expect(await status(edge.gateway, cid)).toBe(404)
    const metrics = await (await fetch(metricsUrl)).text()
    expect(metrics).toContain('ipfscluster_gateway_requests_total{code="404"} 7')
    expect(metrics).toMatch(/^ipfscluster_gateway_sent_bytes_total \d{4}/m)
  })

  it('serves a range and a file to verified-fetch without holding a replica', async () => {
    const file = randomBytes(2_000_000)
    const cid = await add(holder, { file }, ...onHolder())
    await untilKnown(cid)
    const program = pathOf('verified-fetch')
    const args = [program, `http://127.0.0.1:${edge.gatewayPort}`, `ipfs://${cid}/file`, 'bytes=500000-899999']
    expect(await runProgram(process.execPath, args, { prefix: namespace.prefix })).toMatchObject({
      code: 0,
      stdout: `206 ${hash('sha256', file.subarray(500_000, 900_000))}\n200 ${hash('sha256', file)}\n`
    })
    expect(await ipfsPins(edge.ipfsRpc)).not.toContain(cid)
  })

  it('serves sharded content', async () => {
    const file = randomBytes(3_000_000)
    const body = new FormData()
    body.append('file', new Blob([file]), 'file')
    const query = 'stream-channels=false&shard=true&shard-size=2000000&replication-min=1&replication-max=1'
    const response = await fetch(`${holder.rest}/add?${query}`, { method: 'POST', body })
    const outputs = (await response.json()) as { name: string; cid: string }[]
    const cid = outputs.find(({ name }) => name === 'file')?.cid ?? ''
    await untilKnown(cid)
    expect(file.equals(await (await fetch(`${edge.gateway}/ipfs/${cid}`)).bytes())).toBe(true)
  })

  it('serves erasure-coded content', async () => {
    const file = randomBytes(3_000_000)
    const cid = await add(holder, { file }, '--data-shards=1', '--parity-shards=1', '--shard-size=2000000')
    await untilKnown(cid)
    expect(file.equals(await (await fetch(`${edge.gateway}/ipfs/${cid}/file`)).bytes())).toBe(true)
  })

  it('hosts a single-page application through deployments and a rollback', async () => {
    const check = async (): Promise<string | undefined> => {
      const checks = (await (await fetch(`${edge.rest}/health/checks`)).json()) as { name: string; state: string }[]
      return checks.find(({ name }) => name === 'sites')?.state
    }
    const deploy = (version: string): Promise<string> => {
      const files = {
        'index.html': '<!doctype html><h1></h1><script type="module" src="/app.js"></script>',
        'app.js': `document.querySelector('h1').textContent = '${version} ' + location.pathname`,
        _redirects: '/old/:id /users/:id 302\n/* /index.html 200\n'
      }
      return add(edge, files, '--alias=www', ...onHolder())
    }
    await using browser = await chromium.launch({
      executablePath: pathOf('chromium'),
      args: ['--no-sandbox', '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND'],
      env: { ...process.env, LD_PRELOAD: '' }
    })
    const page = await browser.newPage()
    const heading = async (path: string, host = 'www.example.test'): Promise<string | null> => {
      await page.goto(edge.gateway.replace('127.0.0.1', host) + path)
      return page.textContent('h1')
    }
    await until(async () => (await check()) === 'warning')
    const first = await deploy('v1')
    expect(await heading('/')).toBe('v1 /')
    expect(await heading('/old/7')).toBe('v1 /users/7')
    await deploy('v2')
    expect(await heading('/users/8')).toBe('v2 /users/8')
    await ctl(edge, 'alias rollback www --wait')
    expect(await heading('/')).toBe('v1 /')
    expect(await heading(`/ipfs/${first}/users/9`, 'gateway.test')).toBe('v1 /users/9')
    await until(async () => (await check()) === 'ok')
  })

  it('runs on a follower, which loads a private template from IPFS', async () => {
    const template = { ...templateOf(holder), ipfs_node: { profile: 'private' } }
    const source = await addBytes(holder.ipfsRpc, Buffer.from(JSON.stringify(template)))
    const cid = await add(holder, { file: 'followed' }, ...onHolder())
    const { Addresses } = await rpc<{ Addresses: string[] }>(holder.ipfsRpc, 'id')
    const [port = 0] = namespace.ports(1)
    const gateway = `http://127.0.0.1:${await namespace.reach(port)}`
    const env = {
      CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: `/ip4/0.0.0.0/tcp/${port}`,
      CLUSTER_IPFSNODE_BOOTSTRAP: Addresses.join()
    }
    const follower = new Follower({ directory: join(directory.path, 'follower'), namespace, env })
    resources.defer(() => follower.dispose())
    await follower.run('--embedded-ipfs', '--init', source)
    expect(follower.program.stderr.match(/(?<=with the profile ")\w+/g)).toEqual(['online', 'private'])
    await until(async () => (await status(gateway, `${cid}/file`)) === 200)
    await until(async () => (await status(gateway, source)) === 404)
    await follower.stop()
  })

  it('runs with Raft, and fails closed while the peer is frozen', async () => {
    await using cluster = new TestCluster({ namespace, env: { CLUSTER_IPFSNODE_GATEWAY_SERVE: 'pinned' } })
    const peer = await cluster.add(OUR_BINS, { ...EMBEDDED, init: ['--consensus', 'raft'] })
    await cluster.settled()
    const cid = await add(peer, { file: 'raft' })
    expect(await status(peer.gateway, `${cid}/file`)).toBe(200)
    process.kill(peer.daemon.pid, 'SIGSTOP')
    await until(async () => (await status(peer.gateway, `${cid}/file`)) === 503)
    process.kill(peer.daemon.pid, 'SIGCONT')
    expect(await status(peer.gateway, `${cid}/file`)).toBe(200)
    await fetch(`${peer.rest}/pins/${cid}`, { method: 'DELETE' })
    expect(await status(peer.gateway, `${cid}/file`)).toBe(404)
  })
})
