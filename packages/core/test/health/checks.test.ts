import { HistoryInfo, Time } from '@ipfs-cluster/api'
import type { HealthCheck, PeerOverview, PinsOverview } from '@ipfs-cluster/api'
import { EMPTY_POLICY_REPORT, NO_FACTS, testHealth } from '@ipfs-cluster/testing/core/health/support'
import { describe, expect, it } from '@jest/globals'
import { findHistoryFaults, healthChecks, nextSteps } from '../../src/health/index.ts'
import type { ClusterState } from '../../src/health/index.ts'

const NO_CODED_PINS = { total: 0, reduced: 0, critical: 0, lost: 0, unknown: 0 }
const REPLACE =
  'node2 is down. Restart node2. If the machine is lost, run "ipfs-cluster-ctl peers rm --revoke 12D3KooWnode2", and invite a new peer'
const LIST_AT_RISK =
  'List the pins with "ipfs-cluster-ctl ec ls --at-risk", and add a peer if several shards share one peer'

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
    role: 'go',
    trust: 'trusted',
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
  const none = {
    everywhere: 0,
    complete: 0,
    reduced: 0,
    underReplicated: 0,
    unavailable: 0,
    neverStored: 0,
    uncertain: 0
  }
  return {
    ...NO_FACTS,
    peer: '12D3KooWnode1',
    cluster: 'films',
    aliases: [],
    unfetched: 0,
    policies: EMPTY_POLICY_REPORT,
    peerChecks: testHealth().checks,
    repinning,
    pins: {
      total: 10,
      ...none,
      retained: 0,
      allocatedEverywhere: 0,
      byReplicas: {},
      untrusted: { replicas: 0, only: 0, counted: false },
      ...pins
    },
    erasure: NO_CODED_PINS,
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
  const FREE_SPACE =
    'Free space with "ipfs-cluster-ctl ipfs gc". If that is not enough, raise limits.storage or free disk space on node2, or add a peer and run "ipfs-cluster-ctl rebalance"'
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
        '1 pin has no replica. Restart node2. If that does not help, list the pins with "ipfs-cluster-ctl pin ls --replicas unavailable", then run "ipfs-cluster-ctl status --why CID"',
        'node2 is down. Restart node2, or move the pins with "ipfs-cluster-ctl peers drain 12D3KooWnode2"',
        'pins or unpins are failing on node3. List the failures with "ipfs-cluster-ctl status --filter error"'
      ]
    ],
    [
      'members that are missing for a majority',
      {
        ...state([node1, peer('node2', { state: 'unreachable' }), peer('node3', { state: 'unreachable' })]),
        quorum: 2
      },
      [
        'quorum is lost, so the pinset is read-only until 2 peers are up. Start node2 and node3',
        'node2 and node3 are unreachable. Check that the daemon is running on node2 and node3'
      ]
    ],
    [
      'a peer that was stopped after its drain',
      state([node1, peer('node2', { state: 'unreachable', schedulingState: 'drain', allocated: 0 })]),
      []
    ],
    [
      'a member whose absence leaves a bare majority',
      { ...state([node1, peer('node2'), peer('node3', { state: 'unreachable' })]), quorum: 2 },
      [
        'the cluster will lose quorum if one more peer fails. Start node3 as soon as possible',
        'node3 is unreachable. Check that the daemon is running on node3'
      ]
    ],
    [
      'pins that cannot be read without an offline peer',
      { ...state([node1, down], {}, true), erasure: { total: 9, reduced: 1, critical: 1, lost: 2, unknown: 0 } },
      ['2 erasure-coded pins cannot be read. Restart node2', REPLACE]
    ],
    [
      'lost shards',
      { ...state([node1, down], {}, true), erasure: { total: 9, reduced: 1, critical: 0, lost: 0, unknown: 0 } },
      [`1 erasure-coded pin has reduced redundancy. ${LIST_AT_RISK}`, REPLACE]
    ],
    [
      'crowded pins, while all peers are up',
      { ...state([node1, node2]), erasure: { ...NO_CODED_PINS, total: 9, reduced: 1, critical: 1 } },
      [`2 erasure-coded pins have reduced redundancy. ${LIST_AT_RISK}`]
    ],
    [
      'pins that cannot be read, while all peers are up',
      { ...state([node1, node2]), erasure: { ...NO_CODED_PINS, total: 9, lost: 1 } },
      ['1 erasure-coded pin cannot be read. Restart the peers and IPFS nodes that store the missing shards']
    ],
    [
      'pins without a replica, while all peers are up',
      state([node1, node2], { unavailable: 2 }),
      [
        '2 pins have no replica. List the pins with "ipfs-cluster-ctl pin ls --replicas unavailable", then run "ipfs-cluster-ctl status --why CID"'
      ]
    ],
    [
      'under-replicated pins while all peers are up, even with repinning',
      state([node1, node2], { underReplicated: 1 }, true),
      [
        '1 pin is under-replicated. List the pins with "ipfs-cluster-ctl pin ls --replicas under_replicated", then run "ipfs-cluster-ctl status --why CID"'
      ]
    ],
    [
      'an IPFS node that is full',
      state([node1, peer('node2', { problems: { capacity: since }, isFull: true })]),
      [`the IPFS node on node2 is full, so writes are failing there. ${FREE_SPACE}`]
    ],
    [
      'nothing about a drained peer that still retains content',
      state([node1, peer('node2', { schedulingState: 'drain', allocated: 0, retained: 1 })]),
      []
    ],
    [
      'nothing about a draining peer that has not reported what it retains',
      state([node1, peer('node2', { schedulingState: 'drain', allocated: 0 })]),
      []
    ],
    [
      'under-replicated pins that wait for repair',
      state([node1, down], { underReplicated: 3 }, true),
      [
        '3 pins are under-replicated. Restart node2, or wait for automatic repair to reallocate the pins (see repair.after)',
        REPLACE
      ]
    ],
    [
      'under-replicated pins during maintenance',
      state([node1, peer('node2', { state: 'down', schedulingState: 'maintenance' })], { underReplicated: 3 }, true),
      ['3 pins are under-replicated. Finish the maintenance of node2. Automatic repair waits until it ends']
    ],
    [
      'a Raft member that does not trust another',
      { ...state([node1, peer('node2', { distrusts: [node1.id] })]), quorum: 2 },
      ['node2 does not trust node1. Check the log of node2 for a diverged Raft log or a revoked peer']
    ],
    [
      'a peer that does not trust others',
      state([node1, peer('node3'), peer('node4', { distrusts: [node1.id, '12D3KooWnode3'] })]),
      [
        `node4 does not trust node1 and node3. On node4 run "ipfs-cluster-ctl peers set --trust ${node1.id} 12D3KooWnode3" (with the Go release, edit trusted_peers and restart the peer)`
      ]
    ],
    [
      'IPFS nodes that are down',
      state(['a', 'b', 'c', 'd', 'e'].map((name) => peer(name, { problems: { ipfs: since } }))),
      [
        'the IPFS node on a, b, c and 2 more is not responding, so pinning is paused there. Start the IPFS node on a, b, c and 2 more'
      ]
    ],
    [
      'disks that are nearly full',
      state([node1, peer('node2', { problems: { capacity: since } })]),
      [`the IPFS storage on node2 is nearly full. ${FREE_SPACE}`]
    ],
    [
      'a disk that is full before any write has failed',
      state([node1, peer('node2', { problems: { capacity: since }, repoSize: 9n, storageMax: 9n })]),
      [`the IPFS storage on node2 is full, so no new pins are allocated there. ${FREE_SPACE}`]
    ],
    [
      'a revoked Raft member that is still running',
      { ...state([node1, peer('node2'), peer('node3', { trust: 'revoked' })]), quorum: 2 },
      [
        'node3 is revoked and cannot vote, but still counts toward the quorum. Run "ipfs-cluster-ctl peers rm 12D3KooWnode3"'
      ]
    ],
    [
      'revoked Raft members that the quorum needs',
      { ...state([node1, peer('node2', { trust: 'revoked' })]), quorum: 2 },
      [
        'quorum is lost, so the pinset is read-only until 2 peers are up. Stop this peer, and run "ipfs-cluster-service state raft force-new-cluster"'
      ]
    ],
    [
      'a peer that was drained',
      state([
        node1,
        peer('node2', { schedulingState: 'drain', allocated: 0, retained: 0 }),
        peer('node3', { schedulingState: 'drain' })
      ]),
      ['the drain of node2 is complete. You can now stop the daemon']
    ],
    [
      'a peer without a name that is unreachable',
      state([node1, peer('', { id: '12D3KooWMAWNNLgRRsWu5Ah4hd6ecno', state: 'unreachable' })]),
      ['12D3KooWMAWNNLgR is unreachable. Check that the daemon is running on 12D3KooWMAWNNLgR']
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
  it('reports each check once, with a text for the ok state', () => {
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
        text: '3 pins are under-replicated (3 pins have only 1 replica)',
        peers: [down.id]
      },
      { name: 'peers', state: 'warning', text: `node2 is down, last seen ${since.toString()}`, peers: [down.id] }
    ])
  })

  it('never advises the restart of a revoked peer', () => {
    const revoked = { ...down, id: '12D3KooWrevoked', peername: 'revoked', trust: 'revoked' }
    for (const pins of [{ unavailable: 1 }, { underReplicated: 1 }]) {
      for (const peers of [[revoked], [revoked, down]])
        for (const { advice } of failing(state([node1, ...peers], pins)))
          expect(advice).not.toMatch(/restart[^.,]* revoked/)
    }
  })

  it.each([
    [1, 0, '1 pin has no replica'],
    [1, 1, '1 pin has no replica (the content may never have been stored)'],
    [3, 2, '3 pins have no replica (the content of 2 may never have been stored)']
  ])('stays critical for %i unavailable pins, of which %i were unfetched', (unavailable, unfetched, text) => {
    expect(failing({ ...state([node1], { unavailable }), unfetched })).toMatchObject([{ state: 'critical', text }])
  })

  it.each<[string, ClusterState]>([
    ['replicas unknown', state([node1], { uncertain: 1 })],
    ['replicas warning', state([node1], { uncertain: 1, underReplicated: 1 })],
    ['replicas warning', state([node1], { neverStored: 1, doubted: 1 })],
    ['replicas critical', state([node1], { neverStored: 1, doubted: 1, unavailable: 1 })],
    ['replicas critical', state([node1], { uncertain: 1, underReplicated: 1, unavailable: 1 })],
    ['shards unknown', { ...state([node1]), erasure: { ...NO_CODED_PINS, unknown: 1 } }],
    ['shards warning', { ...state([node1]), erasure: { ...NO_CODED_PINS, unknown: 1, reduced: 1 } }],
    ['shards critical', { ...state([node1]), erasure: { ...NO_CODED_PINS, unknown: 1, reduced: 1, lost: 1 } }],
    ['capacity critical', state([peer('node1', { problems: { capacity: since }, isFull: true })])]
  ])('reports the worst known state: %s', (expected, current) => {
    expect(failing(current).map(({ name, state: result }) => `${name} ${result}`)).toEqual([expected])
  })

  it('lists problems before unknown results, with their earliest start time', () => {
    const later = new Time(since.seconds + 9)
    const peers: Record<string, Time>[] = [
      { pins: since },
      { ipfs: later },
      { ipfs: since, unheardOf: since },
      { ipfs: Time.ZERO }
    ]
    const found = failing(state(peers.map((problems, n) => peer(`node${n}`, { problems }))))
    expect(found.map(({ name, state: result }) => `${name} ${result}`)).toEqual([
      'ipfs warning',
      'pins warning',
      ...[
        'pinning',
        'capacity',
        'power_cut',
        'bucket',
        'gc',
        'gc_pin',
        'scrub',
        'swarm_key',
        'swarm',
        'network',
        'reachable',
        'address',
        'announce',
        'gateway',
        'sites'
      ].map((name) => `${name} unknown`)
    ])
    expect(found[0]).toMatchObject({ since, peers: ['12D3KooWnode1', '12D3KooWnode2', '12D3KooWnode3'] })
  })

  it.each<[string, Partial<ClusterState>, string]>([
    ['another peer serves all pins', {}, 'warning'],
    ['it may have the only replica of a pin', { possiblyUnavailable: 1 }, 'critical'],
    ['no other peer is up', { peers: [peer('node1', { problems: { ipfs: since } }), down] }, 'critical']
  ])('rates a failed IPFS node if %s', (_, change, severity) => {
    const current = { ...state([peer('node1', { problems: { ipfs: since } }), node2]), ...change }
    expect(failing(current).find(({ name }) => name === 'ipfs')?.state).toBe(severity)
  })

  it('passes no check of a peer that has not reported its results', () => {
    const current = { ...state([node1, node2]), unreported: [node2.id] }
    const unknown = failing(current).filter((check) => check.state === 'unknown')
    expect(unknown.map(({ name }) => name)).toEqual(current.peerChecks.map(({ name }) => name))
  })

  it('does not pass a check that a peer could not decide', () => {
    const current = { ...state([node1, node2]), undecided: new Map([[node2.id, ['power_cut', 'future']]]) }
    expect(failing(current)).toMatchObject([{ name: 'power_cut', state: 'unknown', peers: [node2.id] }])
  })

  it('names the peers that a passing check does not cover, and passes none if this peer is one', () => {
    const lossIn = (...peers: PeerOverview[]): unknown => healthChecks(state(peers)).find(({ name }) => name === 'loss')
    expect(lossIn(node1, down)).toMatchObject({ state: 'ok', text: expect.stringContaining('not checked on node2') })
    expect(lossIn({ ...node1, state: 'unreachable' }, node2)).toMatchObject({ state: 'unknown' })
  })

  it('names the peers without a scrub, and is off if no peer has one', () => {
    const scrubWithout = (...unscrubbed: string[]): unknown =>
      healthChecks({ ...state([node1, node2]), unscrubbed }).find(({ name }) => name === 'scrub')
    expect(scrubWithout(node2.id)).toMatchObject({ text: 'no scrub is overdue (no scrub runs on node2)' })
    expect(scrubWithout(node1.id, node2.id)).toMatchObject({ disabled: true })
  })

  it.each<[string, Partial<ClusterState>, string]>([
    ['height', { peers: [peer('a', { height: 500 }), peer('b', { height: 399 }), peer('c')] }, 'b is more than 100'],
    ['versions', { peers: [peer('a'), peer('b'), peer('c', { version: '1.1.5' })] }, 'c runs 1.1.5'],
    ['clock', { clocks: new Map([['b', 'the clock of b is wrong']]) }, 'the clock of b is wrong'],
    [
      'repair',
      { repair: { failed: 2, reasons: ['all are full'] } },
      'cannot repair 2 pins, because no peer is available for a new replica (all are full)'
    ]
  ])('reports a problem with the %s', (name, change, text) => {
    expect(failing({ ...state([node1, node2]), ...change })).toMatchObject([
      { name, state: 'warning', text: expect.stringContaining(text) }
    ])
  })

  it('names each open API, and the Go peers', () => {
    const problems = { api: since }
    const ours = (name: string, ...openApis: string[]): PeerOverview =>
      peer(name, { role: 'writer', problems, openApis })
    const peers = [
      ours('a', 'ipfsproxy'),
      ours('b', 'restapi', 'pinsvcapi'),
      ours('c', 'ipfsproxy'),
      peer('d', { problems })
    ]
    expect(failing(state(peers))).toMatchObject([
      {
        name: 'api',
        text: expect.stringContaining(': ipfsproxy on a and c; restapi, pinsvcapi on b; the Go release on d'),
        advice: expect.stringContaining('access init" on a,')
      }
    ])
  })

  it('accepts mixed Go and TypeScript peers, and peers that are down on purpose', () => {
    const ours = peer('node3', { role: 'writer' })
    const away = ['drain', 'maintenance'].map((schedulingState) =>
      peer(schedulingState, { state: 'down', schedulingState })
    )
    expect(failing(state([node1, ours, ...away]))).toEqual([])
  })

  it('reports unknown during startup and for peers that it has not queried', () => {
    const starting = { ...state([node1, down], { unavailable: 3 }), isSettled: false }
    expect(failing(starting).map(({ name, state: result }) => [name, result])).toEqual([
      ['replicas', 'unknown'],
      ['peers', 'unknown']
    ])
    const local = { ...state([node1, node2]), isComplete: false, erasure: undefined }
    expect(failing(local).map(({ name }) => name)).toEqual(['shards', 'trust', 'settings', 'height', 'versions'])
  })
})

