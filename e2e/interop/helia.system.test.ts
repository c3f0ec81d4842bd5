import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { needs, pathOf } from '../../scripts/jest/needs.ts'
import { SOURCE_CONDITION } from '../../scripts/lib/project.ts'
import { TestCluster } from '../harness/cluster.ts'
import { temporaryDirectory } from '../harness/directory.ts'
import type { Kubo } from '../harness/ipfs.ts'
import { startKubo } from '../harness/ipfs.ts'
import { Namespace } from '../harness/namespace.ts'
import type { Peer } from '../harness/peer.ts'
import { OUR_BINS } from '../harness/peer.ts'
import { pin, unpin } from '../harness/pins.ts'
import { Program } from '../harness/process.ts'
import { until } from '../harness/until.ts'

const KINDS = ['Kubo', 'Helia', 'embedded'] as const

/** A peer, with direct access to its IPFS node. */
interface Member {
  peer: Peer
  /** Stores a file without pinning it. Returns its CID. */
  store(content: Buffer): Promise<string>
  /** Reads a file without fetching blocks. Returns undefined if any is missing. */
  read(cid: string): Promise<Buffer | undefined>
}

needs('kubo', 'namespaces').describe('a cluster with Kubo, Helia and embedded nodes', () => {
  const directory = temporaryDirectory()
  const files = new Map<string, Buffer>()
  let members: Record<(typeof KINDS)[number], Member>
  let namespace: Namespace
  let cluster: TestCluster
  let kubo: Kubo | undefined
  let heliaPeer: Program | undefined
  let heliaPort: number
  let heliaUrl: string

  beforeAll(async () => {
    namespace = await Namespace.open()
    const env = { CLUSTER_IPFSHTTP_CONNECTSWARMSDELAY: '1s', CLUSTER_PEERWATCHINTERVAL: '1s' }
    cluster = new TestCluster({ namespace, env })
    kubo = await startKubo(pathOf('kubo'), directory.path, namespace)
    heliaPort = namespace.ports(2)[0]!
    heliaUrl = `http://127.0.0.1:${await namespace.reach(heliaPort)}`
    members = {
      Kubo: rpcMember(await cluster.add(OUR_BINS, { ipfsPort: kubo.port })),
      embedded: rpcMember(await cluster.add(OUR_BINS, { ipfsPort: undefined })),
      Helia: {
        peer: await cluster.make(OUR_BINS, { ipfsPort: heliaPort }),
        store: async (content) => String(await post(`${heliaUrl}/add`, new Blob([new Uint8Array(content)]))),
        read: (cid) => post(`${heliaUrl}/cat/${cid}`)
      }
    }
    await startHeliaPeer()
  })
  afterAll(async () => {
    await heliaPeer?.stop('SIGKILL')
    await cluster[Symbol.asyncDispose]()
    await kubo?.stop()
    await namespace[Symbol.asyncDispose]()
    directory[Symbol.dispose]()
  })

  const pairs = KINDS.flatMap((from) => KINDS.filter((to) => to !== from).map((to) => [from, to] as const))

  // One target at a time, so that it cannot get the blocks from the third node.
  it.each(pairs)('replicates from %s to %s', async (from, to) => {
    const content = randomBytes(1_500_000)
    const cid = await members[from].store(content)
    expect(await holders(cid, content)).toEqual([from])
    const { peer } = members[to]
    await pin(members[from].peer, cid, { replication: '1', 'user-allocations': peer.id })
    await until(async () => (await statuses(peer, cid))[peer.id] === 'pinned')
    expect(await holders(cid, content)).toEqual(KINDS.filter((kind) => kind === from || kind === to))
    await unpin(peer, cid)
  })

  it.each(KINDS)('replicates content added on the peer with %s to all nodes', async (kind) => {
    const content = randomBytes(700_000)
    const { cid } = JSON.parse(String(await post(`${members[kind].peer.rest}/add`, formOf(content)))) as { cid: string }
    await untilPinned(cid)
    expect(await holders(cid, content)).toEqual(KINDS)
    files.set(cid, content)
  })

  it('keeps pins through a crash of the Helia peer, helia.gc() and a collection of the cluster', async () => {
    await heliaPeer?.stop('SIGKILL')
    await startHeliaPeer()
    const garbage = await members.Helia.store(randomBytes(700_000))
    expect(await post(`${heliaUrl}/gc`)).toBeDefined()
    expect(await members.Helia.read(garbage)).toBeUndefined()
    await collectGarbage()
    expect(files.size).toBe(KINDS.length)
    for (const [cid, content] of files) {
      expect(await holders(cid, content)).toEqual(KINDS)
      await untilPinned(cid)
    }
  })

  it('removes content from all nodes after an unpin on any peer', async () => {
    expect(files.size).toBe(KINDS.length)
    for (const [index, [cid, content]] of [...files].entries()) {
      await unpin(members[KINDS[index]!].peer, cid)
      await until(async () => {
        await collectGarbage()
        return (await holders(cid, content)).length === 0
      })
    }
  })

  async function startHeliaPeer(): Promise<void> {
    const { env, prefix } = members.Helia.peer
    const program = join(import.meta.dirname, '../harness/programs/helia-peer.ts')
    const others = [members.Kubo, members.embedded].map(({ peer }) => peer.swarmAddress)
    const args = [`--conditions=${SOURCE_CONDITION}`, program, String(heliaPort), ...others]
    heliaPeer = new Program(process.execPath, args, { env, prefix })
    await heliaPeer.waitFor(/^ready$/m, 120_000)
    for (const { rest } of cluster.peers) {
      for (const name of ['ping', 'freespace', 'tag:group']) {
        await until(async () => ((await (await fetch(`${rest}/monitor/metrics/${name}`)).json()) as []).length > 2)
      }
    }
  }

  /** The nodes that have every block of a file. */
  async function holders(cid: string, content: Buffer): Promise<string[]> {
    const replicas = await Promise.all(KINDS.map((kind) => members[kind].read(cid)))
    return KINDS.filter((_, index) => replicas[index]?.equals(content))
  }

  async function untilPinned(cid: string): Promise<void> {
    await until(async () => Object.values(await statuses(members.Kubo.peer, cid)).join() === 'pinned,pinned,pinned')
  }

  async function collectGarbage(): Promise<void> {
    for (const { rest } of cluster.peers) {
      expect(String(await post(`${rest}/ipfs/gc?local=true`))).not.toMatch(/^undefined$|"error":"[^"]/)
    }
  }
})

function rpcMember(peer: Peer): Member {
  return {
    peer,
    store: async (content) => {
      const added = await post(`${peer.ipfsRpc}/add?pin=false`, formOf(content))
      return (JSON.parse(String(added)) as { Hash: string }).Hash
    },
    read: (cid) => post(`${peer.ipfsRpc}/cat?arg=${cid}&offline=true`)
  }
}

function formOf(content: Buffer): FormData {
  const form = new FormData()
  form.append('file', new Blob([new Uint8Array(content)]), 'file')
  return form
}

/** @returns the body of the response, or undefined for an error status */
async function post(url: string, body?: Blob | FormData): Promise<Buffer | undefined> {
  const response = await fetch(url, { method: 'POST', body })
  const bytes = Buffer.from(await response.arrayBuffer())
  return response.ok ? bytes : undefined
}

async function statuses(peer: Peer, cid: string): Promise<Record<string, string>> {
  const response = await fetch(`${peer.rest}/pins/${cid}`)
  const { peer_map: entries } = (await response.json()) as { peer_map: Record<string, { status: string }> }
  return Object.fromEntries(Object.entries(entries).map(([id, { status }]) => [id, status]))
}
