import { cidToText } from '@ipfs-cluster/api'
import type { CID } from 'multiformats/cid'
import type { JSX } from 'preact'
import { pinLabels } from '../logic/aliases.ts'
import type { NamedVersion } from '../logic/aliases.ts'
import { linkTo } from '../state/route.ts'
import { Notes } from './layout.tsx'
import { Untrusted } from './untrusted.tsx'

interface PinLinkProps {
  readonly pin: { readonly cid: CID; readonly name: string }
  /** The alias versions that point to this content. The first version provides the label. */
  readonly versions: readonly NamedVersion[]
}

/** Name of a pin, as a link to its screen. */
export function PinLink({ pin: { cid, name }, versions }: PinLinkProps): JSX.Element {
  const [title, note] = pinLabels(name, versions)
  return (
    <>
      <a href={linkTo('pin', cidToText(cid))}>
        {title === '' ? <span class="muted">unnamed</span> : <Untrusted text={title} max={120} />}
      </a>
      <Notes lines={[note]} />
    </>
  )
}
