import { open } from '@ipfs-cluster/testing/http/raw-client'
import type { RawResponse } from '@ipfs-cluster/testing/http/raw-client'
import { serve, until } from '@ipfs-cluster/testing/http/serve'
import type { Served } from '@ipfs-cluster/testing/http/serve'
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClusterError } from '@ipfs-cluster/api'
import { IpfsContent, ipfsHttp } from '@ipfs-cluster/core/ipfs'
import type { IpfsConnector } from '@ipfs-cluster/core/ipfs'
import { ipfsNode } from '@ipfs-cluster/ipfs-node'
import type { IpfsNode } from '@ipfs-cluster/ipfs-node'
import { create } from 'kubo-rpc-client'

const LARGE = randomBytes(3_000_000)
const PAGE = '<!DOCTYPE html><script>fetch("/pins")</script>'
const UNKNOWN = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const CBOR = 'bafyreigbtj4x7ip5legnfznufuopl4sg4knzc2cof6duas4b3q2fy6swua'

let directory: string
let node: IpfsNode
let ipfs: IpfsConnector
let served: Served
let root: string

/** The API over an IPFS node with a directory. */
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'ipfs-cluster-content-'))
  node = await ipfsNode({
    repo: directory,
    profile: 'offline',
    api: '/ip4/127.0.0.1/tcp/0',
    gateway: '/ip4/127.0.0.1/tcp/0'
  })
  ipfs = ipfsHttp({ nodeMultiaddress: node.apiMultiaddr })({})
  served = await serve()
  served.cluster.source = new IpfsContent(ipfs)
  const files = [
    { path: 'd/page.html', content: Buffer.from(PAGE) },
    { path: 'd/50 % of #1?.txt', content: Buffer.from('odd') },
    { path: 'd/sub/large', content: LARGE },
    { path: 'd/none', content: Buffer.alloc(0) }
  ]
  const rpc = create({ url: node.apiMultiaddr })
  for await (const { path, cid } of rpc.addAll(files, { cidVersion: 1 })) if (path === 'd') root = cid.toString()
})

afterAll(async () => {
  await served[Symbol.asyncDispose]()
  await ipfs.stop?.()
  await node.stop()
  await rm(directory, { recursive: true, force: true })
})

function get(path: string, headers: Record<string, string> = {}, method = 'GET'): Promise<RawResponse> {
  return served.send({ method, path: `/content/${path}`, headers })
}

function header({ headers }: RawResponse, name: string): string | undefined {
  return headers.find(([key]) => key === name)?.[1]
}

async function bytesOf(path: string, headers: Record<string, string> = {}): Promise<Buffer> {
  const { host, port } = served.target
  const response = await fetch(`http://${host}:${port}/content/${path}`, { headers })
  return Buffer.from(await response.arrayBuffer())
}

