import type { Id, PeerId } from '@ipfs-cluster/api'
import type { PeerConfig } from '@ipfs-cluster/config'
import { fail, ok, warn } from './finding.ts'
import type { Finding } from './finding.ts'

/** The configuration and responses that show which members of a Raft cluster are running. */
export interface QuorumSources {
  readonly loaded: Pick<PeerConfig, 'config' | 'identity'>
  /** The ID document of this peer; undefined if it is not running. */
  readonly self: Id | undefined
  /** The ID documents of other peers. */
  readonly ids: readonly Id[]
}

/** Checks that a majority of the members is running, and reports how many more may fail. */
export function quorumFindings({ loaded: { config, identity }, self, ids }: QuorumSources): Finding[] {
  const { raft } = config.consensus
  if (raft === undefined) return []
  const members = self?.clusterPeers ?? mostNamed(ids) ?? [...new Set([...raft.initPeerset, identity.id])]
  if (members.length === 0)
    return [
      warn(
        'quorum',
        'this peer is not a member of a cluster yet',
        'To join a cluster, start the peer with --bootstrap ADDRESS.'
      )
    ]
  if (!members.includes(identity.id)) {
    const advice = 'To rejoin, start the peer with --bootstrap ADDRESS. The peer backs up its old Raft state first.'
    return [warn('quorum', 'this peer was removed from the cluster', advice)]
  }
  const running = new Set([...ids.map(({ id }) => id), ...(self === undefined ? [] : [self.id])])
  const missing = members.filter((member) => !running.has(member))
  const needed = Math.floor(members.length / 2) + 1
  const spare = members.length - missing.length - needed
  const state = `${members.length - missing.length} of ${members.length} members are up, and quorum is ${needed}`
  if (missing.length === 0) return [ok('quorum', `${state} (failure tolerance: ${spare})`)]
  const message = `${state}; down: ${missing.map((id) => (id === identity.id ? 'this peer' : id)).join(', ')}`
  if (spare < 0) {
    const advice =
      'The pinset is read-only until quorum is restored. Start the members that are down. If they are ' +
      'permanently lost, see `ipfs-cluster-service state raft force-new-cluster --help`.'
    return [fail('quorum', message, advice)]
  }
  const left = spare === 0 ? 'One more failure will cause quorum loss' : `The remaining failure tolerance is ${spare}`
  const advice =
    `${left}. Start the members that are down, or remove permanently lost members with \`ipfs-cluster-ctl ` +
    'peers rm`.'
  return [warn('quorum', message, advice)]
}

/** Returns the member list that most peers agree on. A peer that was down may report an outdated list. */
function mostNamed(ids: readonly Id[]): readonly PeerId[] | undefined {
  const lists = ids.flatMap(({ clusterPeers }) =>
    clusterPeers === null || clusterPeers.length === 0 ? [] : [clusterPeers]
  )
  const votesFor = (list: readonly PeerId[]): number => lists.filter((other) => other.join() === list.join()).length
  return lists.toSorted((a, b) => votesFor(b) - votesFor(a))[0]
}
