import { isRetired } from '@ipfs-cluster/api'
import type { PeerOverview, PinsOverview } from '@ipfs-cluster/api'
import { plainLine } from '@ipfs-cluster/runtime'
import { trustAdvice } from '../consensus/trust-advice.ts'
import type { ClusterCheck, Problem } from './interface.ts'
import { counted, nameOf, namesOf } from './names.ts'
import { aliasCheck } from './alias-check.ts'
import { ipnsCheck } from './ipns-check.ts'
import { policyCheck } from './policy-check.ts'
import { writesCheck } from './writes.ts'
import { admissionCheck, clusterNameCheck, factsProblem, privacyCheck, settingsCheck } from './consistency-checks.ts'

/** Maximum number of sentences in the text of a check. */
const MAX_SENTENCES = 3

/** Maximum difference in height by which a peer may be behind, because changes take a moment to reach all peers. */
const MAX_LAG = 100

/** With Raft, changes need a majority of the members. */
const quorumCheck: ClusterCheck = {
  name: 'quorum',
  severity: 'critical',
  ok: 'enough peers are up to change the pinset',
  isDisabled: ({ quorum }) => !quorum,
  find({ peers, quorum = 0 }) {
    if (quorum === 0) return undefined
    const revoked = peers.filter(
      ({ state, trust }) =>
        (state === 'up' || state === 'unreachable') && (trust === 'revoked' || trust === 'untrusted')
    )
    const voters = peers.filter((peer) => !revoked.includes(peer))
    const unreachable = voters.filter(({ state }) => state === 'unreachable' || state === 'unknown')
    const up = voters.filter(({ state }) => state === 'up')
    const stalled = up.filter(({ problems }) => Object.hasOwn(problems, 'consensus'))
    const spare = up.length - stalled.length - quorum
    const lost = idsOf([...unreachable, ...stalled])
    const [first] = revoked
    if (first !== undefined && spare >= 0) {
      const text = `${nameOf(first)} is ${first.trust} and cannot vote, but still counts toward the quorum`
      return { state: 'warning', text, advice: `run "ipfs-cluster-ctl peers rm ${first.id}"`, peers: idsOf(revoked) }
    }
    if (lost.length + revoked.length === 0 || spare > 0) return undefined
    const advice =
      unreachable.length > 0 ? `start ${namesOf(unreachable)}` : `restore Raft replication to ${namesOf(stalled)}`
    if (spare === 0) {
      const text = 'the cluster will lose quorum if one more peer fails'
      return { state: 'warning', text, advice: `${advice} as soon as possible`, peers: lost }
    }
    return {
      state: 'critical',
      text: `quorum is lost, so the pinset is read-only until ${quorum} peers are up`,
      advice: lost.length > 0 ? advice : 'stop this peer, and run "ipfs-cluster-service state raft force-new-cluster"',
      peers: lost
    }
  }
}

