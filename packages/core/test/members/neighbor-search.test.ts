import { testCid, testPin } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import type { Id, PeerId } from '@ipfs-cluster/api'
import { nullLogger } from '@ipfs-cluster/runtime'
import { MAX_WANTED_HOLDERS, MEMBER_TIMEOUT, NEIGHBOR_BACKOFF, WANTED_NEIGHBORS } from '../../src/members/defaults.ts'
import { NeighborSearch } from '../../src/members/neighbor-search.ts'
import type { NeighborSearchComponents } from '../../src/members/neighbor-search.ts'
import { pinInfo } from '../../src/tracker/status.ts'

const SELF = 'self'
const TRUSTED = 'trusted'
const FOLLOWERS = Array.from({ length: 10 }, (_, index) => `follower${index}`)
const NEIGHBORS = FOLLOWERS.slice(0, WANTED_NEIGHBORS)

/** A follower whose dials do not result in connections, with a simulated clock. */
class Crowd {
  connected = [TRUSTED]
  /** The followers whose addresses the trusted peer lists. */
  addressed = FOLLOWERS
  readonly silent = new Set<PeerId>()
  /** The allocations of each pin in progress. */
  fetching: PeerId[][] = []
  trustsAll = false
  called: PeerId[] = []
  #now = 0
  readonly search = new NeighborSearch(
    {
      log: nullLogger.forComponent(''),
      peerId: SELF,
      isTrusted: (peer) => this.trustsAll || peer === TRUSTED,
      connectedPeers: () => this.connected,
      member: (peer) => ({ id: (options) => this.#id(peer, options?.signal) }),
      tracker: {
        operationTotals: () => ({ inProgress: this.fetching.length }),
        statusAll: () => this.#statuses()
      } as unknown as NeighborSearchComponents['tracker'],
      now: () => this.#now
    },
    1000
  )

  /** Returns the followers that a search dials. */
  async after(milliseconds: number): Promise<PeerId[]> {
    this.#now += milliseconds
    this.called = []
    await this.search.search()
    return this.called.filter((peer) => peer !== TRUSTED)
  }

  async *#statuses(): AsyncIterable<unknown> {
    const source = { peerId: SELF, peername: '', ipfsPeerId: '', ipfsPeerAddresses: [] }
    for (const allocations of this.fetching) yield pinInfo(testPin(testCid(1), { allocations }), source, 'pinning')
  }

  async #id(peer: PeerId, signal: AbortSignal | undefined): Promise<Id> {
    this.called.push(peer)
    if (this.silent.has(peer))
      await new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason as Error)))
    const clusterPeersAddresses = this.addressed.map((each) => `/ip4/127.0.0.1/tcp/1/p2p/${each}`)
    return { clusterPeers: [SELF, TRUSTED, ...FOLLOWERS], clusterPeersAddresses } as Id
  }
}

let crowd: Crowd
beforeEach(() => {
  crowd = new Crowd()
})
afterEach(() => {
  jest.useRealTimers()
})

describe('an idle follower', () => {
  it('dials as many new followers as it lacks, and prefers those with an address', async () => {
    crowd.connected.push('follower0')
    crowd.addressed = [SELF, TRUSTED, 'follower0', 'follower4', 'follower7']
    expect((await crowd.after(0)).sort()).toEqual(['follower4', 'follower7'])
  })

  it.each<[string, Partial<Crowd>]>([
    ['it has enough neighbors', { connected: [TRUSTED, ...NEIGHBORS] }],
    ['it reaches no trusted peer', { connected: ['follower0'] }],
    ['all peers are trusted', { trustsAll: true }]
  ])('calls no peer if %s', async (_, state) => {
    await Object.assign(crowd, state).after(0)
    expect(crowd.called).toEqual([])
  })

  it('searches with a growing backoff', async () => {
    let searches = 0
    for (let time = 0; time < NEIGHBOR_BACKOFF.idle.max; time += 1000)
      if ((await crowd.after(1000)).length > 0) searches++
    expect(searches).toBeGreaterThan(5)
    expect(searches).toBeLessThan(15)
  })

  it('dials the others at once if a follower never responds, and ends the search', async () => {
    jest.useFakeTimers()
    for (const peer of FOLLOWERS) crowd.silent.add(peer)
    const dialed = crowd.after(0)
    await jest.advanceTimersByTimeAsync(0)
    expect(crowd.called).toHaveLength(1 + WANTED_NEIGHBORS)
    await jest.advanceTimersByTimeAsync(MEMBER_TIMEOUT)
    expect(await dialed).toHaveLength(WANTED_NEIGHBORS)
  })
})

describe('a follower with enough neighbors', () => {
  beforeEach(() => void crowd.connected.push(...NEIGHBORS))

  it('dials the other holders of its own pins once', async () => {
    crowd.search.onPut({ allocations: [SELF, TRUSTED, 'follower0', 'follower8'] })
    crowd.search.onPut({ allocations: ['follower9'] })
    await crowd.after(0)
    expect(crowd.called).toEqual(['follower8'])
    expect(await crowd.after(1000)).toEqual([])
  })

  it('limits the holders that wait for a dial, and those that it dials at once', async () => {
    crowd.search.onPut({ allocations: [SELF, ...Array.from({ length: 100 }, (_, index) => `holder${index}`)] })
    const counts: number[] = []
    for (let round = 0; round < 100; round++) counts.push((await crowd.after(1000)).length)
    expect(Math.max(...counts)).toBe(WANTED_NEIGHBORS)
    expect(counts.reduce((sum, count) => sum + count)).toBe(MAX_WANTED_HOLDERS)
  })

  it('dials the holders and further followers while it waits for content', async () => {
    crowd.fetching = [[SELF, 'holder']]
    expect(await crowd.after(0)).toEqual([])
    const dialed = await crowd.after(1000)
    expect(dialed).toContain('holder')
    expect(dialed).toHaveLength(1 + WANTED_NEIGHBORS)
    expect(await crowd.after(1)).toEqual([])
    expect(await crowd.after(NEIGHBOR_BACKOFF.fetching.max)).toContain('holder')
    crowd.fetching = []
    expect(await crowd.after(NEIGHBOR_BACKOFF.fetching.max)).toEqual([])
  })
})
