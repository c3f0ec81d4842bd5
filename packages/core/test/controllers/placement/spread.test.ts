/** Runs placement operations through the real allocator, pinning, adding and controllers. */
import { defaultAddParams, pinWithOptions } from '@ipfs-cluster/api'
import type { Metric, PeerId, Pin } from '@ipfs-cluster/api'
import { memoryDatastore } from '@ipfs-cluster/datastore'
import { nullLogger } from '@ipfs-cluster/runtime'
import { testCoordination } from '@ipfs-cluster/testing/core/controllers'
import { NO_OPTIONS, testCid } from '@ipfs-cluster/testing/core/tracker/fakes'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { metricsAllocator } from '../../../src/allocation/allocator/index.ts'
import { createAllocation } from '../../../src/allocation/create.ts'
import { PinWriter } from '../../../src/consensus/index.ts'
import { Records } from '../../../src/consensus/records/index.ts'
import type { RebalancePlan, Repair } from '../../../src/controllers/placement/index.ts'
import { allocateUpload } from '../../../src/operations/add/adding.ts'
import type { AddingComponents } from '../../../src/operations/add/adding.ts'
import { Pinning } from '../../../src/operations/pin/pinning.ts'
import type { PinningComponents } from '../../../src/operations/pin/pinning.ts'
import { isMoving } from '../../../src/state/index.ts'
import { metric, peer, published } from '../../allocation/allocator/metrics.ts'
import { NO_PLACEMENTS } from '../../allocation/policies/no-policies.ts'
import { elapse, useFakeClock } from '../../helpers/fake-clock.ts'
import { Simulation } from './simulation.ts'

const CID = testCid(1)
/** Runs the controllers, and publishes no metrics, so that any of the other peers can fail. */
const COORDINATOR = peer(100)
const TAGS = ['region', 'rack']

interface Site {
  /** The values of the first {@link TAGS}. */
  groups: readonly string[]
  free: number
}

/** A cluster with one pin. Peers fetch their content at once. */
class Cluster {
  readonly peers: PeerId[]
  readonly pinning: Pinning
  readonly simulation = new Simulation({ monitorPingInterval: 200, peerWatchInterval: 200 }, 1000)
  readonly #sites: Map<PeerId, Site>
  readonly #adding: Omit<AddingComponents, 'peerId'>
  readonly #start: () => Promise<void>
  /** Peers that have lost the pin, and still store its content. */
  retainers: PeerId[] = []

  constructor(sites: readonly Site[]) {
    const { simulation } = this
    const { online, state } = simulation
    this.#sites = new Map(sites.map((site, n) => [peer(n), site]))
    this.peers = [...this.#sites.keys()]
    online.clear()
    for (const each of this.peers) online.add(each)
    const tags = TAGS.slice(0, sites[0]?.groups.length).map((tag) => `tag:${tag}`)
    const allocateBy = [...tags, 'freespace']
    const all = [...this.#sites].flatMap(([id, { groups, free }]): Metric[] => [
      ...tags.map((tag, i) => metric(tag, id, { value: groups[i] ?? '', partitionable: true })),
      metric('freespace', id, { weight: BigInt(free) })
    ])
    const metrics = {
      ...published(all),
      names: () => allocateBy,
      latest: (name: string) => all.filter((each) => each.name === name && online.has(each.peer))
    }
    const base = simulation.componentsOf(COORDINATOR)
    const holdings = { ...base.holdings, retainersOf: () => this.retainers }
    const { allocator, groupsOf, policies } = createAllocation(
      {
        records: new Records({ datastore: memoryDatastore(), logger: nullLogger }),
        metrics,
        allocateBy,
        allocator: metricsAllocator({ allocateBy })({ metrics }),
        recipients: { excludedFor: () => new Map(), isRefusedBy: () => false },
        peerTable: { tags: () => new Map(), members: () => [] }
      },
      {
        peers: { nameOf: String, isTrusted: () => true, livePeers: () => [...online], hasEmbeddedNode: () => true },
        holdings: { ...holdings, limitedPeers: () => [] }
      }
    )
    const writer = new PinWriter({
      state,
      logPin: async (pin) => this.#put(pin),
      swapPin: async (_, pin) => {
        this.#put(pin)
        return true
      },
      logUnpin: async () => false
    })
    this.pinning = new Pinning(
      {
        ...base,
        writer,
        allocator,
        policies,
        placements: NO_PLACEMENTS,
        denials: { check: async () => {} },
        goPeers: () => [],
        log: nullLogger.forComponent('cluster')
      } as unknown as PinningComponents,
      { disableRepinning: false, followerMode: false, replicationFactorMin: 1, replicationFactorMax: 1 }
    )
    const adding = { pinning: this.pinning, metrics, groupsOf, isTrustedToStore: () => true }
    this.#adding = adding as unknown as AddingComponents
    this.#start = () =>
      simulation.startOne(COORDINATOR, {
        ...metrics,
        allocator,
        groupsOf,
        holdings,
        coordination: testCoordination(COORDINATOR),
        consensus: { ...base.consensus, leader: COORDINATOR },
        isSettling: () => false,
        hasContent: async (id) => online.has(id),
        repoStat: async (id) => ({ repoSize: this.allocations.includes(id) ? 10n : 0n, storageMax: 1000n })
      })
  }

