import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MockIpfs } from '@ipfs-cluster/testing/service/mock-ipfs'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { Service } from '@ipfs-cluster/testing/service/service'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { VERSION } from '@ipfs-cluster/api'
import { FreePorts } from '@ipfs-cluster/runtime/free-ports'
import { rawCid } from '../harness/cids.ts'

let root: string
let directory: string
let env: Record<string, string>

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-daemon-'))
  directory = join(root, 'peer')
  env = {
    HOME: root,
    CLUSTER_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: '/ip4/127.0.0.1/tcp/0',
    CLUSTER_MDNSINTERVAL: '0s'
  }
})

afterEach(() => rm(root, { recursive: true }))

async function init(...flags: string[]): Promise<void> {
  const run = await runHere(['-c', directory, 'init', ...flags], env)
  expect(run.status).toBe(0)
}

function start(...words: string[]): Service {
  return new Service(['-c', directory, ...(words.length > 0 ? words : ['daemon'])], { env })
}

describe('a daemon', () => {
  it('joins another peer on the same machine, but not itself', async () => {
    await init()
    const address = '/ip4/127.0.0.1/tcp/0'
    const other = `${address}/p2p/12D3KooWJWoaqZhDaoEFshF7Rh1bpY9ohihFhzcW6d69Lr2NASuq`
    await using daemon = start('daemon', '--bootstrap', `${other},${address}`)
    await daemon.logged(/--bootstrap \/ip4\/127\.0\.0\.1\/tcp\/0: the address belongs to this peer/)
    expect(daemon.stderr).not.toContain(`${other}: the address belongs to this peer`)
  })

  it('becomes ready, serves requests, locks its directory, and shuts down', async () => {
    await using ipfs = await MockIpfs.start()
    env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] = ipfs.multiaddr
    await init()
    await using daemon = start()
    await daemon.ready()
    const url = await daemon.restUrl()
    expect(await (await fetch(`${url}/version`)).json()).toEqual({ version: VERSION })
    const identity = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as { id: string }
    expect(await (await fetch(`${url}/id`)).json()).toMatchObject({ id: identity.id })
    const [, pinsvcPort] = await daemon.logged(/PINSVCAPI \(HTTP\): \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/)
    const pins = await fetch(`http://127.0.0.1:${pinsvcPort}/pins`)
    expect(await pins.json()).toEqual({ count: 0, results: [] })

    const second = start()
    expect(await second.exited).toBe(1)
    const held = `error obtaining execution lock: lock ${directory}/cluster.lock: someone else has the lock. If no other`
    expect(second.stderr).toContain(held)
    const backup = start('state', 'export')
    expect(await backup.exited).toBe(1)
    expect(backup.stderr).toContain(held)
    expect(backup.stderr).toContain('\nhint: To back up a running peer, run "ipfs-cluster-ctl backup export FILE"')
    const init2 = start('init', '-f')
    expect(await init2.exited).toBe(1)
    expect(init2.stderr).toContain(held)

    expect(await daemon.end('SIGTERM')).toBe(0)
    expect(existsSync(join(directory, 'cluster.lock'))).toBe(false)
    expect(daemon.stdout).toBe('')
    for (const line of daemon.stderr.trim().split('\n')) {
      expect(line).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z\t(INFO|WARN|ERROR)\t[\w-]+\t-\t/)
    }
    expect(daemon.stderr).toContain('Initializing. For verbose output run with "-l debug". Please wait...')
    expect(daemon.stderr).toContain('Datastore backend: leveldb')
    expect(daemon.stderr).toMatch(/IPFS Proxy: \/ip4\/127\.0\.0\.1\/tcp\/\d+ -> \/ip4\/127\.0\.0\.1\/tcp\/5001/)
    expect(daemon.stderr).toContain('shutting down Cluster')
  })

  it.each(['SIGINT', 'SIGHUP'] as const)('shuts down on %s', async (signal) => {
    await init()
    await using daemon = start()
    await daemon.restUrl()
    expect(await daemon.end(signal)).toBe(0)
  })

  it('starts again after it was killed', async () => {
    await init()
    await using first = start()
    await first.restUrl()
    expect(await first.end('SIGKILL')).toBeNull()
    expect(existsSync(join(directory, 'cluster.lock'))).toBe(true)
    await using again = start()
    await again.restUrl()
    expect(await again.end('SIGTERM')).toBe(0)
  })

  it('reports that its port is in use', async () => {
    const other = createServer().listen(0, '127.0.0.1')
    await once(other, 'listening')
    const { port } = other.address() as AddressInfo
    env['CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'] = `/ip4/127.0.0.1/tcp/${port}`
    await init()
    await using daemon = start()
    expect(await daemon.exited).toBe(1)
    expect(daemon.stderr).toContain(
      `error creating REST API component: listen tcp4 127.0.0.1:${port}: bind: address already in use`
    )
    other.close()
  })

  it('becomes ready once the IPFS node is up', async () => {
    const port = await unusedPort()
    env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] = `/ip4/127.0.0.1/tcp/${port}`
    await init()
    await using daemon = start()
    const url = await daemon.restUrl()
    await daemon.logged(new RegExp(`waiting for the IPFS node.*127\\.0\\.0\\.1:${port}`))
    expect((await fetch(`${url}/version`)).status).toBe(200)
    expect(daemon.stderr).not.toContain('READY')
    await using _ipfs = await MockIpfs.start(port)
    await daemon.ready()
    expect(await daemon.end('SIGTERM')).toBe(0)
  })

  it('respects the log level', async () => {
    env['CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS'] = `/unix${root}/rest`
    env['IPFS_CLUSTER_LOG_LEVEL'] = 'info,cluster:debug'
    await init()
    await using daemon = start('-l', 'fatal,service:info', 'daemon')
    await daemon.logged(/\tservice\t/)
    expect(await daemon.end('SIGTERM')).toBe(0)
    expect(daemon.stderr).not.toMatch(/\t(cluster|crdt|restapi)\t/)
  })

  it('uses LevelDB in place of another engine, and updates service.json', async () => {
    await init('--datastore', 'badger3')
    await using daemon = start()
    await daemon.restUrl()
    expect(daemon.stderr).toContain(`changed the datastore in ${directory}/service.json from badger3 to leveldb`)
    expect(existsSync(join(directory, 'leveldb', 'CURRENT'))).toBe(true)
    expect(await daemon.end('SIGTERM')).toBe(0)
  })

  it('reports that repair and the trash are off', async () => {
    env['CLUSTER_DISABLEREPINNING'] = 'true'
    await init()
    await using daemon = start()
    await daemon.logged(/repair is off/)
    await daemon.logged(/the trash is off/)
    const overview = await fetch(`${await daemon.restUrl()}/overview`)
    expect(await overview.json()).toMatchObject({ repinning: false, trash_off: true })
    expect(await daemon.end('SIGTERM')).toBe(0)
  })

  it('runs without an unreadable datastore of a Go peer, but does not become ready alone', async () => {
    await using ipfs = await MockIpfs.start()
    env['CLUSTER_IPFSHTTP_NODEMULTIADDRESS'] = ipfs.multiaddr
    await init('--datastore', 'pebble')
    await mkdir(join(directory, 'pebble'))
    await writeFile(join(directory, 'pebble', '000001.sst'), 'data')
    for (const _start of ['first', 'second']) {
      await using daemon = start()
      await daemon.restUrl()
      await daemon.logged(
        /NOT READY, waiting to sync the pinset from another peer: cannot read .*no file points to the current manifest/
      )
      expect(daemon.stderr).toContain(`ipfs-cluster-service -c ${directory} state export -f ${directory}/pinset.json`)
      expect(daemon.stderr).not.toContain('is READY')
      expect(await daemon.end('SIGTERM')).toBe(0)
    }
    expect(await readdir(join(directory, 'pebble'))).toEqual(['000001.sst'])
  })
})

