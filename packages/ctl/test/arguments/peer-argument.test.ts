import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { findPeer } from '../../src/arguments/peer-argument.ts'
import { nameOfPeers } from '../../src/peer-names.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const A = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const B = '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'
const C = '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'
const PEERS = [
  { id: A, peername: 'node1' },
  { id: B, peername: 'node2' },
  { id: C, peername: 'node2' }
]

describe('findPeer', () => {
  it.each([
    ['node1', A],
    ['12D3KooWHV', B],
    ['12D3KooWKm…eSG', C]
  ])('finds %s', (text, expected) => {
    expect(findPeer(text, PEERS)).toBe(expected)
  })

  it.each([
    ['node2', `"node2" matches several peers. Use one of these IDs: ${B}, ${C}`],
    ['12D3KooW', `"12D3KooW" matches several peers. Use one of these IDs: ${A}, ${B}, ${C}`],
    ['node', '"node" is not a peer. Known peers: node1, node2, node2'],
    ['', 'Specify a peer by its name or ID.']
  ])('rejects %j', (text, problem) => {
    expect(findPeer(text, PEERS)).toEqual({ problem })
  })

  it('finds every peer by its displayed name', async () => {
    const names = fc.array(fc.constantFrom('', 'node1', 'node2', 'node3'), { minLength: 3, maxLength: 3 })
    await fc.assert(
      fc.property(names, (peernames) => {
        const peers = [A, B, C].map((id, i) => ({ id, peername: peernames[i] ?? '' }))
        const nameOf = nameOfPeers(peers)
        for (const { id } of peers) expect(findPeer(nameOf(id), peers)).toBe(id)
      })
    )
  })
})

/** Responses of a peer of this release, or of the Go release, which has no list of known peers. */
function answers(isOurs: boolean): (request: string) => CannedResponse {
  return (request) => {
    if (request === 'GET /peers/known' && isOurs) return { document: PEERS }
    if (request === 'GET /peers/known') return { status: 404, document: { code: 404, message: 'not found' } }
    if (request === 'GET /peers') return { stream: PEERS }
    return request.startsWith('DELETE') ? (_, response) => response.writeHead(204).end() : { document: { cid: CID } }
  }
}

describe('commands with a peer as argument', () => {
  it.each([
    [true, ['GET /peers/known']],
    [false, ['GET /peers/known', 'GET /peers']]
  ])('accept its name (this release: %s)', async (isOurs, lookups) => {
    await using peer = await cannedPeer(answers(isOurs))
    expect(await run(['--host', peer.host, 'peers', 'rm', 'node1'])).toMatchObject({ status: 0, stdout: '' })
    expect(peer.requests).toEqual([...lookups, `DELETE /peers/${A}`])
  })

  it('accept the name of a peer whose first ping has not arrived', async () => {
    await using peer = await cannedPeer((request) =>
      request === 'GET /peers/known' ? { document: [{ id: A, peername: '' }] } : answers(true)(request)
    )
    expect(await run(['--host', peer.host, 'peers', 'rm', 'node1'])).toMatchObject({ status: 0 })
    expect(peer.requests).toEqual(['GET /peers/known', 'GET /peers', `DELETE /peers/${A}`])
  })

  it.each([
    ['drain', '--cancel'],
    ['maintenance', '--cancel'],
    ['cordon', '--cancel']
  ])('%s accepts an abbreviated ID', async (...words) => {
    await using peer = await cannedPeer(answers(true))
    expect(await run(['--host', peer.host, 'peers', ...words, '12D3KooWHV'])).toMatchObject({ status: 0 })
    expect(peer.requests).toEqual(['GET /peers/known', `DELETE /peers/${B}/scheduling?kind=${words[0]}`])
  })

  it('do not look up a complete ID', async () => {
    await using peer = await cannedPeer(answers(true))
    await run(['--host', peer.host, 'peers', 'cordon', '--cancel', A])
    expect(peer.requests).toEqual([`DELETE /peers/${A}/scheduling?kind=cordon`])
  })

  it('print the error of the Go release first', async () => {
    await using peer = await cannedPeer(answers(true))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'rm', 'nod1'])
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr).toMatch(
      /^error parsing peer ID: .*\nhint: "nod1" is not a peer\. Known peers: node1, node2, node2\n$/
    )
    const alone = await run(['--host', '/ip4/127.0.0.1/tcp/1', 'peers', 'rm', 'nod1'])
    expect(alone).toMatchObject({ status: 1, stdout: '' })
    expect(alone.stderr).toContain('"nod1" is not a peer ID, and the lookup by name failed: ')
  })
})

describe('--allocations', () => {
  it('accepts names', async () => {
    await using peer = await cannedPeer(answers(false))
    await run(['--host', peer.host, 'pin', 'add', '--ns', '--allocations', `node1, ${C}`, CID])
    expect(peer.requests.at(-1)).toContain(`user-allocations=${A}%2C${C}`)
  })

  it('reports an unknown peer', async () => {
    await using peer = await cannedPeer(answers(true))
    const words = ['--host', peer.host, 'pin', 'add', '--allocations', `${A},nod1`, CID]
    expect(await run(words)).toMatchObject({
      status: 1,
      stderr:
        'error decoding allocations: some peer IDs could not be decoded\n' +
        'hint: "nod1" is not a peer. Known peers: node1, node2, node2\n'
    })
    expect(peer.requests).toEqual(['GET /peers/known'])
  })
})