const replicas: ClusterCheck = {
  name: 'replicas',
  severity: 'critical',
  ok: 'every pin has its minimum number of replicas',
  find({ pins, unfetched, peers, repinning }) {
    const { unavailable, underReplicated, uncertain, doubted = 0 } = pins
    if (unavailable + underReplicated + doubted === 0) return uncertain > 0 ? 'unknown' : undefined
    const lost = peers.filter(({ state, allocated }) => state !== 'up' && allocated > 0)
    const detail = unavailable > 0 ? neverStoredNote(unavailable, unfetched) : fewestReplicas(pins)
    const common = { ...(detail && { detail }), peers: idsOf(lost) }
    const inspect = (state: string): string =>
      `list the pins with "ipfs-cluster-ctl pin ls --replicas ${state}", then run "ipfs-cluster-ctl status --why CID"`
    if (unavailable > 0) {
      const text = `${counted(unavailable, 'pin')} ${has(unavailable)} no replica`
      // The peers that are down may never have stored the content, so the advice goes beyond restarting them.
      const down = lost.filter(({ trust }) => trust !== 'revoked')
      const first = down.length === 0 ? '' : `restart ${namesOf(down)}. If that does not help, `
      return { state: 'critical', text, advice: first + inspect('unavailable'), ...common }
    }
    if (underReplicated === 0) {
      const text = `${counted(doubted, 'pin')} ${has(doubted)} not been fetched, unless a removed peer had the content`
      return { state: 'warning', text, advice: `${inspect('never_stored')}. Upload the content, or remove the pins` }
    }
    const text = `${counted(underReplicated, 'pin')} ${underReplicated === 1 ? 'is' : 'are'} under-replicated`
    if (lost.length === 0) return { state: 'warning', text, advice: inspect('under_replicated'), ...common }
    if (lost.every(({ schedulingState }) => schedulingState === 'maintenance')) {
      const advice = `finish the maintenance of ${namesOf(lost)}. Automatic repair waits until it ends`
      return { state: 'warning', text, advice, ...common }
    }
    const wait = `${restart(lost)}, or wait for automatic repair to reallocate the pins (see repair.after)`
    return { state: 'warning', text, advice: repinning ? wait : restartOrDrain(lost), ...common }
  }
}

const untrusted: ClusterCheck = {
  name: 'untrusted',
  severity: 'warning',
  ok: 'no pin unexpectedly depends on untrusted peers',
  isDisabled: ({ peers, followers }) => [...peers, ...followers].every(({ trust }) => trust === 'trusted'),
  find({
    pins: {
      untrusted: { only, counted: isConfigured }
    }
  }) {
    if (only === 0 || isConfigured) return undefined
    const advice =
      'list the pins with "ipfs-cluster-ctl pin ls --replicas uncertain", set ' +
      'cluster.pin_only_on_trusted_peers, and pin them again'
    return { state: 'warning', text: `${counted(only, 'pin')} ${has(only)} no replica on a trusted peer`, advice }
  }
}

const shards: ClusterCheck = {
  name: 'shards',
  severity: 'critical',
  ok: 'every erasure-coded pin has full redundancy',
  isDisabled: ({ erasure }) => erasure?.total === 0,
  find({ erasure, peers }) {
    if (erasure === undefined) return 'unknown'
    const { lost, critical, reduced, unknown } = erasure
    const down = peers.filter(({ state }) => state === 'down')
    const common = { peers: idsOf(down) }
    if (lost > 0) {
      const text = `${counted(lost, 'erasure-coded pin')} cannot be read`
      const advice =
        down.length === 0 ? 'restart the peers and IPFS nodes that store the missing shards' : restart(down)
      return { state: 'critical', text, advice, ...common }
    }
    const count = critical + reduced
    if (count === 0) return unknown > 0 ? 'unknown' : undefined
    const text = `${counted(count, 'erasure-coded pin')} ${has(count)} reduced redundancy`
    const advice =
      'list the pins with "ipfs-cluster-ctl ec ls --at-risk", and add a peer if several shards share one peer'
    return { state: 'warning', text, advice, ...common }
  }
}

const trust: ClusterCheck = {
  name: 'trust',
  severity: 'warning',
  ok: 'the peers trust each other',
  find(state) {
    const { peers, isComplete, quorum } = state
    const problem = factsProblem(state)
    if (problem !== undefined) return problem
    if (!isComplete) return 'unknown'
    const distrusting = peers.filter(({ distrusts }) => distrusts.length > 0)
    const sentences = distrusting.slice(0, MAX_SENTENCES).map((peer) => {
      const others = peer.distrusts.map((id) => peers.find((other) => other.id === id) ?? { id, peername: '' })
      return `${nameOf(peer)} does not trust ${namesOf(others)}`
    })
    if (distrusting.length === 0) return undefined
    const advice = distrusting
      .slice(0, MAX_SENTENCES)
      .map((peer) => trustAdvice(nameOf(peer), peer.distrusts, quorum !== undefined))
    return { state: 'warning', text: sentences.join('; '), advice: advice.join('; '), peers: idsOf(distrusting) }
  }
}

