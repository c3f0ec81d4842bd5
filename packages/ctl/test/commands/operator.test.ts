import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedResponse } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it, jest } from '@jest/globals'
import { rowsOf, run } from '../run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const HELLO = 'bafkqabtimvwgy3yk'
const PEER = '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt'
const OTHER = '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy'

/** Adds the names of two peers to other responses. */
function named(answer: (request: string) => CannedResponse): (request: string) => CannedResponse {
  const peers = [
    { id: PEER, peername: 'node2' },
    { id: OTHER, peername: 'node1' }
  ]
  return (request) => (request === 'GET /peers/known' ? { document: peers } : answer(request))
}

describe('peers drain', () => {
  it('starts, and prints the progress, the reasons for delays and the next step', async () => {
    const reasons = [`${CID}: not enough peers: 1 more needed, 0 available`]
    const progress = { peer: PEER, total: 60, left: 21, moving: 18, everywhere: 2, reasons }
    await using peer = await cannedPeer(named(() => ({ document: progress })))
    const { status, stdout } = await run(['--host', peer.host, 'peers', 'drain', '--to-minimum', 'node2'])
    expect(status).toBe(0)
    expect(stdout).toBe(
      'node2: 39 of 60 pins moved (excluding 2 pins replicated to every peer)\n' +
        '-  waiting for other peers to fetch 18 pins\n' +
        `-  ${CID}: not enough peers: 1 more needed, 0 available\n` +
        'To wait for the drain, run "ipfs-cluster-ctl peers drain --status --wait node2".\n'
    )
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `POST /peers/${PEER}/drain?to-minimum=true`,
      `GET /peers/${PEER}/drain`
    ])
  })

  it('names the pins that block it, and those that no peer held', async () => {
    const blocking = [{ cid: CID, reason: 'node1 failed:\ndisk full' }]
    const progress = { peer: PEER, total: 9, left: 3, blocking, never_held: [HELLO] }
    await using peer = await cannedPeer(named(() => ({ document: progress })))
    const { stdout } = await run(['--host', peer.host, 'peers', 'drain', '--status', 'node2'])
    expect(stdout.split('\n')).toEqual([
      'node2: 6 of 9 pins moved',
      expect.stringMatching(`^-  ${CID}: node1 failed:.+disk full$`),
      '-  and 2 more',
      `-  ${HELLO}: reallocated, but no peer has the content`,
      'To wait for the drain, run "ipfs-cluster-ctl peers drain --status --wait node2".',
      ''
    ])
  })

  it('lists a pin once, and suggests --to-minimum if the peer does', async () => {
    const reason = 'repeat the drain with --to-minimum'
    const document = { peer: PEER, left: 1, reasons: [`${CID}: ${reason}`], blocking: [{ cid: CID, reason }] }
    await using peer = await cannedPeer(named(() => ({ document })))
    const { stdout } = await run(['--host', peer.host, 'peers', 'drain', '--status', 'node2'])
    expect(stdout.split(CID)).toHaveLength(2)
    expect(stdout).toContain('"ipfs-cluster-ctl peers drain --to-minimum node2"')
  })

  it('waits until no pins are left', async () => {
    let left = 2
    await using peer = await cannedPeer(named(() => ({ document: { peer: PEER, total: 0, left: left-- } })))
    const words = ['--host', peer.host, 'peers', 'drain', '--status', '--wait', PEER]
    const { stdout, stderr } = await run(words, {}, { isTTY: true, columns: 120 })
    expect(stdout).toBe(
      'node2: 0 of 0 pins moved\nThe drain is complete. You can now stop node2. Then run "ipfs-cluster-ctl peers rm node2".\n'
    )
    expect(stderr).toContain('node2: 0 of 2 pins moved')
    expect(peer.requests.slice(1)).toEqual(new Array(3).fill(`GET /peers/${PEER}/drain`))
  })

  it.each([0, 2])('fails to wait for a drain that is not running, with %d pins left', async (left) => {
    await using peer = await cannedPeer(named(() => ({ document: { peer: PEER, left, inactive: true } })))
    const words = ['--host', peer.host, 'peers', 'drain', '--status', 'node2']
    const advice = 'node2 is not being drained. To start, run "ipfs-cluster-ctl peers drain node2".\n'
    expect((await run(words)).stdout).toBe(`node2: 0 of ${left} pins moved\n${advice}`)
    expect(await run([...words, '--wait'])).toEqual({ status: 2, stdout: '', stderr: `error : ${advice}` })
  })

  it('prints each reason for a delay once, on standard error', async () => {
    let left = 3
    const reason = 'peer4 does not trust peer2'
    await using peer = await cannedPeer(
      named(() => ({ document: { peer: PEER, left: --left, reasons: left > 0 ? [reason] : [] } }))
    )
    const words = ['--host', peer.host, 'peers', 'drain', '--status']
    const { stdout, stderr } = await run([...words, '--wait', PEER])
    expect({ stdout, stderr }).toEqual({
      stdout:
        'node2: 0 of 0 pins moved\nThe drain is complete. You can now stop node2. Then run "ipfs-cluster-ctl peers rm node2".\n',
      stderr: `delayed: ${reason}\n`
    })
    left = 3
    expect((await run([...words, PEER])).stdout).toContain('\n-  peer4 does not trust peer2\n')
  })

  it('names a pin that blocks a drain again if its cause changes', async () => {
    const reasons = ['', 'fetching for 10s', 'fetching for 1m5s', 'retained', 'retained']
    const now = performance.now.bind(performance)
    let requests = 0
    using _clock = jest.spyOn(performance, 'now').mockImplementation(() => now() + requests * 10_000)
    await using peer = await cannedPeer(
      named(() => {
        const reason = reasons[requests++]
        return { document: { peer: PEER, left: reason === undefined ? 0 : 1, blocking: [{ cid: CID, reason }] } }
      })
    )
    const { stderr } = await run(['--host', peer.host, 'peers', 'drain', '--status', '--wait', PEER])
    expect(stderr).toBe(`delayed: ${CID}: fetching for 10s\ndelayed: ${CID}: retained\n`)
  })

  it('explains that a peer of the Go release cannot do it', async () => {
    await using peer = await cannedPeer(() => ({ status: 404, document: { code: 404, message: 'not found' } }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'drain', PEER])
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' })
    expect(stderr).toMatch(/^error : not found\nhint: The peer may run the Go release/)
  })

  it.each([[['drain']], [['drain', 'x']], [['drain', PEER, OTHER]], [['drain', '--cancel', '--wait', PEER]]])(
    'rejects %j',
    async (words) => {
      expect(await run(['--host', '/ip4/127.0.0.1/tcp/1', 'peers', ...words])).toMatchObject({ status: 1, stdout: '' })
    }
  )
})