it('names the checks with at most 9 characters, the column width of ctl and doctor', () => {
  expect(testHealth().checks.filter(({ name }) => name.length > 9)).toEqual([])
})

describe('the history check', () => {
  const healthy = { ...HistoryInfo.zero(), keep: '1h0m0s', pruned: true }
  const checkOf = (...faults: string[][]): HealthCheck | undefined => {
    const peers = faults.map((historyFaults, n) => peer(`node${n}`, { historyFaults, problems: { history: since } }))
    return healthChecks(state(peers)).find(({ name }) => name === 'history')
  }

  it.each<[Partial<HistoryInfo>, string, string]>([
    [{ stranded: ['go'] }, 'critical', 'Go peers'],
    [{ joinError: 'reset' }, 'critical', 'cannot catch up'],
    [{ salvaged: 1 }, 'critical', 'damaged'],
    [{ compactionError: 'full' }, 'warning', 'compaction is failing'],
    [{ heldFor: ['go'] }, 'warning', 'cannot delete'],
    [{ keep: 'all' }, 'warning', 'old changes are missing']
  ])('reports %j as %s', (change, severity, text) => {
    const faults = findHistoryFaults({ pinset: { ...healthy, ...change }, records: healthy })
    expect(checkOf(faults)).toMatchObject({ state: severity, text: expect.stringContaining(text) })
  })

  it('covers the records, and a history that cannot be read', () => {
    expect(findHistoryFaults({ pinset: healthy, records: { ...healthy, keep: 'all' } })).toEqual([])
    expect(findHistoryFaults({ records: { ...healthy, joinError: 'reset' } })).toEqual(['join'])
    expect(findHistoryFaults(undefined)).toEqual(['compaction'])
  })

  it('names the most urgent fault first', () => {
    expect(checkOf(['held'], ['join', 'held'])?.text).toMatch(/^node1 cannot catch up.*; node0 cannot delete/)
  })
})

