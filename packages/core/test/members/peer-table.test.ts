import { declaredPing, FOLLOWER, testPeerTable, WRITER } from '@ipfs-cluster/testing/core/members'
import { OTHER_PEER, PEER } from '@ipfs-cluster/testing/core/tracker/fakes'
import { until } from '@ipfs-cluster/testing/until'
import { describe, expect, it } from '@jest/globals'
import { ClusterFacts, isDown, Time } from '@ipfs-cluster/api'
import type { Metric, PeerId } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import type { Datastore } from '@ipfs-cluster/datastore'
import { nullLogger, startAll } from '@ipfs-cluster/runtime'
import { formatPing } from '../../src/members/metrics.ts'
import type { Declaration } from '../../src/members/metrics.ts'
import { PeerTable } from '../../src/members/peer-table.ts'

const DAY = 24 * 60 * 60 * 1000

function down(table: PeerTable): { id: PeerId; peername: string; lastSeen: number }[] {
  const rows = table.members().filter(isDown)
  return rows.map(({ id, peername, lastSeen }) => ({ id, peername, lastSeen: lastSeen.toMilliseconds() }))
}

/** Members as one peer sees them, with a simulated clock. */
class Cluster {
  time = Date.parse('2026-01-02T03:04:05Z')
  readonly names = new Map<PeerId, string>()
  readonly regions = new Map<PeerId, string>()
  readonly left = new Set<PeerId>()
  readonly revoked = new Set<PeerId>()
  readonly warnings: string[] = []
  declaration: Declaration | undefined = WRITER
  peerset: (() => PeerId[]) | undefined
  readonly listed = new Set<PeerId>()
  subscribers: PeerId[] = []

  async start(datastore: Datastore, pingTtl = 0, interval = 1): Promise<PeerTable> {
    const warn = (line: string): void => void this.warnings.push(line)
    const members = new PeerTable(
      {
        log: { ...nullLogger.forComponent('cluster'), warn },
        peerId: 'self',
        isConnected: () => true,
        metrics: {
          clockWarnings: () => new Map(),
          clockSuspects: () => [],
          names: () => ['ping', 'tag:region'],
          latest: (name) =>
            name === 'ping'
              ? [...this.names].map(([peer, peername]) => this.#ping(peer, peername))
              : [...this.regions].map(([peer, value]) => ({ ...this.#ping(peer, ''), name, value }))
        },
        schedulingStates: { kindOf: () => 'none', hasLeft: (peer) => this.left.has(peer) || this.revoked.has(peer) },
        isTrusted: (peer) => peer === PEER,
        facts: {
          current: ClusterFacts.zero(),
          isListed: (peer) => this.listed.has(peer),
          isRevoked: (peer) => this.revoked.has(peer),
          tagsOf: () => ({})
        },
        peerset: this.peerset,
        subscribers: () => this.subscribers,
        datastore,
        now: () => this.time
      },
      { interval, pingTtl, declaration: WRITER }
    )
    await startAll([members])
    return members
  }

  #ping(peer: PeerId, peername: string): Metric {
    const value = formatPing({ peername, ipfsId: '', ipfsAddresses: [], declaration: this.declaration })
    const receivedAt = BigInt(this.time) * 1_000_000n
    return { name: 'ping', peer, value, expire: 0n, valid: true, weight: 0n, partitionable: false, receivedAt }
  }
}

async function store(): Promise<Datastore> {
  const datastore = memoryDatastore()
  await datastore.open()
  return datastore
}

const isStored = (datastore: Datastore, text: string) => async (): Promise<boolean> =>
  new TextDecoder().decode(await datastore.get('/ts/members/all')).includes(text)

describe('PeerTable', () => {
  it('remembers a tag across restarts, until the member has been online without it for a minute', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1')
    cluster.regions.set(PEER, 'europe')
    const first = await cluster.start(datastore)
    await until('it is stored', isStored(datastore, 'europe'))
    await first.stop()
    cluster.regions.clear()
    cluster.time += DAY
    cluster.names.set(PEER, 'rebooted')
    const second = await cluster.start(datastore)
    await until('its ping is stored', isStored(datastore, 'rebooted'))
    expect(second.tags()).toEqual(new Map([[PEER, { region: 'europe' }]]))
    cluster.time += 60_000
    await until('the tag is dropped', () => second.tags().get(PEER)?.['region'] === undefined)
    await second.stop()
  })

  it('keeps only the name of a revoked member', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1')
    const members = await cluster.start(datastore)
    await until('it is stored', isStored(datastore, 'node1'))
    cluster.revoked.add(PEER)
    cluster.names.clear()
    cluster.names.set(OTHER_PEER, 'node2')
    await until('the next update is stored', isStored(datastore, 'node2'))
    expect(members.peername(PEER)).toBe('node1')
    expect([members.get(PEER).liveness, members.tags().has(PEER)]).toEqual(['gone', false])
    expect(down(members)).toEqual([])
    cluster.time += 31 * DAY
    await until('the name is dropped', () => members.peername(PEER) === '')
    await members.stop()
  })

  it('keeps a trusted member that is down when many untrusted ones appear', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1')
    const members = await cluster.start(datastore)
    await until('it is stored', isStored(datastore, 'node1'))
    cluster.names.clear()
    cluster.time += 1000
    for (let n = 0; n < 1500; n++) cluster.names.set(`follower ${n}`, 'follower')
    await until('they are stored', isStored(datastore, 'follower'))
    await members.stop()
    expect(down(members).map(({ id }) => id)).toEqual([PEER])
  })

  it('notices a new member within the lifetime of its ping, whatever the interval', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1')
    const members = await cluster.start(datastore, 10, DAY)
    await until('the first one is stored', isStored(datastore, 'node1'))
    cluster.names.set(OTHER_PEER, 'node2')
    await until('the second one is stored', isStored(datastore, 'node2'))
    await members.stop()
  })

