import type { ComponentChildren, JSX } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { attempt } from '../state/notices.ts'
import { texts } from '../texts/index.ts'
import { Untrusted } from './untrusted.tsx'

export interface DialogProps {
  readonly title: string
  /** Word on the button that does it. */
  readonly action: string
  /** True if the action removes something or moves data. */
  readonly isDangerous?: boolean
  /** Called with the form. The dialog stays open if it rejects, and shows the error. */
  readonly onSubmit: (form: FormData) => Promise<unknown>
  /** Message for a success. */
  readonly done: string
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/** A question with a form. The browser keeps the focus in it, and closes it with Escape. */
export function Dialog(props: DialogProps): JSX.Element {
  const { title, action, isDangerous = false, onSubmit, done, onClose, children } = props
  const dialog = useRef<HTMLDialogElement>(null)
  const heading = useId()
  const [failure, setFailure] = useState<string>()
  // Before the next key arrives: what is typed belongs into the form.
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault()
    if (!(event.target instanceof HTMLFormElement)) return
    const form = new FormData(event.target)
    const reason = await attempt(() => onSubmit(form), done)
    setFailure(reason)
    if (reason === undefined) onClose()
  }
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={onClose}>
      <form onSubmit={(event) => void submit(event)}>
        <h2 id={heading}>{title}</h2>
        {children}
        <div role="alert" class="failure">
          <Untrusted text={failure ?? ''} max={1000} />
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            {texts.value.cancel}
          </button>
          <button type="submit" class={isDangerous ? 'danger' : 'main'}>
            {action}
          </button>
        </footer>
      </form>
    </dialog>
  )
}
