import { cidToText, ClusterError } from '@ipfs-cluster/api'
import type { PeerId, Pin, Policy } from '@ipfs-cluster/api'
import { isRefusal } from '@ipfs-cluster/gorpc'
import { abortable, messageOf, RepeatingTask, TaskLimiter } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger } from '@ipfs-cluster/runtime'
import { estimatedSize } from '../../allocation/allocator/index.ts'
import { factorsOf, shortfallOf } from '../../allocation/policies/index.ts'
import { isPinnedEverywhere, isReplicated, leavingPeersOf, movedTo, policyNameOf } from '../../state/index.ts'
import { MAX_LOGGED_FAILURES, MAX_PARALLEL_PINS, RECHECK_INTERVAL, STALL_TIMEOUT } from './defaults.ts'
import type { RebalanceProgress, RepairComponents } from './interface.ts'
import type { PeerFinder } from './peer-finder.ts'
import type { PeerStates } from './peer-states.ts'
import { whyForbidden } from './policy-moves.ts'
import { reallocate, reallocated } from './reallocate.ts'
import type { Move, RebalancePlan } from './rebalance-planner.ts'
import { isFetching } from './transfers.ts'
import type { Transfers } from './transfers.ts'

interface RebalancerComponents extends Pick<
  RepairComponents,
  'consensus' | 'hasContent' | 'sizes' | 'statusOn' | 'policies' | 'isTrustedToStore'
> {
  states: Pick<PeerStates, 'online'>
  finder: Pick<PeerFinder, 'find'>
  transfers: Transfers
}

/** Moves in progress, including those that wait for their content. */
const MAX_PARALLEL_MOVES = 100

/** Milliseconds for which the removal of a replica is retried. The other peers may still be processing the previous move. */
const CONFIRMATION_TIMEOUT = 10_000

/** Executes the moves of one plan at a time. While a pin is moved, it has one more replica, and never one less. */
export class Rebalancer {
  readonly #components: RebalancerComponents
  readonly #log: Logger
  readonly #task: RepeatingTask
  #queue: Move[] = []
  readonly #moving = new Map<Move, number>()
  readonly #restarted = new WeakSet<Move>()
  #ended = Promise.withResolvers<void>()
  #state: RebalanceProgress['state'] = 'idle'
  #total = 0
  #done = 0
  #failed = 0
  #reasons: string[] = []

  constructor(components: RebalancerComponents, log: Logger) {
    this.#components = components
    this.#log = log
    this.#task = new RepeatingTask({
      name: 'rebalance',
      interval: RECHECK_INTERVAL,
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
      reasons: [...this.#reasons]
    }
  }

