import { ClusterError, schedulingKindOf } from '@ipfs-cluster/api'
import type { PeerId, SchedulingFact, SchedulingKind } from '@ipfs-cluster/api'
import { MAX_CLOCK_LEAD } from './defaults.ts'
import type { Facts } from './trust/facts.ts'
import { hasEnded } from './trust/merge-facts.ts'

/** Scheduling state of a peer. Times are Unix milliseconds. */
export interface SchedulingState extends Omit<SchedulingFact, 'version'> {
  readonly kind: SchedulingKind
  readonly peer: PeerId
}

/** Reads and sets the scheduling states in the cluster facts. Go peers ignore them. */
export class SchedulingStates {
  readonly #facts: Pick<Facts, 'current' | 'isRevoked' | 'accepts' | 'add'>

  constructor(facts: Pick<Facts, 'current' | 'isRevoked' | 'accepts' | 'add'>) {
    this.#facts = facts
  }

  /** The states in effect, sorted by peer ID. */
  list(): SchedulingState[] {
    const peers = Object.keys(this.#facts.current.scheduling).sort()
    return peers.flatMap((peer) => this.get(peer) ?? [])
  }

  kindOf(peer: PeerId): SchedulingKind {
    return this.get(peer)?.kind ?? 'none'
  }

  get(peer: PeerId): SchedulingState | undefined {
    const fact = this.#facts.current.scheduling[peer]
    return fact === undefined || hasEnded(fact, Date.now())
      ? undefined
      : { ...fact, kind: schedulingKindOf(fact), peer }
  }

  /** True if a peer is revoked, or has been removed since a time in Unix milliseconds. */
  hasLeft(peer: PeerId, since: number): boolean {
    const { kind, at = 0 } = this.#facts.current.scheduling[peer] ?? {}
    // A removal from the future is ignored, because it would outlast the return of the peer.
    return this.#facts.isRevoked(peer) || (kind === 'left' && at >= since && at <= Date.now() + MAX_CLOCK_LEAD)
  }

  /**
   * Resolves when the state is on disk, and the peers that can be reached have received it.
   *
   * @throws ClusterError `ERR_SCHEDULING_LIMIT` if too many peers have a scheduling state
   */
  async set({ peer, ...state }: Omit<SchedulingState, 'at'>): Promise<SchedulingState> {
    this.check({ peer, ...state })
    const fact = replacementOf(this.#facts.current.scheduling[peer], state)
    await this.#facts.add({ scheduling: { [peer]: fact } })
    return { ...fact, kind: state.kind, peer }
  }

  /** Throws the same errors as {@link set}, but changes nothing. */
  check({ peer, ...state }: Omit<SchedulingState, 'at'>): void {
    if (this.#facts.accepts(peer, replacementOf(this.#facts.current.scheduling[peer], state))) return
    throw new ClusterError(
      'ERR_SCHEDULING_LIMIT',
      'too many peers are cordoned, draining or in maintenance. ' +
        'List them with "ipfs-cluster-ctl peers maintenance", and end a state with --cancel of the command that started it'
    )
  }
}

/**
 * Returns a fact that supersedes the previous one. The version is a hybrid logical clock, because the previous state
 * can be from a peer whose clock is ahead.
 */
export function replacementOf(
  previous: SchedulingFact | undefined,
  state: Omit<SchedulingFact, 'at' | 'version'>
): SchedulingFact {
  const at = Date.now()
  return { ...state, at, version: Math.max(at, (previous?.version ?? 0) + 1) }
}
