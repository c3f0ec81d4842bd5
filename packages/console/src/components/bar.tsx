import type { JSX } from 'preact'

/** The used fraction above which a disk counts as nearly full. */
const NEARLY_FULL = 0.9

/** A bar that shows usage or progress. Screen readers skip it, because the text beside it gives the numbers. */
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
