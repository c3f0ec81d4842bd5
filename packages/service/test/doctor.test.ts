import { once } from 'node:events'
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MockIpfs } from '@ipfs-cluster/testing/service/mock-ipfs'
import { runHere } from '@ipfs-cluster/testing/service/run-here'
import { Service } from '@ipfs-cluster/testing/service/service'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { createIdentity } from '@ipfs-cluster/config'
import { network } from '@ipfs-cluster/core/network'
import type { Network } from '@ipfs-cluster/core/network'
import { SERVICES } from '@ipfs-cluster/core/internal-do-not-import/network/rpc'
import { rpcServer, serve } from '@ipfs-cluster/gorpc'
import { nullLogger, startAll, stopAll } from '@ipfs-cluster/runtime'
import type { Outcome } from '../../lib/cli-kit/test-suites/replay/differences.ts'

const SECRET = '2588b80d5cb05374fa142aed6cbb047d1f4ef8ef15e37eba68c65b9d30df67ed'
const ANY_PORT = '/ip4/127.0.0.1/tcp/0'

let root: string
let directory: string
let ipfs: MockIpfs
let env: Record<string, string>

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'service-doctor-'))
  directory = join(root, 'peer')
  ipfs = await MockIpfs.start()
  env = {
    HOME: root,
    CLUSTER_SECRET: SECRET,
    CLUSTER_MDNSINTERVAL: '0s',
    CLUSTER_LISTENMULTIADDRESS: ANY_PORT,
    CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: ANY_PORT,
    CLUSTER_PINSVCAPI_HTTPLISTENMULTIADDRESS: ANY_PORT,
    CLUSTER_IPFSPROXY_LISTENMULTIADDRESS: ANY_PORT,
    CLUSTER_IPFSHTTP_NODEMULTIADDRESS: ipfs.multiaddr
  }
  await runHere(['-c', directory, 'init'], env)
})

afterEach(async () => {
  await ipfs[Symbol.asyncDispose]()
  await rm(root, { recursive: true })
})

interface Finding {
  check: string
  level: string
  message: string
  advice?: string
}

async function examine(change: Record<string, string> = {}): Promise<{ run: Outcome; findings: Finding[] }> {
  const run = await runHere(['-c', directory, 'doctor', '--enc', 'json'], { ...env, ...change })
  return { run, findings: run.stdout.split(/(?<=\n)/).map((line) => JSON.parse(line) as Finding) }
}

interface AnsweringPeer extends AsyncDisposable {
  id: string
  address: string
}

/** A peer that looks like one of the Go release to the doctor: it does not report which peers it trusts. */
async function answeringPeer(peername: string, isTrusted: () => boolean): Promise<AnsweringPeer> {
  const { id, privateKey } = await createIdentity()
  const init = { secret: Buffer.from(SECRET, 'hex'), listenMultiaddress: [ANY_PORT], mdnsInterval: 0 }
  const net = network(init)({ privateKey, logger: nullLogger })
  const none = { addresses: null, clusterPeers: null, clusterPeersAddresses: null, commit: '', error: '' }
  const ipfsId = { id: '', addresses: null, error: '' }
  const services = [
    serve(
      { ID: SERVICES.Cluster.ID },
      {
        ID: () => ({ ...none, id, peername, version: '1.1.6', rpcProtocolVersion: '', ipfs: ipfsId })
      }
    ),
    serve({ SwarmPeers: SERVICES.IPFSConnector.SwarmPeers }, { SwarmPeers: () => [] })
  ]
  const components = [net, rpcServer()({ logger: nullLogger, network: net, services, isTrusted })]
  await startAll(components)
  const [address = ''] = net.addresses()
  return { id, address, [Symbol.asyncDispose]: () => stopAll(components) }
}

async function listeningPeer(secret: string): Promise<Network> {
  const { privateKey } = await createIdentity()
  const init = { secret: Buffer.from(secret, 'hex'), listenMultiaddress: [ANY_PORT], mdnsInterval: 0 }
  const net = network(init)({ privateKey, logger: nullLogger })
  await startAll([net])
  return net
}

async function takenPort(): Promise<{ port: number; close(): void }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  return { port: (server.address() as AddressInfo).port, close: () => server.close() }
}

