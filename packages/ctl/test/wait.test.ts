import { cannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import type { CannedPeer } from '@ipfs-cluster/testing/ctl/canned-peer'
import { describe, expect, it } from '@jest/globals'
import { GlobalPinInfo } from '@ipfs-cluster/api'
import { outcomeOf } from '../src/wait/outcome.ts'
import { run } from './run.ts'

const CID = 'QmVGesKuD2wD5rZoYqnsT8d2UYefxgZ47ubWtT8gwgs1Gm'
const PEERS = [
  '12D3KooWA768LzHMatxkjD1f9DrYW375GZJr6MHPCNEdDtHeTNRt',
  '12D3KooWHVXoJnv2ifmr9K6LWwJPXxkfvzZRHzjiTZMvybeTnwPy',
  '12D3KooWKmHBwzDQUeKJhWjDEuDmvwCApkFrFRLWRuqmCCPT2eSG'
]

function infoJson(statuses: readonly string[]): object {
  const entries = statuses.map(
    (status, i) =>
      [PEERS[i], { peername: `peer${i}`, status, error: status === 'pin_error' ? 'disk\nfull' : '' }] as const
  )
  return { cid: CID, peer_map: Object.fromEntries(entries) }
}

function info(...statuses: string[]): GlobalPinInfo {
  return GlobalPinInfo.fromJSON(infoJson(statuses))
}

/** Starts a peer that responds to status requests with one state after the other. */
function peerWith(states: readonly (readonly string[])[], pin: object = {}): Promise<CannedPeer> {
  let next = 0
  return cannedPeer((request) => {
    if (!request.startsWith('GET /pins/')) return { document: { cid: CID, ...pin } }
    return { document: infoJson(states[Math.min(next++, states.length - 1)] ?? []) }
  })
}

describe('the status of a Go peer', () => {
  it.each([
    [['pinned', 'pinned', 'pinned'], 'pinned', 0, true],
    [['pinned', 'pinning', 'pinned'], 'pinned', 0, false],
    [['pinned', 'remote', 'remote'], 'pinned', -1, true],
    [['pinned', 'pinning', 'remote'], 'pinned', 1, true],
    [['pinned', 'pinning', 'remote'], 'pinned', 2, false],
    [['pinned', 'pinned', 'pinned'], 'pinned', 9, true],
    [['pinned', 'remote', 'remote'], 'pinned', 2, true],
    [['unpinned', 'remote', 'unpinned'], 'unpinned', 0, false],
    [['unpinned', 'unpinned', 'unpinned'], 'unpinned', 0, true]
  ] as const)('%j to be %s on %d: %s', (statuses, target, limit, expected) => {
    expect(outcomeOf(info(...statuses), { target, limit }).state === 'stored').toBe(expected)
  })

  it('detects failures', () => {
    for (const status of ['undefined', 'cluster_error', 'pin_error', 'unpin_error']) {
      expect(outcomeOf(info('pinned', status), { target: 'pinned', limit: 0 }).state).toMatch(/failed|unknown/)
    }
    expect(outcomeOf(info('pinned', 'unexpectedly_unpinned'), { target: 'pinned', limit: 0 }).state).toBe('pending')
  })
})

// The last peer is a follower, unless the pin is allocated to it.
it.each([
  ['allocated', ['pinned', 'pinned', 'pin_error'], 2, 'stored'],
  ['allocated', ['pinned', 'pinning', 'pin_error'], 2, 'pending'],
  ['allocated', ['pinned', 'remote', 'cluster_error'], 2, 'pending'],
  ['allocated', ['pinning', 'pin_error', 'cluster_error'], 2, 'unknown'],
  ['allocated', ['pinned', 'pinned', 'pin_error'], 0, 'failed'],
  ['everywhere', ['pinned', 'pinned', 'pin_error'], -1, 'stored'],
  ['everywhere', ['pinned', 'pinned', 'pinning'], -1, 'stored'],
  ['everywhere', ['pinned', 'pinning', 'pinned'], -1, 'pending'],
  ['everywhere', ['pinned', 'pin_error', 'pinned'], -1, 'failed'],
  ['everywhere', ['pinned', 'pinned', 'pinning'], 3, 'pending'],
  ['without counted peers', ['pinned', 'pinned', 'pinned'], -1, 'pending']
] as const)('a wait for a pin %s with %j and the limit %d is %s', (kind, statuses, limit, expected) => {
  const optional = { allocated: [], everywhere: PEERS.slice(2), 'without counted peers': PEERS }[kind]
  const peerRoles = Object.fromEntries(optional.map((peer) => [peer, 'optional' as const]))
  const status = { ...info(...statuses), allocations: kind === 'allocated' ? PEERS : [], peerRoles }
  expect(outcomeOf(status, { target: 'pinned', limit }).state).toBe(expected)
})

it.each([
  [['pin_error', 'pinned', 'pinned'], 'unknown'],
  [['pinning', 'pinned', 'pinned'], 'pending'],
  [['pinned', 'pinning', 'pinned'], 'stored']
] as const)('a limit that needs followers still needs a trusted replica: %j is %s', (statuses, expected) => {
  const peerRoles = { [PEERS[1]!]: 'untrusted', [PEERS[2]!]: 'supplementary' } as const
  const status = { ...info(...statuses), allocations: [], peerRoles }
  expect(outcomeOf(status, { target: 'pinned', limit: 2 }).state).toBe(expected)
})

describe('pin add --wait', () => {
  const pinning = ['pinning', 'pinned', 'pinned']
  const pinned = ['pinned', 'pinned', 'pinned']

  it('sends requests until the pin is done, and prints its status', async () => {
    await using peer = await peerWith([pinning, pinning, pinned])
    const { status, stdout } = await run(['--host', peer.host, 'pin', 'add', '--wait', CID])
    expect(status).toBe(0)
    expect(stdout.match(/PINNED/g)).toHaveLength(3)
    expect(peer.requests.filter((request) => request.startsWith('GET /pins/'))).toHaveLength(3)
  })

  it('waits for the number of replicas of the pin, or of the flag', async () => {
    await using two = await peerWith([pinning], { replication_factor_min: 2 })
    expect((await run(['--host', two.host, 'pin', 'add', '--wait', CID])).status).toBe(0)
    await using one = await peerWith([['pinned', 'pinning', 'pinning']], { replication_factor_min: 3 })
    const { status, stdout } = await run(['--host', one.host, 'pin', 'add', '-w', '--wl', '1', '--ns', CID])
    expect(status).toBe(0)
    expect(stdout).toMatch(/^Qm\w+ \| /)
  })

  it('has exit status 62 after the time limit', async () => {
    await using peer = await peerWith([pinning])
    const argv = ['--host', peer.host, 'pin', 'add', '--wait', '--wait-timeout', '300ms', CID]
    expect(await run(argv)).toEqual({
      status: 62,
      stdout: '',
      stderr: expect.stringMatching(/^error waiting for pin status: context deadline exceeded\nhint: .*status --why/)
    })
  })

  it('ignores failures of an earlier attempt', async () => {
    await using peer = await peerWith([['pin_error'], ['pinning'], ['pinned']])
    expect((await run(['--host', peer.host, 'pin', 'add', '--wait', CID])).status).toBe(0)
  })

  it('ends with a lasting failure', async () => {
    await using peer = await peerWith([['pinned', 'pin_error', 'pinned']])
    const { status, stdout, stderr } = await run(['--host', peer.host, 'pin', 'add', '--wait', CID])
    expect({ status, stdout }).toEqual({ status: 1, stdout: '' })
    expect(stderr.split('\n')).toEqual([
      'error waiting for pin status: error has occurred while attempting to reach status: pinned',
      expect.stringMatching(/^hint: peer1: disk.+full$/),
      `hint: For details, run "ipfs-cluster-ctl status --why ${CID}".`,
      ''
    ])
  })

  it('waits until all peers have removed the pin', async () => {
    await using peer = await peerWith([
      ['pinned', 'unpinned'],
      ['unpinned', 'unpinned']
    ])
    const { status, stdout } = await run(['--host', peer.host, 'pin', 'rm', '--wait', CID])
    expect(status).toBe(0)
    expect(stdout.match(/UNPINNED/g)).toHaveLength(2)
  })
})

describe('pin add', () => {
  it('prints the status as soon as the peers are done', async () => {
    await using peer = await peerWith([['pin_queued'], ['pinned']])
    const { stdout } = await run(['--host', peer.host, 'pin', 'add', CID])
    expect(stdout).toContain(' : PINNED | ')
  })

  it('prints the current status after a second', async () => {
    await using peer = await peerWith([['pinning']])
    const start = performance.now()
    const { status, stdout } = await run(['--host', peer.host, 'pin', 'add', CID])
    expect(performance.now() - start).toBeGreaterThan(950)
    expect(status).toBe(0)
    expect(stdout).toContain(' : PINNING | ')
  })
})

it('does not count leaving peers while it waits for a pin with a policy', async () => {
  const metadata = { policy: 'eu', 'ipfs-cluster.cid': CID, 'ipfs-cluster.leaving': PEERS[0] }
  const states = ['remote', 'pinning', 'pinned'].map((status) => ['pinned', status])
  await using peer = await peerWith(states, { metadata, allocations: PEERS.slice(0, 2), replication_factor_min: 1 })
  const { stdout } = await run(['--host', peer.host, 'pin', 'add', '--wait', CID])
  expect(stdout).toMatch(/peer1 +: PINNED/)
})

describe('replicas that do not count', () => {
  const entry = (peername: string, node: string): object => ({ peername, status: 'pinned', ipfs_peer_id: node })
  const [first = '', second = ''] = PEERS

  it.each([
    ['a shared node', { [first]: entry('a', first), [second]: entry('b', first) }, {}, '1/2', 'shares its IPFS node'],
    ['an untrusted peer', { [first]: entry('a', first) }, { [first]: 'untrusted' }, '0/1', 'an untrusted peer']
  ])('on %s fail the wait, and show in the table', async (_, peerMap, roles, count, reason) => {
    const allocations = Object.keys(peerMap)
    const pin = { cid: CID, allocations, replication_factor_min: allocations.length }
    await using peer = await cannedPeer(() => ({ document: { ...pin, peer_map: peerMap, peer_roles: roles } }))
    expect(await run(['--host', peer.host, 'pin', 'add', '--wait', CID])).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(reason)
    })
    const { stdout } = await run(['--host', peer.host, '--enc', 'wide', 'status', CID])
    expect(stdout).toMatch(new RegExp(`partial +${count} .*not counted \\(${reason}`))
  })
})
