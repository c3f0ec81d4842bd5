import type { JSX } from 'preact'
import type { PeerOverview } from '@ipfs-cluster/api'
import { formatCount } from '../texts/format.ts'
import { texts } from '../texts/index.ts'
import { Space } from './space.tsx'

/** Headings of {@link PeerFigures}. */
export function PeerFigureHeadings(): JSX.Element {
  const { peers } = texts.value
  return (
    <>
      <th>{peers.space}</th>
      <th class="number">{peers.pins}</th>
      <th class="number">{peers.inProgress}</th>
      <th class="number">{peers.failed}</th>
    </>
  )
}

interface PeerFiguresProps {
  readonly peer: PeerOverview
  /** Number of pins that all peers have. */
  readonly everywhere: number
}

/** Cells with the space and the pins of a peer. */
export function PeerFigures({ peer, everywhere }: PeerFiguresProps): JSX.Element {
  const { peers } = texts.value
  return (
    <>
      <td data-label={peers.space}>
        <Space peer={peer} />
      </td>
      <td data-label={peers.pins} class="number">
        {formatCount(peer.allocated + everywhere)}
      </td>
      <td data-label={peers.inProgress} class="number">
        {peer.inProgress === undefined ? '–' : formatCount(peer.inProgress)}
      </td>
      <td data-label={peers.failed} class="number">
        {peer.failed === undefined ? '–' : formatCount(peer.failed)}
      </td>
    </>
  )
}