describe('peers release', () => {
  const retained = [
    { cid: CID, peer: PEER },
    { cid: HELLO, peer: PEER },
    { cid: CID, peer: OTHER }
  ]
  const advice = 'Nothing was released. To unpin before the new replicas are confirmed, use --force.'

  it.each([
    [['node2'], `CID\n${CID}\n${HELLO}\n`, `The peer retains 2 pins. ${advice}\n`],
    [['node2', HELLO], `CID\n${HELLO}\n`, `The peer retains 1 pin. ${advice}\n`],
    [['node1', HELLO], '', 'The peer retains 0 pins.\n']
  ])('%j only lists the retained pins', async (words, stdout, stderr) => {
    await using peer = await cannedPeer(named(() => ({ document: retained })))
    expect(await run(['--host', peer.host, 'peers', 'release', ...words])).toMatchObject({ status: 0, stdout, stderr })
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `GET /retained?peer=${words[0] === 'node2' ? PEER : OTHER}`
    ])
  })

  it.each([
    [['node2'], ''],
    [['node2', CID], `?cid=${CID}`]
  ])('--force %j releases them', async (words, query) => {
    await using peer = await cannedPeer(named(() => ({ document: { released: 1 } })))
    const result = await run(['--host', peer.host, 'peers', 'release', '--force', ...words])
    expect(result).toMatchObject({ status: 0, stdout: 'Released 1 pin.\n' })
    expect(peer.requests.at(-1)).toBe(`DELETE /peers/${PEER}/retained${query}`)
  })

  it.each([[[]], [[PEER, 'x']], [[PEER, '']]])('--force %j is rejected, and releases nothing', async (words) => {
    await using peer = await cannedPeer(named(() => ({ document: { released: 1 } })))
    expect(await run(['--host', peer.host, 'peers', 'release', '--force', ...words])).toMatchObject({
      status: 1,
      stdout: ''
    })
    expect(peer.requests.filter((request) => request.startsWith('DELETE'))).toEqual([])
  })
})

