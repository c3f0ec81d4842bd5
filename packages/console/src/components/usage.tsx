import { beyondAllowance } from '@ipfs-cluster/api'
import type { UserInfo } from '@ipfs-cluster/api'
import type { JSX } from 'preact'
import { formatBytes, formatCount } from '../logic/format.ts'
import { caller } from '../state/api.ts'
import { Bar } from './bar.tsx'

/** Shows the usage and quotas of the caller. Quotas apply only to the role `user`. */
export function Usage(): JSX.Element | null {
  const user = caller.value?.user
  if (user?.role !== 'user') return null
  const { inProgress, removedBytes } = user.usage
  const removed = beyondAllowance(removedBytes, user.maxBytes)
  const { bytes, pins } = chargedUsage(user)
  const row = (label: string, used: number, max: number, format: (value: number) => string): JSX.Element => (
    <>
      <dt>{label}</dt>
      <dd>
        <Quota used={used} max={max} format={format} />
      </dd>
    </>
  )
  return (
    <dl class="card">
      {row(inProgress > 0 ? 'Storage, without pins in progress' : 'Storage', bytes, user.maxBytes, formatBytes)}
      {user.maxBytes > 0 &&
        removed > 0 && [
          <dt key="dt">Of that, not pinned</dt>,
          <dd key="dd">
            {formatBytes(removed)} from recent removals and failed uploads, which count until they expire
          </dd>
        ]}
      {row('Pins', pins, user.maxPins, formatCount)}
      {inProgress > 0 && row('In progress', inProgress, user.maxInProgress, formatCount)}
    </dl>
  )
}

/** The usage that the peer compares with the quotas. */
export function chargedUsage({ usage, maxBytes, maxPins }: UserInfo): { bytes: number; pins: number } {
  return {
    bytes: usage.bytes + (maxBytes === 0 ? 0 : beyondAllowance(usage.removedBytes, maxBytes)),
    pins: usage.pins + (maxPins === 0 ? 0 : beyondAllowance(usage.removedPins, maxPins))
  }
}

/**
 * Shows usage against a quota.
 *
 * @param max - the quota, or 0 for no limit
 */
export function Quota({
  used,
  max,
  format
}: {
  used: number
  max: number
  format: (value: number) => string
}): JSX.Element {
  return (
    <span class="space">
      <Bar used={used} total={max} />
      {max === 0 ? `${format(used)} (no quota)` : `${format(used)} of ${format(max)}`}
    </span>
  )
}
