import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from './cluster.ts'
import { temporaryDirectory } from './directory.ts'
import { discardUnpinned } from './garbage.ts'
import type { Namespace } from './namespace.ts'
import { OUR_BINS } from './peer.ts'
import type { Peer } from './peer.ts'
import { LONG_GRACE_PERIOD } from './safeguards.ts'
import { until } from './until.ts'

/** An erasure-coded file on five peers with embedded IPFS nodes. Each has a shard, and any three are enough. */
export class CodedFile implements AsyncDisposable {
  readonly content: Buffer = randomBytes(6 * 1024 * 1024 + 1234)
  // If a short-lived metric expired during the add, one peer would get two shards.
  // Reads must work before the lost shards are rebuilt.
  readonly #cluster = new TestCluster({ intervals: 'default', env: LONG_GRACE_PERIOD })
  #root = ''

  /** Starts the peers and adds the file. */
  async add(namespace?: Namespace): Promise<void> {
    const cluster = this.#cluster
    const options = { ipfsPort: undefined, ...(namespace && { namespace }) }
    for (let i = 0; i < 5; i++) await cluster.make(OUR_BINS, options)
    await cluster.joinAll(cluster.peers)
    using directory = temporaryDirectory()
    const path = join(directory.path, 'file')
    writeFileSync(path, this.content)
    const { code, stdout, stderr } = await cluster.at(0).ctl('add', '--quieter', '--redundancy=standard', path)
    if (code !== 0) throw new Error(`add failed: ${stderr}`)
    this.#root = stdout.trim()
    // The pinset replicates asynchronously, and the first peer may be among those that are killed.
    const countPins = async ({ rest }: Peer): Promise<number> =>
      (await (await fetch(`${rest}/allocations`)).text()).split('\n').length
    await until(async () => new Set(await Promise.all(cluster.peers.map(countPins))).size === 1)
  }

  /** CID of the file. */
  get root(): string {
    return this.#root
  }

  /** Connects an IPFS node to those of the peers. @param rpc - URL of its RPC API */
  async connect(rpc: string): Promise<void> {
    for (const peer of this.#cluster.peers) {
      const { Addresses } = await call<{ Addresses: string[] }>(`${peer.ipfsRpc}/id`)
      await call(`${rpc}/swarm/connect?arg=${Addresses[0]}`)
    }
  }

  /** Kills two peers with data shards, and their IPFS nodes. */
  async loseTwoPeers(): Promise<void> {
    const { rest, ipfsRpc } = this.#cluster.at(0)
    const { reference } = await call<{ reference: string }>(`${rest}/allocations/${this.#root}`, 'GET')
    const manifest = await call<Record<string, { '/': string }>>(`${ipfsRpc}/dag/get?arg=${reference}`)
    const lost: string[] = []
    for (const shard of ['0', '1']) {
      const pin = await call<{ allocations: string[] }>(`${rest}/allocations/${manifest[shard]?.['/']}`, 'GET')
      lost.push(...pin.allocations)
    }
    await discardUnpinned(this.#cluster.peers)
    const peers = this.#cluster.peers.filter(({ id }) => lost.includes(id))
    await Promise.all(peers.map(async (peer) => peer.killWithNode()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#cluster[Symbol.asyncDispose]()
  }
}

async function call<T>(url: string, method = 'POST'): Promise<T> {
  const answer = await fetch(url, { method })
  if (!answer.ok) throw new Error(`${url}: ${await answer.text()}`)
  return (await answer.json()) as T
}
