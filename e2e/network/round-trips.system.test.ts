/**
 * Counts what makes transfers slow at a distance: the round trips between two embedded nodes, and the requests of the
 * client and of the peer. The bounds leave room for a busy machine, on which `--wait` polls more often. A further
 * round trip or request for each block or file exceeds them.
 */
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { DistantLink } from '../harness/distant-link.ts'
import { Link } from '../harness/link.ts'
import { ctl, OUR_BINS } from '../harness/peer.ts'
import type { Peer } from '../harness/peer.ts'
import { runProgram } from '../harness/process.ts'
import { NO_AUDIT } from '../harness/safeguards.ts'

/** Milliseconds. A window grows only while a busy machine can fill it within a few round trips. */
const ROUND_TRIP = 250
const FILE_SIZE = 16 << 20
/** A tree has ten directories with four subdirectories each. */
const FILES = 400
const ON_BOTH = ['--rmin', '2', '--rmax', '2', '--wait']

const resources = new AsyncDisposableStack()
let near: Peer
let far: Peer
let distance: DistantLink
let directory: string
let sources = 0
/** HTTP requests since the start. */
const requests = { client: 0, peer: 0 }
/** For each peer, the address at which the requests of the client are counted. */
const hosts = new Map<Peer, string>()

interface Counts {
  /** Between the nodes. */
  roundTrips: number
  /** Of `ipfs-cluster-ctl` to its peer. */
  clientRequests: number
  /** Of both peers to their nodes, including periodic ones. */
  peerRequests: number
}

const portOf = (address: string | undefined): number => Number(/\/tcp\/(\d+)/.exec(address ?? '')?.[1])

/** @returns the address of a relay that counts the HTTP requests to a port */
async function counting(port: number, sender: keyof typeof requests): Promise<string> {
  const link = resources.use(await Link.open(port))
  link.onRequest = (chunk) => (requests[sender] += chunk.toString('latin1').split(' HTTP/1.1\r\n').length - 1)
  return link.host
}

async function count(peer: Peer, ...words: string[]): Promise<Counts> {
  const before = { ...requests }
  const roundTrips = await distance.countRoundTrips(async () => {
    const args = ['--host', hosts.get(peer) ?? '', ...words]
    const { code, stderr } = await runProgram(join(OUR_BINS, 'ipfs-cluster-ctl'), args, { env: { HOME: directory } })
    if (code !== 0) throw new Error(stderr)
  })
  return { roundTrips, clientRequests: requests.client - before.client, peerRequests: requests.peer - before.peer }
}

function newFile(): string {
  const path = join(directory, `source-${sources++}`)
  writeFileSync(path, randomBytes(FILE_SIZE))
  return path
}

function newTree(): string {
  const path = join(directory, `source-${sources++}`)
  for (let i = 0; i < FILES; i++) {
    const parent = join(path, String(i % 10), String(i % 40))
    mkdirSync(parent, { recursive: true })
    writeFileSync(join(parent, String(i)), randomBytes(2000))
  }
  return path
}

/** Stores content in the near node only. @returns its CID */
const seed = (path: string): Promise<string> => ctl(near, ['add', '-r', '-Q', '--local', '--no-pin', path])

beforeAll(async () => {
  directory = resources.use(temporaryDirectory()).path
  // The test connects the nodes itself. The audit would add requests of its own.
  const env = { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '0s', CLUSTER_CRDT_TRUSTEDPEERS: '*', ...NO_AUDIT }
  const cluster = resources.use(new TestCluster({ env, intervals: 'default' }))
  near = await cluster.make(OUR_BINS, { ipfsPort: undefined })
  far = await cluster.make(OUR_BINS, { ipfsPort: undefined })
  for (const peer of [near, far]) {
    hosts.set(peer, await counting(peer.restPort, 'client'))
    peer.env.CLUSTER_IPFSHTTP_NODEMULTIADDRESS = await counting(
      portOf(peer.env.CLUSTER_IPFSNODE_APIMULTIADDRESS),
      'peer'
    )
  }
  await cluster.joinAll([near, far])
  distance = resources.use(await DistantLink.open(portOf(near.env.CLUSTER_IPFSNODE_SWARMMULTIADDRESS), ROUND_TRIP))
  const { ID } = (await (await near.callNode('id')).json()) as { ID: string }
  expect((await far.callNode(`swarm/connect?arg=${distance.host}/p2p/${ID}`)).status).toBe(200)
})
afterAll(() => resources.disposeAsync())

// The file takes about ten round trips, and at least 64 if the window stays at 256 KiB.
describe('a large file', () => {
  async function roundTripsOf(...words: string[]): Promise<number> {
    const before = distance.bytes
    const { roundTrips } = await count(near, ...words)
    expect(distance.bytes - before).toBeGreaterThan(FILE_SIZE)
    return roundTrips
  }

  it('is added in few round trips', async () => {
    expect(await roundTripsOf('add', ...ON_BOTH, newFile())).toBeLessThanOrEqual(30)
  })

  it('is pinned in few round trips', async () => {
    expect(await roundTripsOf('pin', 'add', ...ON_BOTH, await seed(newFile()))).toBeLessThanOrEqual(30)
  })
})

describe('a tree', () => {
  function expectAtMost(counts: Counts, bounds: Counts): void {
    const exceeded = (Object.keys(bounds) as (keyof Counts)[]).filter((key) => counts[key] > bounds[key])
    expect({ counts, exceeded }).toEqual({ counts, exceeded: [] })
  }

  it('is added in few requests', async () => {
    expectAtMost(await count(near, 'add', '-r', ...ON_BOTH, newTree()), {
      roundTrips: 20,
      clientRequests: 60,
      peerRequests: 120
    })
  })

  it('is pinned in few requests', async () => {
    expectAtMost(await count(near, 'pin', 'add', ...ON_BOTH, await seed(newTree())), {
      roundTrips: 20,
      clientRequests: 60,
      peerRequests: 120
    })
  })

  it('is restored in few requests from a replica', async () => {
    const source = newTree()
    expectAtMost(await count(near, 'get', '-o', `${source}.restored`, await seed(source)), {
      roundTrips: 2,
      clientRequests: 10,
      peerRequests: 100
    })
    expect(await runProgram('diff', ['-r', source, `${source}.restored`])).toMatchObject({ code: 0 })
  })

  // The peer requests each of the 451 blocks from its node, but many at once.
  it('is restored in few round trips through a peer without a replica', async () => {
    const source = newTree()
    expectAtMost(await count(far, 'get', '-o', `${source}.restored`, await seed(source)), {
      roundTrips: 40,
      clientRequests: 10,
      peerRequests: 1.75 * FILES
    })
    expect(await runProgram('diff', ['-r', source, `${source}.restored`])).toMatchObject({ code: 0 })
  })
})