it('names a drained peer that is down only while it may have last replicas', () => {
  const down = { state: 'down', schedulingState: 'drain', allocated: 0 } as const
  const reasons = (retained: number): string[] =>
    nextSteps(state([peer('node1'), peer('node2', { ...down, retained })])).map(({ reason }) => reason)
  expect(reasons(1)).toContain('peers')
  expect(reasons(0)).not.toContain('peers')
})

it('checks no quorum with CRDT, also on a revoked peer', () => {
  const steps = nextSteps(state([peer('node1', { trust: 'revoked' }), peer('node2')]))
  expect(steps.map(({ reason }) => reason)).not.toContain('quorum')
})

it.each([
  [undefined, 'no cluster_name', /^finish the upgrade of node2\. If the versions are equal, set /],
  ['flims', 'the cluster_name "flims"', /^set consensus\.crdt\.cluster_name /]
])('warns of a member that declares the cluster %s, although it counts as a follower', (declared, text, advice) => {
  const foreignMembers = new Map([[node2.id, declared]])
  const checks = healthChecks({ ...state([node1]), followers: [node2], foreignMembers, isComplete: false })
  expect(checks.find(({ name }) => name === 'cluster_name')).toMatchObject({
    state: 'warning',
    text: expect.stringContaining(`(node2 declares ${text}, and this peer has "films")`),
    advice: expect.stringMatching(advice),
    peers: [node2.id]
  })
})

