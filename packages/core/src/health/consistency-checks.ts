/** Checks that the peers are configured alike, and that each enforces the cluster facts. */
import type { PeerOverview } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import type { RefusedNodes } from '../members/metrics.ts'
import { epochAdvice } from '../members/trust/epochs.ts'
import { isFull } from '../members/trust/merge-facts.ts'
import { refusalAdvice } from '../members/trust/recipients.ts'
import type { ClusterCheck, ClusterState, Problem } from './interface.ts'
import { nameOf, namesOf } from './names.ts'
import { isGoPeer } from './open-apis.ts'

export const privacyCheck: ClusterCheck = {
  name: 'privacy',
  severity: 'warning',
  ok: 'no public IPFS node exposes the content of private ones',
  isDisabled: ({ networks, facts }) => !facts.isPrivate && networks.values().every((each) => each === undefined),
  find({ peer: self, peers, followers, networks, facts, refusing, refused }) {
    const members = [...peers, ...followers].filter(({ state, trust }) => state === 'up' && trust !== 'revoked')
    const up = members.filter(({ id }) => refused.get(id) !== 'foreign')
    const on = (network: string | undefined): PeerOverview[] => up.filter(({ id }) => networks.get(id) === network)
    const open = on('public')
    if (open.length > 0 && facts.isPrivate) {
      const text = `the IPFS node on ${namesOf(open)} is public, so it gets no content`
      return warning(open, text, refusalAdvice('public', namesOf(open)))
    }
    // A peer that refuses public nodes leaks nothing, so only that peer reports them.
    const closed = [...on('private'), ...on('swarm-key')].filter(({ trust }) => trust === 'trusted')
    const leaking = closed.filter(({ id }) => !refusing.has(id))
    if (open.length > 0 && leaking.length > 0) {
      const text = `the IPFS node on ${namesOf(open)} is public, so it publishes the content that is private on ${namesOf(leaking)}`
      const otherwise = `Or set ipfs_node.refuse_public_nodes to true on ${namesOf(leaking)}`
      return warning(open, text, `${refusalAdvice('public', namesOf(open))}. ${otherwise}`)
    }
    const refusedAs = (refusal: RefusedNodes): PeerOverview[] => up.filter(({ id }) => refused.get(id) === refusal)
    const relaying = leaking.filter(({ id }) => networks.get(id) === 'private')
    if (refusedAs('unverified').length > 0 && relaying.length > 0) {
      const text = `${namesOf(relaying)} passes private content on to ${namesOf(refusedAs('unverified'))}, whose IPFS node may publish it`
      return warning(
        relaying,
        text,
        `set ipfs_node.refuse_public_nodes to true on ${namesOf(relaying)}, then restart the daemon`
      )
    }
    const groups = (['public', 'unverified'] as const).filter((refusal) => refusedAs(refusal).length > 0)
    if (groups.length > 0) {
      const own = namesOf(peers.filter(({ id }) => id === self))
      const describe = (refusal: RefusedNodes): string =>
        `the IPFS node on ${namesOf(refusedAs(refusal))} is ${refusal === 'public' ? 'public' : 'not known to be private'}, so it gets no content from ${own}`
      const fixes = groups.map((refusal) => refusalAdvice(refusal, namesOf(refusedAs(refusal))))
      const otherwise = `To publish the content of ${own} instead, set ipfs_node.refuse_public_nodes to false there`
      return warning(groups.flatMap(refusedAs), groups.map(describe).join('; '), `${fixes.join('; ')}. ${otherwise}`)
    }
    // If the embedded nodes have a key, a Kubo without it cannot connect, which the `swarm` check reports.
    const unverified = facts.isPrivate && on('private').length > 0 ? on(undefined) : []
    if (unverified.length === 0) return undefined
    const text = `the cluster is private, but Kubo on ${namesOf(unverified)} may publish its content`
    return warning(unverified, text, 'install the same swarm.key on all IPFS nodes, or use the embedded node')
  }
}

