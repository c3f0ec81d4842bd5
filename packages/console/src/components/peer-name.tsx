import type { JSX } from 'preact'
import type { PeerId } from '@ipfs-cluster/api'
import { Untrusted } from './untrusted.tsx'

/** Characters at the end of an ID that tell peers apart. */
const SHORT_ID = 8

/** Name of a peer, or the end of its ID if it has none. */
export function PeerName({ id, name }: { id: PeerId; name: string }): JSX.Element {
  return (
    <span class="peer" title={id}>
      {name === '' ? `…${id.slice(-SHORT_ID)}` : <Untrusted text={name} max={40} />}
    </span>
  )
}