describe('the privacy check, with a private and a public member', () => {
  const networks = new Map([
    [node1.id, 'private'],
    [node2.id, 'public']
  ] as const)
  const privacy = (change: Partial<ClusterState>): unknown =>
    healthChecks({ ...state([node1, node2]), networks, ...change }).find(({ name }) => name === 'privacy')

  it('reports the leak of a peer that does not refuse public nodes', () => {
    expect(privacy({})).toMatchObject({
      state: 'warning',
      text: expect.stringContaining('publishes the content that is private on node1')
    })
  })

  it('names the refused member only on the peer that refuses it', () => {
    const refusing = new Set([node1.id])
    expect(privacy({ refusing, refused: new Map([[node2.id, 'public']]) })).toMatchObject({
      state: 'warning',
      text: expect.stringContaining('the IPFS node on node2 is public, so it gets no content from node1'),
      advice: expect.stringMatching(/^set ipfs_node.profile to "private", and \S+ to true, on node2/)
    })
    expect(privacy({ refusing, peer: node2.id })).toMatchObject({ state: 'ok' })
  })

  it('names each refused member, and a private one that passes content on', () => {
    const node3 = { ...node2, id: `${node2.id}3`, peername: 'node3' }
    const members = state([node1, node2, node3])
    const refusing = new Set([node1.id])
    const refused = new Map([[node3.id, 'unverified']] as const)
    expect(
      privacy({ ...members, networks, refusing, refused: new Map([...refused, [node2.id, 'public']]) })
    ).toMatchObject({
      text: expect.stringMatching(/on node2 is public.*; the IPFS node on node3 is not known to be private/)
    })
    const bothPrivate = new Map([node1, node2].map(({ id }) => [id, 'private'] as const))
    expect(privacy({ ...members, networks: bothPrivate, refusing, refused })).toMatchObject({
      text: expect.stringContaining('node2 passes private content on to node3')
    })
  })

  it('ignores a peer of another cluster', () => {
    expect(privacy({ refused: new Map([[node2.id, 'foreign']]) })).toMatchObject({ state: 'ok' })
  })
})
