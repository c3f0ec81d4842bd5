import process from 'node:process'
import { text } from 'node:stream/consumers'
import { isStream } from '@ipfs-cluster/snapshots/files'
import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { sourceOf } from '../../src/add/sources.ts'

async function fetched(url: string): Promise<string> {
  const source = sourceOf(process, url)
  return isStream(source) ? `${source.name}: ${await text(source.content)}` : ''
}

describe('sourceOf', () => {
  it('distinguishes URLs from paths', () => {
    const sources = ['http://x/y', 'https://x', 'http', 'ftp://x', '/http://x'].map((each) => sourceOf(process, each))
    expect(sources.map(isStream)).toEqual([true, true, false, false, false])
  })

  it('follows redirects, and names the file after the path', async () => {
    await using server = await cannedPeer((request) => (_, response) => {
      if (request === 'GET /here/a%20b.txt?q=1') response.writeHead(302, { location: '/there' }).end()
      else response.end(`from ${request}`)
    })
    expect(await fetched(`http://127.0.0.1:${server.port}/here/a%20b.txt?q=1`)).toBe('a b.txt: from GET /there')
  })

  it('rejects error responses and endless redirects', async () => {
    await using server = await cannedPeer((request) => (_, response) => {
      if (request === 'GET /gone') response.writeHead(404).end()
      else response.writeHead(301, { location: '/again' }).end()
    })
    await expect(fetched(`http://127.0.0.1:${server.port}/gone`)).rejects.toThrow('got non-2XX status code 404')
    await expect(fetched(`http://127.0.0.1:${server.port}/again`)).rejects.toThrow('stopped after 10 redirects')
  })
})
