import type { JSX } from 'preact'
import { caller } from '../state/api.ts'
import { formatBytes, formatCount } from '../texts/format.ts'
import { texts } from '../texts/index.ts'
import { Bar } from './bar.tsx'

/** Usage and quotas of the caller. Only the role `user` has them. */
export function Usage(): JSX.Element | null {
  const t = texts.value.usage
  const user = caller.value?.user
  if (user?.role !== 'user') return null
  const { bytes, pins, inProgress } = user.usage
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
      {row(inProgress > 0 ? t.knownBytes : t.bytes, bytes, user.maxBytes, formatBytes)}
      {row(t.pins, pins, user.maxPins, formatCount)}
      {inProgress > 0 && row(t.inProgress, inProgress, user.maxInProgress, formatCount)}
    </dl>
  )
}

/** @param max - 0 for no limit */
export function Quota({
  used,
  max,
  format
}: {
  used: number
  max: number
  format: (value: number) => string
}): JSX.Element {
  const t = texts.value.usage
  return (
    <span class="space">
      <Bar used={used} total={max} />
      {max === 0 ? t.unlimited(format(used)) : t.of(format(used), format(max))}
    </span>
  )
}
