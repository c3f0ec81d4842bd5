import { send, targetOf } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { IpfsContent, ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import type { IpfsNode } from '@ipfs-cluster/ipfs-node'
import { create } from 'kubo-rpc-client'
import { FRIEND } from './fake-node.ts'
import { header, serveProxy } from './serve-proxy.ts'
import type { ServedProxy } from './serve-proxy.ts'

const FILE = Array.from({ length: 100_000 }, (_, i) => `${1_000_000 + i}\n`).join('')
const LOST = new ClusterError('ERR_SHARDS_LOST', '3 of 6 shards can be read')

let directory: string
let holder: IpfsNode
let ipfs: IpfsConnector
let root: string
let file: string
let served: ServedProxy

/** The cluster has the content, the node behind the proxy does not. */
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-incomplete-'))
  holder = await ipfsNode({
    repo: directory,
    profile: 'offline',
    api: '/ip4/127.0.0.1/tcp/0',
    gateway: '/ip4/127.0.0.1/tcp/0'
  })
  ipfs = ipfsHttp({ nodeMultiaddress: holder.apiMultiaddr })({})
  const files = [
    { path: 'd/large', content: Buffer.from(FILE), mtime: new Date(1000) },
    { path: 'd/small', content: Buffer.from('small'), mtime: new Date(1000) }
  ]
  for await (const { path, cid } of create({ url: holder.apiMultiaddr }).addAll(files, { cidVersion: 1 })) {
    if (path === 'd') root = cid.toString()
    if (path === 'd/large') file = cid.toString()
  }
})

afterAll(async () => {
  await ipfs.stop?.()
  await holder.stop()
  await rm(directory, { recursive: true, force: true })
})

beforeEach(async () => {
  served = await serveProxy()
  const content = new IpfsContent(ipfs)
  served.cluster.source = content
  for (const cid of [root, file]) served.cluster.incomplete.set(cid, content)
})

async function sendToHolder(path: string): Promise<RawResponse> {
  return send(targetOf(holder.apiMultiaddr), { method: 'POST', path: `/api/v0/${path}` })
}

describe('content with lost parts', () => {
  it.each([
    'cat?arg=/ipfs/ROOT/large',
    'cat/FILE',
    'cat?arg=FILE&offset=262140&length=10',
    'cat?arg=FILE&arg=ROOT/small&offset=799990',
    'cat?arg=ROOT',
    'cat?arg=ROOT/none',
    'cat?arg=FILE&offset=-1',
    'get?arg=FILE',
    'get?arg=ROOT&archive=true&output=x',
    'get?arg=FILE&compress=true&compression-level=9',
    'get?arg=FILE&compress=true&compression-level=10',
    'dag/export?arg=ROOT'
  ])('is served as by a node that has it: %s', async (template) => {
    await using _ = served
    const path = template.replace('ROOT', root).replace('FILE', file)
    const response = await served.send(path)
    const expected = await sendToHolder(path)
    expect(plain(response)).toEqual(plain(expected))
    expect(header(response, 'server')).toMatch(/^ipfs-cluster/)
    expect(served.node.count('POST')).toBeLessThanOrEqual(1)
  })

  it.each([
    ['POST', 'cat?arg=FILE&offline=true'],
    ['POST', 'dag/export?arg=ROOT&local-only=true'],
    ['POST', 'cat?arg=bafkqabtimvwgy3yk'],
    ['POST', 'cat?arg=/ipns/example.org'],
    ['POST', 'cat'],
    ['POST', 'cat?arg=FILE&length=x'],
    ['POST', 'ls?arg=ROOT'],
    ['GET', 'cat?arg=FILE']
  ])('is left to the node for %s %s', async (method, template) => {
    await using _ = served
    const path = template.replace('ROOT', root).replace('FILE', file)
    expect(await served.send(path, { method })).toMatchObject({ status: 404 })
    expect(served.node.requests.map(({ url }) => url)).toEqual([`/api/v0/${path}`])
  })

  it('is refused to pages of origins that the node does not allow', async () => {
    await using _ = served
    const read = (Origin: string): Promise<RawResponse> => served.send(`cat?arg=${root}/small`, { headers: { Origin } })
    expect(await read('http://evil.example')).toMatchObject({ status: 403 })
    const response = await read(FRIEND)
    expect(response).toMatchObject({ status: 200, body: 'small' })
    expect(header(response, 'access-control-allow-origin')).toBe(FRIEND)
  })

  it('returns an error if it cannot be rebuilt, also in the middle', async () => {
    await using _ = served
    let left = 0
    const content = served.cluster.source
    served.cluster.incomplete.set(file, {
      getBlock: async (cid, options) => (left-- > 0 ? content.getBlock(cid, options) : Promise.reject(LOST))
    })
    const lost = await served.send(`cat?arg=${file}`)
    expect(lost).toMatchObject({ status: 500, body: `{"Message":"${LOST.message}","Code":0,"Type":"error"}\n` })
    left = 2
    const cut = await served.send(`cat?arg=${file}`)
    expect(cut).toMatchObject({ status: 200, trailers: [['X-Stream-Error', LOST.message]] })
    expect(cut.body).toHaveLength(262_144)
  })
})

/**
 * Response without the parts that differ between two nodes. Files without a modification time get that of the request.
 */
function plain({ headers, body, ...rest }: RawResponse): unknown {
  const kept = headers.filter(([name]) => !['date', 'server', 'x-extra'].includes(name.toLowerCase())).sort()
  return { ...rest, headers: kept, body: body.replace(/\d{11}\0\d{6}\0 /g, '') }
}
