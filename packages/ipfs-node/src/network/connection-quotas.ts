import type { Connection } from '@libp2p/interface'
import { MAX_CONNECTIONS_PER_PEER, MAX_INBOUND_CONNECTIONS } from './defaults.ts'
import type { LimitLog } from './limit-log.ts'
import type { Members } from './members.ts'

/**
 * Call for each new connection. Closes the oldest inbound connection of a node, or of the nodes of its rank, beyond
 * their quota. So libp2p's own limit, at which it refuses everyone alike, is left to trusted nodes and outbound
 * connections.
 *
 * @param all - all connections, including the new one
 */
export function enforceQuotas(
  added: Connection,
  all: readonly Connection[],
  { members, log }: { members: Pick<Members, 'rankOf'>; log: LimitLog }
): void {
  if (added.direction !== 'inbound') return
  const id = added.remotePeer.toString()
  const rank = members.rankOf(id)
  const ofRank = all
    .filter(({ direction, status }) => direction === 'inbound' && status === 'open')
    .filter(({ remotePeer }) => members.rankOf(remotePeer.toString()) === rank)
    .sort((a, b) => a.timeline.open - b.timeline.open)
  const ofPeer = ofRank.filter(({ remotePeer }) => remotePeer.toString() === id)
  if (ofPeer.length > MAX_CONNECTIONS_PER_PEER) {
    log('connections of a node', `node ${id} has more than ${MAX_CONNECTIONS_PER_PEER} connections: closing the oldest`)
    ofPeer[0]?.abort(new Error('too many connections'))
  } else if (ofRank.length > MAX_INBOUND_CONNECTIONS[rank]) {
    log(
      'connections',
      `untrusted nodes have more than ${MAX_INBOUND_CONNECTIONS[rank]} connections: closing the oldest`
    )
    ofRank[0]?.abort(new Error('too many connections'))
  }
}
