import { controlOf, factorsOf, quote, stayingPeersOf } from '@ipfs-cluster/api'
import type { ControlledPin, Factors, PeerId, Pin, Policy } from '@ipfs-cluster/api'
import { planRedundancy, whyReplicas } from '@ipfs-cluster/erasure'
import { plainLine } from '@ipfs-cluster/runtime'
import { isReplicated } from '../../state/index.ts'
import type { PeerProfile, PeerProfiles } from './interface.ts'

/** The fields of a pin that a policy constrains. */
export type PlacedPin = Factors & ControlledPin & Pick<Pin, 'type' | 'allocations'>

/**
 * Decides whether a peer can store the pins of a policy. Every allocation under a policy depends on this function.
 *
 * @param peer - undefined for an unknown peer
 * @returns the setting that excludes the peer, such as `require.region=eu,ch`; undefined if the peer is eligible
 */
export function exclusionOf(policy: Policy, peer: PeerProfile | undefined): string | undefined {
  const required = Object.entries(policy.require ?? {})
  const forbidden = Object.entries(policy.forbid ?? {})
  if (required.length + forbidden.length === 0 && policy.spread === undefined) return undefined
  if (peer === undefined) return 'unknown tags'
  const matches = ([tag, values]: [string, string[]]): boolean => values.some((value) => value === tagOf(peer, tag))
  const format = (setting: string, rule: [string, string[]] | undefined): string | undefined =>
    rule && plainLine(`${setting}.${rule[0]}=${rule[1].join()}`)
  return (
    format(
      'require',
      required.find((rule) => !matches(rule))
    ) ??
    format('forbid', forbidden.find(matches)) ??
    // Peers report their own tags, so an untrusted peer could forge them.
    (peer.isTrusted || policy.allowUntrusted === true ? undefined : 'allow_untrusted=false')
  )
}

/** The candidates that {@link exclusionOf} accepts, in their order. */
export function eligiblePeers(
  policy: Policy,
  peers: PeerProfiles,
  candidates: Iterable<PeerId> = peers.keys()
): PeerId[] {
  return [...candidates].filter((peer) => exclusionOf(policy, peers.get(peer)) === undefined)
}

/** Returns the policy with the given replication factors in place of its own factors or of erasure coding. */
export function withReplicas(
  policy: Policy,
  { replicationFactorMin: min, replicationFactorMax: max }: Factors
): Policy {
  return { ...policy, replicas: { min, max }, redundancy: undefined }
}

/** The policy as it applies to one pin, whose other owners can need more replicas. */
export function raisedFor<P extends Policy | undefined>(policy: P, pin: ControlledPin): P | Policy {
  const { raised } = controlOf(pin)
  if (policy === undefined || raised === undefined) return policy
  const { replicationFactorMin: min, replicationFactorMax: max } = factorsOf(policy)
  return withReplicas(policy, {
    replicationFactorMin: Math.max(min, raised.min),
    replicationFactorMax: Math.max(max, raised.max)
  })
}

/** True if a policy restricts the choice of peers. */
export function hasRules(policy: Policy | undefined): boolean {
  return policy !== undefined && exclusionOf(policy, undefined) !== undefined
}

/** True if all peers that satisfy the rules of `a` also satisfy the rules of `b`, whatever their tags are. */
export function includesRules(a: Policy | undefined, b: Policy | undefined): boolean {
  if (b === undefined || !hasRules(b)) return true
  if (a === undefined || !hasRules(a)) return false
  const required = new Map(Object.entries(a.require ?? {}))
  const forbidden = new Map(Object.entries(a.forbid ?? {}))
  const excludes = (tag: string, value: string): boolean =>
    forbidden.get(tag)?.includes(value) === true || required.get(tag)?.includes(value) === false
  return [
    Object.entries(b.require ?? {}).every(([tag, values]) => required.get(tag)?.every((each) => values.includes(each))),
    Object.entries(b.forbid ?? {}).every(([tag, values]) => values.every((value) => excludes(tag, value))),
    b.spread === undefined || (a.spread?.tag === b.spread.tag && a.spread.atLeast >= b.spread.atLeast),
    b.allowUntrusted === true || a.allowUntrusted !== true
  ].every(Boolean)
}

