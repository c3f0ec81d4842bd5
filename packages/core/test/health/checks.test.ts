import { describe, expect, it } from '@jest/globals'
import { Time } from '@ipfs-cluster/api'
import type { HealthCheck, PeerOverview, PinsOverview } from '@ipfs-cluster/api'
import { healthChecks, nextSteps } from '../../src/health/index.ts'
import type { ClusterState } from '../../src/health/index.ts'
import { PEER_CHECKS } from '../../src/health/peer-checks.ts'

const NO_ITEMS = { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }
const LIST_AT_RISK = 'list them with "ipfs-cluster-ctl ec ls --at-risk"; crowded ones need another peer'

function peer(peername: string, change: Partial<PeerOverview> = {}): PeerOverview {
  return {
    id: `12D3KooW${peername}`,
    peername,
    state: 'up',
    lastSeen: Time.ZERO,
    error: '',
    version: '1.1.6',
    ipfsAgent: 'kubo/0.44.0',
    ipfsError: '',
    allocated: 5,
    schedulingState: '',
    distrusts: [],
    inProgress: 0,
    failed: 0,
    repoSize: 1000n,
    storageMax: 10_000n,
    problems: {},
    ...change
  }
}

function state(peers: readonly PeerOverview[], pins: Partial<PinsOverview> = {}, repinning = false): ClusterState {
  const none = { everywhere: 0, complete: 0, reduced: 0, underReplicated: 0, unavailable: 0, uncertain: 0 }
  return {
    peer: '12D3KooWnode1',
    cluster: 'films',
    repinning,
    rebuildsShards: true,
    pins: {
      total: 10,
      ...none,
      retained: 0,
      allocatedEverywhere: 0,
      byReplicas: {},
      untrusted: { replicas: 0, only: 0, counted: false },
      ...pins
    },
    erasure: NO_ITEMS,
    peers: [...peers],
    repair: { failed: 0, reasons: [] },
    clocks: new Map(),
    isComplete: true,
    isSettled: true
  }
}

const since = new Time(1_766_000_000)
const node1 = peer('node1')
const node2 = peer('node2')
const down = peer('node2', { state: 'down' })

