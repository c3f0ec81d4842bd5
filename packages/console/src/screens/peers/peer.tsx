import type { Overview, PeerOverview } from '@ipfs-cluster/api'
import { Server } from 'lucide-preact'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Empty, Heading } from '../../components/layout.tsx'
import type { Column } from '../../components/layout.tsx'
import { peerFigures } from '../../components/peer-figures.tsx'
import { peerLabel } from '../../components/peer-name.tsx'
import { Trends } from '../../components/trends.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { linkTo, route } from '../../state/route.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { Checks } from '../overview/checks.tsx'
import { Timeline } from '../overview/timeline.tsx'
import { PeerLog } from '../system/logs.tsx'
import { Drains } from './drains.tsx'
import { Loss, useLosses } from './loss.tsx'
import { ManageButton } from './manage-peer.tsx'
import { PeerStateWithCause } from './peers.tsx'
import { RemovePeer, TagPeer, Trust, TrustPeer } from './membership.tsx'

/** One peer: its state, checks, charts, events, log and actions. */
export function PeerScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <Data of={loaded}>
      {(overview) => {
        const peer = overview.peers.find(({ id }) => id === route.value.item)
        if (peer !== undefined) return <Peer key={peer.id} peer={peer} overview={overview} />
        return (
          <>
            <Heading title={t.screens.peers} />
            <Empty icon={Server}>{t.peer.unknown}</Empty>
          </>
        )
      }}
    </Data>
  )
}

function Peer({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const t = texts.value
  const name = peerLabel(peer.id, peer.peername)
  return (
    <>
      <Heading title={<bdi>{name}</bdi>} lead={<span class="cid">{peer.id}</span>}>
        <a class="button" href={linkTo('pins', '', { peer: peer.id })}>
          {t.peer.showPins}
        </a>
        <ManageButton peer={peer} />
        {can('cluster:write') && peer.trust !== 'revoked' && <TagPeer peer={peer} />}
        {can('admin:write') && peer.trust === 'untrusted' && <TrustPeer peer={peer} />}
        {can('admin:write') && <RemovePeer peer={peer} overview={overview} />}
      </Heading>
      <div class="columns">
        <Card title={t.peer.details}>
          <PeerFacts peer={peer} overview={overview} />
        </Card>
        <Timeline peer={peer.id} />
      </div>
      <Drains names={new Map([[peer.id, peer.peername]])} only={peer.id} />
      <Checks peers={[peer]} only={peer.id} />
      <Trends peer={peer.id} />
      {can('logs:read') && (
        <Card title={t.screens.logs}>
          {peer.state === 'up' ? <PeerLog peer={peer.id} /> : <p class="muted">{t.peer.noLog}</p>}
        </Card>
      )}
    </>
  )
}

/** The state and figures of a peer, and what its loss would cost. */
export function PeerFacts({ peer, overview }: { peer: PeerOverview; overview: Overview }): JSX.Element {
  const t = texts.value
  const losses = useLosses(peer.state === 'up' ? [peer.id] : [])
  const tags = Object.entries(peer.tags ?? {}).map(([name, value]) => `${name}=${value}`)
  const facts: Column<PeerOverview>[] = [
    [t.peers.state, () => <PeerStateWithCause peer={peer} peers={overview.peers} />],
    peer.state === 'up' && [t.losses.title, () => <Loss safety={losses.get(peer.id)} />],
    ...peerFigures(overview.pins.allocatedEverywhere),
    [t.membership.level, () => <Trust peer={peer} />],
    [t.peer.tags, () => <Untrusted text={tags.join(', ') || '–'} />],
    [t.peers.version, () => <Untrusted text={peer.version || '–'} max={40} />],
    [t.peers.ipfs, () => <Untrusted text={peer.ipfsAgent || '–'} max={40} />]
  ]
  return (
    <dl>
      {facts
        .filter((fact) => fact !== false)
        .flatMap(([label, value]) => [<dt key={label}>{label}</dt>, <dd key={`${label}:`}>{value(peer)}</dd>])}
    </dl>
  )
}