export function haveSameFactors(a: Factors, b: Factors): boolean {
  return a.replicationFactorMin === b.replicationFactorMin && a.replicationFactorMax === b.replicationFactorMax
}

/** Returns how many more distinct values of the `spread` tag the `chosen` peers need. */
export function spreadDeficit({ spread }: Policy, peers: PeerProfiles, chosen: readonly PeerId[]): number {
  if (spread === undefined) return 0
  return Math.max(0, spread.atLeast - new Set(chosen.flatMap((peer) => tagOf(peers.get(peer), spread.tag) ?? [])).size)
}

/**
 * Chooses up to `count` candidates: first those that improve the spread, then the best of the others.
 *
 * @param ranked - eligible peers, best first. The result keeps this order
 * @param staying - other peers of the pin, which count toward the spread
 */
export function chooseSpread(
  policy: Policy,
  peers: PeerProfiles,
  { ranked, count, staying = [] }: { ranked: readonly PeerId[]; count: number; staying?: readonly PeerId[] }
): PeerId[] {
  const chosen = new Set<PeerId>()
  const deficit = (...more: PeerId[]): number => spreadDeficit(policy, peers, [...staying, ...chosen, ...more])
  for (const peer of ranked) if (chosen.size < count && deficit(peer) < deficit()) chosen.add(peer)
  for (const peer of ranked) if (chosen.size < count) chosen.add(peer)
  return ranked.filter((peer) => chosen.has(peer))
}

/**
 * Returns the first reason why the allocations of a pin violate a policy, or undefined if they comply. Leaving peers do
 * not count. A meta pin has no allocations, and a cluster DAG holds no content, so both always comply.
 *
 * @param nameOf - names a peer in the reason
 */
export function violationOf(
  policy: Policy,
  peers: PeerProfiles,
  pin: PlacedPin,
  nameOf: (peer: PeerId) => string = String
): string | undefined {
  if (pin.type !== 'pin' && pin.type !== 'shard-pin') return undefined
  const staying = stayingPeersOf(pin)
  // Known peers are checked first, because an unknown peer may be eligible.
  for (const peer of staying.toSorted((a, b) => Number(peers.has(b)) - Number(peers.has(a)))) {
    const exclusion = exclusionOf(policy, peers.get(peer))
    if (exclusion !== undefined) return `${exclusion}: ${nameOf(peer)} is not eligible`
  }
  if (!isReplicated(pin)) return undefined
  const factors = factorsOf(policy)
  if (!haveSameFactors(pin, factors))
    return `${replicationSetting(policy)}: the replication factors of the pin are ${pin.replicationFactorMin} and ${pin.replicationFactorMax}`
  return shortfallOf(policy, peers, staying, 'allocated')
}

/**
 * True if a pin is allocated to an unknown peer, whose tags decide whether it complies. A removed peer stays unknown, so it
 * must not hide a violation that holds whatever its tags are.
 */
export function isUnchecked(policy: Policy, peers: PeerProfiles, pin: PlacedPin): boolean {
  const staying = stayingPeersOf(pin)
  const known = staying.filter((peer) => peers.has(peer))
  if (exclusionOf(policy, undefined) === undefined || known.length === staying.length) return false
  if (eligiblePeers(policy, peers, known).length < known.length) return false
  const canSpread = spreadDeficit(policy, peers, known) <= staying.length - known.length
  const hasReplicas = haveSameFactors(pin, factorsOf(policy)) && staying.length >= pin.replicationFactorMin
  return !isReplicated(pin) || (hasReplicas && canSpread)
}

/** Returns the setting that the given eligible peers cannot satisfy, or undefined if they are sufficient for a pin. */
export function shortfallOf(
  policy: Policy,
  peers: PeerProfiles,
  eligible: readonly PeerId[],
  adjective: 'allocated' | 'eligible' | 'available'
): string | undefined {
  const needed = factorsOf(policy).replicationFactorMin
  if (eligible.length < needed)
    return `${replicationSetting(policy)}: ${eligible.length} of the ${needed} required peers ${eligible.length === 1 ? 'is' : 'are'} ${adjective}`
  const deficit = spreadDeficit(policy, peers, eligible)
  if (deficit === 0 || policy.spread === undefined) return undefined
  const { tag, atLeast } = policy.spread
  return `spread.at_least=${atLeast}: the ${adjective} peers have ${atLeast - deficit} of the ${atLeast} required values of the tag ${quote(tag)}`
}