describe('nextSteps', () => {
  it.each<[string, ClusterState, string[]]>([
    ['nothing if there are no problems', state([node1, peer('node2')], { complete: 10 }), []],
    [
      'nothing about a peer that is gone and had no pins',
      state([node1, peer('node2', { state: 'down', allocated: 0, schedulingState: 'drain' })]),
      []
    ],
    [
      'first, a peer that has the only replicas',
      state([node1, down, peer('node3', { problems: { pins: since } })], { unavailable: 1, underReplicated: 3 }),
      [
        'start node2 again: 1 pin has no replica',
        'start node2 again, or move the pins with "ipfs-cluster-ctl peers drain node2": node2 is gone',
        'see what failed with "ipfs-cluster-ctl status --filter error": pins or unpins fail on node3'
      ]
    ],
    [
      'members that are missing for a majority',
      {
        ...state([node1, peer('node2', { state: 'unreachable' }), peer('node3', { state: 'unreachable' })]),
        quorum: 2
      },
      [
        'start node2 and node3: nothing can be changed before 2 peers are up',
        'check that the daemon of node2 and node3 is running: node2 and node3 do not respond'
      ]
    ],
    [
      'a member whose absence leaves a bare majority',
      { ...state([node1, peer('node2'), peer('node3', { state: 'unreachable' })]), quorum: 2 },
      [
        'start node3 soon: if one more peer fails, nothing can be changed',
        'check that the daemon of node3 is running: node3 does not respond'
      ]
    ],
    [
      'items that cannot be read without an offline peer',
      { ...state([node1, down], {}, true), erasure: { total: 9, reduced: 1, critical: 1, lost: 2, unknown: 0 } },
      ['start node2 again: 2 erasure-coded items cannot be read']
    ],
    [
      'lost shards that are not rebuilt automatically',
      {
        ...state([node1, down]),
        rebuildsShards: false,
        erasure: { total: 9, reduced: 0, critical: 1, lost: 0, unknown: 0 }
      },
      [
        'start node2 again, or rebuild the shards with "ipfs-cluster-ctl ec repair --all": 1 erasure-coded item has lost redundancy',
        'start node2 again, or move the pins with "ipfs-cluster-ctl peers drain node2": node2 is gone'
      ]
    ],
    [
      'lost shards that are rebuilt automatically',
      { ...state([node1, down], {}, true), erasure: { total: 9, reduced: 1, critical: 0, lost: 0, unknown: 0 } },
      [`${LIST_AT_RISK}: 1 erasure-coded item has lost redundancy`]
    ],
    [
      'crowded items, while all peers are up',
      { ...state([node1, node2]), rebuildsShards: false, erasure: { ...NO_ITEMS, total: 9, reduced: 1, critical: 1 } },
      [`${LIST_AT_RISK}: 2 erasure-coded items have lost redundancy`]
    ],
    [
      'items that cannot be read, while all peers are up',
      { ...state([node1, node2]), erasure: { ...NO_ITEMS, total: 9, lost: 1 } },
      ['start the peers and IPFS nodes that have its shards again: 1 erasure-coded item cannot be read']
    ],
    [
      'pins without a replica, while all peers are up',
      state([node1, node2], { unavailable: 2 }),
      [
        'list them with "ipfs-cluster-ctl pin ls --replicas unavailable", and see why with "status --why CID": 2 pins have no replica'
      ]
    ],
    [
      'under-replicated pins while all peers are up, even with repinning',
      state([node1, node2], { underReplicated: 1 }, true),
      [
        'list them with "ipfs-cluster-ctl pin ls --replicas under_replicated", and see why with "status --why CID": 1 pin is under-replicated'
      ]
    ],
    [
      'an IPFS node that is full',
      state([node1, peer('node2', { problems: { capacity: since } })]),
      [
        'free disk space on node2, raise limits.storage there, or add a peer: the IPFS node of node2 is full, and writes are failing'
      ]
    ],
    [
      'nothing about a drained peer that still retains content',
      state([node1, peer('node2', { schedulingState: 'drain', allocated: 0, retained: 1 })]),
      []
    ],
    [
      'under-replicated pins that wait for repair',
      state([node1, down], { underReplicated: 3 }, true),
      ['start node2 again, or wait until repair moves the pins (repair.after): 3 pins are under-replicated']
    ],
    [
      'a Raft member that does not trust another',
      { ...state([node1, peer('node2', { distrusts: [node1.id] })]), quorum: 2 },
      ['check the log of node2 for a diverged Raft log or a revoked peer: node2 does not take the pins of node1']
    ],
    [
      'a peer that does not trust others',
      state([node1, peer('node3'), peer('node4', { distrusts: [node1.id, '12D3KooWnode3'] })]),
      [
        `on node4 run "ipfs-cluster-service trust ${node1.id} 12D3KooWnode3", or, for the Go release, add that to trusted_peers and restart it: node4 does not take the pins of node1 and node3`
      ]
    ],
    [
      'IPFS nodes that are down',
      state(['a', 'b', 'c', 'd', 'e'].map((name) => peer(name, { problems: { ipfs: since } }))),
      [
        'start the IPFS node of a, b, c and 2 more: no IPFS node responds on a, b, c and 2 more, so that pins wait there'
      ]
    ],
    [
      'disks that are nearly full',
      state([node1, peer('node2', { problems: { storage: since } })]),
      [
        'free space on node2 with "ipfs-cluster-ctl ipfs gc", then "ipfs-cluster-ctl rebalance": the IPFS storage of node2 is nearly full'
      ]
    ],
    [
      'a peer that was drained',
      state([
        node1,
        peer('node2', { schedulingState: 'drain', allocated: 0 }),
        peer('node3', { schedulingState: 'drain' })
      ]),
      ['stop the daemon of node2: other peers have its pins']
    ],
    [
      'a peer without a name that does not respond',
      state([node1, peer('', { id: '12D3KooWMAWNNLgRRsWu5Ah4hd6ecno', state: 'unreachable' })]),
      ['check that the daemon of 12D3KooWMAWNNLgR is running: 12D3KooWMAWNNLgR does not respond']
    ]
  ])('%s', (_, current, steps) => {
    expect(nextSteps(current).map(({ text }) => text)).toEqual(steps)
  })
})

/** The check that is expected to fail, without those that are fine. */
function failing(current: ClusterState): HealthCheck[] {
  return healthChecks(current).filter((check) => check.state !== 'ok')
}

