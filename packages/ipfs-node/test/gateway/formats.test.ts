import { readFile, selectBlocks, unixfsNode } from '@ipfs-cluster/dag/read'
import { collect } from '@ipfs-cluster/testing/ipfs-node/support'
import { CarBlockIterator } from '@ipld/car/iterator'
import * as dagCbor from '@ipld/dag-cbor'
import { describe, expect, it } from '@jest/globals'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import * as fc from 'fast-check'
import { createIPNSRecord, marshalIPNSRecord } from 'ipns'
import { CID } from 'multiformats/cid'
import { negotiate } from '../../src/gateway/formats.ts'
import { Names } from '../../src/names/names.ts'
import { DagBuilder } from '../unixfs/support.ts'
import { ipfs, startGateway } from './support.ts'

const dag = new DagBuilder()
const a = dag.raw('aaaa')
const b = dag.raw('bbbb')
const file = dag.file([a, b, a].map((cid) => [cid, 4]))
const shard = dag.shard({ '00b': b })
const hamt = dag.shard({ '00': shard, '01a': a })
const cbor = dag.block(dagCbor.code, dagCbor.encode({ link: a, text: '<script>' }))
const root = dag.directory({ file, hamt, cbor, inline: CID.parse('bafkqaaa') })

describe('a CAR response', () => {
  it.each([
    ['/file', '', [root, file, a, b]],
    ['/file', 'car-dups=y', [root, file, a, b, a]],
    ['/file', 'dag-scope=block', [root, file]],
    ['/file', 'entity-bytes=4:7', [root, file, b]],
    ['/file', 'entity-bytes=-5:*', [root, file, b, a]],
    ['/file', 'entity-bytes=1:-9', [root, file, a]],
    ['/file', 'entity-bytes=99:*', [root, file]],
    ['/hamt', 'dag-scope=entity', [root, hamt, shard]],
    ['/cbor', 'dag-scope=entity', [root, cbor]],
    ['/cbor/link', '', [root, cbor, a]],
    ['/inline', '', [root]],
    ['', 'dag-scope=entity', [root]]
  ])('has exactly the blocks for %s?%s', async (path, query, expected) => {
    const { get } = await startGateway(dag)
    const { bytes } = await get(ipfs(root, `${path}?format=car&${query}`))
    const blocks = await collect(await CarBlockIterator.fromBytes(bytes))
    expect(blocks.map(({ cid }) => cid.toString())).toEqual(expected.map(String))
  })

  it('has each block that a range needs once, in any file', async () => {
    const fileOf = (parts: [CID, number][]): [CID, number] => [
      dag.file(parts),
      parts.reduce((sum, [, size]) => sum + size, 0)
    ]
    const leaves = fc.constantFrom<[CID, number]>([a, 4], [b, 4])
    const parents = (parts: typeof leaves): typeof leaves => fc.array(parts, { minLength: 1, maxLength: 3 }).map(fileOf)
    await fc.assert(
      fc.property(parents(parents(parents(leaves))), fc.nat(30), fc.nat(60), async ([top], from, extra) => {
        const needed = new Set<string>()
        const get = (cid: CID): Promise<Uint8Array> => dag.blocks.get(cid).finally(() => needed.add(cid.toString()))
        await collect(readFile({ get }, await unixfsNode({ get }, top), { offset: from, length: extra + 1 }))
        const range = { from, to: from + extra }
        const selected = await collect(selectBlocks(dag.blocks, top, { scope: 'entity', range, duplicates: false }))
        expect(selected.map(({ cid }) => cid.toString()).sort()).toEqual([...needed].sort())
      }),
      { numRuns: 50 }
    )
  })

  it('rejects invalid parameters', async () => {
    const { get } = await startGateway(dag)
    for (const query of ['dag-scope=x', 'entity-bytes=5:1', 'entity-bytes=1', 'car-version=2', 'car-dups=x']) {
      expect([query, (await get(ipfs(root, `?format=car&${query}`))).status]).toEqual([query, 400])
    }
  })

  it('has an ETag and a location for each variant', async () => {
    const { get } = await startGateway(dag)
    const { headers } = await get(ipfs(file), { Accept: 'application/vnd.ipld.car; dups=y' })
    expect(headers['content-location']).toBe(ipfs(file, '?format=car&car-dups=y'))
    const known = { 'If-None-Match': headers.etag! }
    expect((await get(headers['content-location']!, known)).status).toBe(304)
    expect((await get(ipfs(file, '?format=car'), known)).status).toBe(200)
    expect((await get(ipfs(root, '/file?format=car&car-dups=y'), known)).status).toBe(200)
  })
})

