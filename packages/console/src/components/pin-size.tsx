import type { SizedPin } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { formatBytes } from '../logic/format.ts'

/** The size of a pin, which is unknown until a peer has recorded it. */
export function PinSize({ pin: { size } }: { pin: SizedPin }): JSX.Element {
  return size === undefined ? <span class="muted">unknown</span> : <span>{formatBytes(size)}</span>
}
