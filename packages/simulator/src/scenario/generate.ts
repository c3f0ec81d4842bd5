/** Expands the counts and rates of a scenario into steps. The result does not depend on the behavior of the peers. */
import { Random } from '../platform/random.ts'
import { policySteps } from './policy-steps.ts'
import type { Scenario } from './scenario.ts'
import { isRequest } from './steps.ts'
import type { Fault, Request, Step } from './steps.ts'

const HOUR = 3_600_000

/** Relative frequencies of random steps. Other kinds have a weight of 1. */
const WEIGHTS: Partial<Record<Step['do'], number>> = {
  pin: 6,
  unpin: 4,
  rename: 4,
  'set-replicas': 4,
  move: 4,
  replace: 3,
  'random-moves': 3,
  partition: 5,
  'one-way-cut': 2,
  kill: 2,
  'power-loss': 3,
  'silent-power-loss': 2,
  'late-network': 4,
  'disk-rollback': 3,
  'block-loss': 3,
  'block-rot': 6,
  'last-copy-rot': 6,
  destroy: 2
}

/**
 * Milliseconds after which a partitioned peer's metrics of the other peers have expired, with the default intervals.
 */
const METRICS_EXPIRY = 31_000

/** Maximum number of pins that a separated peer changes at once. */
const MAX_BURST = 8

const EXITS = new Set<Step['do']>(['stop', 'kill', 'power-loss', 'disk-loss', 'destroy'])
const LOSSES = new Set<Step['do']>(['disk-loss', 'disk-rollback', 'destroy'])

const CODES = [
  { data: 2, parity: 1 },
  { data: 2, parity: 2 },
  { data: 3, parity: 2 }
]

/** Returns all steps of a run, sorted by time. Times are whole milliseconds. */
export function stepsOf(scenario: Scenario): Step[] {
  const random = (label: string): Random => new Random(`${scenario.seed} ${label}`)
  const pins = pinSteps(scenario, random('pins'))
  const requests = [...pins, ...changeSteps(scenario, pins, random('changes'))]
  const times = sortedTimes(scenario.policyChanges, scenario.duration, random('policy times'))
  const policies = policySteps(scenario, times, [...scenario.steps, ...requests], random('policies'))
  const faults = [
    ...churnSteps(scenario, random('churn')),
    ...faultSteps(scenario, [...requests, ...policies], random('faults'))
  ]
  const bursts = burstSteps(scenario, requests, faults, random('bursts'))
  return [...scenario.steps, ...requests, ...policies, ...bursts, ...faults].sort((a, b) => a.at - b.at)
}

function sortedTimes(count: number, window: number, random: Random): number[] {
  return Array.from({ length: count }, () => random.below(window)).sort((a, b) => a - b)
}

function weighted<Kind extends Step['do']>(kinds: readonly Kind[]): Kind[] {
  return kinds.flatMap((kind) => Array<Kind>(WEIGHTS[kind] ?? 1).fill(kind))
}

function pinSteps({ pins, peers, duration, pinWindow = duration / 2, erasure }: Scenario, random: Random): Request[] {
  return sortedTimes(pins, pinWindow, random).map((at, pin) => {
    const step = { at, peer: random.below(peers), pin }
    return erasure === undefined ? { do: 'pin', ...step } : { do: 'add-coded', ...step, code: erasure }
  })
}

function changeSteps(scenario: Scenario, pins: readonly Request[], random: Random): Request[] {
  const { peers, duration } = scenario
  const kinds = weighted(scenario.changeKinds)
  const codes = CODES.filter(({ data, parity }) => data + parity <= peers)
  const created: number[] = []
  const uploaded: number[] = []
  let nextPin = Math.max(pins.length, ...scenario.steps.filter(isRequest).map(({ pin }) => pin + 1))
  let duePins = 0
  let previous = { at: 0, pin: 0 }
  const newPin = (isUpload: boolean): number => {
    if (isUpload) uploaded.push(nextPin)
    created.push(nextPin)
    return nextPin++
  }
  const factors = (): { rmin: number; rmax: number } => {
    const rmin = Math.min(peers, random.pick([1, 1, 1, 2, 2, 2, 3, -1]))
    return { rmin, rmax: rmin < 0 ? rmin : rmin + random.pick([0, 0, 1, peers]) }
  }
  const changeAt = (time: number): Request => {
    while ((pins[duePins]?.at ?? Infinity) < time) created.push(duePins++)
    // Conflicts need changes to the same pin, and races need them within a round trip.
    const pin = created.length === 0 || random.chance(0.4) ? previous.pin : random.pick(created)
    const at = random.chance(0.2) ? Math.min(time, previous.at + random.below(50)) : time
    const step = { at, peer: random.below(peers), pin }
    const kind = random.pick(kinds)
    switch (kind) {
      case 'pin':
        if (random.chance(0.6)) return { do: kind, ...step, pin: newPin(false), ...factors() }
        return { do: kind, ...step, ...(random.chance(0.5) && factors()) }
      case 'add':
      case 'add-sharded':
        return { do: kind, ...step, pin: newPin(true), ...factors() }
      case 'add-coded':
        return { do: kind, ...step, pin: newPin(true), code: random.pick(codes.length > 0 ? codes : CODES) }
      case 'replace':
        return { do: kind, ...step, pin: newPin(false), from: pin }
      case 'set-replicas':
        return { do: kind, ...step, ...factors() }
      case 'move':
        return { do: kind, ...step, target: random.below(peers) }
      case 'convert':
        return { do: kind, ...step, pin: uploaded.at(-1) ?? pin, to: random.pick(['standard', 'standard', 'none']) }
      default:
        return { do: kind, ...step }
    }
  }
  return sortedTimes(scenario.changes, duration, random).map((time) => {
    const change = changeAt(time)
    previous = 'from' in change && random.chance(0.6) ? { at: change.at, pin: change.from } : change
    return change
  })
}

