import { describe, expect, it } from '@jest/globals'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { Catalog } from '../../src/index.ts'
import { startNode, until } from '../helpers.ts'
import type { TestNode } from '../helpers.ts'

async function status({ gateway }: TestNode, path: string, headers: Record<string, string> = {}): Promise<number> {
  const response = await fetch(`${gateway}/ipfs/${path}`, { headers })
  await response.bytes()
  return response.status
}

/** Stores a directory with the entry `file`, without pinning it. */
async function addDirectory({ client }: TestNode, content: string): Promise<{ root: string; file: string }> {
  const added = await Array.fromAsync(
    client.addAll([{ path: 'file', content }], { pin: false, wrapWithDirectory: true })
  )
  return { file: String(added[0]?.cid), root: String(added[1]?.cid) }
}

describe('the content of the gateway', () => {
  it.each([
    [{}, 200, 404],
    [{ gateway: '/ip4/0.0.0.0/tcp/0' }, 404, 404],
    [{ hosting: { hosts: { 'a.test': 'alias:www' } } }, 404, 404],
    [{ hosting: { serve: 'pinned' as const } }, 404, 404],
    [{ hosting: { serve: 'any' as const } }, 200, 200]
  ])('with %j, gives %i for an unpinned CID, and %i through a proxy', async (init, direct, proxied) => {
    const node = await startNode(init)
    const { file } = await addDirectory(node, 'unpinned')
    expect(await status(node, file)).toBe(direct)
    expect(await status(node, file, { forwarded: 'for=192.0.2.1' })).toBe(proxied)
    expect(await status(node, file, { 'x-forwarded-for': '' })).toBe(proxied)
  })

  it('covers one block for a direct pin, and all paths in any CID version for a recursive pin', async () => {
    const node = await startNode({ hosting: { serve: 'pinned' } })
    const { root, file } = await addDirectory(node, 'content')
    await node.client.pin.add(root, { recursive: false })
    expect(await status(node, `${root}?format=car&dag-scope=block`)).toBe(200)
    expect(await status(node, `${root}/file`)).toBe(404)
    await node.client.pin.add(root)
    expect(await status(node, `${CID.parse(root).toV1().toString(base36)}/file`)).toBe(200)
    expect(await status(node, file)).toBe(404)
    expect(await status(node, `${root}/..%2F${file}`)).not.toBe(200)
    expect(await status(node, `${file}?format=raw`)).toBe(200)
  })

  it('includes the probe CID, but no inline pages or names', async () => {
    const node = await startNode({ hosting: { serve: 'pinned' } })
    expect(await status(node, 'bafkqaaa?format=car')).toBe(200)
    const inline = CID.createV1(0x55, identity.digest(Buffer.from('<html>'))).toString()
    for (const query of ['', '?format=raw&filename=setup.bat']) expect(await status(node, inline + query)).toBe(404)
    const response = await fetch(`${node.gateway}/ipns/example.test`)
    expect(await response.text()).toContain('names are not resolved')
    expect(response.headers.get('cache-control')).toBe('no-store')
  })

  it('includes single blocks of other nodes only if they belong to a pin, or the node is trusted', async () => {
    const holder = await startNode({ profile: 'loopback' })
    const [pinned, other] = [await addDirectory(holder, 'pinned'), await addDirectory(holder, 'other')]
    const catalog: Catalog = {
      pinScopes: async (cids) => cids.map((cid) => (cid.toString() === pinned.root ? 'dag' : 'none')),
      resolveAlias: async () => undefined
    }
    const bootstrap = holder.node.swarmMultiaddrs
    const node = await startNode({ profile: 'loopback', bootstrap, hosting: { serve: 'pinned', catalog } })
    for (const cid of [pinned.root, pinned.file]) expect(await status(node, `${cid}?format=raw`)).toBe(200)
    expect(await status(node, `${other.file}?format=raw`)).toBe(404)
    await node.post(`cluster/members?arg=${holder.node.peerId}&trusted=true`)
    await until(async () => (await status(node, `${other.file}?format=raw`)) === 200)
    expect((await node.post(`block/stat?arg=${other.file}&offline=true`)).ok).toBe(false)
  })

  it('is unavailable if the pinset cannot be read', async () => {
    const fail = (): Promise<never> => Promise.reject(new Error('stalled'))
    const node = await startNode({ hosting: { serve: 'pinned', catalog: { pinScopes: fail, resolveAlias: fail } } })
    const { file } = await addDirectory(node, 'content')
    for (const path of [file, `${file}?format=raw`]) expect(await status(node, path)).toBe(503)
    await until(() => node.node.gatewayStats.requests[503] === 2)
  })

  it('reports an open gateway and a missing alias', async () => {
    const node = await startNode({ hosting: { serve: 'any', hosts: { 'a.test': 'alias:www' } } })
    expect(await (await node.post('cluster/network')).json()).toMatchObject({
      Problems: { openGateway: expect.any(String), missingSite: expect.stringContaining('a.test: alias:www') }
    })
  })
})
