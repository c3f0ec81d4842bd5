import { ClusterError } from '@ipfs-cluster/api'
import type { PeerId } from '@ipfs-cluster/api'
import { abortable, withDeadline } from '@ipfs-cluster/runtime'
import type { AbortOptions } from '@ipfs-cluster/runtime'
import { pinKey } from '../../state/codec/index.ts'
import { decide } from './condition.ts'
import type { ForwardedChange } from './forwarded-change.ts'
import type { LeaderCalls } from './interface.ts'
import type { RaftState } from './raft-state.ts'
import type { RaftServer } from '@ipfs-cluster/raft'

const LEADER_LOST = 'the leader was lost before it confirmed the change, which may still be committed. Try again'

/** Options of a {@link Forwarder}. Times are in milliseconds. */
export interface ForwarderInit {
  calls: LeaderCalls
  state: () => Pick<RaftState, 'applied' | 'appliedWatch' | 'value'>
  server: () => RaftServer
  /** Resolves when a condition on the server or the state holds. */
  until: (isSo: () => boolean, signal: AbortSignal | undefined) => Promise<void>
  /** Resolves when the committed entries are applied. */
  caughtUp: (signal: AbortSignal | undefined) => Promise<void>
  /** Time for a committed change to be applied on this peer. */
  applyTimeout: number
  /** Time for a former leader to respond to a call that is unsafe to retry. */
  gracePeriod: number
}

/** Reports a change that is, or may still be, committed, and so must not be sent again. */
export class UnconfirmedChangeError extends ClusterError {
  constructor(message: string) {
    super('ERR_NO_LEADER', message)
  }
}

/** Sends changes to the leader, and waits until this peer has applied them, so that it reads its own writes. */
export class Forwarder {
  readonly #init: ForwarderInit
  /** Pending calls, each with the term in which it was sent. */
  readonly #pending = new Map<() => void, number>()

  constructor(init: ForwarderInit) {
    this.#init = init
  }

  /**
   * Sends a change to the leader, and waits until this peer has applied it.
   *
   * @returns false if the condition was not met
   */
  async change(leader: PeerId, change: Omit<ForwardedChange, 'term'>, options: AbortOptions): Promise<boolean> {
    const { calls, server, state } = this.#init
    const { term } = server().core
    const result = await this.#call((each) => calls.change(leader, { ...change, term }, each), true, options)
    if (result === undefined) return this.#changeOnGoLeader(leader, change, options)
    await this.#untilApplied(() => state().applied.last.index >= result.index, options)
    return result.isMade
  }

  async addPeer(leader: PeerId, peer: PeerId, options: AbortOptions): Promise<void> {
    await this.#call((each) => this.#init.calls.addPeer(leader, peer, each), false, options)
    await this.#untilVoter(peer, true, options)
  }

  async removePeer(leader: PeerId, peer: PeerId, options: AbortOptions): Promise<void> {
    await this.#call((each) => this.#init.calls.removePeer(leader, peer, each), false, options)
    await this.#untilVoter(peer, false, options)
  }

  /** Ends the calls to a leader that was replaced, or has been silent for longer than an election takes. */
  onChange(server: RaftServer): void {
    const isLost = server.outage !== undefined
    for (const [end, term] of this.#pending) {
      if (!isLost && term === server.core.term) continue
      this.#pending.delete(end)
      end()
    }
  }

  async #changeOnGoLeader(
    leader: PeerId,
    { op, condition }: Pick<ForwardedChange, 'op' | 'condition'>,
    options: AbortOptions
  ): Promise<boolean> {
    const { calls, server, state, caughtUp, until, gracePeriod } = this.#init
    if (condition !== undefined) {
      // A Go leader does not support conditions, so the condition is checked against the local state.
      await caughtUp(options.signal)
      const decision = decide({ op, condition }, await state().value(pinKey(op.pin.cid)))
      if (decision !== 'make') return decision === 'done'
    }
    if (server().leader !== leader) throw new ClusterError('ERR_NO_LEADER', `${leader} is no longer the leader`)
    using command = state().appliedWatch.expect(op)
    const { term } = server().core
    const method = op.type === 'pin' ? 'logPin' : 'logUnpin'
    try {
      await this.#call((each) => calls[method](leader, op.pin, each), false, options)
    } catch (err) {
      if (!(err instanceof ClusterError) || err.code !== 'ERR_STREAM') throw err
      // A Go leader would not recognize a retry, and only the log of a later term shows whether it has committed the
      // change.
      const isReplaced = (): boolean => server().core.term !== term
      await withDeadline(gracePeriod, options.signal, (each) => until(isReplaced, each)).catch(() => {})
      throw isReplaced() ? err : new UnconfirmedChangeError(LEADER_LOST)
    }
    await this.#untilApplied(() => command.isApplied, options)
    return true
  }

  /**
   * Calls the leader, and aborts the call if that leader is lost.
   *
   * @param isFenced - true if a former leader refuses the call. Otherwise a former leader relays the call to its
   *   successor, however late, so that a retry could be committed twice.
   */
  async #call<T>(send: (options: AbortOptions) => Promise<T>, isFenced: boolean, options: AbortOptions): Promise<T> {
    const { signal } = options
    signal?.throwIfAborted()
    const call = new AbortController()
    let timer: NodeJS.Timeout | undefined
    const end = (): void => {
      if (isFenced) call.abort(new ClusterError('ERR_NO_LEADER', LEADER_LOST))
      else timer = setTimeout(() => call.abort(new UnconfirmedChangeError(LEADER_LOST)), this.#init.gracePeriod)
    }
    const onAbort = (): void => call.abort(signal?.reason)
    this.#pending.set(end, this.#init.server().core.term)
    signal?.addEventListener('abort', onAbort)
    try {
      return await abortable(send({ signal: call.signal }), call)
    } catch (err) {
      call.signal.throwIfAborted()
      throw err
    } finally {
      clearTimeout(timer)
      this.#pending.delete(end)
      signal?.removeEventListener('abort', onAbort)
    }
  }

  /**
   * Waits until the local configuration shows the membership change. A timeout is not an error: a removed peer may get
   * no further entries, and another change may have followed.
   */
  async #untilVoter(peer: PeerId, isVoter: boolean, { signal }: AbortOptions): Promise<void> {
    const { server, until, gracePeriod } = this.#init
    const isKnown = (): boolean => server().core.configuration.voters.includes(peer) === isVoter
    await withDeadline(gracePeriod, signal, (each) => until(isKnown, each)).catch(() => {})
  }

  async #untilApplied(isApplied: () => boolean, { signal }: AbortOptions): Promise<void> {
    if (isApplied()) return
    try {
      await withDeadline(this.#init.applyTimeout, signal, (each) => this.#init.until(isApplied, each))
    } catch {
      signal?.throwIfAborted()
      throw new UnconfirmedChangeError(
        'the cluster has processed the change, but this peer lags behind or is disconnected. Read the pin from another peer'
      )
    }
  }
}
