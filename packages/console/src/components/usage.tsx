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
  const row = (label: string, used: number, quota: number, format: (value: number) => string): JSX.Element => (
    <>
      <dt>{label}</dt>
      <dd>
        <Bar used={used} total={quota} />
        {quota === 0 ? t.unlimited(format(used)) : t.of(format(used), format(quota))}
      </dd>
    </>
  )
  return (
    <dl>
      {row(inProgress > 0 ? t.knownBytes : t.bytes, bytes, user.maxBytes, formatBytes)}
      {row(t.pins, pins, user.maxPins, formatCount)}
      {inProgress > 0 && row(t.inProgress, inProgress, user.maxInProgress, formatCount)}
    </dl>
  )
}
