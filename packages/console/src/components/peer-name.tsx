import type { PeerId } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'
import { can } from '../state/api.ts'
import { linkTo } from '../state/route.ts'

/** Characters at the end of an ID that distinguish peers. */
const SHORT_ID = 8

/** Returns the name of a peer, or the end of its ID if the name is empty. */
export function peerLabel(id: PeerId, name = ''): string {
  return name === '' ? `…${id.slice(-SHORT_ID)}` : plainText(name, 40)
}

/** The label of a peer, which links to the peer's screen if the caller may open it. */
export function PeerName({ id, name }: { id: PeerId; name: string }): JSX.Element {
  const label = <bdi>{peerLabel(id, name)}</bdi>
  return can('cluster:read') ? (
    <a class="peer" title={id} href={linkTo('peer', id)}>
      {label}
    </a>
  ) : (
    <span class="peer" title={id}>
      {label}
    </span>
  )
}