describe('pin update', () => {
  async function update(version: string, ...flags: string[]): Promise<{ status: number; posts: string[] }> {
    await using peer = await cannedPeer((request) => ({
      document: request === 'GET /version' ? { version } : { cid: HELLO }
    }))
    const { status } = await run(['--host', peer.host, 'pin', 'update', '--no-status', ...flags, CID, HELLO])
    return { status, posts: peer.requests.filter((request) => !request.startsWith('GET')) }
  }

  it('has the peer remove the existing pin only with --unpin', async () => {
    const {
      posts: [plain = '']
    } = await update('1.1.6+ts.0.1.0')
    expect(plain).toContain(`pin-update=${CID}`)
    expect(plain).not.toContain('unpin')
    expect(await update('1.1.6+ts.0.1.0', '--unpin')).toEqual({ status: 0, posts: [`${plain}&unpin=true`] })
  })

  it('refuses --unpin for a Go peer, which would ignore it', async () => {
    expect(await update('1.1.6', '--unpin')).toEqual({ status: 1, posts: [] })
  })
})

describe('peers rm', () => {
  it('explains the alternative with CRDT', async () => {
    const message = 'crdt consensus component cannot remove peers'
    await using peer = await cannedPeer(() => ({ status: 500, document: { code: 500, message } }))
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'rm', PEER])
    expect({ status, stdout }).toEqual({
      status: 2,
      stdout: `An error occurred:\n  Code: 500\n  Message: ${message}\n`
    })
    expect(stderr).toMatch(/^hint: To remove a CRDT peer, .*peers drain.*stop its daemon/m)
  })
})

describe('scheduling states', () => {
  const schedulingState = { peer: PEER, kind: 'maintenance', at: '2026-11-21T09:36:40Z', until: '2026-11-21T11:36:40Z' }

  it('are set for a time, listed and removed', async () => {
    await using peer = await cannedPeer(
      named((request) => {
        if (request.startsWith('DELETE')) return (_, response) => response.writeHead(204).end()
        return { document: request.endsWith('/scheduling') ? [schedulingState] : schedulingState }
      })
    )
    const host = ['--host', peer.host, 'peers', 'maintenance']
    const line =
      'PEER   STATE        SINCE                 UNTIL\n' +
      'node2  maintenance  2026-11-21T09:36:40Z  2026-11-21T11:36:40Z\n'
    expect((await run([...host, '--for', '2h', PEER])).stdout).toBe(line)
    expect((await run(host)).stdout).toBe(line)
    expect((await run([...host, '--cancel', PEER])).stdout).toBe('')
    expect(peer.requests.filter((request) => request !== 'GET /peers/known')).toEqual([
      `GET /safety?without=${PEER}`,
      `POST /peers/${PEER}/maintenance?for=2h0m0s`,
      'GET /peers/scheduling',
      `DELETE /peers/${PEER}/scheduling?kind=maintenance`
    ])
  })

  it('exclude a peer from new allocations', async () => {
    await using peer = await cannedPeer(
      named(() => ({ document: { ...schedulingState, kind: 'cordon', until: undefined } }))
    )
    const { stdout } = await run(['--host', peer.host, 'peers', 'cordon', 'node2'])
    expect(rowsOf(stdout)[1]).toBe('node2 | cordon | 2026-11-21T09:36:40Z | -')
    expect(peer.requests).toContain(`POST /peers/${PEER}/cordon`)
  })
})

