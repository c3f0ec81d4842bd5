import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { rowsOf, run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const SHARD = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'

const coded = { cid: CID, name: 'film', data: 4, parity: 2, size: 6_000_000, margin: 1, state: 'endangered' }
const place = { cid: CID, shard: SHARD, group: 0, index: 2, peer: PEER, peername: 'node3' }

function extended(answers: Readonly<Record<string, CannedResponse>>): (request: string) => CannedResponse {
  return (request) => answers[request] ?? { document: { version: '1.1.6+ts.0.1.0' } }
}

async function ask(answers: Readonly<Record<string, CannedResponse>>, ...words: string[]): ReturnType<typeof run> {
  await using peer = await cannedPeer(extended(answers))
  return await run(['--host', peer.host, 'ec', ...words])
}

describe('ec ls', () => {
  it('shows how many losses each pin tolerates', async () => {
    const answers = { 'GET /erasure?at-risk=false': { stream: [coded, { ...coded, margin: -1, state: 'lost' }] } }
    const { status, stdout } = await ask(answers, 'ls')
    expect({ status, lines: rowsOf(stdout) }).toEqual({
      status: 0,
      lines: [
        'CID | STATE | SPARE | CODE | SIZE | NAME | NOTES',
        `${CID} | endangered | 1 | 4+2 | 6.0 MB | film | -`,
        `${CID} | lost | - | 4+2 | 6.0 MB | film | the content cannot be read`
      ]
    })
  })

  it.each([
    [{ state: 'healthy', margin: 2 }, 'healthy | 2 | 4+2 | 6.0 MB | film'],
    [
      { state: 'crowded', tolerated_peers: 1, promised_peers: 2 },
      'crowded | 1 | 4+2 | 6.0 MB | film | tolerates the loss of 1 peer instead of 2'
    ],
    [{ state: 'unknown' }, 'unknown | - | 4+2 | 6.0 MB | film | some peers do not report their shards'],
    [{ state: 'unknown', data: 0, parity: 0 }, 'unknown | - | - | 6.0 MB | film | the shard list cannot be read']
  ])('prints a pin with %j', async (fields, summary) => {
    const { stdout } = await ask({ 'GET /erasure?at-risk=false': { stream: [{ ...coded, ...fields }] } }, 'ls')
    expect(rowsOf(stdout)[1]).toBe(`${CID} | ${summary}`)
  })

  it('has exit status 2 if pins are at risk', async () => {
    const path = 'GET /erasure?at-risk=true'
    expect(await ask({ [path]: { stream: [coded] } }, 'ls', '--at-risk')).toMatchObject({ status: 2 })
    expect(await ask({ [path]: { stream: [] } }, 'ls', '--at-risk')).toMatchObject({ status: 0, stdout: '' })
  })
})

it('ec show shows each shard, the tolerated losses and the next step', async () => {
  const shard = { shard: SHARD, group: 0, size: 1_500_000 }
  const holder = { peer: PEER, peername: 'node1', domain: 'region=eu', status: 'pinned' }
  const shards = [
    { ...shard, index: 0, kind: 'data', state: 'healthy', holders: [holder] },
    { ...shard, index: 4, kind: 'parity', state: 'lost', holders: [{ ...holder, peername: 'node2', status: 'down' }] },
    { ...shard, index: 6, kind: 'index', state: 'healthy', holders: [{ ...holder, damaged: 2 }] }
  ]
  const document = { ...coded, tolerated_peers: 1, tolerated_domains: 0, shards }
  const { status, stdout } = await ask({ [`GET /erasure/${CID}`]: { document } }, 'show', CID)
  expect(status).toBe(2)
  expect(stdout).toBe(`CID:           ${CID}
Name:          film
State:         endangered
Size:          6.0 MB
Code:          4+2
Spare shards:  1
Can lose:      any 1 peer, but not an entire failure domain

SHARD  KIND    SIZE    STATE    PEERS              NOTES
0.0    data    1.5 MB  healthy  node1 (region=eu)  -
0.4    parity  1.5 MB  lost     node2 (region=eu)  node2: down
0.6    index   1.5 MB  healthy  node1 (region=eu)  node1: 2 damaged blocks

Some shards are missing or damaged. Restart node2, or run "ipfs-cluster-ctl ec repair ${CID}".
`)
})

it('ec show does not advise restarting a revoked peer', async () => {
  const holders = [{ peer: PEER, peername: 'node2', status: 'down', detail: 'revoked' }]
  const shards = [{ shard: SHARD, group: 0, size: 1, index: 0, kind: 'data', state: 'lost', holders }]
  const { stdout } = await ask({ [`GET /erasure/${CID}`]: { document: { ...coded, shards } } }, 'show', CID)
  expect(stdout).toMatch(/node2: down, revoked\n\nSome shards are missing or damaged\. Run /)
})

it('ec repair shows where shards are rebuilt, and the transferred data', async () => {
  const repair = { ...place, reason: 'lost', read: 6_000_000, written: 1_500_000, state: 'planned' }
  const path = `POST /erasure/${CID}/repair?dry-run=true`
  const failed = { ...repair, peer: '', peername: '', state: 'failed', error: 'no other peer can take it' }
  const { status, stdout, stderr } = await ask({ [path]: { stream: [repair, failed] } }, 'repair', '--dry-run', CID)
  expect({ status, stderr }).toEqual({ status: 2, stderr: 'error : shards that could not be repaired: 1\n' })
  expect(rowsOf(stdout)).toEqual([
    'Plan: 1 shard to rebuild: 6.0 MB to read, 1.5 MB to write',
    'CID | SHARD | STATE | PEER | REASON | READ | WRITE | NOTES',
    `${CID} | 0.2 | planned | node3 | lost | 6.0 MB | 1.5 MB | -`,
    `${CID} | 0.2 | failed | - | lost | 6.0 MB | 1.5 MB | ${failed.error}`
  ])
})

it('ec repair --all repairs all pins', async () => {
  await using peer = await cannedPeer(extended({ 'POST /erasure/repair?dry-run=true': { stream: [] } }))
  const { status, stdout } = await run(['--host', peer.host, 'ec', 'repair', '--all', '--dry-run'])
  expect({ status, stdout }).toEqual({ status: 0, stdout: 'Plan: nothing to repair\n' })
})

it.each([['repair'], ['repair', '--all', CID]])('ec %s needs a CID or --all', async (...words) => {
  const { status, stderr } = await ask({}, ...words)
  expect({ status, stderr }).toEqual({ status: 1, stderr: 'error : specify either a CID or --all\n' })
})
