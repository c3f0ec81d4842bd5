import type { JSX } from 'preact'
import { dismiss, notices } from '../state/notices.ts'
import type { Notice } from '../state/notices.ts'
import { ActionButton } from './action-button.tsx'
import { Untrusted } from './untrusted.tsx'

/** Shows the results of the user's actions. */
export function Notices(): JSX.Element {
  return (
    <div class="notices" role="status">
      {notices.value.map((notice, index) => (
        <p key={index} class={notice.isError ? 'failure' : ''}>
          <Untrusted text={notice.text} max={500} />
          {notice.undo && <Undo notice={notice} undo={notice.undo} />}
          <button type="button" aria-label="Close" data-repeats onClick={() => dismiss(notice)}>
            ×
          </button>
        </p>
      ))}
    </div>
  )
}

function Undo({ notice, undo }: { notice: Notice; undo: () => Promise<unknown> }): JSX.Element {
  return <ActionButton label="Undo" action={() => undo().then(() => dismiss(notice))} done={undefined} />
}
