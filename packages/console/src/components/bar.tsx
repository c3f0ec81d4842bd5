import type { JSX } from 'preact'

/** Share above which a disk counts as nearly full. */
const NEARLY_FULL = 0.9

/** How much of a space is used. The text beside it has the same in numbers. */
export function Bar({
  used,
  total,
  isProgress = false
}: {
  used: number
  total: number
  isProgress?: boolean
}): JSX.Element {
  const share = total === 0 ? 0 : Math.min(1, used / total)
  return (
    <span class={share > NEARLY_FULL && !isProgress ? 'bar full' : 'bar'} aria-hidden="true">
      <span style={{ width: `${share * 100}%` }} />
    </span>
  )
}
