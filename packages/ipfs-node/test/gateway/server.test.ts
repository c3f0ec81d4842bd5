import { request } from 'node:http'
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import { collect, joined, pseudoRandom, startNode } from '@ipfs-cluster/testing/ipfs-node/support'
import { CarBlockIterator } from '@ipld/car/iterator'
import { describe, expect, it } from '@jest/globals'
import { DagBuilder } from '../unixfs/support.ts'

describe('the gateway', () => {
  it('has a welcome page for browsers only', async () => {
    const { gateway } = await startNode()
    const page = await fetch(gateway, { headers: { Accept: 'text/html,*/*;q=0.8' } })
    expect([page.status, page.headers.get('content-type')]).toEqual([200, 'text/html; charset=utf-8'])
    expect(await page.text()).toContain('/ipfs/CID')
    const program = await fetch(gateway)
    expect([program.status, await program.text()]).toEqual([404, '404 page not found\n'])
  })

  it('serves files and ranges of them', async () => {
    const { client, gateway } = await startNode()
    const content = pseudoRandom(700_000)
    const { cid } = await client.add(content)
    const url = `${gateway}/ipfs/${cid.toString()}`
    const whole = await fetch(url)
    expect(whole.status).toBe(200)
    expect(whole.headers.get('content-length')).toBe('700000')
    expect(whole.headers.get('etag')).toBe(`"${cid.toString()}"`)
    expect(whole.headers.get('cache-control')).toContain('immutable')
    expect(whole.headers.get('content-type')).toBe('application/octet-stream')
    expect(Buffer.compare(await whole.bytes(), content)).toBe(0)

    const part = async (range: string): Promise<[number, string | null, Uint8Array]> => {
      const response = await fetch(url, { headers: { Range: range } })
      return [response.status, response.headers.get('content-range'), await response.bytes()]
    }
    expect(await part('bytes=262140-262149')).toEqual([
      206,
      'bytes 262140-262149/700000',
      content.slice(262_140, 262_150)
    ])
    expect(await part('bytes=699990-')).toEqual([206, 'bytes 699990-699999/700000', content.slice(699_990)])
    expect((await part('bytes=-5'))[2]).toEqual(content.slice(-5))
    expect((await part('bytes=700000-')).slice(0, 2)).toEqual([416, 'bytes */700000'])
    expect((await part('lines=1-2'))[0]).toBe(200)
    const head = await fetch(url, { method: 'HEAD' })
    expect([head.status, head.headers.get('content-length'), await head.text()]).toEqual([200, '700000', ''])
    const known = await fetch(url, { headers: { 'If-None-Match': `"${cid.toString()}"` } })
    expect(known.status).toBe(304)
  })

  it('serves the files of a directory until it is removed', async () => {
    const { client, gateway } = await startNode()
    const files = Array.from({ length: 30 }, (_, i) => ({ path: `directory/${i}.txt`, content: `text ${i}` }))
    let root = ''
    for await (const { cid } of client.addAll(files, { pin: false })) root = cid.toString()
    const read = async (name: string): Promise<Response> => fetch(`${gateway}/ipfs/${root}/${name}`)
    for (let i = 0; i < 30; i++) expect(await (await read(`${i}.txt`)).text()).toBe(`text ${i}`)
    expect((await read('30.txt')).status).toBe(404)
    for await (const _removed of client.repo.gc());
    expect((await read('0.txt')).status).toBe(404)
  })

  it('serves a directory as a tar archive', async () => {
    const { client, gateway } = await startNode()
    let root = ''
    for await (const { cid } of client.addAll([{ path: 'directory/a.txt', content: 'text' }])) root = cid.toString()
    for (const [url, accept] of [
      [`${gateway}/ipfs/${root}?format=tar`, '*/*'],
      [`${gateway}/ipfs/${root}`, 'application/x-tar']
    ] as const) {
      const answer = await fetch(url, { headers: { Accept: accept } })
      expect([answer.status, answer.headers.get('content-type')]).toEqual([200, 'application/x-tar'])
      const archive = Buffer.from(await answer.arrayBuffer()).toString('latin1')
      expect(archive).toContain(`${root}/a.txt\0`)
      expect(archive.slice(2 * 512, 2 * 512 + 4)).toBe('text')
    }
  })

  it('serves the index or a listing of a directory', async () => {
    const { client, gateway } = await startNode()
    const files = [
      { path: 'site/index.html', content: '<h1>home</h1>' },
      { path: 'site/plain/<odd> & name.txt', content: 'text' }
    ]
    let root = ''
    for await (const { path, cid } of client.addAll(files)) if (path === 'site') root = cid.toString()
    const redirect = await fetch(`${gateway}/ipfs/${root}`, { redirect: 'manual' })
    expect([redirect.status, redirect.headers.get('location')]).toEqual([301, `/ipfs/${root}/`])
    const index = await fetch(`${gateway}/ipfs/${root}/`)
    expect([index.headers.get('content-type'), await index.text()]).toEqual(['text/html', '<h1>home</h1>'])
    const listing = await fetch(`${gateway}/ipfs/${root}/plain/`)
    const html = await listing.text()
    expect(html).toContain('&lt;odd&gt; &amp; name.txt')
    expect(html).not.toContain('<odd>')
    const file = await fetch(`${gateway}/ipfs/${root}/plain/${encodeURIComponent('<odd> & name.txt')}`)
    expect([file.headers.get('content-type'), await file.text()]).toEqual(['text/plain; charset=utf-8', 'text'])
  })

  it('serves raw blocks and CARs', async () => {
    const { client, gateway } = await startNode()
    const { cid } = await client.add(pseudoRandom(600_000), { rawLeaves: true })
    const url = `${gateway}/ipfs/${cid.toString()}`
    const raw = await fetch(url, { headers: { Accept: 'application/vnd.ipld.raw' } })
    expect(raw.headers.get('content-type')).toBe('application/vnd.ipld.raw')
    expect(await raw.bytes()).toEqual(new Uint8Array(await client.block.get(cid)))
    const car = await fetch(`${url}?format=car`)
    expect(car.headers.get('content-type')).toContain('application/vnd.ipld.car')
    const blocks = await collect(await CarBlockIterator.fromBytes(await car.bytes()))
    expect(blocks[0]?.cid.toString()).toBe(cid.toString())
    expect(blocks).toHaveLength(4)
  })

  it('explains errors', async () => {
    const { client, gateway } = await startNode()
    const { cid } = await client.add({ path: 'd/f', content: 'x' })
    const answer = async (path: string, init?: RequestInit): Promise<[number, string]> => {
      const response = await fetch(`${gateway}${path}`, init)
      return [response.status, (await response.text()).trim()]
    }
    expect((await answer('/ipfs/not-a-cid'))[0]).toBe(400)
    expect(await answer(`/ipfs/${cid.toString()}/none`)).toEqual([404, `no link named "none" under ${cid.toString()}`])
    const missing = 'QmdfTbBqBPQ7VNxZEYEj14VmRuZBkqFbiwReogJgS1zR1n'
    expect(await answer(`/ipfs/${missing}`)).toEqual([
      404,
      `block was not found locally (offline): ipld: could not find ${missing}`
    ])
    expect((await answer(`/ipfs/${cid.toString()}`, { method: 'POST' }))[0]).toBe(405)
    expect((await answer('/ipns/example.com'))[1]).toContain('could not resolve name')
    expect((await answer('/'))[0]).toBe(404)
    expect((await answer('/api/v0/id', { method: 'POST' }))[0]).toBe(404)
  })

  it('never sends more bytes than Content-Length, which browsers would parse as another response', async () => {
    const node = await startNode()
    const dag = new DagBuilder()
    const another = dag.raw('HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nforged')
    const root = dag.file([
      [dag.raw('a'.repeat(512)), 512],
      [another, 1]
    ])
    await dag.copyTo(node)
    const url = `${node.gateway}/ipfs/${root.toString()}`
    expect((await fetch(url, { method: 'HEAD' })).headers.get('content-length')).toBe('513')
    const received = await bytesOf(url)
    expect(received).not.toContain('forged')
  })

  it('never redirects to another host', async () => {
    const { client, gateway } = await startNode()
    const cid = (await client.add({ path: 'd/f', content: 'x' })).cid.toString()
    for (const path of [`/ipfs/..//ipfs/${cid}`, `/ipfs/..//..//ipfs/${cid}`, `/ipfs/..\\\\ipfs/${cid}`]) {
      expect([path, await locationOf(gateway, path)]).toEqual([path, `/ipfs/${cid}/`])
    }
  })
})

/** Reads a connection until the gateway closes it. */
async function bytesOf(url: string): Promise<string> {
  const { hostname, port, pathname } = new URL(url)
  const socket = connect(Number(port), hostname)
  socket.write(`GET ${pathname} HTTP/1.1\r\nHost: ${hostname}\r\n\r\n`)
  return (await joined(socket)).toString('latin1')
}

/** `Location` of the response to an unnormalized path: `fetch` would remove dots and slashes. */
async function locationOf(gateway: string, path: string): Promise<string | undefined> {
  const { hostname, port } = new URL(gateway)
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ hostname, port, path }, resolve).on('error', reject).end()
  })
  answer.resume()
  return answer.headers.location
}
