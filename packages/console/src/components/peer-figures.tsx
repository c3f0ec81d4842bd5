import { isRetired, pinsOfPeer, schedulingLabelOf, storageLimitOf } from '@ipfs-cluster/api'
import type { Overview, PeerOverview } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { formatBytes, formatCount } from '../logic/format.ts'
import { ageInCluster } from '../state/ages.ts'
import { Bar } from './bar.tsx'
import { Notes } from './layout.tsx'
import type { Column } from './layout.tsx'
import { State } from './state.tsx'
import type { Tone } from './state.tsx'

/** Columns with the storage and the pins of a peer. */
export function peerFigures(overview: Overview): Column<PeerOverview>[] {
  const count = (value: number | undefined): string => (value === undefined ? '–' : formatCount(value))
  return [
    ['Used space', (peer) => <Space peer={peer} />],
    ['Pins', (peer) => count(pinsOfPeer(peer, overview)), 'number'],
    ['Queue', ({ inProgress }) => count(inProgress), 'number'],
    ['Failed', ({ failed }) => count(failed), 'number']
  ]
}

function Space({ peer }: { peer: PeerOverview }): JSX.Element {
  const used = peer.repoSize
  const limit = storageLimitOf(peer)
  if (used === undefined) return <>–</>
  // The storage limit of a volunteer's IPFS node is not its budget, so the limit is not shown.
  if (peer.share !== undefined) return <>{formatBytes(used)}</>
  if (limit === undefined) return <>{formatBytes(used)}, no limit</>
  return (
    <span class="space">
      <Bar used={Number(used)} total={Number(limit)} />
      {formatBytes(used)} of {formatBytes(limit)}
    </span>
  )
}

/** Shows whether a peer is up and trusted, its scheduling state, and the errors of the peer and its IPFS node. */
export function PeerState({ peer, peers }: { peer: PeerOverview; peers: readonly PeerOverview[] }): JSX.Element {
  const { state, lastSeen, trust, share } = peer
  const words = [
    state,
    share === undefined ? trust !== 'trusted' && trust : 'volunteer',
    peer.isFull === true && 'full',
    schedulingLabelOf(peer),
    state === 'down' && !lastSeen.isZero && `last seen ${ageInCluster(lastSeen.toMilliseconds())}`
  ]
  const distrusted = peers.filter(({ id }) => peer.distrusts.includes(id)).map(({ peername }) => peername)
  return (
    <>
      <State tone={peerTone(peer)}>{words.filter(Boolean).join(', ')}</State>
      <Notes
        lines={[
          peer.error,
          peer.ipfsError,
          Object.hasOwn(peer.problems, 'pinning') ? 'the IPFS node cannot list or change pins' : '',
          distrusted.length > 0 ? `ignores changes from ${distrusted.join(', ')}` : ''
        ]}
      />
    </>
  )
}

/**
 * Returns the color of a peer's state. States that the operator has chosen are not failures, and neither is the absence
 * of a follower without pins.
 */
export function peerTone(peer: PeerOverview): Tone {
  const { state, ipfsError, schedulingState, trust, allocated } = peer
  const isFailing = state !== 'up' || ipfsError !== '' || Object.hasOwn(peer.problems, 'pinning')
  if (state === 'unknown' || isRetired(peer) || (isFailing && trust === 'follower' && allocated === 0)) return 'unknown'
  if (isFailing) return schedulingState === 'maintenance' ? 'warn' : 'bad'
  if ((trust === 'untrusted' && peer.share === undefined) || trust === 'revoked') return 'warn'
  return schedulingState === '' ? 'good' : 'busy'
}