describe('doctor', () => {
  it('reports no problems for a new peer', async () => {
    const { run, findings } = await examine()
    expect(findings.filter(({ level, check }) => level === 'fail' || (level === 'warn' && check !== 'clock'))).toEqual(
      []
    )
    expect(run.status).toBe(0)
    expect(new Set(findings.map(({ check }) => check))).toEqual(
      new Set([
        'config',
        'directory',
        'identity',
        'secret',
        'repair',
        'trash',
        'files',
        'datastore',
        'disk',
        'clock',
        'ipfs',
        'peers'
      ])
    )
    const text = await runHere(['-c', directory, 'doctor'], env)
    expect(text.stdout).toMatch(/^ok {4}config {5}.*service\.json is valid\n/)
    expect(text.stdout).not.toContain(SECRET)
  })

  it('reports an invalid configuration, and creates no directory', async () => {
    const { run, findings } = await examine({ CLUSTER_SECRET: 'short' })
    expect(run.status).toBe(1)
    expect(findings).toEqual([expect.objectContaining({ check: 'config', level: 'fail' })])
    const none = await runHere(['-c', join(root, 'none'), 'doctor'], env)
    expect(none).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/ipfs-cluster-service --config \S+none init/)
    })
    expect(await readdir(root)).not.toContain('none')
  })

  it('reports ports in use', async () => {
    const other = await takenPort()
    const address = `/ip4/127.0.0.1/tcp/${other.port}`
    const { run, findings } = await examine({ CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: address })
    other.close()
    expect(run.status).toBe(1)
    expect(findings).toContainEqual({
      check: 'ports',
      level: 'fail',
      message: expect.stringMatching(/: the port is in use by (another program|process \d+ \(.*\))$/),
      advice: 'Stop that program, or change api.restapi.http_listen_multiaddress.'
    })
  })

  it.each([
    ['private', true],
    ['offline', false]
  ])('with the profile %s, checks the swarm port: %s', async (profile, isChecked) => {
    await runHere(['-c', directory, 'init', '-f', '--embedded-ipfs', '--ipfs-profile', profile], env)
    const { findings } = await examine()
    expect(findings.some(({ check, message }) => check === 'ports' && message.includes('/tcp/4001'))).toBe(isChecked)
  })

  it('reports a Kubo repository as the repository of the embedded node', async () => {
    await runHere(['-c', directory, 'init', '-f', '--embedded-ipfs', '--ipfs-profile', 'offline'], env)
    await writeFile(join(root, 'datastore_spec'), '{}')
    const { findings } = await examine({ CLUSTER_IPFSNODE_REPO: root })
    const message = expect.stringContaining(`${root} is a Kubo repository`)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'ipfs', level: 'fail', message }))
  })

  it('reports a repository of the embedded node with a newer format', async () => {
    await runHere(['-c', directory, 'init', '-f', '--embedded-ipfs', '--ipfs-profile', 'offline'], env)
    await writeFile(join(root, 'format'), '999\n')
    const { findings } = await examine({ CLUSTER_IPFSNODE_REPO: root })
    const message = expect.stringContaining(`${root} has format 999, but version`)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'ipfs', level: 'fail', message }))
  })

  it('reports an IPFS node that does not respond', async () => {
    const closed = await takenPort()
    closed.close()
    const { run, findings } = await examine({ CLUSTER_IPFSHTTP_NODEMULTIADDRESS: `/ip4/127.0.0.1/tcp/${closed.port}` })
    expect(run.status).toBe(1)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'ipfs', level: 'fail' }))
  })

  it('warns about a missing secret, files that others can read, and unknown keys', async () => {
    const path = join(directory, 'service.json')
    await chmod(join(directory, 'identity.json'), 0o644)
    await writeFile(path, (await readFile(path, 'utf8')).replace('"peername"', '"peer_name": "x", "peername"'))
    const { run, findings } = await examine({ CLUSTER_SECRET: '' })
    expect(run.status).toBe(0)
    const warned = findings.filter(({ level }) => level === 'warn').map(({ check, advice }) => [check, advice])
    expect(warned).toEqual(
      expect.arrayContaining([
        ['config', expect.anything()],
        ['secret', expect.stringContaining('openssl rand -hex 32')],
        ['files', `Restrict the permissions: chmod 600 ${directory}/identity.json`]
      ])
    )
  })

  it('reports a clock that is behind the files of the peer', async () => {
    const later = new Date(Date.now() + 3_600_000)
    await utimes(join(directory, 'peerstore'), later, later)
    const { run, findings } = await examine()
    expect(run.status).toBe(1)
    expect(findings).toContainEqual(expect.objectContaining({ check: 'clock', level: 'fail' }))
  })

  it('reports the datastore of a Go peer, and does not change it', async () => {
    await runHere(['-c', directory, 'init', '-f', '--datastore', 'pebble'], env)
    await mkdir(join(directory, 'pebble'))
    await writeFile(join(directory, 'pebble', '000001.sst'), 'data')
    const { findings } = await examine()
    const finding = findings.find(({ check }) => check === 'datastore')
    expect(finding).toMatchObject({ level: 'ok', message: expect.stringContaining('will be migrated to LevelDB') })
    expect(await readdir(directory)).not.toContain('leveldb')
  })

  it('calls the known peers, and reports those with another secret', async () => {
    const [friend, stranger] = await Promise.all([SECRET, SECRET.replaceAll('5', '6')].map(listeningPeer))
    const { id: unreachable } = await createIdentity()
    const closed = await takenPort()
    closed.close()
    const addresses = [
      ...friend!.addresses(),
      ...stranger!.addresses(),
      `/ip4/127.0.0.1/tcp/${closed.port}/p2p/${unreachable}`
    ]
    await writeFile(join(directory, 'peerstore'), addresses.join('\n'))
    const { run, findings } = await examine()
    await stopAll([friend!, stranger!])
    const about = (peer: string): string | undefined =>
      findings.find(({ check, message }) => check === 'peers' && message.startsWith(peer))?.level
    expect([about(friend!.peerId), about(stranger!.peerId), about(unreachable)]).toEqual(['ok', 'fail', 'warn'])
    expect(run.status).toBe(1)
  })

  it('calls peers at addresses without a peer ID', async () => {
    const [friend, stranger] = await Promise.all([SECRET, SECRET.replaceAll('5', '6')].map(listeningPeer))
    const addresses = [friend!, stranger!].flatMap((peer) => peer.addresses()).map((each) => each.split('/p2p/')[0])
    const { findings } = await examine({ CLUSTER_PEERADDRESSES: addresses.join(',') })
    await stopAll([friend!, stranger!])
    expect(findings.filter(({ check }) => check === 'peers').map(({ level, message }) => [level, message])).toEqual([
      ['ok', `${friend!.peerId} is reachable at ${addresses[0]}`],
      ['fail', `${addresses[1]} uses a different cluster secret`]
    ])
  })

  it('reports missing trust in both directions, and how to add it', async () => {
    const { id: own } = JSON.parse(await readFile(join(directory, 'identity.json'), 'utf8')) as { id: string }
    await using friend = await answeringPeer('friend', () => true)
    await using careful = await answeringPeer('careful', () => false)
    await writeFile(join(directory, 'peerstore'), [friend, careful].map(({ address }) => address).join('\n'))
    const { run, findings } = await examine({ CLUSTER_CRDT_TRUSTEDPEERS: friend.id })
    expect(run.status).toBe(0)
    expect(findings.filter(({ check }) => check === 'trust')).toEqual([
      {
        check: 'trust',
        level: 'warn',
        message: `this peer does not trust careful (${careful.id}) (changes from untrusted peers are ignored)`,
        advice: expect.stringContaining(`ipfs-cluster-ctl peers set --trust ${careful.id}`)
      },
      {
        check: 'trust',
        level: 'warn',
        message: `careful (${careful.id}) does not trust this peer (changes from untrusted peers are ignored)`,
        advice: expect.stringContaining(`ipfs-cluster-ctl peers set --trust ${own}`)
      }
    ])
    const text = await runHere(['-c', directory, 'doctor'], env)
    expect(text.stdout).toMatch(/\n(1 problem|2 problems): 0 fail, [12] warn\n$/)
  })

  it('checks a running peer without disturbing it', async () => {
    await using daemon = new Service(['-c', directory, 'daemon'], { env })
    await daemon.ready()
    const address = new URL(await daemon.restUrl())
    await using doctor = new Service(['-c', directory, 'doctor'], {
      env: { ...env, CLUSTER_RESTAPI_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${address.port}` }
    })
    expect(await doctor.exited).toBe(0)
    expect(doctor.stdout).toContain(`${directory}; the peer is running`)
    expect(doctor.stdout).toContain(`the REST API is listening at /ip4/127.0.0.1/tcp/${address.port}`)
    expect((await fetch(`${address.origin}/id`)).status).toBe(200)
    expect(await daemon.end('SIGTERM')).toBe(0)
  })
})

describe('the repair check', () => {
  it.each<[Record<string, string>, string[]]>([
    [{ CLUSTER_DISABLEREPINNING: 'true' }, ['repair is off: the replicas of a peer that is down are not replaced']],
    [{ CLUSTER_REPAIR_AFTER: '0s' }, ['starts as soon as a peer goes down']],
    [{}, ['starts 10m0s after a peer goes down']],
    [{ CLUSTER_FOLLOWERMODE: 'true' }, []]
  ])('with %j reports %j, which is no failure', async (change, texts) => {
    const { findings } = await examine(change)
    expect(findings.filter(({ check }) => check === 'repair')).toMatchObject(
      texts.map((text) => ({ level: 'ok', message: expect.stringContaining(text) }))
    )
  })
})

describe('the trash check', () => {
  it.each<[Record<string, string>, string[]]>([
    [{}, ['the trash is off']],
    [{ CLUSTER_TRASHRETENTION: '24h' }, ['stays for 24h0m0s']],
    [{ CLUSTER_FOLLOWERMODE: 'true' }, []]
  ])('with %j reports %j, which is no failure', async (change, texts) => {
    const { findings } = await examine(change)
    expect(findings.filter(({ check }) => check === 'trash')).toMatchObject(
      texts.map((text) => ({ level: 'ok', message: expect.stringContaining(text) }))
    )
  })
})