/** Returns the reason why the known peers cannot satisfy a policy even if all of them are up. */
export function whyUnsatisfiable(policy: Policy, peers: PeerProfiles): string | undefined {
  const shortfall = shortfallOf(policy, peers, eligiblePeers(policy, peers), 'eligible')
  return shortfall && shortfall + exclusionSummary(policy, peers)
}

/**
 * Reports a policy that the known peers can satisfy, but that fails now or would fail without one of them.
 *
 * @param unavailable - peers that get no new pins although they are up
 */
export function whyFragile(
  policy: Policy,
  peers: PeerProfiles,
  { unavailable, nameOf }: { unavailable: readonly PeerId[]; nameOf: (peer: PeerId) => string }
): string | undefined {
  if (peers.size < 2 || whyUnsatisfiable(policy, peers) !== undefined) return undefined
  const isAvailable = (peer: PeerId): boolean => peers.get(peer)?.isDown !== true && !unavailable.includes(peer)
  const available = eligiblePeers(policy, peers).filter(isAvailable)
  const shortfallWithout = (lost?: PeerId): string | undefined =>
    shortfallOf(
      policy,
      peers,
      available.filter((peer) => peer !== lost),
      'available'
    )
  const shortfall = shortfallWithout()
  if (shortfall !== undefined) return `new pins are refused now (${shortfall})`
  const needed = available.filter((peer) => shortfallWithout(peer) !== undefined).map(nameOf)
  return needed.length === 0
    ? undefined
    : `new pins are refused while ${needed.sort().join(' or ')} is down or under maintenance`
}

/** Counts the excluded peers by setting, in parentheses after a space. Empty if all peers are eligible. */
export function exclusionSummary(policy: Policy, peers: PeerProfiles): string {
  const groups = Map.groupBy(peers.values(), (peer) => exclusionOf(policy, peer))
  groups.delete(undefined)
  const counts = Array.from(groups, ([setting, { length }]) => `${setting} excludes ${length} of ${peers.size} peers`)
  return counts.length === 0 ? '' : ` (${counts.join('; ')})`
}

/** Reports the tags in a policy that no peer has. They are valid, because the peers can join later. */
export function unknownTags(policy: Policy, peers: PeerProfiles): string[] {
  return (['require', 'forbid'] as const).flatMap((setting) =>
    Object.entries(policy[setting] ?? {}).flatMap(([tag, values]) =>
      values
        .filter((value) => !peers.values().some((peer) => tagOf(peer, tag) === value))
        .map((value) => plainLine(`${setting}.${tag}: no peer has the tag ${tag}=${value}`))
    )
  )
}

/** Reports a `redundancy` for which the eligible peers allow only replicas. Every tag is a failure domain. */
export function whyUncoded(policy: Policy, peers: PeerProfiles): string | undefined {
  if (policy.redundancy === undefined || whyUnsatisfiable(policy, peers) !== undefined) return undefined
  const tags = [...new Set(peers.values().flatMap((peer) => Object.keys(peer.tags)))]
  const sites = eligiblePeers(policy, peers).map((peer) => ({
    peer,
    domains: tags.map((tag) => `${tag}=${tagOf(peers.get(peer), tag) ?? ''}`)
  }))
  const plan = planRedundancy(policy.redundancy, sites)
  const reason = plan && whyReplicas(plan.code, Infinity)
  return reason && `${replicationSetting(policy)}: content is ${reason}`
}

function replicationSetting({ replicas, redundancy }: Policy): string {
  if (replicas === undefined) return `redundancy=${redundancy}`
  return `replicas=${[...new Set([replicas.min, replicas.max])].join('..')}`
}

/** The value of a tag; undefined if the peer lacks it or is unknown. */
export function tagOf(peer: PeerProfile | undefined, tag: string): string | undefined {
  return peer !== undefined && Object.hasOwn(peer.tags, tag) ? peer.tags[tag] : undefined
}