const members: ClusterCheck = {
  name: 'peers',
  severity: 'warning',
  ok: 'every peer is up',
  find({ peers, repinning }) {
    // Operators are told to stop a peer when its drain is complete.
    const unreachable = peers.filter((peer) => peer.state === 'unreachable' && !isRetired(peer))
    if (unreachable.length > 0) {
      const names = namesOf(unreachable)
      const text = `${names} ${unreachable.length === 1 ? 'is' : 'are'} unreachable`
      return {
        state: 'warning',
        text,
        advice: `check that the daemon is running on ${names}`,
        peers: idsOf(unreachable)
      }
    }
    // Peers under maintenance are expected back, and drained peers are not, unless they may store last replicas.
    const down = peers.filter(
      ({ state, schedulingState, retained = 0 }) =>
        state === 'down' && schedulingState !== 'maintenance' && (schedulingState !== 'drain' || retained > 0)
    )
    const [first] = down
    if (first === undefined)
      return peers.some((peer) => peer.state === 'unknown' && !isRetired(peer)) ? 'unknown' : undefined
    if (down.every(({ peername, lastSeen, allocated }) => peername === '' && lastSeen.isZero && allocated === 0)) {
      const text = `${counted(down.length, 'invited peer')} ${has(down.length)} not connected yet`
      const advice = `start the daemon on ${namesOf(down)}. If the peer is not needed, run "ipfs-cluster-ctl peers rm ${first.id}"`
      return { state: 'warning', text, advice, peers: idsOf(down) }
    }
    const seen = down.length > 1 || first.lastSeen.isZero ? '' : `, last seen ${first.lastSeen.toString()}`
    const text = `${namesOf(down)} ${down.length === 1 ? 'is' : 'are'} down${seen}`
    return {
      state: 'warning',
      text,
      advice: repinning ? restartOrReplace(down) : restartOrDrain(down),
      peers: idsOf(down)
    }
  }
}

const repair: ClusterCheck = {
  name: 'repair',
  severity: 'warning',
  ok: 'no repair is blocked',
  find({ repair: { failed, reasons }, peers, isComplete }) {
    if (failed === 0) return undefined
    // Each peer counts the pins that it coordinates, so the sum is exact only if all peers respond.
    const isExact = isComplete && peers.every(({ state }) => state !== 'unreachable')
    const count = `${isExact ? '' : 'at least '}${counted(failed, 'pin')}`
    const text = `cannot repair ${count}, because no peer is available for a new replica`
    const [detail] = reasons
    return {
      state: 'warning',
      text,
      ...(detail && { detail }),
      advice: 'add a peer, or free disk space on the existing peers'
    }
  }
}

/** Compares the heights of the peers, because a peer that misses announcements cannot detect that it lacks changes. */
const height: ClusterCheck = {
  name: 'height',
  severity: 'warning',
  ok: 'all peers are up to date',
  find({ peers, isComplete }) {
    if (!isComplete) return 'unknown'
    const highest = Math.max(0, ...peers.map((peer) => peer.height ?? 0))
    const behind = peers.filter((peer) => peer.height !== undefined && highest - peer.height > MAX_LAG)
    if (behind.length === 0) return undefined
    const text = `${namesOf(behind)} ${behind.length === 1 ? 'is' : 'are'} more than ${MAX_LAG} changes behind the other peers`
    const advice = 'check the connections between peers with "ipfs-cluster-ctl health graph"'
    return { state: 'warning', text, advice, peers: idsOf(behind) }
  }
}

const clock: ClusterCheck = {
  name: 'clock',
  severity: 'warning',
  ok: 'no peer has clock skew',
  find({ clocks, peers }) {
    if (clocks.size === 0) return undefined
    const sentences = Array.from(clocks, ([peer, sentence]) =>
      sentence.replace(peer, () => peers.find(({ id }) => id === peer)?.peername || peer)
    )
    const text = sentences.slice(0, MAX_SENTENCES).join('; ')
    return { state: 'warning', text, advice: 'synchronize the clocks, for example with NTP', peers: [...clocks.keys()] }
  }
}