  /** @throws ClusterError `ERR_BUSY` */
  start({ moves }: RebalancePlan): void {
    if (this.#state !== 'idle') {
      throw new ClusterError(
        'ERR_BUSY',
        `rebalancing is already in progress: ${this.#done} of ${this.#total} moves are done`
      )
    }
    // Moves are taken from the end.
    this.#queue = [...moves].reverse()
    this.#total = moves.length
    this.#done = 0
    this.#failed = 0
    this.#reasons = []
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

  /** Stops without reverting moves in progress, which leaves their pins with an additional replica. */
  async close(): Promise<void> {
    await this.#task.stop()
  }

  async #step(signal: AbortSignal): Promise<void> {
    const limiter = new TaskLimiter(MAX_PARALLEL_PINS)
    for (const move of [...this.#moving.keys()])
      await limiter.add(() => this.#try(move, this.#finish, signal), { signal })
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
    const pin = await this.#pin(move, options)
    const allocations = pin?.allocations ?? []
    const isOutdated = (move.from !== '' && !allocations.includes(move.from)) || allocations.includes(move.to)
    if (pin === undefined || isOutdated || leavingPeersOf(pin).length > 0)
      return this.#fail(move, 'the pin has changed since the plan was created')
    const { policies } = this.#components
    const policy = await policies.of(pin, options)
    const refusal = whyForbidden(policy, policies.peers(), pin, move)
    if (refusal !== undefined) return this.#fail(move, refusal)
    if (policy !== undefined && isPinnedEverywhere(pin)) return this.#confine(move, pin, policy, options)
    if (policy !== undefined && move.to === '') return this.#reduce(move, pin, policy, options)
    await reallocate(this.#components.consensus, pin, [...allocations, move.to], options)
    await this.#components.transfers.track(pin, [move.to], options)
  }

  readonly #finish = async (move: Move, options: AbortOptions): Promise<void> => {
    if (move.to === '') return this.#state === 'running' ? this.#begin(move, options) : this.#fail(move, 'stopped')
    const current = await this.#pin(move, options)
    if (current?.allocations?.includes(move.to) !== true) return this.#restart(move, current)
    const { hasContent, obstacle } = await this.#checkContent(move, options)
    if (!hasContent && this.#state === 'running' && obstacle === undefined) return
    const pin = await this.#pin(move, options)
    if (pin !== undefined && leavingPeersOf(pin).length > 0)
      return this.#fail(move, 'the policy of the pin was changed during the move')
    if (pin?.allocations?.includes(move.to) !== true) return this.#restart(move, pin)
    const removed = hasContent ? move.from : move.to
    const kept = pin.allocations.filter((peer) => peer !== removed)
    const changes = hasContent ? factorsFor(pin, this.#components.policies.find(policyNameOf(pin)), kept) : {}
    const isEnough = kept.length >= (changes.replicationFactorMin ?? pin.replicationFactorMin)
    if (isEnough && !(await this.#swap(pin, kept, changes, options))) return
    if (!hasContent) return this.#fail(move, obstacle ?? 'stopped')
    if (!isEnough && pin.allocations.includes(move.from))
      return this.#fail(move, 'the pin was changed during the move, and needs its previous replica')
    this.#succeed(move)
  }

  /** Removes a surplus replica, if the move names one, and updates the replication factors. */
  async #reduce(move: Move, pin: Pin, policy: Policy, options: AbortOptions): Promise<void> {
    const components = this.#components
    const kept = (pin.allocations ?? []).filter((peer) => peer !== move.from)
    if (move.from !== '') {
      const answers = await Promise.all(kept.map((peer) => components.hasContent(peer, pin.cid, options)))
      const confirmed = kept.filter((_, i) => answers[i])
      if (
        confirmed.length < factorsOf(policy).replicationFactorMin ||
        !confirmed.some((peer) => components.isTrustedToStore(peer, pin))
      ) {
        if (performance.now() - (this.#moving.get(move) ?? 0) < CONFIRMATION_TIMEOUT) return
        return this.#fail(move, 'too few of the remaining peers confirm their replicas')
      }
    }
    // With the old minimum, repair would replace a lost peer that a later move removes.
    const changes = {
      replicationFactorMin: Math.min(pin.replicationFactorMin, factorsOf(policy).replicationFactorMin, kept.length),
      ...factorsFor(pin, policy, kept)
    }
    if (await this.#swap(pin, kept, changes, options)) this.#succeed(move)
  }

  /** Allocates a pin for every peer to the peers of its policy. Repair removes the other replicas. */
  async #confine(move: Move, pin: Pin, policy: Policy, options: AbortOptions): Promise<void> {
    const { finder, states, policies, isTrustedToStore } = this.#components
    const confined = { ...pin, ...factorsOf(policy), allocations: [] }
    const peers = await finder.find(confined, confined.replicationFactorMax, [], options)
    const shortfall = shortfallOf(policy, policies.peers(), peers, 'available')
    if (shortfall !== undefined) return this.#fail(move, shortfall)
    const changes = movedTo(
      confined,
      peers,
      [...states.online()].filter((peer) => isTrustedToStore(peer))
    )
    if (await this.#swap(pin, changes.allocations ?? [], changes, options)) this.#succeed(move)
  }

  /** @returns false if the pin has changed since it was read, for example by a repair. The step must be repeated then */
  #swap(pin: Pin, allocations: PeerId[], changes: Partial<Pin>, options: AbortOptions): Promise<boolean> {
    const moved = reallocated(pin, allocations, changes)
    return this.#components.consensus.swapPin(pin, moved, { ...options, isTransition: true })
  }

  /**
   * Queues the move of a policy again, once: repair can remove its new peer as a surplus replica. Other moves fail, because
   * a user may have chosen the allocations.
   */
  #restart(move: Move, pin: Pin | undefined): void {
    const hasPolicy = move.policy !== undefined && pin !== undefined && policyNameOf(pin) === move.policy
    if (!hasPolicy || this.#state !== 'running' || this.#restarted.has(move))
      return this.#fail(move, 'the pin was changed during the move')
    this.#restarted.add(move)
    this.#moving.delete(move)
    this.#queue.push(move)
  }

  #succeed(move: Move): void {
    this.#moving.delete(move)
    this.#done++
  }

  /** Checks whether the new peer has the content. If it never will, `obstacle` is the reason. */
  async #checkContent(move: Move, options: AbortOptions): Promise<{ hasContent: boolean; obstacle?: string }> {
    const { to, cid } = move
    try {
      if (await this.#components.hasContent(to, cid, options)) return { hasContent: true }
    } catch (err) {
      if (!isRefusal(err)) throw err
      return {
        hasContent: false,
        obstacle: `${to} does not trust this peer, so it does not report whether it has the content`
      }
    }
    const isStalled = await this.#isStalled(move, options)
    return { hasContent: false, ...(isStalled && { obstacle: `${to} did not fetch the content in time` }) }
  }

  async #isStalled(move: Move, options: AbortOptions): Promise<boolean> {
    const components = this.#components
    const since = this.#moving.get(move) ?? 0
    const pin = performance.now() - since > STALL_TIMEOUT ? await this.#pin(move, options) : undefined
    if (pin === undefined) return false
    const bytes = await estimatedSize(components.sizes, pin, options)
    if (await isFetching(components, { ...move, bytes, since }, options)) return false
    // The fetch may have just succeeded.
    return !(await components.hasContent(move.to, move.cid, options))
  }

  #pin({ cid }: Move, options: AbortOptions): Promise<Pin | undefined> {
    return this.#components.consensus.state.get(cid, options)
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
    // Not awaited, since the task itself calls this.
    void this.#task.stop()
  }
}

/** A pin gets the factors of its policy only once its allocations match them, so an interrupted correction stays visible. */
function factorsFor(pin: Pin, policy: Policy | undefined, { length }: readonly PeerId[]): Partial<Pin> {
  if (policy === undefined || !isReplicated(pin)) return {}
  const factors = factorsOf(policy)
  return length >= factors.replicationFactorMin && length <= factors.replicationFactorMax ? factors : {}
}
