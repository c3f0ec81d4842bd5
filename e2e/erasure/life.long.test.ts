import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { createHash, hash, randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../harness/cluster.ts'
import { TWO_TO_THREE_REPLICAS } from '../harness/replicas.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import { discardUnpinned } from '../harness/garbage.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

const ENV = { ...TWO_TO_THREE_REPLICAS, CLUSTER_STATESYNCINTERVAL: '1s', CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s' }
const MIB = 1024 * 1024

/** As much of a pin as these tests look at. */
interface Listed {
  cid: string
  type: string
  name: string
  metadata: Record<string, string> | null
  allocations: string[]
}

/** What a peer has in its pinset, by the CIDs. */
async function pinsetOf(peer: Peer): Promise<Map<string, Listed>> {
  const lines = (await (await fetch(`${peer.rest}/allocations?filter=all`)).text()).split('\n')
  const pins = lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Listed)
  return new Map(pins.map((pin) => [pin.cid, pin]))
}

/** What the IPFS node of a peer has pinned. */
async function pinnedBy(peer: Peer): Promise<string[]> {
  const answer = await fetch(`${peer.ipfsRpc}/pin/ls`, { method: 'POST' })
  const { Keys = {} } = (await answer.json()) as { Keys?: Record<string, { Type: string }> }
  return Object.keys(Keys).filter((cid) => Keys[cid]?.Type !== 'indirect')
}

/** A file that is added in groups of small shards, and goes on until it is ended. */
class Upload {
  readonly #hash = createHash('sha256')
  readonly #answer: Promise<string>
  #isEnding = false
  #sent = 0

  /** @param limit - MiB after which the upload waits for its end */
  constructor(peer: Peer, limit = Infinity) {
    this.#answer = fetch(`${peer.rest}/add?redundancy=standard&shard-size=${2 * MIB}`, {
      method: 'POST',
      headers: { 'content-type': 'multipart/form-data; boundary=b0undary' },
      body: this.#body(limit),
      duplex: 'half'
    }).then(async (answer) => answer.text())
    this.#answer.catch(() => (this.#isEnding = true))
  }

  get digest(): string {
    return this.#hash.digest('hex')
  }

  /** Resolves when some more groups have been sent. */
  async more(): Promise<void> {
    const goal = this.#sent + 16
    await until(async () => this.#sent > goal)
  }

  /** Ends the file, and gives what came of it. */
  async end(): Promise<{ cid: string; redundancy: string }> {
    this.#isEnding = true
    const lines = (await this.#answer).trim().split('\n')
    return JSON.parse(lines.at(-1) ?? '') as { cid: string; redundancy: string }
  }

  async *#body(limit: number): AsyncGenerator<Uint8Array> {
    yield Buffer.from('--b0undary\r\nContent-Disposition: form-data; name="file"; filename="f"\r\n\r\n')
    while (!this.#isEnding) {
      const piece = randomBytes(MIB)
      this.#hash.update(piece)
      yield piece
      this.#sent++
      // When the connection is gone nobody holds this up any more: it must be heard of.
      await new Promise(setImmediate)
      if (this.#sent >= limit) await until(async () => this.#isEnding)
    }
    yield Buffer.from('\r\n--b0undary--\r\n')
  }
}

/** Peers with embedded IPFS nodes: two of their shards are enough to read a pin. */
describe('erasure coding on four peers', () => {
  const directory = temporaryDirectory()
  const file = join(directory.path, 'file')
  const cluster = new TestCluster({ env: ENV })
  let root = ''

  beforeAll(async () => {
    for (let i = 0; i < 4; i++) await cluster.make(OUR_BINS, { ipfsPort: undefined })
    await cluster.joinAll(cluster.peers)
  })
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  /** Resolves when each IPFS node has pinned what the pinset says that it should, and nothing else. */
  async function nodesAgree(): Promise<void> {
    for (const peer of cluster.peers) {
      let wanted = ''
      let held = ''
      const isSo = async (): Promise<boolean> => {
        const pins = [...(await pinsetOf(peer)).values()]
        const own = pins.filter(({ type, allocations }) => type === 'clusterdag-pin' || allocations.includes(peer.id))
        wanted = own
          .map(({ cid }) => cid)
          .toSorted()
          .join()
        held = (await pinnedBy(peer)).toSorted().join()
        return wanted === held
      }
      await until(isSo).catch((cause: unknown) => {
        throw new Error(`peer ${cluster.peers.indexOf(peer)} should hold ${wanted}, and holds ${held}`, { cause })
      })
    }
  }

  async function convert(redundancy: string): Promise<string> {
    const { code, stderr } = await cluster.at(1).ctl('ec', 'convert', '--redundancy', redundancy, root)
    expect({ code, stderr }).toMatchObject({ code: 0 })
    return stderr
  }

  it('converts between replicas and shards, including on the IPFS nodes', async () => {
    writeFileSync(file, randomBytes(3 * MIB))
    const added = await cluster.at(0).ctl('add', '--quieter', '--name=n', '--metadata=k=v', file)
    root = added.stdout.trim()
    await nodesAgree()

    expect(await convert('standard')).toContain('tolerates the loss of any 2 peers')
    const coded = [...(await pinsetOf(cluster.at(1))).values()]
    expect(coded.map(({ type }) => type).toSorted()).toEqual([
      'clusterdag-pin',
      'meta-pin',
      ...Array<string>(5).fill('shard-pin')
    ])
    await nodesAgree()

    await convert('none')
    // The obsolete shards are removed in the background, after `repair.release_after`.
    for (const peer of cluster.peers) await until(async () => (await pinsetOf(peer)).size === 1)
    const copied = [...(await pinsetOf(cluster.at(1))).values()]
    expect(copied).toMatchObject([{ cid: root, type: 'pin', name: 'n', metadata: { k: 'v' } }])
    await nodesAgree()
  })

  it('removes a partial add after the killed peer restarts', async () => {
    const adder = cluster.at(2)
    const other = cluster.at(0)
    const { size } = await pinsetOf(other)
    // Three whole groups of five pins. A kill while a group is being pinned would leave provisional pins for ten minutes.
    const upload = new Upload(adder, 13)
    await until(async () => (await pinsetOf(other)).size === size + 15)
    await adder.kill()
    await expect(upload.end()).rejects.toThrow()
    expect((await pinsetOf(other)).size).toBeGreaterThan(size)
    await cluster.join(adder)
    await until(async () => (await pinsetOf(other)).size === size)
    await nodesAgree()
  })

  it('completes an add when a peer that receives shards is killed', async () => {
    const adder = cluster.at(0)
    const holder = cluster.at(3)
    const upload = new Upload(adder)
    await until(async () => (await pinsetOf(adder)).size > 10)
    await holder.kill()
    await upload.more()
    const { cid, redundancy } = await upload.end()
    expect(redundancy).toContain('being rebuilt on other peers')
    await discardUnpinned(cluster.peers)
    const content = await fetch(`${adder.rest}/content/${cid}`)
    expect(hash('sha256', Buffer.from(await content.arrayBuffer()))).toBe(upload.digest)
    await adder.ctl('pin', 'rm', cid)
    await cluster.join(holder)
    await nodesAgree()
  })
})