describe('healthChecks', () => {
  it('has each check once, and says what is well', () => {
    const checks = healthChecks(state([node1, node2]))
    expect(new Set(checks.map(({ name }) => name)).size).toBe(checks.length)
    expect(checks.every((check) => check.state === 'ok' && check.text !== '' && check.advice === '')).toBe(true)
  })

  it('names the loss, and how many pins have how many replicas left', () => {
    const lost = state([node1, { ...down, lastSeen: since }], { underReplicated: 3, byReplicas: { 1: 3, 2: 7 } }, true)
    expect(failing(lost)).toMatchObject([
      {
        name: 'replicas',
        state: 'warning',
        text: '3 pins are under-replicated; replicas left: 3 pins have 1, 7 pins have 2',
        peers: [down.id]
      },
      { name: 'peers', state: 'warning', text: `node2 is gone, last seen ${since.toString()}`, peers: [down.id] }
    ])
  })

  it.each<[string, ClusterState]>([
    ['replicas unknown', state([node1], { uncertain: 1 })],
    ['replicas warning', state([node1], { uncertain: 1, underReplicated: 1 })],
    ['replicas critical', state([node1], { uncertain: 1, underReplicated: 1, unavailable: 1 })],
    ['shards unknown', { ...state([node1]), erasure: { ...NO_ITEMS, unknown: 1 } }],
    ['shards warning', { ...state([node1]), erasure: { ...NO_ITEMS, unknown: 1, reduced: 1 } }],
    ['shards critical', { ...state([node1]), erasure: { ...NO_ITEMS, unknown: 1, reduced: 1, lost: 1 } }],
    ['capacity critical', state([peer('node1', { problems: { capacity: since } })])]
  ])('reports the worst known state: %s', (expected, current) => {
    expect(failing(current).map(({ name, state: result }) => `${name} ${result}`)).toEqual([expected])
  })

  it('begins with critical problems, since the first peer that had one', () => {
    const later = new Time(since.seconds + 9)
    const peers: Record<string, Time>[] = [
      { pins: since },
      { ipfs: later },
      { ipfs: since, unheardOf: since },
      { ipfs: Time.ZERO }
    ]
    const found = failing(state(peers.map((problems, n) => peer(`node${n}`, { problems }))))
    expect(found.map(({ name, state: result }) => `${name} ${result}`)).toEqual([
      'ipfs critical',
      'pins warning',
      ...['capacity', 'storage', 'swarm_key', 'swarm', 'network', 'reachable', 'address', 'announce'].map(
        (name) => `${name} unknown`
      )
    ])
    expect(found[0]).toMatchObject({ since, peers: ['12D3KooWnode1', '12D3KooWnode2', '12D3KooWnode3'] })
  })

  it.each<[string, Partial<ClusterState>, string]>([
    ['height', { peers: [peer('a', { height: 500 }), peer('b', { height: 399 }), peer('c')] }, 'b lacks more than 100'],
    ['versions', { peers: [peer('a'), peer('b'), peer('c', { version: '1.1.5' })] }, 'c runs 1.1.5'],
    ['clock', { clocks: new Map([['b', 'the clock of b is wrong']]) }, 'the clock of b is wrong'],
    ['repair', { repair: { failed: 2, reasons: ['all are full'] } }, 'further copy of 2 pins; all are full']
  ])('reports a problem with the %s', (name, change, text) => {
    expect(failing({ ...state([node1, node2]), ...change })).toMatchObject([
      { name, state: 'warning', text: expect.stringContaining(text) }
    ])
  })

  it('accepts peers of the Go release beside those of this one, and peers that are away on purpose', () => {
    const ours = peer('node3', { version: '1.1.6+ts.0.1.0' })
    const away = ['drain', 'maintenance'].map((schedulingState) =>
      peer(schedulingState, { state: 'down', schedulingState })
    )
    expect(failing(state([node1, ours, ...away]))).toEqual([])
  })

  it('does not take others for lost before it can know them, or guess what it has not asked', () => {
    const starting = { ...state([node1, down], { unavailable: 3 }), isSettled: false }
    expect(failing(starting).map(({ name, state: result }) => [name, result])).toEqual([
      ['replicas', 'unknown'],
      ['peers', 'unknown']
    ])
    const local = { ...state([node1, node2]), isComplete: false, erasure: undefined }
    expect(failing(local).map(({ name }) => name)).toEqual(['shards', 'trust', 'height', 'versions'])
  })
})

it('names the checks with at most 9 characters, the column width of ctl and doctor', () => {
  expect(Object.keys(PEER_CHECKS).filter((name) => name.length > 9)).toEqual([])
})
