import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import { damage } from '@ipfs-cluster/testing/ipfs-node/store/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { form, lines, pseudoRandom, startNode, trailersOf, until } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it, jest } from '@jest/globals'
import { Blocks } from '../src/dag/blocks.ts'

const CONTENT = pseudoRandom(1_000_000)

/** Flips a bit in the middle of a file that a node has just added. */
async function damageContent({ repo }: TestNode): Promise<void> {
  const segment = join(repo, 'blocks/00000001.car')
  await damage(segment, Math.floor((await stat(segment)).size / 2))
}

async function add({ post }: TestNode): Promise<string> {
  const [added] = await lines(await post('add?progress=false', { body: form({ f: CONTENT }) }))
  return String(added?.['Hash'])
}

/** @returns undefined if the response has an error, or is incomplete */
async function read(url: string, init?: RequestInit): Promise<Buffer | undefined> {
  const response = await fetch(url, init)
  if (!response.ok) return undefined
  return response.arrayBuffer().then(Buffer.from, () => undefined)
}

async function isListed({ post }: TestNode, cid: string): Promise<boolean> {
  const { status } = await post(`pin/ls?arg=${cid}&type=recursive`)
  const { Keys = {} } = (await (await post('pin/ls?type=recursive')).json()) as { Keys?: Record<string, unknown> }
  expect(Object.hasOwn(Keys, cid)).toBe(status === 200)
  return status === 200
}

describe('pin/verify of pins that share a file', () => {
  const VERSIONS = 5

  async function addVersions({ post }: TestNode): Promise<void> {
    for (let i = 0; i < VERSIONS; i++)
      await lines(await post('add?wrap-with-directory=true', { body: form({ [`name-${i}`]: CONTENT }) }))
  }

  it('reads each block once', async () => {
    const node = await startNode()
    await addVersions(node)
    using get = jest.spyOn(Blocks.prototype, 'get')
    expect(await lines(await node.post('pin/verify?verbose=true'))).toHaveLength(VERSIONS)
    const cids = get.mock.calls.map(([cid]) => cid.toString())
    expect(cids.length).toBeGreaterThan(VERSIONS)
    expect(cids).toEqual([...new Set(cids)])
  })

  it('reports its damage for each pin', async () => {
    const node = await startNode()
    await addVersions(node)
    await damageContent(node)
    const damaged = { Cid: expect.any(String), BadNodes: [expect.anything()] }
    expect(await lines(await node.post('pin/verify'))).toEqual(Array.from({ length: VERSIONS }, () => damaged))
  })
})

describe('a node with a damaged block', () => {
  it('never serves the damaged bytes, and does not list the pin until its content is added again', async () => {
    const node = await startNode()
    const cid = await add(node)
    await damageContent(node)
    expect(await read(`${node.gateway}/ipfs/${cid}`)).toBeUndefined()
    for (const path of [`cat?arg=${cid}`, `dag/export?arg=${cid}`, `get?arg=${cid}`]) {
      // After the first byte, the error is in a trailer. The bytes before the missing block are correct.
      const bytes = await read(`${node.api}/${path}`, { method: 'POST' })
      expect(bytes?.length ?? 0).toBeLessThan(CONTENT.length)
    }
    const [damaged] = await lines(await node.post('pin/verify'))
    expect(damaged).toMatchObject({
      Cid: cid,
      BadNodes: [{ Err: expect.stringContaining('block was not found locally') }]
    })
    await until(async () => !(await isListed(node, cid)))
    // The remaining blocks are kept.
    expect(await lines(await node.post('repo/gc'))).toEqual([])
    expect(await add(node)).toBe(cid)
    expect(await isListed(node, cid)).toBe(true)
    expect(await lines(await node.post('pin/verify?verbose=true'))).toEqual([{ Cid: cid, Ok: true }])
    expect(Buffer.compare((await read(`${node.gateway}/ipfs/${cid}`)) ?? Buffer.alloc(0), CONTENT)).toBe(0)
  })

  it('fetches the block from another node', async () => {
    const node = await startNode({ profile: 'loopback' })
    const other = await startNode({ profile: 'loopback' })
    const cid = await add(node)
    await add(other)
    await node.client.swarm.connect(other.node.swarmMultiaddrs[0] as never)
    await damageContent(node)
    expect(Buffer.compare((await read(`${node.gateway}/ipfs/${cid}`)) ?? Buffer.alloc(0), CONTENT)).toBe(0)
    expect(await lines(await node.post('pin/verify'))).toEqual([])
    expect(await isListed(node, cid)).toBe(true)
  })
})

describe('repo/verify', () => {
  it("reports damage with Kubo's messages, and removes or replaces damaged blocks", async () => {
    const node = await startNode({ profile: 'loopback' })
    const other = await startNode({ profile: 'loopback' })
    await add(node)
    await add(other)
    const verify = async (query = ''): Promise<unknown[]> =>
      (await lines(await node.post(`repo/verify${query}`))).filter(({ Msg }) => Msg !== '')
    const found = /^block bafk\w+ was corrupt \(block in storage has different hash than requested\)/
    expect(await verify()).toEqual([{ Msg: 'verify complete, all blocks validated.', Progress: 0 }])
    await damageContent(node)
    const first = await node.post('repo/verify')
    expect((await lines(first)).at(-1)).toEqual({ Msg: '', Progress: 5 })
    expect(await verify()).toEqual([{ Msg: expect.stringMatching(found), Progress: 0 }])
    expect(await trailersOf(`${node.api}/repo/verify`)).toEqual({
      'x-stream-error': 'verify complete, 1 blocks corrupt'
    })
    await node.client.swarm.connect(other.node.swarmMultiaddrs[0] as never)
    expect(await verify('?heal=true')).toEqual([
      { Msg: expect.stringMatching(/, removed, healed$/), Progress: 0 },
      { Msg: 'verify complete, 1 blocks corrupt, 1 removed, 1 healed', Progress: 0 }
    ])
    expect(await verify()).toEqual([{ Msg: 'verify complete, all blocks validated.', Progress: 0 }])
    await damageContent(node)
    expect(await verify('?drop=true')).toEqual([
      { Msg: expect.stringMatching(/, removed$/), Progress: 0 },
      { Msg: 'verify complete, 1 blocks corrupt, 1 removed', Progress: 0 }
    ])
    expect((await node.post('repo/verify?heal-timeout=x')).status).toBe(500)
  })
})

describe('CIDs with a digest that is too short', () => {
  // sha2-256 with a digest of one byte, and of none.
  const short = ['bafkreaib', 'bafkreaa']

  it('are rejected by all commands', async () => {
    const { post } = await startNode()
    const message = async (path: string, body?: FormData): Promise<unknown> =>
      ((await (await post(path, body && { body })).json()) as { Message?: string }).Message
    for (const length of [0, 1, 19]) {
      expect(await message(`block/put?mhlen=${length}`, form({ f: 'x' }))).toBe(
        `digest too small: sha2-256 digest got ${length} bytes, minimum 20`
      )
    }
    expect((await post('block/put?mhlen=20', { body: form({ f: 'x' }) })).status).toBe(200)
    expect((await post('block/put?mhtype=identity', { body: form({ f: 'x' }) })).status).toBe(200)
    for (const cid of short) {
      for (const command of ['block/get', 'block/stat', 'pin/add', 'cat']) {
        expect(await message(`${command}?arg=${cid}`)).toContain('digest too small')
      }
    }
  })
})
