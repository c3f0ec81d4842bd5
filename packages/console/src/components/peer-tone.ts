import type { PeerOverview } from '@ipfs-cluster/api'
import type { Tone } from './state.tsx'

/** Tone for the state of a peer and its IPFS node. */
export function peerTone({ state, ipfsError, schedulingState }: PeerOverview): Tone {
  if (state !== 'up') return schedulingState === 'maintenance' ? 'warn' : 'bad'
  if (ipfsError !== '') return 'bad'
  return schedulingState === '' ? 'good' : 'warn'
}
