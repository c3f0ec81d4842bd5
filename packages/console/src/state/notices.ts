import { signal } from '@preact/signals'
import { withControls } from '../logic/controls.ts'
import { messageOf } from '../logic/message.ts'
import { requireLoginFor } from './api.ts'
import { refresh } from './live.ts'

/** A message about the result of a user's action. */
export interface Notice {
  readonly text: string
  readonly isError: boolean
  /** Reverses the action. */
  readonly undo?: () => Promise<unknown>
}

/** The message for a success, which can depend on the result. Undefined for no message. */
export type Done<T> = string | undefined | ((result: T) => string | undefined)

/** The end of an action: the message for its error or for its success. */
export interface Attempt {
  readonly failure?: string
  readonly success?: string | undefined
}

/** Milliseconds for which a success is shown. Errors, and notices that can undo something, stay until they are closed. */
const SHOWN_TIME = 6_000
const MAX_NOTICES = 4

export const notices = signal<readonly Notice[]>([])

export function notify(text: string, isError = false): void {
  const notice = { text, isError }
  show(notice)
  if (!isError) setTimeout(() => dismiss(notice), SHOWN_TIME)
}

export function notifyWithUndo(text: string, undo: () => Promise<unknown>): void {
  show({ text, isError: false, undo })
}

/** Shows the warning of a result that differs from its request, until the user dismisses it. */
export function notifyOfWarning({ warning }: { warning?: string | undefined }): void {
  if (warning !== undefined) notify(`Warning: ${withControls(warning)}.`, true)
}

export function dismiss(notice: Notice): void {
  notices.value = notices.value.filter((each) => each !== notice)
}

function show(notice: Notice): void {
  notices.value = [...notices.value, notice].slice(-MAX_NOTICES)
}

/** Performs an action of the user, reports its success, and reloads the displayed data. */
export async function attempt<T>(action: () => Promise<T>, done: Done<T>): Promise<Attempt> {
  try {
    const result = await action()
    const success = typeof done === 'function' ? done(result) : done
    if (success !== undefined) notify(success)
    return { success }
  } catch (error) {
    return { failure: failureOf(error) }
  } finally {
    refresh()
  }
}

/** Like {@link attempt}, but also shows the error. */
export async function perform<T>(action: () => Promise<T>, done: Done<T>): Promise<void> {
  const { failure } = await attempt(action, done)
  if (failure !== undefined) notify(failure, true)
}

/** Returns the message for the error of an action, and asks for a login if that was the cause. */
export function failureOf(error: unknown): string {
  return requireLoginFor(error) ? 'Your session has expired. Log in and try again.' : messageOf(error)
}
