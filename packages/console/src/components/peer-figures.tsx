import type { PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { ageInCluster } from '../state/ages.ts'
import { formatCount } from '../texts/format.ts'
import { texts } from '../texts/index.ts'
import type { Column } from './layout.tsx'
import { peerTone } from './peer-tone.ts'
import { Space } from './space.tsx'
import { State } from './state.tsx'

/** Columns with the storage and the pins of a peer. @param everywhere - number of pins that all peers have */
export function peerFigures(everywhere: number): Column<PeerOverview>[] {
  const { peers } = texts.value
  const count = (value: number | undefined): string => (value === undefined ? '–' : formatCount(value))
  return [
    [peers.space, (peer) => <Space peer={peer} />],
    [peers.pins, ({ allocated }) => count(allocated + everywhere), 'number'],
    [peers.inProgress, ({ inProgress }) => count(inProgress), 'number'],
    [peers.failed, ({ failed }) => count(failed), 'number']
  ]
}

/** Whether a peer is up, and its scheduling state. */
export function PeerState({ peer }: { peer: PeerOverview }): JSX.Element {
  const t = texts.value
  return (
    <State tone={peerTone(peer)}>
      {t.peerState(peer.state)}
      {peer.schedulingState !== '' && `, ${t.schedulingStates(peer.schedulingState)}`}
      {peer.state === 'down' &&
        !peer.lastSeen.isZero &&
        `, ${t.peer.lastSeen(ageInCluster(peer.lastSeen.toMilliseconds()))}`}
    </State>
  )
}
