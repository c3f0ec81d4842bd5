import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Overview, PeerOverview } from '@ipfs-cluster/api'
import { Data } from '../components/data.tsx'
import { PeerFigureHeadings, PeerFigures } from '../components/peer-figures.tsx'
import { PeerName } from '../components/peer-name.tsx'
import { peerTone } from '../components/peer-tone.ts'
import { State } from '../components/state.tsx'
import { Untrusted } from '../components/untrusted.tsx'
import { ageInCluster } from '../state/ages.ts'
import { can, client } from '../state/api.ts'
import { useLoaded } from '../state/use-loaded.ts'
import { texts } from '../texts/index.ts'
import { ManagePeer } from './manage-peer.tsx'

/** All peers with their state, and what an operator can do to them. */
export function PeersScreen(): JSX.Element {
  const loaded = useLoaded((signal) => client.value.overview({ signal }), [client.value])
  const [managed, setManaged] = useState<PeerOverview>()
  return (
    <>
      <h1>{texts.value.screens.peers}</h1>
      <Data of={loaded}>{(overview) => <PeerTable overview={overview} onManage={setManaged} />}</Data>
      {managed && <ManagePeer peer={managed} onClose={() => setManaged(undefined)} />}
    </>
  )
}

interface PeerTableProps {
  readonly overview: Overview
  readonly onManage: (peer: PeerOverview) => void
}

function PeerTable({ overview: { peers, pins }, onManage }: PeerTableProps): JSX.Element {
  const t = texts.value
  return (
    <table class="wide">
      <thead>
        <tr>
          <th>{t.peers.name}</th>
          <th>{t.peers.state}</th>
          <PeerFigureHeadings />
          <th>{t.peers.version}</th>
          <th>{t.peers.ipfs}</th>
          <th>
            <span class="hidden">{t.actions}</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {peers.map((peer) => (
          <tr key={peer.id}>
            <td data-label={t.peers.name}>
              <PeerName id={peer.id} name={peer.peername} />
            </td>
            <td data-label={t.peers.state}>
              <State tone={peerTone(peer)}>
                {t.peerState(peer.state)}
                {peer.schedulingState !== '' && `, ${t.schedulingStates(peer.schedulingState)}`}
                {peer.state === 'down' && !peer.lastSeen.isZero && ` ${ageInCluster(peer.lastSeen.toMilliseconds())}`}
              </State>
              <Trouble peer={peer} peers={peers} />
            </td>
            <PeerFigures peer={peer} everywhere={pins.allocatedEverywhere} />
            <td data-label={t.peers.version}>
              <Untrusted text={peer.version || '–'} max={30} />
            </td>
            <td data-label={t.peers.ipfs}>
              <Untrusted text={peer.ipfsAgent || '–'} max={30} />
            </td>
            <td class="actions">
              {can('cluster:write') && (
                <button type="button" aria-label={t.peers.manageNamed(peer.peername)} onClick={() => onManage(peer)}>
                  {t.peers.manage}
                </button>
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** Why a peer or its IPFS node does not work. */
function Trouble({ peer, peers }: { peer: PeerOverview; peers: readonly PeerOverview[] }): JSX.Element {
  const distrusted = peers.filter(({ id }) => peer.distrusts.includes(id)).map(({ peername }) => peername)
  const notes = [peer.error, peer.ipfsError, distrusted.length > 0 ? texts.value.peers.distrusts(distrusted) : '']
  return (
    <>
      {notes
        .filter((note) => note !== '')
        .map((note) => (
          <div key={note} class="note">
            <Untrusted text={note} />
          </div>
        ))}
    </>
  )
}
