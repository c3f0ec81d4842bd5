import type { ComponentChildren, JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'
import { perform } from '../state/notices.ts'
import type { Done } from '../state/notices.ts'
import { useBusy } from '../state/use-busy.ts'

interface ActionButtonProps<T> {
  readonly label: string
  /** Name of the item, which distinguishes the buttons of different rows for screen readers. */
  readonly subject?: string
  readonly isMain?: boolean
  readonly action: () => Promise<T>
  readonly done: Done<T>
}

/** A button that acts without a confirmation. It shows that its action is running, and reports the result. */
export function ActionButton<T>({ label, subject, isMain = false, action, done }: ActionButtonProps<T>): JSX.Element {
  const [isBusy, run] = useBusy()
  return (
    <button
      type="button"
      class={isMain ? 'main' : undefined}
      aria-label={subject && `${label} ${plainText(subject, 80)}`}
      aria-busy={isBusy}
      onClick={() => run(() => perform(action, done))}
    >
      {label}
    </button>
  )
}

interface ActionFormProps<T> extends Omit<ActionButtonProps<T>, 'action' | 'subject'> {
  readonly action: (fields: FormData, form: HTMLFormElement) => Promise<T>
  readonly children: ComponentChildren
}

/** A row of fields that ends with a button like an {@link ActionButton}. */
export function ActionForm<T>({ label, isMain = false, action, done, children }: ActionFormProps<T>): JSX.Element {
  const [isBusy, run] = useBusy()
  return (
    <form
      class="row"
      onSubmit={(event) => {
        event.preventDefault()
        const form = event.currentTarget
        run(() => perform(() => action(new FormData(form), form), done))
      }}
    >
      {children}
      <button type="submit" class={isMain ? 'main' : undefined} aria-busy={isBusy}>
        {label}
      </button>
    </form>
  )
}
