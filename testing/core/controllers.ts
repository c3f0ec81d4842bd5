import type { PeerId } from '@ipfs-cluster/api'
import { EventBus, nullLogger } from '@ipfs-cluster/runtime'
import { until } from '../until.ts'
import { Freshness } from '../../packages/core/src/consensus/freshness.ts'
import type { FreshnessComponents } from '../../packages/core/src/consensus/freshness.ts'
import type {
  ControllerRuntimeComponents,
  ControllerRuntimeInit
} from '../../packages/core/src/controllers/runtime/controller-runtime.ts'
import { ControllerRuntime } from '../../packages/core/src/controllers/runtime/index.ts'
import type { Controller, Queue } from '../../packages/core/src/controllers/runtime/index.ts'
import { Coordination } from '../../packages/core/src/members/coordination.ts'
import type { CoordinationComponents } from '../../packages/core/src/members/coordination.ts'
import type { RemovalGate } from '../../packages/core/src/members/removal-gate.ts'
import { FakeState, PEER } from './tracker/fakes.ts'
import { declaredPing, testPeerTable, WRITER } from './members.ts'

/** Coordination among healthy, trusted peers. An IPFS node may be down for 20 ms. */
export function testCoordination(
  peerId: PeerId = PEER,
  livePeers: () => PeerId[] = () => [],
  components: Partial<CoordinationComponents> = {}
): Coordination {
  const holdings = { mergeFailedAt: () => undefined, nodeDownFor: () => 0 }
  const peerTable = testPeerTable(() => livePeers().map((peer) => declaredPing(peer, WRITER)), { peerId })
  return new Coordination({ peerId, peerTable, consensus: {}, holdings, ...components }, 20)
}

/** Started. Stores that are not given are up to date. */
export function testFreshness(components: Partial<FreshnessComponents> = {}): Freshness {
  const records = { caughtUp: async () => {}, isComplete: true, pollFault: () => undefined }
  const freshness = new Freshness({ consensus: {}, records, ...components })
  freshness.start()
  return freshness
}

/** The real runtime, by default that of a single peer with an empty pinset. */
export class TestRuntime extends ControllerRuntime {
  readonly #added: { queue: Queue; resyncs: number }[] = []

  constructor(components: Partial<ControllerRuntimeComponents> = {}, init: Partial<ControllerRuntimeInit> = {}) {
    const defaults = { log: nullLogger.forComponent(''), freshness: testFreshness(), coordination: testCoordination() }
    super(
      { ...defaults, facts: { unsupported: undefined }, state: new FakeState(), events: new EventBus(), ...components },
      { interval: 3_600_000, ...init }
    )
  }

  override add(controller: Controller): Queue {
    const keys = controller.keys?.bind(controller)
    const added = { queue: super.add(controller), resyncs: 0 }
    controller.keys = async function* (resync) {
      yield* keys?.(resync) ?? []
      added.resyncs++
    }
    this.#added.push(added)
    return added.queue
  }

  /** Adds controllers, and begins the work. */
  run(...controllers: Controller[]): this {
    for (const controller of controllers) this.add(controller)
    this.start()
    this.resume()
    return this
  }

  /** Resyncs three times: one may be running already, and the last begins after the attempts of the second. */
  async resync(): Promise<void> {
    for (let round = 0; round < 3; round++) {
      const before = this.#added.map(({ resyncs }) => resyncs)
      for (const { queue } of this.#added) queue.resync()
      await until('all controllers have resynced', () => this.#added.every(({ resyncs }, i) => resyncs > before[i]!))
    }
  }
}

/** The gate of a peer that is in sync with all members. */
export function openGate(): Pick<RemovalGate, 'allows' | 'sync' | 'now' | 'whyNeverSynced' | 'whyOutdated'> {
  return {
    allows: async () => true,
    sync: async () => {},
    now: () => Date.now(),
    whyNeverSynced: async () => undefined,
    whyOutdated: async () => undefined
  }
}
