import type { ComponentChildren, JSX } from 'preact'
import { useId, useLayoutEffect, useReducer, useRef, useState } from 'preact/hooks'
import { plainText } from '../logic/plain-text.ts'
import { attempt, notify } from '../state/notices.ts'
import type { Done } from '../state/notices.ts'
import { useBusy } from '../state/use-busy.ts'
import { LoadingCount } from './data.tsx'
import { Untrusted } from './untrusted.tsx'

/** The controls in which Enter submits the form. */
const FIELDS = 'input:not([type=file]), select'

export interface DialogProps<T> {
  readonly title: string
  /** Label of the submit button. */
  readonly action: string
  /** True if the action removes something or moves data. */
  readonly isDangerous?: boolean
  /** Called with the form data. If the promise rejects, the dialog stays open and shows the error. */
  readonly onSubmit: (form: FormData) => Promise<T>
  /** Message for a success. Undefined for an intermediate step, after which the dialog stays open. */
  readonly done: Done<T>
  /** Called when the user edits the form. */
  readonly onInput?: () => void
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/**
 * A modal dialog with a form. The browser keeps the focus inside, and closes the dialog on Escape. The form cannot be
 * submitted while a part of it is loading, nor by the Enter that follows the one that opened it or ended a step.
 */
export function Dialog<T>({
  title,
  action,
  isDangerous = false,
  onSubmit,
  done,
  onInput,
  onClose,
  children
}: DialogProps<T>): JSX.Element {
  const dialog = useModal()
  const outcome = useRef<HTMLDivElement>(null)
  const isEdited = useRef(false)
  const heading = useId()
  const [failure, setFailure] = useState<string>()
  const [isBusy, run] = useBusy()
  const [loading, countLoading] = useReducer((count: number, change: number) => count + change, 0)
  const submit = async (form: FormData): Promise<void> => {
    const { failure: reason, success } = await attempt(() => onSubmit(form), done)
    if (success !== undefined) return onClose()
    // If the user has closed the dialog while the request was running, the error becomes a notification.
    if (reason !== undefined && dialog.current === null) return notify(reason, true)
    setFailure(reason)
    outcome.current?.focus()
  }
  return (
    <dialog ref={dialog} aria-labelledby={heading} onClose={() => dialog.current && onClose()}>
      <form
        onSubmit={(event) => {
          event.preventDefault()
          run(() => submit(new FormData(event.currentTarget)))
        }}
        onInput={() => {
          isEdited.current = true
          setFailure(undefined)
          onInput?.()
        }}
        onKeyDown={(event) => {
          const isImplicit =
            event.key === 'Enter' && event.target instanceof HTMLElement && event.target.matches(FIELDS)
          if (isImplicit && !isEdited.current) event.preventDefault()
        }}
      >
        <h2 id={heading}>{plainText(title, 120)}</h2>
        <LoadingCount.Provider value={countLoading}>{children}</LoadingCount.Provider>
        <div ref={outcome} role="alert" class="failure" tabIndex={-1}>
          <Untrusted text={failure ?? ''} max={1000} />
        </div>
        <footer>
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class={isDangerous ? 'danger' : 'main'} aria-busy={isBusy} disabled={loading > 0}>
            {action}
          </button>
        </footer>
      </form>
    </dialog>
  )
}

interface DialogButtonProps<T> extends Omit<DialogProps<T>, 'action' | 'onClose'> {
  readonly label: string
  /** Name of the item, which distinguishes the buttons of different rows for screen readers. */
  readonly subject?: string
  /**
   * The label of the submit button.
   *
   * @default the value of `label`
   */
  readonly action?: string
  readonly isMain?: boolean
}

/** A button that opens a dialog. */
export function DialogButton<T>({
  label,
  subject,
  action = label,
  isMain = false,
  ...props
}: DialogButtonProps<T>): JSX.Element {
  const [isOpen, setIsOpen] = useState(false)
  return (
    <>
      <button
        type="button"
        class={isMain ? 'main' : undefined}
        aria-label={subject && `${label} ${plainText(subject, 80)}`}
        onClick={() => setIsOpen(true)}
      >
        {label}
      </button>
      {isOpen && <Dialog {...props} action={action} onClose={() => setIsOpen(false)} />}
    </>
  )
}

/** Shows a secret that the peer returns only once. */
export function SecretDialog({
  title,
  secret,
  onClose,
  children
}: {
  title: string
  secret: string
  onClose: () => void
  /** Instructions for a secret that is a command. */
  children?: ComponentChildren
}): JSX.Element {
  const heading = useId()
  const onFocus = (event: { currentTarget: { select(): void } }): void => event.currentTarget.select()
  const field = { class: 'cid', readOnly: true, value: secret, onFocus }
  return (
    <dialog ref={useModal()} aria-labelledby={heading} onClose={onClose}>
      <h2 id={heading}>{title}</h2>
      {children ?? <p>Copy the secret now. It is not shown again.</p>}
      <label>
        {children === undefined ? 'Secret' : 'Command'}
        {children === undefined ? <input {...field} /> : <textarea rows={7} {...field} />}
      </label>
      <footer>
        <button type="button" class="main" onClick={onClose}>
          Close
        </button>
      </footer>
    </dialog>
  )
}

/** Opens a dialog before the next key arrives, and returns the focus to its opener afterward. */
function useModal(): { current: HTMLDialogElement | null } {
  const dialog = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const element = dialog.current
    element?.showModal()
    return () => element?.close()
  }, [])
  return dialog
}