  it('lists offline members with their name and last ping, also after a restart', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1').set(OTHER_PEER, 'node2')
    const first = await cluster.start(datastore)
    await until('both are stored', isStored(datastore, 'node2'))
    expect(down(first)).toEqual([])
    const lastSeen = cluster.time
    cluster.names.delete(OTHER_PEER)
    expect(down(first)).toEqual([{ id: OTHER_PEER, peername: 'node2', lastSeen }])
    await first.stop()

    cluster.time += DAY
    const again = await cluster.start(datastore)
    expect(down(again)).toEqual([{ id: OTHER_PEER, peername: 'node2', lastSeen }])
    cluster.names.set(OTHER_PEER, 'renamed')
    expect(down(again)).toEqual([])
    await again.stop()
  })

  it('forgets a writer after 30 days of counted absence, whatever the clock does', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    const first = await cluster.start(datastore)
    cluster.names.set(PEER, 'node1')
    await first.update()
    cluster.names.clear()
    first.countAbsence(29 * DAY)
    await first.stop()
    cluster.time += 400 * DAY
    const second = await cluster.start(datastore)
    expect(second.get(PEER)).toMatchObject({ role: 'writer', liveness: 'down' })
    second.countAbsence(2 * DAY)
    expect(second.get(PEER).liveness).toBe('gone')
    await second.stop()
  })

  it.each([
    ['follower', FOLLOWER],
    ['go', undefined]
  ])('replaces a stored role by %s only after a valid ping', async (role, declaration) => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1')
    const first = await cluster.start(datastore)
    await first.update()
    await first.stop()
    cluster.names.clear()
    cluster.declaration = declaration
    const second = await cluster.start(datastore)
    expect(second.get(PEER).role).toBe('writer')
    cluster.names.set(PEER, 'node1')
    expect(second.get(PEER).role).toBe(role)
    await second.stop()
  })

  it('forgets members after 30 days, or once they were removed', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    cluster.names.set(PEER, 'node1').set(OTHER_PEER, 'node2')
    const members = await cluster.start(datastore)
    await until('both are stored', isStored(datastore, 'node2'))
    const since = Time.fromDate(new Date(cluster.time - 40 * DAY))
    const forgotten = (): PeerId[] => [PEER, OTHER_PEER, 'never seen'].filter((id) => members.isForgotten(id, since))
    expect(forgotten()).toEqual(['never seen'])
    cluster.names.clear()
    cluster.left.add(PEER)
    expect(down(members).map(({ id }) => id)).toEqual([OTHER_PEER])
    expect(forgotten()).toEqual([PEER, 'never seen'])
    cluster.time += 31 * DAY
    expect(down(members)).toEqual([])
    await until('they are deleted from the datastore', isStored(datastore, '[]'))
    await members.stop()
  })

  it('does not list a peer that was removed from the Raft peerset', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    const peerset = [PEER, OTHER_PEER]
    cluster.peerset = () => peerset
    cluster.names.set(PEER, 'node1').set(OTHER_PEER, 'node2')
    const members = await cluster.start(datastore)
    await until('both are stored', isStored(datastore, 'node2'))
    await members.stop()
    cluster.names.delete(OTHER_PEER)
    expect(down(members)).toMatchObject([{ id: OTHER_PEER }])
    peerset.pop()
    expect(down(members)).toEqual([])
  })

  it('lists a remembered member as unknown until it can have sent a ping', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    const stored = [{ id: OTHER_PEER, peername: 'node2', lastSeen: cluster.time }]
    await datastore.put('/ts/members/all', new TextEncoder().encode(JSON.stringify(stored)))
    const members = await cluster.start(datastore, 1000)
    expect(members.members().slice(1)).toMatchObject([{ id: OTHER_PEER, peername: 'node2', liveness: 'unknown' }])
    expect(down(members)).toEqual([])
    cluster.time += 1000
    expect(down(members)).toEqual(stored)
    await members.stop()
  })

  it.each(['{', '{}', '[null]', '[{"id":"x","peername":"a","lastSeen":1}]', `[{"id":"${PEER}","lastSeen":1}]`])(
    'starts without known members if the datastore contains %s',
    async (text) => {
      const cluster = new Cluster()
      const datastore = await store()
      await datastore.put('/ts/members/all', new TextEncoder().encode(text))
      const members = await cluster.start(datastore)
      expect(down(members)).toEqual([])
      expect(cluster.warnings).toHaveLength(1)
      await members.stop()
    }
  )
})

