import type { PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { usePeerNames } from '../state/names.ts'
import { peerLabel } from './peer-name.tsx'
import { State } from './state.tsx'
import { ageOf } from '../state/ages.ts'
import { silentSince } from '../state/contact.ts'

/** A banner on every screen that reports that the peer has stopped responding, and the age of the data. */
export function Contact(): JSX.Element {
  return (
    <div role="alert" class="failure contact">
      {silentSince.value !== undefined &&
        `Cannot connect to this peer. Restart it, or open the console of another peer. Last update: ${ageOf(silentSince.value)}.`}
    </div>
  )
}

/**
 * Names the other peers whose part of a list is missing.
 *
 * @param lack - what the list lacks, such as `failed pins`
 */
export function SilentPeers({ peers, lack }: { peers: readonly PeerId[]; lack: string }): JSX.Element | null {
  const names = usePeerNames()
  if (peers.length === 0) return null
  return (
    <p class="stale" role="status">
      <State tone="warn">
        No response from <bdi>{peers.map((id) => peerLabel(id, names.get(id))).join(', ')}</bdi>. This list may lack{' '}
        {lack}.
      </State>
    </p>
  )
}