describe('the wait for the changes of other peers', () => {
  /** Runs a peer until it has decided, and returns the decision. */
  async function decision(...flags: string[]): Promise<string | undefined> {
    await using daemon = start('-l', 'info,cluster:debug', 'daemon', ...flags)
    const [, reason] = await daemon.logged(/waiting for the changes of other peers: (.*)/)
    await daemon.end('SIGTERM')
    return reason
  }

  it('is skipped while a peer is alone, but not with an address or after an import', async () => {
    await init()
    expect([await decision(), await decision()]).toEqual(['this peer is alone', 'this peer is alone'])
    expect(await decision('--bootstrap', '/ip4/127.0.0.1/tcp/1')).toBe('this peer has the address of another')
    const pins = join(root, 'pins.json')
    await writeFile(pins, JSON.stringify({ cid: rawCid('imported').toString(), type: 'pin', max_depth: -1 }))
    expect(await runHere(['-c', directory, 'state', 'import', '-f', pins], env)).toMatchObject({ status: 0 })
    expect(await decision()).toBe('this peer may have merged their changes')
  })
})

describe('a daemon with an embedded IPFS node', () => {
  it('becomes ready without Kubo, and its node exits when the daemon is killed', async () => {
    Object.assign(env, {
      CLUSTER_IPFSNODE_PROFILE: 'loopback',
      CLUSTER_IPFSNODE_GATEWAYMULTIADDRESS: '/ip4/127.0.0.1/tcp/0'
    })
    env['CLUSTER_IPFSNODE_SWARMMULTIADDRESS'] = '/ip4/127.0.0.1/tcp/0'
    await init('--embedded-ipfs', '--randomports')
    await using daemon = start()
    await daemon.ready()
    const [, port] = await daemon.logged(/embedded IPFS node \S+ listening at \/ip4\/127\.0\.0\.1\/tcp\/(\d+)/)
    const rpc = `http://127.0.0.1:${port}/api/v0/id`
    expect((await fetch(rpc, { method: 'POST' })).status).toBe(403)
    await daemon.end('SIGKILL')
    await eventually(async () => {
      await expect(fetch(rpc, { method: 'POST' })).rejects.toThrow()
    })
  })
})

describe('a relative peer directory', () => {
  it('is made absolute', async () => {
    const service = new Service(['-c', 'rel', 'init'], { env, cwd: root })
    expect(await service.exited).toBe(0)
    expect(service.stderr).toContain(`configuration written to ${root}/rel/service.json.`)
  })
})

async function unusedPort(): Promise<number> {
  await using ports = new FreePorts()
  return await ports.tcp()
}

async function eventually(check: () => Promise<void>): Promise<void> {
  const deadline = Date.now() + 20_000
  for (;;) {
    try {
      await check()
      return
    } catch (err) {
      if (Date.now() > deadline) throw err
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
}
