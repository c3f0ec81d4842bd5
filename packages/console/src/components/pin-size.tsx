import type { JSX } from 'preact'
import type { SizedPin } from '@ipfs-cluster/api'
import { formatBytes } from '../texts/format.ts'
import { texts } from '../texts/index.ts'

/** The size of a pin, which is unknown until a peer has recorded it. */
export function PinSize({ pin: { size } }: { pin: SizedPin }): JSX.Element {
  return size === undefined ? <span class="muted">{texts.value.size.unknown}</span> : <span>{formatBytes(size)}</span>
}