  get repair(): Repair {
    return this.simulation.of(COORDINATOR)
  }

  get allocations(): PeerId[] {
    return this.simulation.state.now(CID)?.allocations ?? []
  }

  get available(): PeerId[] {
    const drained = this.repair.drains.schedulingStates().map((each) => each.peer)
    return this.peers.filter((each) => this.simulation.online.has(each) && !drained.includes(each))
  }

  async start(): Promise<void> {
    await this.#start()
    await elapse(200)
  }

  async stop(): Promise<void> {
    await Promise.all([this.simulation.stop(), elapse(10)])
  }

  /** Waits until the controllers have nothing left to do. */
  async settle(): Promise<void> {
    for (let round = 0; round < 100; round++) {
      await elapse(400)
      const pin = this.simulation.state.now(CID)!
      const isPlaced = this.allocations.every((each) => this.available.includes(each))
      const isIdle = !isMoving(pin) && this.repair.rebalanceProgress().state === 'idle'
      if (isPlaced && isIdle && this.allocations.length === pin.replicationFactorMax) return
    }
    throw new Error('the pin does not settle')
  }

  /** Adds content through a peer, as a pin or as one shard. */
  async add(peerId: PeerId, change: Partial<ReturnType<typeof defaultAddParams>>, loaded: PeerId[]): Promise<void> {
    const params = { ...defaultAddParams(), ...change }
    const load = new Map(params.shard ? loaded.map((each, i) => [each, i + 1]) : [])
    const { allocations } = await allocateUpload({ ...this.#adding, peerId }, params, { load })
    const pin = { ...pinWithOptions(CID, params), allocations: [...allocations] }
    this.#put(params.shard ? { ...pin, type: 'shard-pin', maxDepth: 1 } : pin)
  }

  /** The pinset does not store the named peers. */
  #put(pin: Pin): void {
    this.simulation.put({ ...pin, userAllocations: null })
  }

  async rebalance(): Promise<RebalancePlan> {
    const plan = await this.repair.planRebalance()
    this.repair.startRebalance(plan)
    await this.settle()
    return plan
  }

  groupsOf(peers: readonly PeerId[] = this.allocations): string[] {
    return peers.map((each) => this.#sites.get(each)!.groups.join('/')).sort()
  }

  /** The moves that would take a replica out of a group with at least two more than a group beside it. */
  improvements(sources: readonly PeerId[], destinations: readonly PeerId[]): string[] {
    const groups = (id: PeerId): readonly string[] => this.#sites.get(id)!.groups
    const count = (id: PeerId, level: number): number =>
      this.allocations.filter(
        (each) =>
          groups(each)
            .slice(0, level + 1)
            .join() ===
          groups(id)
            .slice(0, level + 1)
            .join()
      ).length
    return sources.flatMap((from) =>
      destinations.flatMap((to) => {
        const level = groups(from).findIndex((group, i) => group !== groups(to)[i])
        const isBetter = level >= 0 && !this.allocations.includes(to) && count(from, level) - count(to, level) >= 2
        return isBetter ? `${groups(from).join('/')} to ${groups(to).join('/')} in ${this.groupsOf().join()}` : []
      })
    )
  }
}

const factors = (replicas: number): Pick<Pin, 'replicationFactorMin' | 'replicationFactorMax'> => ({
  replicationFactorMin: replicas,
  replicationFactorMax: replicas
})

async function withCluster(sites: readonly Site[], run: (cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = new Cluster(sites)
  await cluster.start()
  try {
    await run(cluster)
  } finally {
    await cluster.stop()
  }
}

beforeEach(() => useFakeClock())
afterEach(() => void jest.useRealTimers())

const KINDS = ['pin', 'set', 'drain', 'fail', 'remove', 'return', 'rebalance'] as const
const FIRST_KINDS = ['pin', 'add', 'add --local', 'add --shard', 'add with holders'] as const

/** The numbers select among the available peers. */
const operands = { target: fc.nat(7), replicas: fc.integer({ min: 1, max: 5 }) }
const somePeers = fc.uniqueArray(fc.nat(7), { maxLength: 4 })
const names = fc.oneof(fc.constant([]), somePeers)

describe.each([1, 2])('with %d levels of groups', (levels) => {
  const group = fc.constantFrom('a', 'b', 'c')
  const site = fc.record({
    groups: fc.array(group, { minLength: levels, maxLength: levels }),
    free: fc.integer({ min: 1, max: 50 })
  })
  const scenario = fc.record({
    sites: fc.array(site, { minLength: 5, maxLength: 8, size: 'max' }),
    first: fc.record({ ...operands, kind: fc.constantFrom(...FIRST_KINDS), names, others: somePeers }),
    steps: fc.array(fc.record({ ...operands, kind: fc.constantFrom(...KINDS), names }), { maxLength: 8, size: 'max' })
  })

  it('any sequence of operations spreads the replicas as well as the available and the named peers allow', async () => {
    await fc.assert(
      fc.asyncProperty(scenario, ({ sites, first, steps }) =>
        withCluster(sites, async (cluster) => {
          const { pinning, repair, simulation } = cluster
          const select = (numbers: readonly number[], from = cluster.available): PeerId[] => [
            ...new Set(numbers.map((n) => from[n % from.length]!))
          ]
          /** True while only the operations under test have shaped the pin, and no peer has returned since. */
          let isOptimal = true
          const check = async (before: readonly PeerId[], named: readonly PeerId[]): Promise<void> => {
            await cluster.settle()
            const { allocations, available } = cluster
            const added = allocations.filter((each) => !before.includes(each))
            const dropped = before.filter((each) => !allocations.includes(each) && available.includes(each))
            const free = (peers: PeerId[]): PeerId[] => peers.filter((each) => !named.includes(each))
            expect(cluster.improvements(free(added), available)).toEqual([])
            expect(cluster.improvements(free(allocations), dropped)).toEqual([])
            // Named peers come first.
            if (free(added).length > 0) expect(allocations).toEqual(expect.arrayContaining([...named]))
            if (dropped.some((each) => named.includes(each))) expect(free(allocations)).toEqual([])
            isOptimal &&= named.length === 0
            // With nested groups, one lost peer can call for a second move, which is left to rebalancing.
            if (isOptimal && levels === 1) expect(cluster.improvements(allocations, available)).toEqual([])
            cluster.retainers = dropped
          }

          const [via] = select([first.target])
          const isLocal = first.kind === 'add --local'
          const userAllocations = select(first.names)
          const options = { ...factors(first.replicas), userAllocations }
          const others = select(first.others)
          const holders = first.kind === 'add with holders' ? others : []
          if (first.kind === 'pin') await pinning.pin(CID, { ...NO_OPTIONS, ...options })
          else
            await cluster.add(
              via!,
              { ...options, holders, local: isLocal, shard: first.kind === 'add --shard' },
              others
            )
          await check([], isLocal && userAllocations.length === 0 ? [via!] : userAllocations)

          for (const step of steps) {
            const { allocations: before, available } = cluster
            const [victim] = select([step.target], before)
            if (step.kind === 'pin' || step.kind === 'set') {
              if (first.kind === 'add --shard') continue
              const named = step.kind === 'pin' ? select(step.names) : []
              const changes = { ...factors(Math.min(step.replicas, available.length)), userAllocations: named }
              await (step.kind === 'pin'
                ? pinning.pin(CID, { ...NO_OPTIONS, ...changes })
                : pinning.change(CID, changes))
              await check(before, named)
            } else if (step.kind === 'return') {
              for (const each of cluster.peers) {
                simulation.online.add(each)
                if (!available.includes(each)) await repair.drains.uncordon(each)
              }
              isOptimal = false
              await cluster.settle()
              expect(cluster.allocations).toEqual(before)
            } else if (step.kind === 'rebalance') {
              await cluster.rebalance()
              expect(cluster.improvements(cluster.allocations, available)).toEqual([])
              expect((await repair.planRebalance()).moves).toEqual([])
              isOptimal = true
            } else if (available.length > before.length) {
              if (step.kind === 'drain') await repair.drains.drain(victim!)
              else await simulation.kill(victim!)
              if (step.kind === 'remove') await pinning.reallocateFrom(victim!, {})
              await check(before, [])
            }
          }
        })
      ),
      { numRuns: 60 }
    )
  })
})

describe('two peers in the north and two in the south', () => {
  const sites = ['north', 'north', 'south', 'south'].map((region, n) => ({ groups: [region], free: 40 - n }))
  const [N1, N2, S1, S2] = sites.map((_, n) => peer(n)) as [PeerId, PeerId, PeerId, PeerId]
  const inNorth = { ...NO_OPTIONS, ...factors(2), userAllocations: [N1, N2] }

  it('leave a pin in one group until a rebalancing', () =>
    withCluster(sites, async (cluster) => {
      await cluster.pinning.pin(CID, inNorth)
      await elapse(10_000)
      expect(cluster.allocations).toEqual([N1, N2])
      const { moves, getsNothing } = await cluster.rebalance()
      expect(moves).toEqual([{ cid: CID, from: N2, to: S1, isSpread: true }])
      expect(cluster.groupsOf()).toEqual(['north', 'south'])
      expect(getsNothing?.get(COORDINATOR)).toBe('it has not published its metrics')
    }))

  it('are not rebalanced onto a peer that takes no pins', () =>
    withCluster(sites, async (cluster) => {
      await cluster.pinning.pin(CID, inNorth)
      await cluster.repair.drains.cordon(S1)
      cluster.simulation.full.add(S2)
      cluster.simulation.reportsFull = true
      const { moves, getsNothing } = await cluster.repair.planRebalance()
      expect(moves).toEqual([])
      expect([S1, S2].map((each) => getsNothing?.get(each))).toEqual(['it is cordoned', 'it is out of disk space'])
    }))

  it('prefer the group of a drained peer over a peer that retains the content', () =>
    withCluster(sites, async (cluster) => {
      await cluster.pinning.pin(CID, { ...inNorth, userAllocations: [N1] })
      cluster.retainers = [N2]
      await cluster.repair.drains.drain(S1)
      await cluster.settle()
      expect(cluster.allocations).toEqual([N1, S2])
    }))

  it('drop the replacement in the fuller group when a peer returns', () =>
    withCluster(sites, async (cluster) => {
      const pin = pinWithOptions(CID, { ...NO_OPTIONS, ...factors(2) })
      cluster.simulation.put({ ...pin, allocations: [N1, N2, S1] })
      await cluster.settle()
      expect(cluster.allocations).toEqual([N1, S1])
    }))

  it('warn before a drain that no peer can take a pin', () =>
    withCluster(sites, async (cluster) => {
      await cluster.pinning.pin(CID, { ...NO_OPTIONS, replicationFactorMin: 2, replicationFactorMax: 3 })
      const reasons = async (): Promise<string[]> => (await cluster.repair.drains.progress(N1)).reasons
      await cluster.repair.drains.cordon(COORDINATOR)
      expect(await reasons()).toEqual([])
      await cluster.repair.drains.cordon(S2)
      expect(await reasons()).toEqual([expect.stringMatching(/^1 pin is on all available peers .* --to-minimum$/)])
    }))
})
