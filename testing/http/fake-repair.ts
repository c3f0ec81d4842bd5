import type { PeerId } from '@ipfs-cluster/api'
import type {
  ClusterRepair,
  DrainProgress,
  SchedulingState,
  RebalancePlan,
  RebalanceProgress,
  RepairProgress
} from '@ipfs-cluster/core'

/** Stores scheduling states and plans without acting on them. */
export class FakeRepair implements ClusterRepair {
  readonly states = new Map<PeerId, SchedulingState>()
  readonly started: RebalancePlan[] = []
  plan: RebalancePlan = { moves: [], before: new Map(), after: new Map(), capacity: new Map(), isComplete: true }
  drained: Pick<DrainProgress, 'blocking' | 'neverHeld'> = { blocking: [], neverHeld: [] }
  readonly #called: (call: string) => void

  /** @param called - called with each method call; throws if the call has to fail */
  constructor(called: (call: string) => void) {
    this.#called = called
  }

  schedulingStates(): SchedulingState[] {
    return [...this.states.values()]
  }

  async setMaintenance(peer: PeerId, { until = 0 }: { until?: number } = {}): Promise<SchedulingState> {
    this.#called(`setMaintenance ${peer}`)
    return this.#schedulingState({ peer, kind: 'maintenance', at: Date.now(), until, toMinimum: false })
  }

  async cordon(peer: PeerId): Promise<SchedulingState> {
    this.#called(`cordon ${peer}`)
    return this.#schedulingState({ peer, kind: 'cordon', at: Date.now(), until: 0, toMinimum: false })
  }

  async drain(peer: PeerId, { toMinimum = false }: { toMinimum?: boolean } = {}): Promise<SchedulingState> {
    this.#called(`drain ${peer}`)
    return this.#schedulingState({ peer, kind: 'drain', at: Date.now(), until: 0, toMinimum })
  }

  async drainProgress(peer: PeerId): Promise<DrainProgress> {
    this.#called(`drainProgress ${peer}`)
    return { peer, total: 5, left: 3, moving: 2, everywhere: 1, isInactive: false, reasons: [], ...this.drained }
  }

  async uncordon(peer: PeerId): Promise<void> {
    this.#called(`uncordon ${peer}`)
    this.states.delete(peer)
  }

  progress(): RepairProgress {
    return { down: [], placed: 1, trimmed: 2, waiting: 3, failed: 4, reasons: ['no space'] }
  }

  async planRebalance(): Promise<RebalancePlan> {
    this.#called('planRebalance')
    return this.plan
  }

  startRebalance(plan: RebalancePlan): void {
    this.#called('startRebalance')
    this.started.push(plan)
  }

  rebalanceProgress(): RebalanceProgress {
    const total = this.started.at(-1)?.moves.length ?? 0
    return {
      state: total === 0 ? 'idle' : 'running',
      total,
      done: 0,
      moving: 0,
      failed: 0,
      isPartial: false,
      reasons: []
    }
  }

  async stopRebalance(): Promise<void> {
    this.#called('stopRebalance')
    this.started.length = 0
  }

  #schedulingState(schedulingState: SchedulingState): SchedulingState {
    this.states.set(schedulingState.peer, schedulingState)
    return schedulingState
  }
}
