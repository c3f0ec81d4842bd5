import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { ClusterError, peerIdFromBytes } from '@ipfs-cluster/api'
import type { Id, Metric, PeerId } from '@ipfs-cluster/api'
import { MAX_PARALLEL_SWARM_DIALS } from '../../src/members/defaults.ts'
import { IpfsSwarm, nodeAddresses } from '../../src/members/ipfs-swarm.ts'
import { formatPing } from '../../src/members/metrics.ts'

const SELF = 'self'
const MINUTE = 60_000

/** The IPFS nodes of a cluster, with a simulated clock. */
class TestSwarm {
  /** IPFS node of each member, including this one. */
  readonly nodes = new Map<PeerId, PeerId>([[SELF, nodeId('self')]])
  readonly connected = new Set<PeerId>()
  /** Nodes that a dial reaches only through a relay. */
  readonly relayed = new Set<PeerId>()
  readonly unreachable = new Set<PeerId>()
  /** Members that never respond. */
  readonly silent = new Set<PeerId>()
  readonly queried: PeerId[] = []
  readonly dialed: string[] = []
  /** Members whose ping does not name their node. */
  readonly unpublished = new Set<PeerId>()
  readonly admitted: PeerId[] = []
  readonly trusted: PeerId[] = []
  readonly groups = new Map<PeerId, string>()
  /** Members whose nodes are not admitted. */
  readonly refused = new Set<PeerId>()
  readonly removed: PeerId[] = []
  isDown = false
  isFirewalled = false
  now = 0
  readonly swarm = new IpfsSwarm(
    {
      log: { error: () => {}, warn: () => {}, info: () => {}, debug: () => {} },
      peerId: SELF,
      metrics: {
        latest: (name) =>
          name === 'tag:group'
            ? [...this.groups].map(([peer, value]) => ({ ...ping(peer, ''), name, value }))
            : [...this.nodes].map(([peer, ipfsId]) => ping(peer, this.unpublished.has(peer) ? '' : ipfsId))
      },
      ipfs: {
        addMembers: async (nodes, { isTrusted = false } = {}) => {
          this.admitted.push(...nodes)
          if (isTrusted) this.trusted.push(...nodes)
        },
        removeMembers: async (nodes) => {
          if (this.isDown) throw new ClusterError('ERR_IPFS_UNAVAILABLE', 'down')
          this.removed.push(...nodes)
        },
        swarmPeers: async ({ isDirect = false } = {}) => {
          if (this.isDown) throw new ClusterError('ERR_IPFS_UNAVAILABLE', 'down')
          return [...this.connected].filter((id) => !isDirect || !this.relayed.has(id))
        },
        swarmConnect: async (addresses) => {
          this.dialed.push(...addresses)
          if (this.isFirewalled) throw new ClusterError('ERR_IPFS', 'timeout')
          for (const [peer, ipfsId] of this.nodes) {
            if (!this.unreachable.has(peer) && addresses.includes(addressOf(ipfsId))) this.connected.add(ipfsId)
          }
        }
      },
      member: (peer) => ({ id: async () => this.#idOf(peer) }),
      isTrusted: (peer) => !peer.startsWith('follower'),
      recipients: { admits: (peer) => !this.refused.has(peer), logRefusals: () => {} },
      connectedAddresses: () => [],
      now: () => this.now
    },
    { delay: 1, interval: 60 * MINUTE, hasRelay: true }
  )

  async after(milliseconds: number): Promise<string[]> {
    this.now += milliseconds
    this.dialed.length = 0
    await this.swarm.connect()
    return [...this.dialed]
  }

  async #idOf(peer: PeerId): Promise<Id> {
    this.queried.push(peer)
    if (this.silent.has(peer)) await new Promise(() => {})
    if (this.unreachable.has(peer)) throw new ClusterError('ERR_PEER_UNREACHABLE', 'offline')
    const ipfsId = this.nodes.get(peer) ?? ''
    const addresses = ipfsId === '' ? [] : [addressOf(ipfsId)]
    return { ipfs: { id: ipfsId, addresses, error: '' } } as Id
  }
}

describe('nodeAddresses', () => {
  it('puts the TCP ports of a node on the hosts of its cluster peer first', () => {
    const listed = [
      '/ip4/127.0.0.1/tcp/4001/p2p/n',
      '/ip4/172.17.0.2/tcp/4001/p2p/n',
      '/ip4/172.17.0.2/udp/4001/quic-v1/p2p/n'
    ]
    expect(nodeAddresses(listed, ['/ip4/41.0.0.1/tcp/53124/p2p/c', '/ip6/2a41::1/tcp/9096/p2p/c'])).toEqual([
      '/ip4/41.0.0.1/tcp/4001/p2p/n',
      '/ip6/2a41::1/tcp/4001/p2p/n',
      ...listed
    ])
  })

  it('does not use the port of a relay', () => {
    const listed = ['/ip4/50.0.0.1/tcp/4005/p2p/relay/p2p-circuit/p2p/n']
    expect(nodeAddresses(listed, ['/ip4/41.0.0.1/tcp/9096'])).toEqual(listed)
  })
})

describe('IpfsSwarm', () => {
  it('admits the node of a member whose first ping has not arrived', async () => {
    const test = new TestSwarm()
    const node = '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5'
    test.nodes.set('b', node)
    test.unpublished.add('b')
    expect(await test.after(0)).toEqual([addressOf(node)])
    expect(test.admitted).toEqual([node])
  })

  it('ends the admission of a refused peer once, even if the own node is down at first', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    await test.after(0)
    test.refused.add('b')
    test.isDown = true
    await expect(test.after(MINUTE)).rejects.toThrow('down')
    test.isDown = false
    test.connected.clear()
    expect([await test.after(MINUTE), await test.after(MINUTE)]).toEqual([[], []])
    expect([test.admitted, test.removed]).toEqual([[nodeId('b')], [nodeId('b')]])
  })

  it('keeps the node of a member that a refused peer claims as its own', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b')).set('follower', nodeId('b'))
    test.refused.add('follower')
    await test.after(0)
    expect([test.admitted, test.removed]).toEqual([[nodeId('b')], []])
  })

