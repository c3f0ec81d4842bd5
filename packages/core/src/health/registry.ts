import { isRetired, quote, Time } from '@ipfs-cluster/api'
import type { PeerOverview } from '@ipfs-cluster/api'
import type { Check, ClusterState, PeerCheck, PeerFacts } from './interface.ts'
import { namesOf } from './names.ts'

/** The checks that this peer makes of itself. Other peers receive only the names of the checks that do not pass. */
export class HealthRegistry {
  readonly #checks = new Map<string, PeerCheck>()
  /** Unix milliseconds since which each check has been failing. */
  readonly #since = new Map<string, number>()

  /** Problems of the same severity are shown in the order of these calls. @throws Error if the name is taken */
  register(check: PeerCheck): void {
    if (this.#checks.has(check.name)) throw new Error(`two health checks have the name ${quote(check.name)}`)
    this.#checks.set(check.name, check)
  }

  /** Each check for the whole cluster, with all peers that fail it. */
  get checks(): Check[] {
    return Array.from(this.#checks.values(), acrossPeers)
  }

  /** Filters the problems that another peer reports, and drops the checks that only other releases define. */
  known(problems: Readonly<Record<string, Time>>): Record<string, Time> {
    return Object.fromEntries(Object.entries(problems).filter(([name]) => this.#checks.has(name)))
  }

  /**
   * Runs all checks.
   *
   * @param now - Unix milliseconds
   * @returns the start of each problem that has lasted long enough to count, by check
   */
  async evaluate(facts: PeerFacts, now: number = Date.now()): Promise<Record<string, Time>> {
    const problems: Record<string, Time> = {}
    for (const { name, after = 0, isFailing } of this.#checks.values()) {
      const hasFailed = await Promise.resolve(facts)
        .then(isFailing)
        .catch(() => true)
      const since = Math.min(this.#since.get(name) ?? now, now)
      if (hasFailed) this.#since.set(name, since)
      else this.#since.delete(name)
      if (hasFailed && now - since >= after) problems[name] = Time.fromDate(new Date(since)).truncate()
    }
    return problems
  }

  /** Returns the names of the checks that these facts cannot decide. */
  undecided(facts: PeerFacts): string[] {
    return [...this.#checks.values()].flatMap(({ name, isUndecided }) => (isUndecided?.(facts) === true ? name : []))
  }
}

function acrossPeers({ name, severity, needsNode = false, ok, detail, isDisabled, text, advice }: PeerCheck): Check {
  const awaited = ({ peer: self, peers, unreported, undecided }: ClusterState): PeerOverview[] =>
    peers.filter(({ id, state, problems }) => {
      const lacksNode = needsNode && Object.hasOwn(problems, 'ipfs')
      const lacksFacts = undecided.get(id)?.includes(name) === true
      return lacksNode || lacksFacts || unreported.includes(id) || (id === self && state !== 'up')
    })
  return {
    name,
    ok,
    detail,
    isDisabled,
    awaited,
    skipped: ({ peers }) => peers.filter((peer) => peer.state !== 'up' && !isRetired(peer)),
    find(state) {
      const failing = state.peers.filter(({ problems }) => Object.hasOwn(problems, name))
      const names = namesOf(failing)
      if (failing.length === 0) return awaited(state).length > 0 ? 'unknown' : undefined
      return {
        state: typeof severity === 'string' ? severity : severity(failing, state),
        text: text(names, failing),
        advice: advice(names, failing, state),
        peers: failing.map(({ id }) => id)
      }
    }
  }
}
