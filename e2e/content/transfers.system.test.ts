/** Uploads whose blocks go from one embedded node to the others. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { TestCluster } from '../harness/cluster.ts'
import type { Peer } from '../harness/peer.ts'
import { pinMany } from '../harness/pins.ts'
import { until } from '../harness/until.ts'

const MIB = 1 << 20
const BOUNDARY = 'd74496d66958873e'

/** An add whose content the test supplies piece by piece. */
class Upload {
  readonly #request: ClientRequest
  readonly #response: Promise<string>
  readonly #pieces: Buffer[] = []

  constructor(peer: Peer, holders: readonly Peer[]) {
    const replicas = `replication-min=${holders.length}&replication-max=${holders.length}`
    const query = `stream-channels=false&${replicas}&user-allocations=${holders.map(({ id }) => id).join()}`
    const headers = { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` }
    this.#request = request(`${peer.rest}/add?${query}`, { method: 'POST', headers })
    this.#request.on('error', () => {})
    this.#response = once(this.#request, 'response').then(([response]) => text(response as IncomingMessage), String)
    this.#request.write(`--${BOUNDARY}\r\nContent-Disposition: form-data; name="file"; filename="file"\r\n\r\n`)
  }

  get content(): Buffer {
    return Buffer.concat(this.#pieces)
  }

  /** Bytes that the peer has not read yet, without those in the kernel. */
  get unsent(): number {
    return this.#request.writableLength
  }

  write(mebibytes: number): void {
    for (let i = 0; i < mebibytes; i++) this.#request.write(this.#pieces[this.#pieces.push(randomBytes(MIB)) - 1])
  }

  /** @returns the CID @throws Error with the response */
  async end(): Promise<string> {
    this.#request.end(`\r\n--${BOUNDARY}--\r\n`)
    const response = await this.#response
    const cid = /"cid":"(\w+)"/.exec(response)?.[1]
    if (cid === undefined) throw new Error(response)
    return cid
  }
}

const ipfs = (peer: Peer, command: string): Promise<Response> => fetch(`${peer.ipfsRpc}/${command}`, { method: 'POST' })

async function repoSize(peer: Peer): Promise<number> {
  return ((await (await ipfs(peer, 'repo/stat')).json()) as { RepoSize: number }).RepoSize
}

async function stores(peer: Peer, cid: string, upload: Upload): Promise<boolean> {
  const isPinned = (await ipfs(peer, `pin/ls?type=recursive&arg=${cid}`)).ok
  return isPinned && upload.content.equals(await (await ipfs(peer, `cat?offline=true&arg=${cid}`)).bytes())
}

/** Bytes that a peer has sent to other peers. */
async function sentBy(peer: Peer): Promise<number> {
  const traffic = (await (await fetch(`${peer.rest}/health/bandwidth`)).json()) as Record<string, { total_out: number }>
  return Object.values(traffic).reduce((sum, { total_out }) => sum + total_out, 0)
}

function nodePid({ daemon: { pid } }: Peer): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim())
}

async function connect(peer: Peer, other: Peer): Promise<void> {
  await until(async () => {
    const { Addresses } = (await (await ipfs(other, 'id')).json()) as { Addresses: string[] }
    return (await ipfs(peer, `swarm/connect?arg=${Addresses[0]}`)).ok
  })
}

/** Starts an upload, and waits until a holder has a part of it. */
async function begin(peer: Peer, holders: readonly [Peer, ...Peer[]]): Promise<Upload> {
  const before = await repoSize(holders[0])
  const upload = new Upload(peer, holders)
  upload.write(4)
  await until(async () => (await repoSize(holders[0])) > before + 2 * MIB)
  return upload
}

describe('an add through a peer that holds no replica', () => {
  // The tests connect the nodes.
  const cluster = new TestCluster({ intervals: 'default', env: { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '0s' } })
  let entry: Peer
  let first: Peer
  let small: Peer

  beforeAll(async () => {
    entry = await cluster.make(undefined, { ipfsPort: undefined })
    first = await cluster.make(undefined, { ipfsPort: undefined })
    small = await cluster.make(undefined, { ipfsPort: undefined, env: { CLUSTER_LIMITS_STORAGE: '40MB' } })
    await cluster.joinAll(cluster.peers)
    await connect(entry, first)
  })

  afterAll(() => cluster[Symbol.asyncDispose]())

  it('takes the block stream only to the holder whose node is not connected', async () => {
    const before = await sentBy(entry)
    const upload = new Upload(entry, [first, small])
    upload.write(8)
    const cid = await upload.end()
    expect([await stores(first, cid, upload), await stores(small, cid, upload)]).toEqual([true, true])
    expect(Math.round(((await sentBy(entry)) - before) / (8 * MIB))).toBe(1)
    expect(await repoSize(entry)).toBeLessThan(MIB)
    await connect(entry, small)
  })

  it('loses no block to a garbage collection', async () => {
    const upload = await begin(entry, [first])
    await (await ipfs(first, 'repo/gc')).text()
    upload.write(1)
    expect(await stores(first, await upload.end(), upload)).toBe(true)
  })

  it('waits for a stalled holder instead of buffering', async () => {
    const upload = await begin(entry, [first])
    process.kill(nodePid(first), 'SIGSTOP')
    try {
      upload.write(96)
      // Another add of this size passes the same peer and node meanwhile.
      const other = new Upload(entry, [small])
      other.write(8)
      await other.end()
      expect(upload.unsent).toBeGreaterThan(48 * MIB)
    } finally {
      process.kill(nodePid(first), 'SIGCONT')
    }
    expect(await stores(first, await upload.end(), upload)).toBe(true)
  })

  it('fails with the error of a holder that fills up, unless another one stores it', async () => {
    const alone = await begin(entry, [small])
    const shared = await begin(entry, [first, small])
    alone.write(40)
    await expect(alone.end()).rejects.toThrow('no space left on device')
    shared.write(40)
    expect(await stores(first, await shared.end(), shared)).toBe(true)
  })

  it('is not acknowledged if the node of its only holder is killed', async () => {
    const upload = await begin(entry, [first])
    const pins = (await entry.ctl('pin', 'ls')).stdout
    process.kill(nodePid(first), 'SIGKILL')
    await expect(upload.end()).rejects.toThrow('failed to put block')
    expect((await entry.ctl('pin', 'ls')).stdout).toBe(pins)
  })
})

describe('an add while the peers fetch other pins', () => {
  it('is confirmed on each holder, also if it is repeated', async () => {
    // A single slot is never preempted, so a pin without a provider blocks all other fetches.
    await using cluster = new TestCluster({ env: { CLUSTER_STATELESS_CONCURRENTPINS: '1' } })
    for (let i = 0; i < 2; i++) await cluster.make(undefined, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
    await pinMany(cluster.at(0), 'without a provider', 3)
    for (const name of ['new', 'repeated']) {
      const added = await cluster
        .at(0)
        .ctlWithInput('urgent', ['add', '--name', name, '--wait', '--wait-timeout', '1m', '-'])
      expect(added).toMatchObject({ code: 0 })
    }
    const { stdout } = await cluster.at(0).ctl('status', '--filter', 'queued')
    expect(stdout.match(/PIN_QUEUED/g)).toHaveLength(4)
  })
})
