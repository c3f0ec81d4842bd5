import { cidToText, ClusterError, controlOf, leavingPeersOf } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy } from '@ipfs-cluster/api'
import { abortable, messageOf, RepeatingTask, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { factorsOf, shortfallOf } from '../../allocation/policies/index.ts'
import { isPinnedEverywhere, movedTo, policyNameOf } from '../../state/index.ts'
import { MAX_LOGGED_FAILURES, MAX_PARALLEL_PINS, STALL_TIMEOUT } from './defaults.ts'
import type { RebalanceProgress, RepairComponents } from './interface.ts'
import type { Moves } from './moves.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import { reallocated } from './placement-rules.ts'
import { whyForbidden } from './policy-moves.ts'
import type { Move, RebalancePlan } from './rebalance-planner.ts'
import type { Transfers } from './transfers.ts'

interface RebalancerComponents extends Pick<
  RepairComponents,
  'consensus' | 'writer' | 'refusing' | 'policies' | 'isTrustedToStore' | 'label'
> {
  states: Pick<PeerStates, 'online'>
  finder: Pick<PeerFinder, 'find'>
  transfers: Transfers
  moves: Pick<Moves, 'endStep'>
}

/** Maximum number of moves in progress, including the moves that wait for their content. */
const MAX_PARALLEL_MOVES = 100

/** Milliseconds between two checks of the moving pins. These checks query no peer. */
const INTERVAL = 500

const BLOCKED =
  'some pins still violate their policies, because too few eligible peers are available. Check the peers with "ipfs-cluster-ctl overview", and rebalance again'

const TRUNCATED = 'the plan reached its size limit. Rebalance again to move the remaining pins'

/**
 * Starts the moves of one plan, a limited number at a time, and reports their results. Each move is stored in its pin,
 * and the `moves` controller finishes it. Only the rest of the plan is lost with this peer, and a new plan contains it
 * again.
 */
export class Rebalancer {
  readonly #components: RebalancerComponents
  readonly #log: Logger
  readonly #task: RepeatingTask
  #queue: Move[] = []
  /** The moves in progress, each with its start time on the clock of `performance.now`. */
  readonly #moving = new Map<Move, number>()
  readonly #restarted = new WeakSet<Move>()
  #ended = Promise.withResolvers<void>()
  #state: RebalanceProgress['state'] = 'idle'
  #total = 0
  #done = 0
  #failed = 0
  #isPartial = false
  #reasons: string[] = []

  constructor(components: RebalancerComponents, log: Logger) {
    this.#components = components
    this.#log = log
    this.#task = new RepeatingTask({
      name: 'rebalance',
      interval: INTERVAL,
      queue: () => ({ queued: this.#queue.length + this.#moving.size }),
      run: (signal) => this.#step(signal),
      onError: (err) => log.error(messageOf(err))
    })
  }

  get progress(): RebalanceProgress {
    return {
      state: this.#state,
      total: this.#total,
      done: this.#done,
      moving: this.#moving.size,
      failed: this.#failed,
      isPartial: this.#isPartial,
      reasons: [...this.#reasons]
    }
  }

  /**
   * Starts a plan. Each policy violation that it cannot correct counts as a failed move.
   *
   * @throws ClusterError `ERR_BUSY` if rebalancing is already in progress
   */
  start({ moves, blocked = 0, excluded = [], isComplete }: RebalancePlan): void {
    if (this.#state !== 'idle') {
      throw new ClusterError(
        'ERR_BUSY',
        `rebalancing is already in progress: ${this.#done} of ${this.#total} moves are done`
      )
    }
    // Moves are taken from the end of the queue, so it is stored in reverse.
    this.#queue = [...moves].reverse()
    this.#total = moves.length + blocked
    this.#done = 0
    this.#failed = blocked
    this.#isPartial = excluded.length > 0 || !isComplete
    this.#reasons = [
      ...(blocked > 0 ? [BLOCKED] : []),
      ...(isComplete ? [] : [TRUNCATED]),
      ...excluded.slice(0, MAX_LOGGED_FAILURES).map((peer) => whyExcluded(this.#components.label(peer)))
    ]
    this.#ended = Promise.withResolvers()
    this.#state = 'running'
    this.#log.info(`rebalancing: moving ${moves.length} pins`)
    this.#task.start()
  }

  async stop(options: AbortOptions = {}): Promise<void> {
    if (this.#state === 'idle') return
    this.#state = 'stopping'
    this.#queue = []
    this.#task.runNow()
    await abortable(this.#ended.promise, options)
  }

  /** Stops without reverting moves in progress. */
  async close(): Promise<void> {
    await this.#task.stop()
  }

  async #step(signal: AbortSignal): Promise<void> {
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    for (const move of [...this.#moving.keys()])
      await limiter.add(() => this.#try(move, this.#observe, signal), { signal })
    await limiter.idle()
    while (this.#moving.size < MAX_PARALLEL_MOVES) {
      const move = await this.#next({ signal })
      if (move === undefined) break
      this.#moving.set(move, performance.now())
      await limiter.add(() => this.#try(move, this.#begin, signal), { signal })
    }
    await limiter.idle()
    if (this.#moving.size === 0 && this.#queue.length === 0) this.#end()
  }

  /** Takes the next move from the queue if it can start. The replicas of a pin move one at a time. */
  async #next(options: AbortOptions): Promise<Move | undefined> {
    const queue = this.#queue
    const moving = [...this.#moving.keys()]
    const index = queue.findLastIndex(({ cid }) => !moving.some((other) => other.cid.equals(cid)))
    const move = queue[index]
    if (move === undefined || !(await this.#components.transfers.tryAdmit(move.cid, options))) return undefined
    queue.splice(index, 1)
    return move
  }

  async #try(
    move: Move,
    step: (move: Move, options: AbortOptions) => Promise<void>,
    signal: AbortSignal
  ): Promise<void> {
    try {
      await step(move, { signal })
    } catch (err) {
      if (!signal.aborted) this.#fail(move, messageOf(err))
    } finally {
      this.#components.transfers.endAdmission(move.cid)
    }
  }

  readonly #begin = async (move: Move, options: AbortOptions): Promise<void> => {
    const { writer, transfers } = this.#components
    const { pin } = await writer.update(
      move.cid,
      'placement',
      (current) => this.#started(current, move, options),
      options
    )
    if (move.to !== '') await transfers.track(pin, [move.to], options)
  }

  /**
   * Returns the pin with the move started.
   *
   * @throws Error with the reason if the move is not possible
   */
  async #started(pin: Pin | undefined, move: Move, options: AbortOptions): Promise<Pin> {
    const { policies } = this.#components
    const { from, to } = move
    const allocations = pin?.allocations ?? []
    const isOutdated = (from !== '' && !allocations.includes(from)) || allocations.includes(to)
    if (pin === undefined || isOutdated) throw new Error('the pin has changed since the plan was created')
    if (leavingPeersOf(pin).length > 0 || controlOf(pin).rebalance !== undefined)
      throw new Error('the pin is moving already')
    if (this.#components.refusing().includes(to))
      throw new Error(`${to} does not trust this peer, so it does not report whether it has the content`)
    const policy = await policies.of(pin, options)
    const refusal = whyForbidden(policy, policies.peers(), pin, move)
    if (refusal !== undefined) throw new Error(refusal)
    if (policy !== undefined && isPinnedEverywhere(pin)) return this.#confined(pin, policy, options)
    return reallocated(pin, to === '' ? allocations : [...allocations, to], { rebalance: { from, to } })
  }

  /** Moves a pin that is allocated to every peer to the peers of its policy. */
  async #confined(pin: Pin, policy: Policy, options: AbortOptions): Promise<Pin> {
    const { finder, states, policies, isTrustedToStore } = this.#components
    const confined = reallocated({ ...pin, ...factorsOf(policy) }, [])
    const peers = await finder.find(confined, confined.replicationFactorMax, [], options)
    const shortfall = shortfallOf(policy, policies.peers(), peers, 'available')
    if (shortfall !== undefined) throw new Error(shortfall)
    return movedTo(
      confined,
      peers,
      states.online().filter((peer) => isTrustedToStore(peer))
    )
  }

  readonly #observe = async (move: Move, options: AbortOptions): Promise<void> => {
    const { consensus, moves } = this.#components
    const pin = await consensus.state.get(move.cid, options)
    const step = controlOf(pin).rebalance
    if (pin !== undefined && step?.from === move.from && step.to === move.to) {
      if (this.#state === 'stopping') await moves.endStep(pin, step, Infinity, options)
      return
    }
    const has = (peer: PeerId): boolean => pin?.allocations?.includes(peer) === true
    if (pin !== undefined && !has(move.from) && (move.to === '' || has(move.to))) return this.#succeed(move)
    return this.#state === 'stopping' ? this.#fail(move, 'stopped') : this.#restart(move, pin)
  }

  /**
   * Queues the move of a policy again, once: it can lose against a concurrent repair. Other moves fail, because
   * a user may have chosen the allocations. A move that has stalled fails too, because it would only stall again.
   */
  #restart(move: Move, pin: Pin | undefined): void {
    const hasPolicy = move.policy !== undefined && pin !== undefined && policyNameOf(pin) === move.policy
    const stall =
      move.to === ''
        ? 'too few of the remaining peers confirm their replicas'
        : `${move.to} did not fetch the content in time`
    const hasStalled = performance.now() - (this.#moving.get(move) ?? 0) > STALL_TIMEOUT
    if (!hasPolicy || hasStalled || this.#restarted.has(move))
      return this.#fail(move, `${stall}, or the pin was changed during the move`)
    this.#restarted.add(move)
    this.#moving.delete(move)
    this.#queue.push(move)
  }

  #succeed(move: Move): void {
    this.#moving.delete(move)
    this.#done++
  }

  #fail(move: Move, reason: string): void {
    this.#moving.delete(move)
    this.#failed++
    if (this.#reasons.length < MAX_LOGGED_FAILURES) this.#reasons.push(`${cidToText(move.cid)}: ${reason}`)
  }

  #end(): void {
    this.#state = 'idle'
    this.#log.info(`rebalancing finished: ${this.#done} of ${this.#total} moves are done, ${this.#failed} failed`)
    this.#ended.resolve()
    // The stop is not awaited, because the task itself calls this method.
    void this.#task.stop()
  }
}

function whyExcluded(peer: string): string {
  return `the plan leaves out ${peer}, which did not report its storage. Check the peer with "ipfs-cluster-ctl overview", and rebalance again`
}
