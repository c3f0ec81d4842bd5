import { isDrained, Time } from '@ipfs-cluster/api'
import type { HealthCheck, NextStep, PeerOverview } from '@ipfs-cluster/api'
import { clusterChecks, comparisons } from './cluster-checks.ts'
import type { Check, ClusterState, Problem } from './interface.ts'
import { namesOf } from './names.ts'

/** The states of a check, from the most urgent to the least. */
const URGENCY: readonly string[] = ['critical', 'warning', 'unknown', 'ok']

const NO_PROBLEM = { state: 'ok', advice: '', peers: [] } as const

type Result = Omit<Problem, 'state'> & {
  readonly name: string
  readonly state: Problem['state'] | 'ok'
  readonly disabled?: true
}

/** Results of all checks, the most urgent first. `since` is set only if the peers with the problem report it. */
export function healthChecks(state: ClusterState): HealthCheck[] {
  return evaluate(state).map(({ name, state: result, text, detail, advice, disabled, peers = [] }) => ({
    name,
    ...(disabled && { disabled }),
    state: result,
    text: detail === undefined ? text : `${text} (${detail})`,
    advice,
    since: failingSince(name, state.peers) ?? Time.ZERO,
    peers: [...peers]
  }))
}

/**
 * Recommends what to do about the problems of a cluster, the most urgent first. A step that fixes several problems
 * names only the first.
 */
export function nextSteps(state: ClusterState): NextStep[] {
  const steps = new Map<string, NextStep>()
  for (const { name, text, advice } of evaluate(state)) {
    if (advice !== '' && !steps.has(advice))
      steps.set(advice, { reason: name, text: `${text}. ${advice.charAt(0).toUpperCase()}${advice.slice(1)}` })
  }
  const drained = state.peers.filter(isDrained)
  if (drained.length === 0) return [...steps.values()]
  const text = `the drain of ${namesOf(drained)} is complete. You can now stop the daemon`
  return [...steps.values(), { reason: 'drained', text }]
}

function evaluate(state: ClusterState): Result[] {
  const results = [...clusterChecks, ...comparisons, ...state.peerChecks].map((check): Result => {
    const { name, ok } = check
    const problem = check.find(state)
    const detail = check.detail?.(state)
    if (problem === undefined) {
      const skipped = check.skipped?.(state) ?? []
      const text = skipped.length === 0 ? ok : `${ok}; not checked on ${namesOf(skipped)}`
      return { name, ...NO_PROBLEM, text, detail, ...(check.isDisabled?.(state) && { disabled: true }) }
    }
    // A peer that has just started cannot yet determine which peers are online, and would report them as lost.
    const isCertain = problem !== 'unknown' && problem.isCertain === true
    const isPremature = !state.isSettled && !isCertain && clusterChecks.some((each) => each === check)
    if (isPremature || problem === 'unknown') return unknownResult(check, state, isPremature)
    return { name, detail, ...problem }
  })
  return results.toSorted((a, b) => URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state))
}

/** @param isPremature - true if the cause is that this peer has just started */
function unknownResult({ name, ok, awaited }: Check, state: ClusterState, isPremature: boolean): Result {
  const all = [...state.peers, ...state.followers]
  const candidates = [
    isPremature ? state.peers.filter((peer) => peer.state !== 'up') : [],
    awaited?.(state) ?? all.filter(({ id }) => state.inconclusive.includes(id)),
    state.peers.filter((peer) => peer.state !== 'up'),
    // If no other peer is the cause, this peer has not finished its own count.
    all.filter(({ id }) => id === state.peer)
  ]
  const causes = candidates.find(({ length }) => length > 0) ?? []
  const lack = `no conclusive report from ${namesOf(causes)}`
  return {
    name,
    state: 'unknown',
    text: `cannot determine whether ${ok}`,
    detail: isPremature ? `this peer has just started, and has ${lack}` : lack,
    advice: '',
    peers: causes.map(({ id }) => id)
  }
}

/** Returns the earliest start of a problem that the peers report; undefined if no peer reports one. */
function failingSince(name: string, peers: readonly Pick<PeerOverview, 'problems'>[]): Time | undefined {
  const times = peers.flatMap(({ problems }) => problems[name] ?? []).filter(({ isZero }) => !isZero)
  return times.toSorted((a, b) => a.toMilliseconds() - b.toMilliseconds())[0]
}
