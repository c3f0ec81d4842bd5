import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const PEER = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'
const VERSION = '1.1.6+ts.0.1.0'

/** Starts a peer that lists 1500 pins by pages. */
async function peerOf(version = VERSION): Promise<CannedPeer> {
  return cannedPeer((request) => {
    if (request === 'GET /version') return { document: { version } }
    if (request === 'GET /pins/counts') return { document: { peer: PEER, statuses: { pinned: 7, pin_error: 2 } } }
    if (request === 'GET /allocations/count') {
      if (version === VERSION) return { document: { count: 1500 } }
      return (_, response) => void response.writeHead(400).end('{"code":400,"message":"error decoding Cid"}')
    }
    const item = JSON.stringify({ cid: CID, peer_map: { [PEER]: { status: 'pinned' } } })
    const limit = Number(/limit=(\d+)/.exec(request)?.[1] ?? 3)
    const isLast = request.includes('cursor=') || limit < 1000
    return (_, response) => {
      response.writeHead(200, isLast ? {} : { 'x-next-cursor': 'next' })
      response.end(`${item}\n`.repeat(isLast ? Math.min(limit, 500) : limit))
    }
  })
}

describe('pin ls', () => {
  const words = ['pin', 'ls']

  it('selects by name and metadata, newest first', async () => {
    await using peer = await peerOf()
    const flags = ['--name', 'film', '--match', 'ipartial', '--metadata', 'app=a b', '--newest', '--limit', '5']
    const { status, stdout } = await run(['--host', peer.host, ...words, ...flags])
    expect({ status, items: stdout.split(CID).length - 1 }).toEqual({ status: 0, items: 5 })
    const [, request = ''] = peer.requests
    expect(request.startsWith('GET /allocations?filter=all')).toBe(true)
    expect(request).toMatch(/&limit=5&.*match=ipartial&meta-app=a\+b&name=film&order=newest$/)
  })

  it('selects pins that lack replicas', async () => {
    await using peer = await peerOf()
    await run(['--host', peer.host, ...words, '--replicas', 'unavailable,reduced'])
    expect(peer.requests[1]).toContain('replicas=reduced%2Cunavailable')
  })

  it('ends at the limit or after the last page', async () => {
    await using peer = await peerOf()
    const count = async (...flags: string[]): Promise<number> =>
      (await run(['--host', peer.host, ...words, ...flags])).stdout.split(CID).length - 1
    expect(await count('--limit', '1200')).toBe(1200)
    expect(await count('--name', 'film')).toBe(1500)
    expect(await count()).toBe(3)
  })

  it('rejects a selection that the Go release would ignore', async () => {
    await using peer = await peerOf('1.1.6')
    const { status, stderr } = await run(['--host', peer.host, ...words, '--name', 'film'])
    expect({ status, stderr }).toEqual({
      status: 1,
      stderr:
        'error : this peer runs the Go release, which cannot search the pinset. Select another peer with --host.\n'
    })
    expect(await run(['--host', peer.host, ...words, CID, '--name', 'film'])).toMatchObject({ status: 1, stdout: '' })
    expect(await run(['--host', peer.host, ...words, '--match', 'like', '--name', 'a'])).toMatchObject({ status: 1 })
    expect(await run(['--host', peer.host, ...words, '--limit', '-1'])).toMatchObject({ status: 1 })
    expect(await run(['--host', peer.host, ...words, '--replicas', 'few'])).toMatchObject({ status: 1 })
  })
})

it('status selects by name', async () => {
  await using peer = await peerOf()
  const { stdout } = await run(['--host', peer.host, 'status', '--name', 'film'])
  expect(stdout.split(CID).length - 1).toBe(1500)
  expect(peer.requests[1]).toMatch(/^GET \/pins\?.*&name=film$/)
  expect(await run(['--host', peer.host, 'status', CID, '--name', 'film'])).toMatchObject({ status: 1, stdout: '' })
})

describe('--count', () => {
  it('prints the number of pins', async () => {
    await using peer = await peerOf()
    expect(await run(['--host', peer.host, 'pin', 'ls', '--count'])).toMatchObject({ status: 0, stdout: '1500\n' })
    expect(peer.requests).toEqual(['GET /allocations/count'])
    expect((await run(['--host', peer.host, 'pin', 'ls', '--count', '--filter', 'pin'])).stdout).toBe('3\n')
    await using other = await peerOf('1.1.6')
    expect((await run(['--host', other.host, 'pin', 'ls', '--count'])).stdout).toBe('3\n')
    expect((await run(['--host', peer.host, 'pin', 'ls', '--count', '--name', 'film'])).stdout).toBe('1500\n')
  })

  it('prints the number of pins by status', async () => {
    await using peer = await peerOf()
    const count = async (...words: string[]): Promise<string> =>
      (await run(['--host', peer.host, ...words])).stdout.replace(/ +/g, ' ')
    expect(await count('status', '--count')).toBe('STATUS PINS\npin_error 2\npinned 7\n')
    expect(await count('status', '--count', '--filter', 'error')).toBe('STATUS PINS\npin_error 2\n')
    expect(await count('status', '--count', '--name', 'film')).toBe('STATUS PINS\npinned 1500\n')
    expect(await count('--enc', 'json', 'status', '--count')).toContain('"pin_error": 2')
    await using other = await peerOf('1.1.6')
    expect((await run(['--host', other.host, 'status', '--count'])).stdout).toMatch(/^STATUS +PINS\npinned +3\n$/)
  })
})
