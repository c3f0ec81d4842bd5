import { startNode, until } from '@ipfs-cluster/testing/ipfs-node/support'
import type { TestNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { describe, expect, it } from '@jest/globals'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { base36 } from 'multiformats/bases/base36'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import type { Catalog } from '../../src/index.ts'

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
    expect(await status(node, file)).toBe(404)
    expect(await status(node, `${file}?format=raw`)).toBe(200)
    expect(await status(node, `${CID.parse(root).toV1().toString(base36)}/file`)).toBe(200)
    expect(await status(node, `${root}/..%2F${file}`)).not.toBe(200)
  })

  it('includes the links of served content while any of their pins exists', async () => {
    const node = await startNode({ hosting: { serve: 'pinned' } })
    const { root, file } = await addDirectory(node, 'content')
    const other = String(
      (await node.client.add({ path: 'other', content: 'content' }, { wrapWithDirectory: true })).cid
    )
    await node.client.pin.add(root)
    for (const each of [root, other]) expect(await status(node, `${each}/`)).toBe(200)
    await node.client.pin.rm(other)
    for (const query of ['', '?format=car', '?format=tar']) expect(await status(node, file + query)).toBe(200)
    // With another codec, the same bytes would have other links.
    expect(await status(node, CID.createV1(0x71, CID.parse(file).multihash).toString())).toBe(404)
    await node.client.pin.rm(root)
    expect(await status(node, file)).toBe(404)
    expect(await status(node, file, { 'cache-control': 'only-if-cached' })).toBe(412)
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
    const pinned = await addDirectory(holder, 'pinned')
    const other = await addDirectory(holder, 'other')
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

describe('the IPNS names of the catalog', () => {
  it('are the only ones that a restricted gateway resolves, without a network or a cache', async () => {
    const key = await generateKeyPair('Ed25519')
    const other = await generateKeyPair('Ed25519')
    const [name = '', unknown] = [key, other].map(({ publicKey }) => publicKey.toCID().toString(base36))
    let record: Uint8Array | undefined
    const catalog: Catalog = {
      pinScopes: async (cids) => cids.map(() => 'dag'),
      resolveAlias: async () => undefined,
      ipnsRecord: async (each) => (each === name ? record : undefined)
    }
    const node = await startNode({ hosting: { serve: 'pinned', catalog } })
    const get = (path: string): Promise<Response> => fetch(node.gateway + path)
    for (const content of ['first', 'second']) {
      const { root } = await addDirectory(node, content)
      record = marshalIPNSRecord(await createIPNSRecord(key, `/ipfs/${root}`, 1, 60_000))
      expect(await (await get(`/ipns/${name}/file`)).text()).toBe(content)
    }
    for (const path of [`/routing/v1/ipns/${name}`, `/ipns/${name}?format=ipns-record`]) {
      const response = await get(path)
      expect(response.headers.get('content-type')).toBe('application/vnd.ipfs.ipns-record')
      expect(Buffer.from(await response.bytes())).toEqual(Buffer.from(record!))
    }
    for (const path of ['/routing/v1/ipns', '/ipns']) expect((await get(`${path}/${unknown}`)).status).toBe(404)
    record = marshalIPNSRecord(await createIPNSRecord(other, '/ipfs/bafkqaaa', 2, 60_000))
    expect((await get(`/ipns/${name}`)).status).toBe(502)
  })
})

describe('/routing/v1/providers', () => {
  async function addresses(
    { gateway }: TestNode,
    path: string,
    headers: Record<string, string> = {}
  ): Promise<unknown> {
    const response = await fetch(`${gateway}/routing/v1/providers/${path}`, { headers })
    const { Providers } = (await response.json()) as { Providers: { Addrs: string[] }[] }
    return Providers.flatMap(({ Addrs }) => Addrs)
  }

  it.each(['pinned', 'any'] as const)('has only pins and their served links with %s', async (serve) => {
    const node = await startNode({ hosting: { serve, trustlessOnly: true } })
    const { root, file } = await addDirectory(node, 'content')
    const self = [`/ip4/127.0.0.1/tcp/${new URL(node.gateway).port}/http`]
    expect(await addresses(node, root)).toEqual([])
    await node.client.pin.add(root)
    expect(await addresses(node, root)).toEqual(self)
    expect(await status(node, `${root}?format=raw`)).toBe(200)
    expect(await addresses(node, file)).toEqual(serve === 'pinned' ? self : [])
    await node.client.pin.rm(root)
    for (const cid of [root, file]) expect(await addresses(node, cid)).toEqual([])
  })

  it('has only the announced HTTP addresses, and applies filters', async () => {
    const https = '/dns4/gateway.example/tcp/443/tls/http'
    const node = await startNode({ announce: ['/ip4/10.0.0.1/tcp/4001', https] })
    const cid = String((await node.client.add('content')).cid)
    for (const query of ['', 'filter-addrs=https,wss', 'filter-protocols=unknown,transport-ipfs-gateway-http'])
      expect(await addresses(node, `${cid}?${query}`)).toEqual([https])
    for (const query of ['filter-addrs=quic-v1', 'filter-addrs=!dns4', 'filter-protocols=transport-bitswap'])
      expect(await addresses(node, `${cid}?${query}`)).toEqual([])
    const stream = await fetch(`${node.gateway}/routing/v1/providers/${cid}`, {
      headers: { accept: 'application/x-ndjson' }
    })
    expect(await stream.json()).toMatchObject({ Schema: 'peer', ID: node.node.peerId })
  })

  it('refuses invalid CIDs and other lookups', async () => {
    const { gateway } = await startNode()
    expect((await fetch(`${gateway}/routing/v1/providers/invalid`)).status).toBe(400)
    expect((await fetch(`${gateway}/routing/v1/peers/name`)).status).toBe(501)
  })
})