describe('peers ls', () => {
  const seen = { last_seen: '2026-11-21T09:36:40Z' }
  const known = [
    { id: OTHER, peername: 'node1', down: false, pins: 63, ...seen },
    { id: PEER, peername: 'node2', down: true, scheduling_state: 'drain', pins: 5, ...seen }
  ]
  const id = {
    id: OTHER,
    peername: 'node1',
    version: '1.1.6',
    cluster_peers: [OTHER],
    addresses: ['/ip4/1.2.3.4/tcp/9']
  }
  const answer = (request: string): CannedResponse => {
    if (request === 'GET /peers') return { stream: [id] }
    if (request === 'GET /overview') return { document: { peers: [{ id: OTHER, trust: 'trusted', tags: { a: 'b' } }] } }
    return {
      document: request === 'GET /peers/known' ? known : [{ name: 'freespace', peer: OTHER, weight: 9_900_000_000 }]
    }
  }

  it('--all adds peers that are down to the output of the Go release', async () => {
    await using peer = await cannedPeer(answer)
    const [all, usual] = [
      ['peers', 'ls', '--all'],
      ['peers', 'ls']
    ].map((words) => ['--host', peer.host, ...words])
    const { stdout } = await run(usual ?? [])
    expect((await run(all ?? [])).stdout).toBe(
      `${stdout}${PEER} | node2 | Down, last seen: 2026-11-21T09:36:40Z | Pins: 5 | draining\n`
    )
    expect((await run(['--enc', 'json', ...(all ?? [])])).stdout).toContain('"down": true')
  })

  it('prints a table that fits the terminal, with peers that are down', async () => {
    await using peer = await cannedPeer(answer)
    const words = ['--host', peer.host, 'peers', 'ls']
    const { stdout } = await run(['--enc', 'table', ...words], { NO_COLOR: '1' }, { isTTY: true })
    const lines = stdout.trimEnd().split('\n')
    expect(rowsOf(stdout)).toEqual([
      'ID | NAME | STATE | FREE',
      `${OTHER} | node1 | up | 9.9 GB`,
      `${PEER} | node2 | down | -`,
      expect.stringMatching(/last seen .*; draining$/)
    ])
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(80)
    const wide = (await run(['--enc', 'wide', ...words])).stdout
    expect(rowsOf(wide)[1]).toBe(`${OTHER} | node1 | up | 9.9 GB | 63 | 1.1.6 | - | /ip4/1.2.3.4/tcp/9 | -`)
  })

  it('peers show prints the details of one peer, even if it is down', async () => {
    await using peer = await cannedPeer(answer)
    const show = (...words: string[]): ReturnType<typeof run> => run(['--host', peer.host, 'peers', 'show', ...words])
    expect((await show('node1')).stdout).toBe(`Name:            node1
ID:              ${OTHER}
State:           up
Trust:           trusted
Tags:            a=b
Allocated pins:  63
Free space:      9.9 GB
Version:         1.1.6
Other peers:     0
Addresses:       /ip4/1.2.3.4/tcp/9
`)
    expect((await show('node2')).stdout).toMatch(
      /^State: +down, last seen .*\nTrust: +unknown\nScheduling: +draining$/m
    )
    expect(JSON.parse((await show('node2', '--enc', 'json')).stdout)).toMatchObject({ id: PEER, state: 'down' })
    for (const unknown of ['node3', CID]) expect(await show(unknown)).toMatchObject({ status: 1, stdout: '' })
  })

  it('works with a peer of the Go release', async () => {
    await using peer = await cannedPeer((request) => {
      return request === 'GET /peers/known' ? { status: 404, document: { code: 404, message: 'no' } } : answer(request)
    })
    const { status, stdout, stderr } = await run(['--host', peer.host, 'peers', 'ls', '--all'])
    expect({ status, stderr }).toEqual({
      status: 0,
      stderr: 'warning: this peer does not list peers that are down\n'
    })
    expect(stdout).toContain('node1')
    expect((await run(['--host', peer.host, '--enc', 'table', 'peers', 'ls'])).stdout).toMatch(/ node1 +up /)
  })
})

describe('pin ls', () => {
  it('shows peer names in a table, and IDs by default', async () => {
    const pin = {
      cid: CID,
      name: 'x',
      replication_factor_min: 1,
      replication_factor_max: 2,
      allocations: [PEER, OTHER]
    }
    await using peer = await cannedPeer(named(() => ({ stream: [pin] })))
    const words = ['--host', peer.host, '--enc', 'table', 'pin', 'ls']
    expect((await run(words, {}, { isTTY: true })).stdout).toMatch(/ unknown +node1,node2 +x$/m)
    expect((await run(words)).stdout).toMatch(/ 1-2 +node1,node2 +x$/m)
    const { stdout } = await run(['--host', peer.host, 'pin', 'ls'], {}, { isTTY: true })
    for (const id of [PEER, OTHER]) expect(stdout).toContain(id)
  })
})

