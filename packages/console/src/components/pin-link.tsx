import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { linkTo } from '../state/route.ts'
import { Untrusted } from './untrusted.tsx'

/** Name of a pin, as a link to its screen. */
export function PinLink({ pin: { cid, name } }: { pin: { readonly cid: CID; readonly name: string } }): JSX.Element {
  return (
    <a href={linkTo('pin', cidToText(cid))}>
      {name === '' ? <span class="muted">unnamed</span> : <Untrusted text={name} max={80} />}
    </a>
  )
}
