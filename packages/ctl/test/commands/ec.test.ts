import { describe, expect, it } from '@jest/globals'
import { cannedPeer } from '../canned-peer.ts'
import type { CannedResponse } from '../canned-peer.ts'
import { run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const BLOCK = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const SHARD = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'

const item = { cid: CID, name: 'film', data: 4, parity: 2, size: 6_000_000, margin: 1, state: 'endangered' }
const place = { cid: CID, shard: SHARD, group: 0, index: 2, peer: PEER, peername: 'node3' }

function extended(answers: Readonly<Record<string, CannedResponse>>): (request: string) => CannedResponse {
  return (request) => answers[request] ?? { document: { version: '1.1.6+ts.0.1.0' } }
}

async function ask(answers: Readonly<Record<string, CannedResponse>>, ...words: string[]): ReturnType<typeof run> {
  await using peer = await cannedPeer(extended(answers))
  return await run(['--host', peer.host, 'ec', ...words])
}

describe('ec ls', () => {
  it('shows how many losses each item tolerates', async () => {
    const answers = { 'GET /erasure?at-risk=false': { stream: [item, { ...item, margin: -1, state: 'lost' }] } }
    const { status, stdout } = await ask(answers, 'ls')
    expect({ status, lines: stdout.split('\n') }).toEqual({
      status: 0,
      lines: [
        `${CID} | film | 4+2 | 6.0 MB | endangered, 1 to spare`,
        `${CID} | film | 4+2 | 6.0 MB | lost, cannot be read`,
        ''
      ]
    })
  })

  it.each([
    [{ state: 'healthy', margin: 2 }, '4+2 | 6.0 MB | healthy, 2 to spare'],
    [
      { state: 'crowded', tolerated_peers: 1, promised_peers: 2 },
      '4+2 | 6.0 MB | crowded, tolerates 1 of 2 lost peers'
    ],
    [{ state: 'unknown' }, '4+2 | 6.0 MB | unknown: some of its peers do not report their shards'],
    [{ state: 'unknown', data: 0, parity: 0 }, 'unknown: the list of its shards cannot be read']
  ])('prints an item with %j', async (fields, summary) => {
    const { stdout } = await ask({ 'GET /erasure?at-risk=false': { stream: [{ ...item, ...fields }] } }, 'ls')
    expect(stdout).toBe(`${CID} | film | ${summary}\n`)
  })

  it('has exit status 2 if items are at risk', async () => {
    const path = 'GET /erasure?at-risk=true'
    expect(await ask({ [path]: { stream: [item] } }, 'ls', '--at-risk')).toMatchObject({ status: 2 })
    expect(await ask({ [path]: { stream: [] } }, 'ls', '--at-risk')).toMatchObject({ status: 0, stdout: '' })
  })
})

it('ec status shows each shard, the tolerated losses and the next step', async () => {
  const shard = { shard: SHARD, group: 0, size: 1_500_000 }
  const holder = { peer: PEER, peername: 'node1', domain: 'region=eu', status: 'pinned' }
  const shards = [
    { ...shard, index: 0, kind: 'data', state: 'healthy', holders: [holder] },
    { ...shard, index: 4, kind: 'parity', state: 'lost', holders: [{ ...holder, peername: 'node2', status: 'down' }] },
    { ...shard, index: 6, kind: 'index', state: 'healthy', holders: [{ ...holder, damaged: 2 }] }
  ]
  const document = { ...item, tolerated_peers: 1, tolerated_domains: 0, shards }
  const { status, stdout } = await ask({ [`GET /erasure/${CID}`]: { document } }, 'status', CID)
  expect(status).toBe(2)
  expect(stdout).toBe(`${CID} | film
4+2 | 6.0 MB | endangered, 1 to spare
Any one peer may be lost, but no failure domain as a whole
  0 data      1.5 MB  healthy    node1 (region=eu)
  4 parity    1.5 MB  lost       node2 (region=eu): gone
  6 index     1.5 MB  healthy    node1 (region=eu): 2 damaged blocks
Next: start node2 again, or ipfs-cluster-ctl ec repair ${CID}
`)
})

it('ec check lists damaged blocks with their peer', async () => {
  const check = { ...place, blocks: 10, size: 2_000_000, damaged: [] }
  const checks = [
    check,
    { ...check, damaged: [{ cid: BLOCK, state: 'corrupt' }] },
    { ...check, blocks: 0, size: 0, error: 'the peer does not answer' }
  ]
  const { status, stdout, stderr } = await ask({ 'POST /erasure/check': { stream: checks } }, 'check', '--all')
  expect({ status, stdout }).toEqual({
    status: 2,
    stdout:
      `corrupt: ${BLOCK} in shard 0.2 of ${CID} on node3\n` +
      `not checked: shard 0.2 of ${CID} on node3: the peer does not answer\n`
  })
  expect(stderr).toBe('2 shards read, 4.0 MB: 1 damaged block, 1 shards could not be checked\n')
})

it('ec repair shows where shards are rebuilt, and the transferred data', async () => {
  const repair = { ...place, reason: 'lost', read: 6_000_000, written: 1_500_000, state: 'planned' }
  const path = `POST /erasure/${CID}/repair?dry-run=true`
  const failed = { ...repair, peer: '', peername: '', state: 'failed', error: 'no other peer can take it' }
  const { status, stdout, stderr } = await ask({ [path]: { stream: [repair, failed] } }, 'repair', '--dry-run', CID)
  expect({ status, stdout, stderr }).toEqual({
    status: 2,
    stdout:
      `planned: shard 0.2 of ${CID}, lost: on node3, 6.0 MB read, 1.5 MB written\n` +
      `failed: shard 0.2 of ${CID}, lost: no other peer can take it\n`,
    stderr: '1 shard: 6.0 MB read, 1.5 MB written\n'
  })
})

it('ecrecovery repairs all items', async () => {
  await using peer = await cannedPeer(extended({ 'POST /erasure/repair?dry-run=true': { stream: [] } }))
  const { status, stderr } = await run(['--host', peer.host, 'ecrecovery', '--dry-run'])
  expect({ status, stderr }).toEqual({ status: 0, stderr: 'nothing to repair\n' })
})

it.each([['check'], ['repair'], ['check', '--all', CID]])('ec %s needs an item or --all', async (...words) => {
  const { status, stderr } = await ask({}, ...words)
  expect({ status, stderr }).toEqual({ status: 1, stderr: 'error : give the CID of an item, or --all\n' })
})
