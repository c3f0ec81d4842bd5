import { readFileSync } from 'node:fs'
import { attack } from '@ipfs-cluster/testing/core/hostile/attack'
import { TRUSTED_ATTACKS, UNTRUSTED_ATTACKS } from '@ipfs-cluster/testing/core/hostile/attacks/index'
import { BitswapClient } from '@ipfs-cluster/testing/ipfs-node/exchange/bitswap/bitswap-client'
import { afterAll, beforeAll, describe, expect } from '@jest/globals'
import { CID } from 'multiformats/cid'
import { needs } from '../../scripts/jest/needs.ts'
import { rawCid } from '../harness/cids.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { MockIpfs } from '../harness/mock-ipfs.ts'
import { startMockIpfs } from '../harness/mock-ipfs.ts'
import { Peer } from '../harness/peer.ts'
import { childOf } from '../harness/processes.ts'
import { until } from '../harness/until.ts'

const SECRET = '17'.repeat(32)
/** Any other name would become part of the protocol names, so that the attacks would miss. */
const CLUSTER_NAME = 'ipfs-cluster'

/** Another one makes other inputs; it is part of the name of the test, and so of every failure. */
const SEED = 7
const COUNT = 100

/** One in so many is taken: each protocol has its own test with all of them. */
const STEP = 4
const PINS = 20

/** MiB that a peer may have in addition after the attacks: what its engine does not give back at once. */
const MAX_GROWTH = 200

/** Lines that all attacks together may leave in the log. */
const MAX_LINES = 400

const MIB = 1 << 20

/** MiB that an IPFS node may ever have had in memory. */
const MAX_IPFS_MEMORY = 400

const directory = temporaryDirectory()
let ipfs: MockIpfs
let peer: Peer

beforeAll(async () => {
  const env = { CLUSTER_SECRET: SECRET, CLUSTER_CRDT_CLUSTERNAME: CLUSTER_NAME }
  ipfs = await startMockIpfs()
  peer = await Peer.init({ directory: directory.path, ipfsPort: ipfs.port, env })
  await peer.start()
  for (let i = 0; i < PINS; i++) await peer.ctl('pin', 'add', '--no-status', rawCid(`pin ${i}`).toString())
})

afterAll(async () => {
  await peer.stop()
  await ipfs.stop()
  directory[Symbol.dispose]()
})

async function pins(): Promise<string[]> {
  return (await (await fetch(`${peer.rest}/allocations`)).text()).split('\n').sort()
}

/** MiB that a process has in memory, or had at most. */
function memory(pid: number | undefined, which: 'VmRSS' | 'VmHWM' = 'VmRSS'): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const [, kibibytes = '0'] = new RegExp(`${which}:\\s+(\\d+)`).exec(status) ?? []
  return Number(kibibytes) / 1024
}

async function expectAlive(): Promise<void> {
  const { status } = await fetch(`${peer.rest}/id`, { signal: AbortSignal.timeout(5000) })
  expect(status).toBe(200)
}

needs('linux').it(`a daemon is unaffected by hostile input on all protocols (seed ${SEED})`, async () => {
  const pinset = await pins()
  const before = memory(peer.daemon.pid)
  const lines = peer.daemon.stderr.split('\n').length
  const target = { address: peer.swarmAddress, secret: Buffer.from(SECRET, 'hex'), clusterName: CLUSTER_NAME }
  for (const each of [...UNTRUSTED_ATTACKS, ...TRUSTED_ATTACKS]) {
    const some = (await each.inputs(SEED, COUNT)).filter((_, i) => i % STEP === SEED % STEP)
    await attack(target, each, some, expectAlive)
  }
  // A member may add pins, and some of the inputs do.
  expect((await pins()).filter((line) => pinset.includes(line))).toEqual(pinset)
  expect(memory(peer.daemon.pid) - before).toBeLessThan(MAX_GROWTH)
  expect(peer.daemon.stderr.split('\n').length - lines).toBeLessThan(MAX_LINES)
  const added = await peer.ctl('pin', 'add', '--no-status', rawCid('afterwards').toString())
  expect(added.code).toBe(0)
  expect(peer.daemon.running).toBe(true)
})

describe('a publicly reachable embedded IPFS node', () => {
  const home = temporaryDirectory()
  let host: Peer

  beforeAll(async () => {
    host = await Peer.init({ directory: home.path })
    await host.start()
  })
  afterAll(async () => {
    await host.kill()
    home[Symbol.dispose]()
  })

  needs('linux').it('uses bounded memory when peers request many blocks and never read', async () => {
    const blocks = Array.from({ length: 100 }, (_, i) => Buffer.alloc(MIB, `block ${i} `))
    const cids = await put('raw', blocks)
    await using peers = new AsyncDisposableStack()
    // A host takes five new connections a second from the same address.
    for (let i = 0; i < 4; i++) await peers.use(await BitswapClient.connect(await swarmAddress())).sendWants(cids)
    let received = 0
    const honest = peers.use(
      await BitswapClient.connect(await swarmAddress(), ({ blocks: some }) => (received += some.length))
    )
    await honest.sendWants(cids)
    await until(async () => Promise.resolve(received === cids.length))
    expect(memory(ipfsNode(), 'VmHWM')).toBeLessThan(MAX_IPFS_MEMORY)
  })

  needs('linux').it('uses bounded memory when it pins blocks that contain only links', async () => {
    const [root] = await put('dag-pb', [
      linksTo(
        await put(
          'dag-pb',
          Array.from({ length: 5 }, (_, i) => manyLinks(i))
        )
      )
    ])
    expect(await rpc(`pin/add?arg=${root?.toString()}`)).toEqual([{ Pins: [root?.toString()] }])
    expect(memory(ipfsNode(), 'VmHWM')).toBeLessThan(MAX_IPFS_MEMORY)
  })

  function ipfsNode(): number {
    return childOf(host.daemon.pid)
  }

  async function swarmAddress(): Promise<string> {
    const [id] = await rpc<{ Addresses: string[] }>('id')
    return id?.Addresses[0] ?? ''
  }

  async function put(codec: string, blocks: readonly Uint8Array<ArrayBuffer>[]): Promise<CID[]> {
    const body = new FormData()
    for (const block of blocks) body.append('file', new Blob([block]))
    return (await rpc<{ Key: string }>(`block/put?cid-codec=${codec}`, body)).map(({ Key }) => CID.parse(Key))
  }

  async function rpc<T>(command: string, body?: FormData): Promise<T[]> {
    const answer = await fetch(`${host.ipfsRpc}/${command}`, { method: 'POST', ...(body && { body }) })
    const lines = (await answer.text()).trim().split('\n')
    return lines.map((line) => JSON.parse(line) as T)
  }
})

/** A dag-pb block of 2 MB whose links all carry their target in themselves. */
function manyLinks(seed: number): Uint8Array<ArrayBuffer> {
  const link = [0x12, 9, 0x0a, 7, 1, 0x55, 0, 3]
  const linkSize = link.length + 3
  const block = Buffer.alloc(190_000 * linkSize)
  for (let i = 0; i * linkSize < block.length; i++) {
    block.set([...link, seed, i >> 8, i], i * linkSize)
  }
  return block
}

/** A dag-pb block with these links. */
function linksTo(cids: readonly CID[]): Uint8Array<ArrayBuffer> {
  return Buffer.concat(cids.flatMap(({ bytes }) => [Uint8Array.of(0x12, bytes.length + 2, 0x0a, bytes.length), bytes]))
}