/**
 * The Go release and this implementation may run side by side. Different releases of the same implementation may not
 * support all of each other's features.
 */
const versions: ClusterCheck = {
  name: 'versions',
  severity: 'warning',
  ok: 'the peers run the same release',
  find({ peers, isComplete }) {
    if (!isComplete) return 'unknown'
    const releases = [true, false].map((isOurs) => {
      const same = peers.filter(({ version }) => version !== '' && version.includes('+ts.') === isOurs)
      return [...Map.groupBy(same, ({ version }) => version)].toSorted(([, a], [, b]) => b.length - a.length)
    })
    const others = releases.flatMap((groups) => groups.slice(1)).flatMap(([, group]) => group)
    if (others.length === 0) return undefined
    const running = others.slice(0, MAX_SENTENCES).map((peer) => `${nameOf(peer)} runs ${plainLine(peer.version)}`)
    const text = `the peers run different releases: ${running.join(', ')}`
    return { state: 'warning', text, advice: 'upgrade all peers to the same release', peers: idsOf(others) }
  }
}

/** Checks of the cluster as a whole that a peer can make without asking others. */
export const clusterChecks: readonly ClusterCheck[] = [
  quorumCheck,
  writesCheck,
  replicas,
  untrusted,
  shards,
  members,
  clusterNameCheck,
  repair,
  policyCheck,
  aliasCheck,
  ipnsCheck
]

/** Checks that compare the peers with each other. */
export const comparisons: readonly ClusterCheck[] = [
  trust,
  admissionCheck,
  privacyCheck,
  settingsCheck,
  height,
  clock,
  versions
]

function idsOf(peers: readonly PeerOverview[]): NonNullable<Problem['peers']> {
  return peers.map(({ id }) => id)
}

function has(count: number): string {
  return count === 1 ? 'has' : 'have'
}

/** Advises a restart, or a replacement for revoked peers, which cannot take replicas again. */
function restart(peers: readonly PeerOverview[]): string {
  if (areRevoked(peers)) return `add a peer to replace ${namesOf(peers)}`
  return `restart ${namesOf(peers.filter(({ trust }) => trust !== 'revoked'))}`
}

function areRevoked(peers: readonly PeerOverview[]): boolean {
  return peers.every(({ trust }) => trust === 'revoked')
}

/**
 * Advises a restart or a drain. The command uses the ID of a peer, because its name can be ambiguous, or unknown after
 * its removal.
 */
function restartOrDrain(peers: readonly PeerOverview[]): string {
  const [id = ''] = idsOf(peers)
  return `${restart(peers)}, or move the pins with "ipfs-cluster-ctl peers drain ${id}"`
}

function restartOrReplace(peers: readonly PeerOverview[]): string {
  if (areRevoked(peers)) return `wait until the pins have moved. If they cannot, ${restart(peers)}`
  const [id = ''] = idsOf(peers)
  return `${restart(peers)}. If the machine is lost, run "ipfs-cluster-ctl peers rm --revoke ${id}", and invite a new peer`
}

/** Describes the unavailable pins that no peer is known to have completed. Empty if there are none. */
function neverStoredNote(unavailable: number, unfetched: number): string {
  if (unfetched === 0) return ''
  const content = unfetched < unavailable ? `the content of ${unfetched}` : 'the content'
  return `${content} may never have been stored`
}

/** Describes the pins with the fewest replicas. */
function fewestReplicas({ byReplicas }: PinsOverview): string {
  const [fewest] = Object.entries(byReplicas)
  if (fewest === undefined) return ''
  const [number, pins] = fewest
  return `${counted(pins, 'pin')} ${has(pins)} only ${counted(Number(number), 'replica')}`
}
