import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { defaultAddParams, parseCid } from '@ipfs-cluster/api'
import type { AddEntry, ClusterClient } from '@ipfs-cluster/client'
import { cborBlock, encodeCarHeader, encodeSectionHeader, rawBlock } from '@ipfs-cluster/dag'
import type { Block } from '@ipfs-cluster/dag'
import { beforeAll, expect, it } from '@jest/globals'
import { shell } from '../cli/encryption.shared.ts'
import { clientOf } from '../harness/client.ts'
import { Link } from '../harness/link.ts'
import type { Peer } from '../harness/peer.ts'
import { until } from '../harness/until.ts'

export const MIB = 1 << 20

/** Uploads blocks with the format `blocks`. The last one is the root. */
export function uploadBlocks(client: ClusterClient, blocks: readonly Block[]): Promise<unknown> {
  const sections = blocks.flatMap(({ cid, data }) => [encodeSectionHeader(cid.bytes, data.length), data])
  const car: AddEntry = { type: 'file', name: 'car', content: [encodeCarHeader([blocks.at(-1)!.cid]), ...sections] }
  return Array.fromAsync(client.add([car], { ...defaultAddParams(), format: 'blocks' }))
}

/** @param start - returns three peers whose IPFS nodes are connected, and the URLs of the commands of those nodes */
export function skipsStoredBlocks(start: () => Promise<{ peers: readonly Peer[]; rpcs: readonly string[] }>): void {
  let peers: readonly Peer[] = []
  let rpcs: readonly string[] = []
  let entry: Peer
  const at = (path: string): string => join(entry.directory, path)
  const ipfs = (rpc: string, command: string): Promise<Response> => fetch(`${rpc}/${command}`, { method: 'POST' })
  const add = (link: Link, words: string): Promise<string> =>
    shell(entry, `ipfs-cluster-ctl --host ${link.host} add -r -Q ${words}`)

  /** Waits until the node of each allocated peer has pinned the CID, and has the bytes of a file. */
  async function expectStored(cid: string, path: string, file: string): Promise<void> {
    const { allocations } = await clientOf(entry).allocation(parseCid(cid))
    for (const rpc of rpcs.filter((_, i) => allocations?.length === 0 || allocations?.includes(peers[i]!.id))) {
      await until(async () => (await ipfs(rpc, `pin/ls?type=recursive&arg=${cid}`)).ok)
      const stored = await (await ipfs(rpc, `cat?offline=true&arg=${cid}${path}`)).bytes()
      expect(readFileSync(at(file)).equals(stored)).toBe(true)
    }
  }

  function createTree(name: string, files: number): void {
    mkdirSync(at(name), { recursive: true })
    for (let i = 0; i < files; i++) writeFileSync(at(`${name}/${i}`), randomBytes(MIB))
  }

  beforeAll(async () => {
    ;({ peers, rpcs } = await start())
    entry = peers[0]!
  })

  it('sends only the changes to the peer that has a tree, and lets further peers fetch the rest', async () => {
    using link = await Link.open(entry.restPort)
    createTree('tree', 8)
    await add(link, `--rmin 1 --rmax 1 --allocations ${peers[2]!.id} tree`)
    for (const replicas of [1, 3]) {
      writeFileSync(at('tree/0'), `changed for ${replicas} replicas`)
      let cid = ''
      const { up } = await link.count(async () => (cid = await add(link, `--rmin ${replicas} --rmax ${replicas} tree`)))
      expect(up).toBeLessThan(20_000)
      for (const name of ['0', '7']) await expectStored(cid, `/${name}`, `tree/${name}`)
    }
  })

  it('completes a tree whose halves are on different peers', async () => {
    using link = await Link.open(entry.restPort)
    for (const i of [1, 2]) {
      createTree(`halves/${i}`, 2)
      await add(link, `--rmin 1 --rmax 1 --allocations ${peers[i]!.id} halves/${i}`)
    }
    const output = await shell(entry, '$CTL add -r --rmin 2 --rmax 2 halves')
    expect(output.split('\n')).toHaveLength(7)
    await expectStored(output.split(' ').at(-2)!, '/1/1', 'halves/1/1')
  })

  it('sends the blocks that a garbage collection removes after the query', async () => {
    using link = await Link.open(entry.restPort)
    createTree('garbage', 1)
    await add(link, '--no-pin garbage')
    writeFileSync(at('garbage/new'), randomBytes(MIB))
    // A small upload reaches the nodes only at its end, and Kubo would wait for that.
    link.after('up', 200_000, () =>
      Promise.race([shell(entry, '$CTL ipfs gc'), once(AbortSignal.timeout(5000), 'abort')])
    )
    await expectStored(await add(link, 'garbage'), '/0', 'garbage/0')
  })

  it('pins nothing with a missing, wrong or denied block', async () => {
    const client = clientOf(entry)
    const leaf = rawBlock(randomBytes(100))
    const other = rawBlock(randomBytes(100))
    const inner = cborBlock([leaf.cid])
    const root = cborBlock([inner.cid])
    await expect(uploadBlocks(client, [inner, root])).rejects.toMatchObject({ status: 422 })
    await expect(uploadBlocks(client, [{ ...leaf, data: other.data }, inner, root])).rejects.toThrow('mismatch')
    await uploadBlocks(client, [leaf, inner])
    await client.denylist.add(leaf.cid)
    await expect(uploadBlocks(client, [root])).rejects.toMatchObject({ status: 410 })
    await expect(client.allocation(root.cid)).rejects.toMatchObject({ status: 404 })
    await client.denylist.remove(leaf.cid)
  })
}