describe('the gateway', () => {
  it.each([
    [null, 'application/vnd.ipld.raw;q=0.5, Application/X-Tar', 'tar'],
    [null, 'application/vnd.ipld.raw;q=0', undefined],
    [null, 'text/html,application/json;q=0.9', undefined],
    ['car', 'application/vnd.ipld.raw', 'car']
  ])('negotiates format=%s and Accept: %s', (name, accept, format) => {
    expect(negotiate(name, accept).format).toBe(format)
  })

  it.each([
    ['/cbor', 200, 'application/vnd.ipld.dag-cbor'],
    ['/cbor?format=cbor', 200, 'application/cbor'],
    ['/cbor?format=dag-json', 406, 'text/plain'],
    ['/cbor/text', 501, 'text/plain'],
    ['/file?format=dag-cbor', 406, 'text/plain'],
    ['/file?format=zip', 400, 'text/plain'],
    ['/file?filename=a.html', 200, 'text/plain']
  ])('responds to %s with %d and %s', async (path, status, type) => {
    const { get } = await startGateway(dag)
    expect(await get(ipfs(root, path))).toMatchObject({
      status,
      headers: { 'content-type': expect.stringContaining(type) }
    })
  })

  it('escapes names and values in pages and headers', async () => {
    const { get } = await startGateway(dag)
    const name = '"><script>\r\nX-Forged: é'
    const encoded = encodeURIComponent(name)
    const hostile = dag.directory({ [name]: dag.directory({ [name]: a }) })
    for (const path of [ipfs(cbor), ipfs(hostile, `/${encoded}/`)]) {
      const { text } = await get(path, { Accept: 'text/html' })
      expect([text.includes('<script>'), text.includes('&lt;script&gt;')]).toEqual([false, true])
    }
    const { headers } = await get(ipfs(hostile, `/${encoded}/${encoded}?download=true`))
    expect(headers['content-disposition']).toContain('attachment; filename="\\"><script>__X-Forged: _"; filename*=')
    expect(headers['x-forged']).toBeUndefined()
  })

  it('sends the first range, the CIDs of the path and CORS headers', async () => {
    const { get } = await startGateway(dag)
    const headers = { 'x-ipfs-roots': [root, file].join(), 'x-ipfs-path': ipfs(root, '/file') }
    expect(await get(ipfs(root, '/file'), { Range: 'bytes=3-4,0-1' })).toMatchObject({
      status: 206,
      text: 'ab',
      headers
    })
    expect(await get(ipfs(a), {}, 'OPTIONS')).toMatchObject({
      status: 204,
      headers: { 'access-control-allow-origin': '*' }
    })
  })

  it('keeps the entries of a tar archive below its root', async () => {
    const { get } = await startGateway(dag)
    const escaping = dag.directory({ '../x': a })
    const inside = dag.directory({ sub: escaping })
    expect((await get(ipfs(escaping, '?format=tar'))).status).toBe(400)
    expect((await get(ipfs(dag.directory({ 'link/x': a }), '?format=tar'))).status).toBe(400)
    expect((await get(ipfs(inside, '?format=tar'))).text).toContain(`${inside.toString()}/x\0`)
  })

  it('serves only valid IPNS records', async () => {
    const [key, other] = await Promise.all([generateKeyPair('Ed25519'), generateKeyPair('Ed25519')])
    const name = peerIdFromPrivateKey(key).toString()
    const forged = peerIdFromPrivateKey(other).toString()
    const record = marshalIPNSRecord(await createIPNSRecord(key, ipfs(a), 1, 3_600_000, { ttlNs: 7_000_000_000n }))
    const { get } = await startGateway(dag, {}, new Names({}, { [name]: record, [forged]: record }))
    expect((await get(`/ipns/${name}?format=ipns-record`)).bytes).toEqual(Buffer.from(record))
    expect((await get(`/ipns/${forged}?format=ipns-record`)).status).toBe(502)
    const { location = '' } = (await get(`/ipns/${name}`)).headers
    expect(await get(location)).toMatchObject({ text: 'aaaa', headers: { 'cache-control': 'public, max-age=7' } })
  })

  it('sends only verifiable responses with trustlessOnly', async () => {
    const { get } = await startGateway(dag, { trustlessOnly: true })
    const paths = ['?format=raw', '/file?format=car', '/file?format=raw', '/file', '?format=tar']
    const responses = await Promise.all(paths.map((path) => get(ipfs(root, path))))
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 406, 406, 406])
  })
})
