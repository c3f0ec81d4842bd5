import { Time } from '@ipfs-cluster/api'
import type { HealthCheck } from '@ipfs-cluster/api'
import { messageOf, RepeatingTask } from '@ipfs-cluster/runtime'
import type { AbortOptions, Logger, Startable } from '@ipfs-cluster/runtime'
import { healthChecks } from './checks.ts'
import { clusterChecks } from './cluster-checks.ts'
import type { ClusterState } from './interface.ts'

export interface HealthWatchComponents {
  log: Logger
  /** Reads the state of the cluster from local data, without querying other peers. */
  localState(options: AbortOptions): Promise<ClusterState>
  /** Called with the state of each round, before its checks. */
  onState?: ((state: ClusterState) => void) | undefined
  /** Further work of each round, which may query other peers. */
  afterRound?: ((state: ClusterState, options: AbortOptions) => Promise<void>) | undefined
  /** Called when a check changes its state. The state before the first round counts as `ok`. */
  onCheckChanged?: ((check: HealthCheck, previous: string) => void) | undefined
  /** Called after each round, with the checks whose state is known. */
  onChecks?: ((checks: readonly HealthCheck[]) => void) | undefined
}

/** Times in milliseconds. */
export interface HealthWatchInit {
  /** Time between two rounds of checks. */
  interval: number
  /** Time from the start of this peer until all peers that are online have sent it their metrics. */
  settleTime: number
}

interface Observation {
  readonly state: string
  readonly since: Time
}

/** Checks whose results do not depend on the replies of other peers. */
const SHARED: ReadonlySet<string> = new Set(clusterChecks.map(({ name }) => name))

/** True for a check that all peers evaluate alike. */
export function isSharedCheck(name: string): boolean {
  return SHARED.has(name)
}

/**
 * Repeats the checks of the cluster and of this peer, logs when a check changes its state, and records the time of that
 * change.
 */
export class HealthWatch implements Startable {
  readonly #components: HealthWatchComponents
  readonly #settleTime: number
  readonly #task: RepeatingTask
  readonly #last = new Map<string, Observation>()
  #startedAt = Infinity

  constructor(components: HealthWatchComponents, { interval, settleTime }: HealthWatchInit) {
    this.#components = components
    this.#settleTime = settleTime
    this.#task = new RepeatingTask({
      name: 'health-checks',
      interval,
      delay: settleTime,
      run: async (signal) => {
        const state = await components.localState({ signal })
        this.#record(state)
        await components.afterRound?.(state, { signal })
      },
      onError: (err) => components.log.error(`could not check the health of the cluster: ${messageOf(err)}`)
    })
  }

  /** True if this peer has been running for long enough to determine which other peers are online. */
  get isSettled(): boolean {
    return performance.now() - this.#startedAt >= this.#settleTime
  }

  /** The state of each check that has failed in the last round in which it had a result. */
  get failing(): [name: string, state: string][] {
    return [...this.#last].flatMap(([name, { state }]) => (state === 'ok' ? [] : [[name, state]]))
  }

  afterStart(): void {
    this.#startedAt = performance.now()
    this.#task.start()
  }

  async stop(): Promise<void> {
    await this.#task.stop()
  }

  /** Evaluates the checks with the replies of all peers. */
  check(state: ClusterState): HealthCheck[] {
    return healthChecks(state).map((check) => {
      const last = SHARED.has(check.name) ? this.#last.get(check.name) : undefined
      // The start of a state is unknown until a round has observed it.
      return last?.state === check.state ? { ...check, since: last.since } : check
    })
  }

  #record(cluster: ClusterState): void {
    this.#components.onState?.(cluster)
    // The comparisons have log lines of their own, or need replies.
    const watched = new Set([...SHARED, ...cluster.peerChecks.map(({ name }) => name)])
    const known = healthChecks(cluster).filter(({ name, state }) => state !== 'unknown' && watched.has(name))
    const observed = known.map((check) => this.#observe(check))
    this.#components.onChecks?.(observed)
  }

  #observe(check: HealthCheck): HealthCheck {
    const last = this.#last.get(check.name)
    if (last?.state === check.state) return { ...check, since: last.since }
    const changed = { ...check, since: Time.now().truncate() }
    this.#last.set(check.name, changed)
    this.#log(check, last)
    const previous = last?.state ?? 'ok'
    if (previous !== check.state) this.#components.onCheckChanged?.(changed, previous)
    return changed
  }

  #log({ name, state, text, advice }: HealthCheck, last: Observation | undefined): void {
    const { log } = this.#components
    if (state !== 'ok') log.warn(`health check ${name} is ${state}: ${text}${advice === '' ? '' : `. Next: ${advice}`}`)
    else if (last !== undefined) log.info(`health check ${name} is ok again: ${text}`)
  }
}
