import { signal } from '@preact/signals'
import { messageOf } from '../logic/message.ts'
import { requireLoginFor } from './api.ts'
import { refresh } from './live.ts'

/** A message about the result of a user's action. */
export interface Notice {
  readonly text: string
  readonly isError: boolean
}

/** Milliseconds for which a success is shown. Errors stay until they are closed. */
const SHOWN_TIME = 6_000
const MAX_NOTICES = 4

export const notices = signal<readonly Notice[]>([])

export function notify(text: string, isError = false): void {
  const notice = { text, isError }
  notices.value = [...notices.value, notice].slice(-MAX_NOTICES)
  if (!isError) setTimeout(() => dismiss(notice), SHOWN_TIME)
}

/** Shows the warning of a result that differs from its request, until the user dismisses it. */
export function notifyOfWarning({ warning }: { warning?: string | undefined }): void {
  if (warning !== undefined) notify(`Warning: ${warning}.`, true)
}

export function dismiss(notice: Notice): void {
  notices.value = notices.value.filter((each) => each !== notice)
}

/**
 * Performs an action of the user, and reloads the displayed data.
 *
 * @param done - the success message, if any
 * @returns the error message, or undefined if the action succeeded
 */
export async function attempt(action: () => Promise<unknown>, done: string | undefined): Promise<string | undefined> {
  try {
    await action()
    if (done !== undefined) notify(done)
    return undefined
  } catch (error) {
    return requireLoginFor(error) ? 'Your session has expired. Log in and try again.' : messageOf(error)
  } finally {
    refresh()
  }
}

/**
 * Like {@link attempt}, but also shows the error.
 *
 * @returns true if the action succeeded
 */
export async function perform(action: () => Promise<unknown>, done: string): Promise<boolean> {
  const failure = await attempt(action, done)
  if (failure !== undefined) notify(failure, true)
  return failure === undefined
}
