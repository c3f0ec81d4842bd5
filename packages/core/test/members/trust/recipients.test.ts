import { testRecipients, WRITER } from '@ipfs-cluster/testing/core/members'
import { describe, expect, it } from '@jest/globals'
import { ClusterFacts } from '@ipfs-cluster/api'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { formatPing } from '../../../src/members/metrics.ts'
import type { NodeNetwork, PingValue } from '../../../src/members/metrics.ts'
import type { Recipients, RecipientsInit } from '../../../src/members/trust/recipients.ts'

const NODE = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'

const PRIVATE = { ipfsNetwork: 'private', refusedNodes: 'unverified' } as const
const LOOPBACK = { ipfsNetwork: 'private', refusedNodes: 'public' } as const
const SWARM_KEY = { ipfsNetwork: 'swarm-key', refusedNodes: 'unverified' } as const
const PRODUCTION = { current: { ...ClusterFacts.zero(), isPrivate: true } }

function metric(name: string, peer: PeerId, value: string): Metric {
  return { name, peer, value, expire: 1n, valid: true, weight: 0n, partitionable: false, receivedAt: 0n }
}

function ping(peer: PeerId, value: Partial<PingValue>): Metric {
  return metric('ping', peer, formatPing({ peername: peer, ipfsId: NODE, ipfsAddresses: [], ...value }))
}

const METRICS = [
  ping('private', { ...PRIVATE, declaration: WRITER }),
  ping('public', { ipfsNetwork: 'public', declaration: WRITER }),
  ping('kubo', { declaration: WRITER }),
  ping('go', {}),
  ping('follower', { ipfsNetwork: 'public', declaration: { role: 'follower', features: [] } }),
  metric('ping', 'reached', ''),
  metric('freespace', 'early', '1')
]

function recipientsOf(
  init: Partial<RecipientsInit>,
  components: Partial<Parameters<typeof testRecipients>[1]> = {},
  metrics = METRICS
): Recipients {
  const latest = (name: string): Metric[] => metrics.filter((each) => each.name === name)
  return testRecipients(latest, { peerId: 'self', ...components }, init)
}

const PUBLIC = { public: 'public', follower: 'public' }
const UNVERIFIED = { kubo: 'unverified', go: 'unverified' }

it.each([
  ['a peer without the setting', { ipfsNetwork: 'private' }, {}, {}],
  ['a private cluster', {}, { facts: PRODUCTION }, PUBLIC],
  [
    'a private peer',
    PRIVATE,
    { isNodeConnected: (): boolean => true },
    { ...PUBLIC, ...UNVERIFIED, reached: 'unknown' }
  ],
  ['a loopback peer', LOOPBACK, {}, { ...PUBLIC, reached: 'unknown' }],
  ['a swarm key that Kubo lacks', SWARM_KEY, {}, { ...PUBLIC, ...UNVERIFIED, reached: 'unknown' }],
  ['a swarm key that Kubo has', SWARM_KEY, { isNodeConnected: (): boolean => true }, { ...PUBLIC, reached: 'unknown' }]
] as const)('lists the members that get no content with %s', (_, init, components, expected) => {
  expect(Object.fromEntries(recipientsOf(init, components).refused())).toEqual(expected)
})

describe('a private peer', () => {
  it('admits a public node, unless the whole cluster is private', () => {
    const both = [recipientsOf(PRIVATE), recipientsOf(PRIVATE, { facts: PRODUCTION })]
    expect(both.map((each) => each.admits('public'))).toEqual([true, false])
  })

  it('lets a pin move between public members only if one of them has it', () => {
    const excluded = (recipients: Recipients, ...allocations: PeerId[]): PeerId[] =>
      [...recipients.excludedFor(allocations).keys()].sort()
    const all = ['early', 'follower', 'go', 'kubo', 'public', 'reached']
    expect(excluded(recipientsOf(PRIVATE), 'self', 'private', 'forgotten')).toEqual(all)
    expect(excluded(recipientsOf(PRIVATE), 'self', 'public')).toEqual(['early', 'reached'])
    expect(excluded(recipientsOf(PRIVATE, { facts: PRODUCTION }), 'public')).toEqual(all)
  })

  it('refuses a request that names a member that gets no content, with the cause', () => {
    const recipients = recipientsOf(PRIVATE)
    expect(() => recipients.checkPreferred(['private', 'public'])).toThrow(/public \(public\): its IPFS node is public/)
    expect(() => recipients.checkPreferred(['kubo'])).toThrow('its IPFS node is not known to be private')
    expect(() => recipients.checkPreferred(['private', 'reached', 'down'])).not.toThrow()
    expect(() => recipients.checkPreferred(['public'], ['public'])).not.toThrow()
  })

  it('also refuses such a member after its ping has expired', () => {
    const history = (): Metric[] => [ping('public', { ipfsNetwork: 'public', declaration: WRITER })]
    const metrics = { latest: () => [], history, names: () => [], subscribers: () => [] }
    expect(() => recipientsOf(PRIVATE, { metrics }).checkPreferred(['public'])).toThrow('its IPFS node is public')
  })

  it('detects that a member has restarted with a public node before its ping arrives', async () => {
    let connection = 'first'
    const replies: NodeNetwork[] = ['private', 'public']
    const recipients = recipientsOf(PRIVATE, {
      connectionId: () => connection,
      queryNode: async () => ({ ipfsNetwork: replies.shift() })
    })
    await recipients.confirm('private')
    await recipients.confirm('private')
    connection = 'second'
    await expect(recipients.confirm('private')).rejects.toMatchObject({
      code: 'ERR_PEER_EXCLUDED',
      message: expect.stringContaining('to private (private): its IPFS node is public')
    })
  })

  it('checks the connection to a Kubo again before it sends blocks', async () => {
    const nodes = [NODE]
    const recipients = recipientsOf(SWARM_KEY, { isNodeConnected: () => true, ipfs: { swarmPeers: async () => nodes } })
    await recipients.confirm('kubo')
    nodes.pop()
    await expect(recipients.confirm('kubo')).rejects.toThrow('not known to be private')
  })

  it('is known to refuse public peers, and peers with Kubo', () => {
    const networks = ['public', undefined, 'private'] as const
    expect(networks.map((ipfsNetwork) => recipientsOf({ ipfsNetwork }).isRefusedBy('private'))).toEqual([
      true,
      true,
      false
    ])
  })
})

it('recognizes the peers of another cluster by their name, or else by their topic', () => {
  const metrics = [
    ping('same', { declaration: { ...WRITER, cluster: 'red' } }),
    ping('other', { declaration: { ...WRITER, cluster: 'blue' } }),
    ping('default', { declaration: WRITER }),
    ping('earlier', { declaration: WRITER }),
    ping('go', {}),
    ping('other-go', {}),
    ping('distant-go', {}),
    metric('ping', 'reached', '')
  ]
  const recipients = recipientsOf(
    { declaration: { ...WRITER, cluster: 'red' } },
    { subscribers: () => ['earlier', 'go'], connected: () => ['default', 'earlier', 'go', 'other-go'] },
    metrics
  )
  expect([...recipients.foreign()]).toEqual(['other', 'default', 'other-go'])
  const admitted = metrics.flatMap(({ peer }) => (recipients.admits(peer) ? peer : []))
  expect(admitted).toEqual(['same', 'earlier', 'go', 'distant-go'])
  expect([...recipients.excludedFor([]).keys()]).toEqual(['other', 'default', 'other-go', 'reached'])
})