it('counts a peer as a member while it is down, also after a restart, until it has left', async () => {
  const cluster = new Cluster()
  const datastore = await store()
  cluster.names.set(PEER, 'archive')
  const first = await cluster.start(datastore)
  await until(isStored(datastore, 'archive'))
  await first.stop()
  cluster.names.clear()
  const members = await cluster.start(datastore, 1000)
  await members.stop()
  expect([members.isMember(PEER), members.isMember(OTHER_PEER)]).toEqual([true, true])
  cluster.time += DAY
  expect([members.isMember(PEER), members.isMember(OTHER_PEER)]).toEqual([true, false])
  cluster.left.add(PEER)
  expect(members.isMember(PEER)).toBe(false)
})

it.each([
  [undefined, undefined, 'exchange'],
  ['red', 'red', 'exchange'],
  ['red', 'blue', 'none'],
  ['red', undefined, 'none'],
  [undefined, 'blue', 'none']
])('in the cluster %s, gives a writer of the cluster %s the vote "%s"', (own, cluster, vote) => {
  const table = testPeerTable(() => [declaredPing(OTHER_PEER, { ...WRITER, cluster })], {}, { ...WRITER, cluster: own })
  expect(table.members().find(({ id }) => id === OTHER_PEER)).toMatchObject({ liveness: 'up', vote })
})

describe('the members that count as peers of another cluster', () => {
  const BLUE: Declaration = { ...WRITER, cluster: 'blue' }

  it.each<[string, PeerId, Declaration | undefined, ('listed' | 'subscribed' | 'left' | 'revoked')[], boolean]>([
    ['a listed writer', PEER, BLUE, ['listed'], true],
    ['a listed writer that could not show its epoch', OTHER_PEER, BLUE, ['listed'], true],
    ['a trusted writer that replicates this pinset', PEER, BLUE, ['subscribed'], true],
    ['a writer of this cluster', PEER, WRITER, ['listed', 'subscribed'], false],
    ['a Go peer', PEER, undefined, ['listed', 'subscribed'], false],
    ['a stranger that only "*" trusts', PEER, BLUE, [], false],
    ['an untrusted writer', OTHER_PEER, BLUE, ['subscribed'], false],
    ['a follower', PEER, { ...FOLLOWER, cluster: 'blue' }, ['listed', 'subscribed'], false],
    ['a removed peer', PEER, BLUE, ['listed', 'left'], false],
    ['a revoked peer', PEER, BLUE, ['listed', 'subscribed', 'revoked'], false]
  ])('given %s', async (_, peer, declaration, evidence, isReported) => {
    const cluster = new Cluster()
    cluster.names.set(peer, 'node1')
    cluster.declaration = declaration
    for (const kind of evidence) {
      if (kind === 'subscribed') cluster.subscribers.push(peer)
      else cluster[kind].add(peer)
    }
    const table = await cluster.start(await store())
    await table.update()
    await table.stop()
    expect([...table.foreignMembers()]).toEqual(isReported ? [[peer, 'blue']] : [])
  })

  it('exclude a stranger that an earlier version has remembered as a writer', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    const stored = [{ id: PEER, peername: 'node1', lastSeen: cluster.time, declaration: WRITER }]
    await datastore.put('/ts/members/all', new TextEncoder().encode(JSON.stringify(stored)))
    cluster.names.set(PEER, 'node1')
    cluster.declaration = BLUE
    const table = await cluster.start(datastore)
    await table.update()
    await table.stop()
    expect(table.foreignMembers().size).toBe(0)
  })

  it('include a former writer, also after a restart, until it returns or would be forgotten', async () => {
    const cluster = new Cluster()
    const datastore = await store()
    async function reportedAfterRestart(declaration: Declaration, days: number): Promise<PeerId[]> {
      cluster.declaration = declaration
      cluster.subscribers = declaration === WRITER ? [PEER] : []
      cluster.time += days * DAY
      const table = await cluster.start(datastore)
      await table.update()
      await table.stop()
      return [...table.foreignMembers().keys()]
    }
    cluster.names.set(PEER, 'node1')
    expect(await reportedAfterRestart(WRITER, 0)).toEqual([])
    expect(await reportedAfterRestart(BLUE, 1)).toEqual([PEER])
    expect(await reportedAfterRestart(WRITER, 20)).toEqual([])
    expect(await reportedAfterRestart(BLUE, 1)).toEqual([PEER])
    expect(await reportedAfterRestart(BLUE, 28)).toEqual([PEER])
    expect(await reportedAfterRestart(BLUE, 2)).toEqual([])
  })
})