  it('connects to the node of a trusted peer while followers never respond', async () => {
    const test = new TestSwarm()
    for (let i = 0; i < 20; i++) {
      test.nodes.set(`follower${i}`, nodeId(`follower${i}`))
      test.silent.add(`follower${i}`)
    }
    void test.after(0)
    await until('the followers are called', () => test.queried.length > 0)
    test.nodes.set('b', nodeId('b'))
    expect(await test.after(60 * MINUTE)).toEqual([addressOf(nodeId('b'))])
    expect(test.queried).toHaveLength(MAX_PARALLEL_SWARM_DIALS + 1)
  })

  it('gives priority only to the nodes of trusted peers', async () => {
    const test = new TestSwarm()
    const nodes = [
      '12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5',
      '12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'
    ] as const
    test.nodes.set('follower', nodes[0]).set('b', nodes[1])
    await test.after(0)
    expect([test.admitted, test.trusted]).toEqual([nodes.toReversed(), [nodes[1]]])
  })

  it('reports a trusted member after two failed dials, until either side connects', async () => {
    const test = new TestSwarm()
    test.isFirewalled = true
    const reportedAfter = async (milliseconds: number): Promise<boolean> => {
      await test.after(milliseconds)
      return test.swarm.hasUnconnectedMembers
    }
    test.nodes.set('follower', nodeId('follower'))
    expect([await reportedAfter(0), await reportedAfter(MINUTE)]).toEqual([false, false])
    test.nodes.set('b', nodeId('b'))
    expect([await reportedAfter(0), await reportedAfter(MINUTE)]).toEqual([false, true])
    test.connected.add(nodeId('b'))
    expect(await reportedAfter(0)).toBe(false)
  })

