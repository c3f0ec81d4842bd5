import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { Data } from '../../components/data.tsx'
import { Card, Heading, Notes, Table } from '../../components/layout.tsx'
import { peerFigures, PeerState } from '../../components/peer-figures.tsx'
import { PeerName } from '../../components/peer-name.tsx'
import { Untrusted } from '../../components/untrusted.tsx'
import { can, client } from '../../state/api.ts'
import { useLoaded } from '../../state/use-loaded.ts'
import { texts } from '../../texts/index.ts'
import { ManageButton } from './manage-peer.tsx'
import { InvitePeer, Trust } from './membership.tsx'

/** All peers with their state, and what an operator can do to them. */
export function PeersScreen(): JSX.Element {
  const t = texts.value
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  return (
    <>
      <Heading title={t.screens.peers}>
        {can('admin:write') && <InvitePeer allowsFollowers={loaded.value?.quorum === undefined} />}
      </Heading>
      <Data of={loaded}>
        {({ peers, pins }) => (
          <Card>
            <Table
              rows={peers}
              keyOf={({ id }) => id}
              columns={[
                [t.peers.name, (peer) => <PeerName id={peer.id} name={peer.peername} />],
                [t.peers.state, (peer) => <PeerStateWithCause peer={peer} peers={peers} />],
                [t.membership.level, (peer) => <Trust peer={peer} />],
                ...peerFigures(pins.allocatedEverywhere),
                [t.peers.version, ({ version }) => <Untrusted text={version || '–'} max={30} />],
                [t.peers.ipfs, ({ ipfsAgent }) => <Untrusted text={ipfsAgent || '–'} max={30} />]
              ]}
              actions={can('cluster:write') && ((peer) => <ManageButton peer={peer} />)}
            />
          </Card>
        )}
      </Data>
    </>
  )
}

/** The state of a peer, and why it or its IPFS node does not work. */
export function PeerStateWithCause({
  peer,
  peers
}: {
  peer: PeerOverview
  peers: readonly PeerOverview[]
}): JSX.Element {
  const distrusted = peers.filter(({ id }) => peer.distrusts.includes(id)).map(({ peername }) => peername)
  return (
    <>
      <PeerState peer={peer} />
      <Notes
        lines={[peer.error, peer.ipfsError, distrusted.length > 0 ? texts.value.peers.distrusts(distrusted) : '']}
      />
    </>
  )
}