/** Finds peers of different epochs, and facts that only a compromised peer is likely to have filled. */
export function factsProblem({ facts, otherEpochs, peers, peer: self }: ClusterState): Problem | undefined {
  const others = peers.filter(({ id }) => otherEpochs.has(id))
  if (others.length > 0) {
    const latest = Math.max(facts.epoch, ...otherEpochs.values())
    const older = peers.filter(({ id }) => (id === self ? facts.epoch : (otherEpochs.get(id) ?? latest)) < latest)
    const newer = peers.filter(({ id }) => (id === self ? facts.epoch : otherEpochs.get(id)) === latest)
    const text = `the peers of epoch ${latest} (${namesOf(newer)}) refuse ${namesOf(older)}, whose epoch is older`
    const otherwise = latest > facts.epoch ? `. Otherwise, revoke ${namesOf(newer)} as compromised` : ''
    return warning(older, text, `if you started that epoch, ${epochAdvice(namesOf(older), latest)}${otherwise}`)
  }
  const full = (['trusted', 'revoked', 'tags', 'scheduling'] as const).filter((kind) => isFull(facts, kind))
  if (full.length === 0) return undefined
  const text = `the cluster facts are full (${full.join(', ')}), which suggests that a trusted peer is compromised`
  return warning([], text, 'revoke that peer, and then run "ipfs-cluster-service access new-epoch" on each other peer')
}

export const clusterNameCheck: ClusterCheck = {
  name: 'cluster_name',
  severity: 'warning',
  ok: 'no member counts as a peer of another cluster',
  isDisabled: ({ quorum }) => quorum !== undefined,
  find({ peers, followers, foreignMembers, cluster }) {
    const foreign = [...peers, ...followers].filter(({ id }) => foreignMembers.has(id))
    const [first] = foreign
    if (first === undefined) return undefined
    const names = namesOf(foreign)
    const declared = foreignMembers.get(first.id)
    const text =
      `${names} ${foreign.length === 1 ? 'counts as a peer' : 'count as peers'} of another cluster, ` +
      'so replicas and revocations may not arrive there'
    const theirs = declared === undefined ? 'no cluster_name' : `the cluster_name "${plainLine(declared)}"`
    const rename = `set consensus.crdt.cluster_name to the same value on ${names} as on the other members, and restart the peers that you change`
    // Earlier versions declare no name, and neither does a peer with the default one.
    const fix = declared === undefined ? `finish the upgrade of ${names}. If the versions are equal, ${rename}` : rename
    const advice = `${fix}. If ${nameOf(first)} has left this cluster permanently, run "ipfs-cluster-ctl peers rm --revoke ${first.id}"`
    return {
      ...warning(foreign, text, advice),
      isCertain: true,
      detail: `${nameOf(first)} declares ${theirs}, and this peer has "${cluster}"`
    }
  }
}

export const admissionCheck: ClusterCheck = {
  name: 'admission',
  severity: 'warning',
  ok: 'no uninvited peer has joined a production cluster, or could join it',
  isDisabled: ({ facts }) => !facts.requiresInvitation,
  find({ peers, followers, quorum, facts, isComplete }) {
    const [uninvited] = followers.filter(({ trust }) => trust === 'untrusted')
    if (uninvited !== undefined) {
      // The peer is named by its ID, because it can claim any name.
      const advice = `if you operate it, run "ipfs-cluster-ctl peers set --trust ${uninvited.id}". Otherwise, rotate the secret`
      return warning([uninvited], `${uninvited.id} has the cluster secret, but was not invited`, advice)
    }
    if (quorum === undefined || !facts.requiresInvitation) return undefined
    if (!isComplete) return 'unknown'
    const go = peers.filter(isGoPeer)
    const text = `the Go release on ${namesOf(go)} lets any peer with the cluster secret join`
    return go.length === 0 ? undefined : warning(go, text, `migrate ${namesOf(go)} from the Go release`)
  }
}

export const settingsCheck: ClusterCheck = {
  name: 'settings',
  severity: 'warning',
  ok: 'the peers have the same replication settings',
  find({ peer: self, peers, settings, isComplete }) {
    if (!isComplete) return 'unknown'
    const writers = peers.filter(({ trust }) => trust === 'trusted')
    // Only the keys of this peer are shown, whatever the others report.
    for (const key of Object.keys(settings.get(self) ?? {})) {
      const groups = Map.groupBy(writers, ({ id }) => settings.get(id)?.[key])
      groups.delete(undefined)
      if (groups.size < 2) continue
      const sorted = [...groups].toSorted(([, a], [, b]) => b.length - a.length)
      const values = sorted.map(([value = '', same]) => `${plainLine(value.slice(0, 100))} on ${namesOf(same)}`)
      const others = sorted.slice(1).flatMap(([, same]) => same)
      return warning(others, `${key} is ${values.join(', but ')}`, `set ${key} to the same value on all peers`)
    }
    return undefined
  }
}

function warning(peers: readonly PeerOverview[], text: string, advice: string): Problem {
  return { state: 'warning', text, advice, peers: peers.map(({ id }) => id) }
}
