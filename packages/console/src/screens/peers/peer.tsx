import type { Overview, PeerOverview } from '@ipfs-cluster/api'
import { Server } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Identifier } from '../../components/identifier.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import type { Column } from '../../components/layout.tsx'
import { peerFigures, PeerState } from '../../components/peer-figures.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { Trends } from '../../components/trends.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { useLosses } from '../../state/losses.ts'
import { linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { Checks } from '../overview/checks.tsx'
import { Timeline } from '../overview/timeline.tsx'
import { PeerLog } from '../system/logs.tsx'
import { Drains } from './drains.tsx'
import { ManageButton } from './manage-peer.tsx'
import { RemovePeer, TagPeer, tagsOf, TrustPeer } from './membership.tsx'

/** One peer: its state, checks, charts, events, log and actions. */
export function PeerScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(overview) => {
        const peer = overview.peers.find(({ id }) => id === route.value.item)
        if (peer !== undefined) return <Peer key={peer.id} peer={peer} overview={overview} />
        return (
          <>
            <Heading title="Peers" />
            <Empty icon={Server}>This peer is not a member of the cluster.</Empty>
          </>
        )
      }}
    </Data>
  )
}

function Peer({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const checks = useLoaded((signal) => client.value.healthChecks({ signal }), [client.value])
  const name = peerLabel(peer.id, peer.peername)
  return (
    <>
      <Heading title={<bdi>{name}</bdi>} lead={<Identifier text={peer.id} />}>
        <a class="button" href={linkTo('pins', '', { peer: peer.id })}>
          Show pins
        </a>
        <ManageButton peer={peer} />
        {can('cluster:write') && peer.trust !== 'revoked' && <TagPeer peer={peer} />}
        {can('admin:write') && peer.trust === 'untrusted' && <TrustPeer peer={peer} />}
        {can('admin:write') && <RemovePeer peer={peer} overview={overview} />}
      </Heading>
      <Checks of={checks} peers={[peer]} only={peer.id} />
      <div class="columns">
        <Card title="Details">
          <PeerFacts peer={peer} overview={overview} />
        </Card>
        <Timeline peer={peer.id} />
      </div>
      <Drains names={new Map([[peer.id, peer.peername]])} only={peer.id} />
      <Trends peer={peer.id} />
      {can('logs:read') && (
        <Card title="Logs">
          {peer.state === 'up' ? (
            <PeerLog peer={peer.id} />
          ) : (
            <p class="muted">The log is available only while the peer is up.</p>
          )}
        </Card>
      )}
    </>
  )
}

/** The state and figures of a peer, and what its loss would cost. */
function PeerFacts({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const losses = useLosses([peer])
  const facts: Column<PeerOverview>[] = [
    ['State', () => <PeerState peer={peer} peers={overview.peers} />],
    peer.state === 'up' && ['If it fails', () => losses.get(peer.id)?.text ?? '–'],
    ...peerFigures(overview),
    ['Trust', () => peer.trust],
    ['Invited by', () => <Untrusted text={peer.invitedBy ?? '–'} max={64} />],
    ['Tags', () => <Untrusted text={tagsOf(peer) || '–'} />],
    ['Version', () => <Untrusted text={peer.version || '–'} max={40} />],
    ['IPFS node', () => <Untrusted text={peer.ipfsAgent || '–'} max={40} />]
  ]
  return (
    <dl>
      {facts
        .filter((fact) => fact !== false)
        .flatMap(([label, value]) => [<dt key={label}>{label}</dt>, <dd key={`${label}:`}>{value(peer)}</dd>])}
    </dl>
  )
}
