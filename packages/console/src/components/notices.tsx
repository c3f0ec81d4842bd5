import type { JSX } from 'preact'
import { dismiss, notices } from '../state/notices.ts'
import { Untrusted } from './untrusted.tsx'

/** Shows the results of the user's actions. */
export function Notices(): JSX.Element {
  return (
    <div class="notices" role="status">
      {notices.value.map((notice, index) => (
        <p key={index} class={notice.isError ? 'failure' : ''}>
          <Untrusted text={notice.text} max={500} />
          <button type="button" aria-label="Close" onClick={() => dismiss(notice)}>
            ×
          </button>
        </p>
      ))}
    </div>
  )
}
