import type { PeerId, PeerOverview } from '@ipfs-cluster/api'
import { Server } from 'lucide-preact'
import type { JSX } from 'preact'
import { Identifier } from '../../components/identifier.tsx'
import { Heading, Notes } from '../../components/layout.tsx'
import { ListCard } from '../../components/lists/list-card.tsx'
import { peerFigures, PeerState } from '../../components/peer-figures.tsx'
import { peerLabel, PeerName } from '../../components/peer-name.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { Drains } from './drains.tsx'
import { ManageButton } from './manage-peer.tsx'
import { InvitePeer, tagsOf } from './membership.tsx'
import { Rebalancing } from './rebalancing.tsx'

/** The maximum number of peer names in a list of missing connections. */
const MAX_NAMES = 5

/** Milliseconds between two reloads of the connections. To list them, each peer calls all others. */
const GRAPH_PAUSE = 60_000

/** All peers with their state and tags, and the moves of pins between them. */
export function PeersScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  const peers = loaded.value?.peers ?? []
  const names = new Map(peers.map(({ id, peername }) => [id, peername]))
  const missingLinks = useMissingLinks(peers)
  return (
    <>
      <Heading title="Peers">
        {can('admin:write') && <InvitePeer allowsFollowers={loaded.value?.quorum === undefined} />}
      </Heading>
      <ListCard
        of={{ ...loaded, value: loaded.value?.peers }}
        icon={Server}
        name="peers"
        empty="There are no peers."
        textOf={(peer) => [peer.peername, peer.id, peer.state, tagsOf(peer)].join(' ')}
        keyOf={({ id }) => id}
        columns={[
          ['Peer', (peer) => <PeerName id={peer.id} name={peer.peername} />],
          [
            'State',
            (peer) => (
              <>
                <PeerState peer={peer} peers={peers} />
                <Notes lines={[missingLinks(peer.id)]} />
              </>
            )
          ],
          ['Tags', (peer) => <Untrusted text={tagsOf(peer)} max={80} />, 'name'],
          ...(loaded.value ? peerFigures(loaded.value) : []),
          ['ID', ({ id }) => <Identifier text={id} isShort />]
        ]}
        actions={can('cluster:write') && ((peer) => <ManageButton peer={peer} />)}
      />
      {loaded.value?.otherTrusted?.map((id) => (
        <p key={id}>
          Also trusted, although not a writing member: <Identifier text={id} />
        </p>
      ))}
      <Drains names={names} />
      <Rebalancing names={names} />
    </>
  )
}

/**
 * Returns a function that names the running, trusted peers to which a peer is not connected. The text is empty if no
 * connection is missing, or if the connections are unknown.
 */
function useMissingLinks(peers: readonly PeerOverview[]): (peer: PeerId) => string {
  const up = peers.filter(({ state, trust }) => state === 'up' && trust === 'trusted')
  const graph = useLoaded(
    async (signal) => (up.length === 0 ? undefined : client.value.connectGraph({ signal })),
    [client.value, up.map(({ id }) => id).join()],
    { pause: GRAPH_PAUSE }
  )
  return (peer) => {
    const links = graph.isOutdated === true ? undefined : graph.value?.clusterLinks[peer]
    if (links === undefined || !up.some(({ id }) => id === peer)) return ''
    const names = up
      .filter(({ id }) => id !== peer && !links.includes(id))
      .map((each) => peerLabel(each.id, each.peername))
    const more = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ''
    return names.length === 0 ? '' : `not connected to ${names.slice(0, MAX_NAMES).join(', ')}${more}`
  }
}