describe('GET /content', () => {
  it('sends a file with its content type, sandboxed', async () => {
    const response = await get(`${root}/page.html`)
    expect(response).toMatchObject({ status: 200, body: PAGE, framing: 'content-length' })
    expect(header(response, 'Content-Type')).toBe('text/html')
    expect(header(response, 'Content-Security-Policy')).toBe('sandbox')
    expect(header(response, 'X-Content-Type-Options')).toBe('nosniff')
    expect(await get(`${root}/none`)).toMatchObject({ status: 200, body: '' })
    expect(await get(`${root}/50%20%25%20of%20%231%3F.txt`)).toMatchObject({ status: 200, body: 'odd' })
    expect(LARGE.equals(await bytesOf(`${root}/sub/large`))).toBe(true)
  })

  it('sends a range of a file', async () => {
    for (const [range, from, to] of [
      ['bytes=0-0', 0, 1],
      ['bytes=262143-262145', 262_143, 262_146],
      ['bytes=2999999-', 2_999_999, 3_000_000],
      ['bytes=-500000', 2_500_000, 3_000_000]
    ] as const) {
      expect(LARGE.subarray(from, to).equals(await bytesOf(`${root}/sub/large`, { Range: range }))).toBe(true)
    }
    const part = await get(`${root}/page.html`, { Range: 'bytes=2-8' })
    expect(part).toMatchObject({ status: 206, body: PAGE.slice(2, 9) })
    expect(header(part, 'Content-Range')).toBe(`bytes 2-8/${PAGE.length}`)
    const beyond = await get(`${root}/page.html`, { Range: 'bytes=1000-' })
    expect(beyond.status).toBe(416)
    expect(header(beyond, 'Content-Range')).toBe(`bytes */${PAGE.length}`)
    expect(header(beyond, 'Content-Security-Policy')).toBe('sandbox')
  })

  it('supports conditional requests and HEAD', async () => {
    const head = await get(`${root}/page.html`, {}, 'HEAD')
    expect(head).toMatchObject({ status: 200, body: '' })
    expect(header(head, 'Content-Length')).toBe(String(PAGE.length))
    const tag = header(head, 'ETag') ?? ''
    expect(await get(`${root}/page.html`, { 'If-None-Match': tag })).toMatchObject({ status: 304, body: '' })
    expect(await get(`${root}/page.html`, { 'If-None-Match': '"other"' })).toMatchObject({ status: 200 })
    expect(await get(root, {}, 'HEAD')).toMatchObject({ status: 200, body: '' })
    expect(await get(root, {}, 'POST')).toMatchObject({ status: 405 })
  })

  it('sets the name of the saved file', async () => {
    const response = await get(`${root}/page.html?download=true&filename=a%22%0d%0ab%C3%A9.txt`)
    expect(header(response, 'Content-Disposition')).toBe(
      `attachment; filename="a\\"__b_.txt"; filename*=UTF-8''a%22%0D%0Ab%C3%A9.txt`
    )
    expect(header(response, 'Content-Type')).toBe('text/plain; charset=utf-8')
    expect(header(await get(`${root}/page.html`), 'Content-Disposition')).toBeUndefined()
  })

  it('lists a directory, and sends it as an archive', async () => {
    const list = await get(root)
    const entries = list.body
      .trim()
      .split('\n')
      .map((text) => JSON.parse(text) as { name: string; cid: string })
    expect(entries.map(({ name }) => name)).toEqual(['50 % of #1?.txt', 'none', 'page.html', 'sub'])
    expect(await get(entries[2]?.cid ?? '')).toMatchObject({ status: 200, body: PAGE })
    const tar = await bytesOf(`${root}?format=tar`)
    expect(tar.includes(PAGE)).toBe(true)
    expect(tar.includes(LARGE.subarray(0, 1000))).toBe(true)
    expect(tar.length % 512).toBe(0)
    expect(await served.send({ path: `/content/${entries[2]?.cid}?format=tar` })).toMatchObject({
      status: 200,
      body: expect.stringContaining(PAGE)
    })
  })

  it('names an archive as requested', async () => {
    const { headers } = await get(`${root}/none?format=tar&filename=home.tar`)
    expect(headers).toContainEqual(['Content-Disposition', expect.stringContaining('home.tar')])
  })

  it('lists the default modes of entries that store none', async () => {
    const { body } = await get(`${root}?format=details`)
    const entries = body
      .trim()
      .split('\n')
      .map((text) => JSON.parse(text) as { mode: number })
    expect(entries.map(({ mode }) => mode)).toEqual([0o644, 0o644, 0o644, 0o755])
  })

  it('returns the reason of an error', async () => {
    for (const [path, status, message] of [
      ['bafybroken', 400, 'cid'],
      [`${root}/nope`, 404, 'no link named "nope"'],
      [`${root}/page.html/x`, 404, 'no link named "x"'],
      [`${root}?format=zip`, 400, 'unknown format'],
      [`${root}/page.html?format=list`, 400, 'is a file'],
      [UNKNOWN, 404, `block ${UNKNOWN} is not available`],
      [CBOR, 404, `block ${CBOR} is not available`],
      ['bafyqaaa', 400, 'not a UnixFS']
    ] as const) {
      const response = await get(path)
      expect([path, response.status]).toEqual([path, status])
      expect((JSON.parse(response.body) as { message: string }).message).toContain(message)
      expect(header(response, 'X-Content-Type-Options')).toBe('nosniff')
    }
  })

  it('returns 504 if no peer sends pinned content, and 404 for other content', async () => {
    await using other = await serve()
    other.cluster.source = new IpfsContent({ getBlock: () => Promise.reject(new DOMException('', 'TimeoutError')) })
    const status = async (): Promise<number> => (await other.send({ path: `/content/${UNKNOWN}` })).status
    expect(await status()).toBe(404)
    await other.send({ method: 'POST', path: `/pins/${UNKNOWN}` })
    expect(await status()).toBe(504)
  })

  it.each([
    ['ERR_IPFS', 404],
    ['ERR_IPFS_UNAVAILABLE', 500]
  ] as const)('returns for a name whose resolution fails with %s the status %i', async (code, status) => {
    await using other = await serve()
    other.cluster.resolve = () => Promise.reject(new ClusterError(code, 'no'))
    expect((await other.send({ path: '/content/ipns/example.org' })).status).toBe(status)
  })

  it('reports a late error in a closing record if the client accepts one, or resets the connection', async () => {
    const whole = served.cluster.source
    let left = 0
    served.cluster.source = {
      getBlock: async (cid, options) => {
        if (left-- <= 0) throw new Error('it is unavailable')
        return whole.getBlock(cid, options)
      }
    }
    left = 8
    const framed = await get(`${root}/sub?format=tar`, { Accept: 'application/vnd.ipfs-cluster.stream' })
    expect(framed.status).toBe(200)
    const lastFrame = '\0\0\0\0{"errors":["it is unavailable"],"code":"ERR_INTERNAL"}'
    expect(framed.body.slice(-lastFrame.length)).toBe(lastFrame)
    left = 8
    await expect(get(`${root}/sub?format=tar`)).rejects.toThrow('cut off')
    served.cluster.source = whole
  })

  it('reads no faster than the client, and aborts when it disconnects', async () => {
    let read = 0
    const whole = new IpfsContent(ipfs)
    let isAborted = false
    served.cluster.source = {
      getBlock: async (cid, options) => {
        read++
        options?.signal?.addEventListener('abort', () => (isAborted = true))
        return whole.getBlock(cid, options)
      }
    }
    const socket = open(served.target)
    socket.pause()
    socket.write(`GET /content/${root}/sub/large HTTP/1.1\r\nHost: a\r\n\r\n`)
    await until(() => read > 5)
    socket.destroy()
    await until(() => isAborted)
    served.cluster.source = whole
  })
})