describe('rebalance', () => {
  const progress = { state: 'running', total: 5, done: 2, moving: 1, failed: 1, reasons: ['no way'] }
  const plan = {
    moves: [{ cid: CID, from: PEER, to: OTHER }],
    before: { [OTHER]: 1000, [PEER]: 5000 },
    after: { [OTHER]: 3000, [PEER]: 3000 },
    capacity: { [OTHER]: 10_000, [PEER]: 10_000 },
    is_complete: true
  }

  it.each([
    [['--status'], 'GET /rebalance'],
    [[], 'POST /rebalance'],
    [['--cancel'], 'DELETE /rebalance']
  ])('%j prints the progress', async (words, request) => {
    await using peer = await cannedPeer(() => ({ document: progress }))
    const { status, stdout } = await run(['--host', peer.host, 'rebalance', ...words])
    expect({ status, stdout }).toEqual({
      status: 0,
      stdout: 'STATE    TOTAL  DONE  MOVING  FAILED\nrunning  5      2     1       1\n-  no way\n'
    })
    expect(peer.requests).toEqual([request])
  })

  it.each([
    [{ state: 'idle', done: 5, failed: 0 }, '0s', 0],
    [{ state: 'idle', done: 4 }, '0s', 2],
    [{ state: 'idle', total: 0, done: 0, failed: 0 }, '0s', 2],
    [{ state: 'idle', done: 5, failed: 0, is_partial: true }, '0s', 2],
    [{}, '1ms', 62]
  ])('--wait with the result %j and the timeout %s exits with %d', async (result, timeout, status) => {
    await using peer = await cannedPeer((request) => ({
      document: { ...progress, ...(request.startsWith('GET') && result) }
    }))
    expect(await run(['--host', peer.host, 'rebalance', '--wait', '--wait-timeout', timeout])).toMatchObject({ status })
  })

  it('prints the summary of a plan before its moves', async () => {
    await using peer = await cannedPeer(named(() => ({ document: plan })))
    const { stdout } = await run(['--host', peer.host, 'rebalance', '--dry-run'])
    expect(rowsOf(stdout)).toEqual([
      'Plan: 1 move. To start, run "ipfs-cluster-ctl rebalance".',
      '',
      'PEER | USED NOW | USED AFTER',
      'node1 | 1.0 kB (10%) | 3.0 kB (30%)',
      'node2 | 5.0 kB (50%) | 3.0 kB (30%)',
      '',
      'CID | FROM | TO',
      `${CID} | node2 | node1`
    ])
    expect(await run(['rebalance', '--dry-run', '--cancel'])).toMatchObject({ status: 1, stdout: '' })
  })

  it('explains the moves that spread replicas, and why a peer gets no pins', async () => {
    const moves = plan.moves.map((move) => ({ ...move, is_spread: true }))
    const document = { ...plan, moves, gets_nothing: { [PEER]: 'it is cordoned' } }
    await using peer = await cannedPeer(named(() => ({ document })))
    const rows = rowsOf((await run(['--host', peer.host, 'rebalance', '--dry-run'])).stdout)
    expect(rows).toContain('node2 gets no pins: it is cordoned.')
    expect(rows).toContain(`${CID} | node2 | node1 | spread over groups`)
  })

  it('names the peers that a plan leaves out', async () => {
    await using peer = await cannedPeer(named(() => ({ document: { ...plan, excluded: [OTHER] } })))
    const { stdout } = await run(['--host', peer.host, 'rebalance', '--dry-run'])
    expect(stdout).toContain('did not report their storage: node1.')
  })

  it('reports that there is nothing to do', async () => {
    await using peer = await cannedPeer(named(() => ({ document: { ...plan, moves: [], after: plan.before } })))
    const { stdout } = await run(['--host', peer.host, 'rebalance', '--dry-run'])
    expect(stdout).toMatch(/^Plan: 0 moves\. No move would improve the balance\.\n\nPEER.*\n(node.*\n){2}$/)
  })
})

it.each([
  [1, 'draining, retains 1 pin'],
  [0, 'drained'],
  [undefined, 'draining, may retain replicas']
])('shows a drained peer that retains %s replicas as "%s"', async (retained, label) => {
  const known = { id: PEER, peername: 'node2', scheduling_state: 'drain' }
  await using peer = await cannedPeer((request) => {
    if (request === 'GET /peers') return { stream: [{ id: PEER, peername: 'node2' }] }
    if (request === 'GET /peers/known') return { document: [known] }
    return { document: request.includes('overview') ? { peers: [{ ...known, retained }] } : [] }
  })
  for (const command of ['peers ls --enc table', 'peers show node2'])
    expect((await run(['--host', peer.host, ...command.split(' ')])).stdout).toContain(`  ${label}\n`)
})

it.each(['text', 'json', 'table'])('warns of a refused garbage collection with --enc %s', async (encoding) => {
  const refused = { peer: PEER, peername: 'node2', error: 'garbage collection could delete blocks' }
  const collected = { peer: OTHER, peername: 'node1', keys: [{ key: CID }] }
  await using peer = await cannedPeer(() => ({ document: { peer_map: { [PEER]: refused, [OTHER]: collected } } }))
  expect(await run(['--host', peer.host, '--enc', encoding, 'ipfs', 'gc'])).toMatchObject({
    status: 0,
    stderr: 'warning: node2 has not collected its garbage: garbage collection could delete blocks\n'
  })
})
