import { callerName } from './api.ts'
import { failureOf, notices, notify } from './notices.ts'
import { isUploading } from './uploads/uploads.ts'

/** Installs the protections that hold for every control of the page. */
export function installGuards(): void {
  // The second click of a double click would repeat an action, or hit the button that has appeared in its place.
  addEventListener(
    'click',
    (event) => {
      if (event.detail > 1 && event.target instanceof Element && event.target.closest('button:not([data-repeats])'))
        cancel(event)
    },
    { capture: true }
  )
  addEventListener(
    'keydown',
    (event) => {
      if (event.repeat && event.key === 'Enter' && !(event.target instanceof HTMLTextAreaElement)) cancel(event)
    },
    { capture: true }
  )
  // A file that misses the drop zone would replace the page.
  for (const type of ['dragover', 'drop'] as const)
    addEventListener(type, (event) => {
      if (event.dataTransfer?.types.includes('Files') && !(event.target instanceof HTMLInputElement))
        event.preventDefault()
    })
  addEventListener('beforeunload', (event) => {
    if (isUploading()) event.preventDefault()
  })
  addEventListener('unhandledrejection', ({ reason }) => notify(failureOf(reason), true))
  // The next user of this tab must neither read nor undo the actions of the previous one.
  callerName.subscribe(() => (notices.value = []))
}

function cancel(event: Event): void {
  event.preventDefault()
  event.stopPropagation()
}