/**
 * Makes partitioned peers allocate pins without the peers that store the content, which is the most dangerous change.
 */
function burstSteps(
  scenario: Scenario,
  requests: readonly Request[],
  faults: readonly Fault[],
  random: Random
): Request[] {
  const { changes, changeKinds, duration, peers } = scenario
  if (changes === 0 || !changeKinds.includes('set-replicas')) return []
  return faults.flatMap((fault) => {
    if (fault.do !== 'partition') return []
    const start = fault.at + METRICS_EXPIRY
    const end = Math.min(duration, fault.at + (fault.for ?? duration))
    if (start >= end) return []
    const at = start + random.below(end - start)
    const pins = new Set(requests.flatMap((request) => (request.at < fault.at ? request.pin : [])))
    return [...pins]
      .filter(() => random.chance(0.5))
      .slice(0, MAX_BURST)
      .map((pin): Request => ({ do: 'set-replicas', at, peer: fault.peer, pin, rmin: 1, rmax: peers }))
  })
}

function churnSteps(scenario: Scenario, random: Random): Fault[] {
  const { peers, followers, churn, duration, downtime, permanent } = scenario
  const outages = Math.floor((peers * churn * duration) / HOUR + random.uniform())
  const members = [...Array(peers).keys()]
  const joins: number[] = []
  let nextPeer = peers + followers
  return sortedTimes(outages, duration, random).flatMap((at): Fault[] => {
    while ((joins[0] ?? Infinity) < at) {
      members.push(nextPeer++)
      joins.shift()
    }
    const peer = random.pick(members)
    const length = Math.round(random.exponential(downtime))
    if (!random.chance(permanent) || members.length === 1) return [{ do: 'power-loss', at, peer, for: length }]
    const join: Fault = { do: 'join', at: Math.min(at + length, duration), peer: 0 }
    members.splice(members.indexOf(peer), 1)
    joins.push(join.at)
    joins.sort((a, b) => a - b)
    return [{ do: 'destroy', at, peer }, join]
  })
}

function faultSteps(scenario: Scenario, requests: readonly Step[], random: Random): Fault[] {
  const { duration } = scenario
  const peers = scenario.peers + scenario.followers
  const kinds = weighted(scenario.faultKinds)
  const milliseconds = (min: number, max: number): number => Math.round(random.logUniform(min, max))
  // A Raft cluster cannot recover by itself if it loses the data of half of its members.
  let allowedLosses = Math.floor((scenario.peers - 1) / 2)
  const exits = kinds.filter((kind) => EXITS.has(kind))
  const skew = (): number => random.pick([-1, 1]) * milliseconds(1000, 48 * HOUR)
  // About half of these outlast the shortest grace period of a failing disk.
  const outage = (): number => 1000 + random.below(240_000)
  // Deadlines hold only while most clocks are correct, so one peer gets all wrong clocks if pins can expire.
  const skewed = scenario.userChanges + scenario.snapshots > 0 ? random.below(peers) : undefined
  const faultAfter = (previous: Fault | undefined): Fault => {
    // Faults do the most damage while a request or a move is in progress.
    const interrupts = (previous?.do === 'rebalance' || previous?.do === 'random-moves') && exits.length > 0
    let request: Step | undefined
    if (interrupts) request = previous
    else if (requests.length > 0 && random.chance(0.6)) request = random.pick(requests)
    const at =
      request === undefined
        ? random.below(duration)
        : Math.min(duration, request.at + milliseconds(interrupts ? 20 : 1, 1000))
    const peer = request !== undefined && random.chance(0.6) ? request.peer : random.below(peers)
    const fault = {
      at,
      peer,
      for: random.chance(0.5) ? milliseconds(100, 30_000) : milliseconds(30_000, Math.max(150_000, duration))
    }
    const kind = random.pick(interrupts ? exits : kinds)
    if (LOSSES.has(kind) && allowedLosses-- <= 0) return { do: 'power-loss', ...fault }
    switch (kind) {
      case 'partition':
        return {
          do: kind,
          ...fault,
          with: [...Array(peers).keys()].filter((each) => each !== peer && random.chance(0.25))
        }
      case 'one-way-cut':
        return { do: kind, ...fault, target: (peer + 1 + random.below(peers - 1)) % peers }
      case 'delay':
        return { do: kind, ...fault, by: milliseconds(50, 5000) }
      case 'ipfs-slow':
        return { do: kind, ...fault, by: milliseconds(100, 30_000) }
      case 'clock-skew':
        return { do: kind, ...fault, peer: skewed ?? peer, by: skew() }
      case 'late-network':
        return { do: kind, ...fault, by: peer === skewed ? skew() : 0 }
      case 'block-loss':
        return { do: kind, ...fault, for: milliseconds(100, 10_000) }
      case 'ipfs-disk-dead':
      case 'ipfs-disk-read-only':
      case 'fetches-fail':
        return random.chance(0.4) ? { do: kind, at, peer } : { do: kind, ...fault, for: outage() }
      case 'shared-outage':
        return { do: kind, ...fault, for: outage(), of: random.pick(['disks', 'nodes'] as const) }
      case 'block-rot':
      case 'ipfs-empty':
      case 'ipfs-gc':
      case 'destroy':
      case 'join':
      case 'rebalance':
      case 'random-moves':
        return { do: kind, at, peer }
      default:
        return { do: kind, ...fault }
    }
  }
  let last: Fault | undefined
  return Array.from({ length: scenario.faults }, () => (last = faultAfter(last)))
}