  it('reports a member that is connected only through a relay, until the connection is direct', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    test.relayed.add(nodeId('b'))
    await test.after(0)
    await test.after(MINUTE)
    expect(test.swarm.hasUnconnectedMembers).toBe(true)
    test.relayed.clear()
    await test.after(0)
    expect(test.swarm.hasUnconnectedMembers).toBe(false)
  })

  it('reports a member behind the configured relay only if it is in the same group', async () => {
    const test = new TestSwarm()
    test.isFirewalled = true
    test.nodes.set('b', nodeId('b'))
    test.groups.set(SELF, 'lan1').set('b', 'lan2')
    await test.after(0)
    await test.after(MINUTE)
    expect(test.swarm.hasUnconnectedMembers).toBe(false)
    test.groups.set('b', 'lan1')
    expect(test.swarm.hasUnconnectedMembers).toBe(true)
  })

  it('connects to each member once, including later ones', async () => {
    const test = new TestSwarm()
    expect(await test.after(0)).toEqual([])
    test.nodes.set('b', nodeId('b'))
    expect(await test.after(1000)).toEqual([addressOf(nodeId('b'))])
    test.nodes.set('c', nodeId('c'))
    expect(await test.after(1000)).toEqual([addressOf(nodeId('c'))])
    expect(await test.after(60 * MINUTE)).toEqual([])
    expect(test.queried).toEqual(['b', 'c'])
  })

  it('does not query a member whose IPFS node is connected already', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    test.connected.add(nodeId('b'))
    await test.after(0)
    expect(test.queried).toEqual([])
  })

  it('waits until a member publishes its IPFS node, and connects to a new one', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', '')
    expect(await test.after(0)).toEqual([])
    test.nodes.set('b', nodeId('b'))
    expect(await test.after(1)).toEqual([addressOf(nodeId('b'))])
    test.nodes.set('b', nodeId('b2'))
    expect(await test.after(1)).toEqual([addressOf(nodeId('b2'))])
  })

  it('connects to a member at once when it comes online, after the initial delay', async () => {
    const test = new TestSwarm()
    test.swarm.memberReached()
    test.swarm.afterStart()
    try {
      test.nodes.set('b', nodeId('b'))
      await until('the first node is connected', () => test.connected.has(nodeId('b')))
      test.nodes.set('c', nodeId('c'))
      await until('the second node is connected', () => {
        test.swarm.memberReached()
        return test.connected.has(nodeId('c'))
      })
    } finally {
      await test.swarm.stop()
    }
  })

  it('connects again after the connection was lost', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    await test.after(0)
    await test.after(MINUTE)
    test.connected.clear()
    expect(await test.after(MINUTE)).toEqual([addressOf(nodeId('b'))])
  })

  it('calls an offline member with backoff', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    test.unreachable.add('b')
    for (let second = 0; second < 3600; second++) await test.after(1000)
    const inFirstHour = test.queried.length
    expect(inFirstHour).toBeGreaterThan(8)
    expect(inFirstHour).toBeLessThan(25)
    test.unreachable.clear()
    expect(await test.after(10 * MINUTE)).toEqual([addressOf(nodeId('b'))])
  })

  it('limits parallel dials', async () => {
    const test = new TestSwarm()
    for (let n = 0; n < 20; n++) test.nodes.set(`peer${n}`, `ipfs${n}`)
    const dialed = [await test.after(0), await test.after(1), await test.after(1), await test.after(1)]
    expect(dialed.map(({ length }) => length)).toEqual([8, 8, 4, 0])
  })

  it('tries again after the own IPFS node was down', async () => {
    const test = new TestSwarm()
    test.nodes.set('b', nodeId('b'))
    test.isDown = true
    await expect(test.after(0)).rejects.toThrow('down')
    test.isDown = false
    expect(await test.after(1)).toEqual([addressOf(nodeId('b'))])
  })
})

function nodeId(name: string): PeerId {
  return peerIdFromBytes(Uint8Array.of(0x12, 32, ...Buffer.alloc(32, name)))
}

function addressOf(ipfsId: PeerId): string {
  return `/ip4/127.0.0.1/tcp/4001/p2p/${ipfsId}`
}

function ping(peer: PeerId, ipfsId: PeerId): Metric {
  const value = formatPing({ peername: peer, ipfsId, ipfsAddresses: [] })
  return { name: 'ping', peer, value, expire: 1n, valid: true, weight: 0n, partitionable: false, receivedAt: 0n }
}
