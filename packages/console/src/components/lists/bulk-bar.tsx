import type { ComponentChildren, JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { counted, formatCount } from '../../logic/format.ts'
import { settleAll } from '../../logic/settle-all.ts'
import { failureOf, notify } from '../../state/notices.ts'
import type { Selection } from '../../state/selection.ts'
import { ActionButton } from '../action-button.tsx'
import { Dialog } from '../dialog.tsx'
import { State } from '../state.tsx'
import { Untrusted } from '../untrusted.tsx'

/** The maximum number of items that a dialog or a failure lists by name. */
const MAX_LISTED = 100

/** One run of an action. */
export interface BulkRun<T> {
  readonly each: (item: T) => Promise<unknown>
  /** Reports the items for which the action has succeeded. Not called if there are none. */
  readonly report: (items: readonly T[]) => void
}

export interface BulkAction<T> {
  readonly label: string
  readonly isDangerous?: boolean
  /** The label of the dialog's submit button. @default the value of `label` */
  readonly confirm?: string
  /** The content of the dialog below the names of the items. @default no dialog */
  readonly fields?: (items: readonly T[]) => ComponentChildren
  /** @throws Error if the form is invalid */
  readonly start: (form: FormData) => BulkRun<T>
}

export interface Bulk<T> {
  /** The singular and, if it is irregular, the plural name of an item. */
  readonly noun: readonly [one: string, many?: string]
  readonly labelOf: (item: T) => string
  readonly actions: readonly BulkAction<T>[]
}

interface BulkBarProps<T> extends Bulk<T> {
  readonly selection: Selection<T>
  /** The items of all pages. @default only the page can be selected */
  readonly all?: { readonly count: number; readonly load: () => Promise<readonly T[]> }
}

interface Outcome {
  readonly total: number
  readonly failures: readonly string[]
}

/** Applies actions to the selected items. Items that fail stay selected, and are listed with the reason. */
export function BulkBar<T>({ selection, all, noun, labelOf, actions }: BulkBarProps<T>): JSX.Element {
  const [everything, setEverything] = useState<readonly T[]>()
  // The dialog acts on the items that it has named, even if the list changes behind it.
  const [opened, setOpened] = useState<{ action: BulkAction<T>; items: readonly T[] }>()
  const [finished, setFinished] = useState<number>()
  const [outcome, setOutcome] = useState<Outcome>()
  const items = everything ?? selection.items
  const count = (number: number): string => counted(number, ...noun)
  const pageCount = selection.items.length
  useLayoutEffect(() => {
    if (selection.rows.length !== pageCount || pageCount === 0) setEverything(undefined)
  }, [pageCount, selection.rows.length])
  // Another search must not keep the matches of the previous one.
  useLayoutEffect(() => setEverything(undefined), [all?.count])
  const run = async ({ start }: BulkAction<T>, chosen: readonly T[], form: FormData): Promise<void> => {
    const { each, report } = start(form)
    setFinished(0)
    const rejections = await settleAll(chosen, (item) =>
      each(item).finally(() => setFinished((before = 0) => before + 1))
    )
    setFinished(undefined)
    // If nothing has changed, the dialog stays open with its input.
    if (opened !== undefined && rejections.length === chosen.length) throw rejections[0]?.error
    const failed = new Set(rejections.map(({ item }) => item))
    const succeeded = chosen.filter((item) => !failed.has(item))
    const failures = rejections.map(({ item, error }) => `${labelOf(item).slice(0, 80)}: ${failureOf(error)}`)
    selection.set(succeeded, false)
    setEverything(undefined)
    setOutcome(failures.length === 0 ? undefined : { total: chosen.length, failures })
    setOpened(undefined)
    if (succeeded.length > 0) report(succeeded)
  }
  const selectAll = async (): Promise<void> => {
    const loaded = await all?.load()
    selection.set(selection.rows, true)
    setEverything(loaded)
  }
  return (
    <>
      {items.length > 0 && (
        <div class="bulk buttons">
          <b>{count(items.length)} selected</b>
          {actions.map((action) =>
            action.fields === undefined ? (
              <ActionButton
                key={action.label}
                label={action.label}
                action={() => run(action, items, new FormData())}
                done={undefined}
              />
            ) : (
              <button
                key={action.label}
                type="button"
                class={action.isDangerous ? 'danger' : undefined}
                onClick={() => setOpened({ action, items })}
              >
                {action.label}
              </button>
            )
          )}
          {all && all.count > items.length && everything === undefined && (
            <ActionButton label={`Select all ${formatCount(all.count)}`} action={selectAll} done={undefined} />
          )}
          <button type="button" onClick={() => selection.set(selection.rows, false)}>
            Clear selection
          </button>
        </div>
      )}
      {outcome && (
        <div class="outcome" role="alert">
          <p class="buttons">
            <State tone="bad">
              The action failed for {formatCount(outcome.failures.length)} of {count(outcome.total)}.
            </State>
            <button type="button" onClick={() => setOutcome(undefined)}>
              Close
            </button>
          </p>
          <Names label="Failures" names={outcome.failures} max={700} />
        </div>
      )}
      {opened && (
        <Dialog
          title={titleOf(opened.action, count(opened.items.length))}
          action={opened.action.confirm ?? opened.action.label}
          isDangerous={opened.action.isDangerous === true}
          onSubmit={(form) => run(opened.action, opened.items, form)}
          done={undefined}
          onClose={() => setOpened(undefined)}
        >
          <Names label="Selection" names={opened.items.map(labelOf)} />
          {opened.action.fields?.(opened.items)}
          <p role="status">
            {finished !== undefined && `${formatCount(finished)} of ${count(opened.items.length)} done`}
          </p>
        </Dialog>
      )}
    </>
  )
}

function titleOf<T>({ label }: BulkAction<T>, items: string): string {
  return label.endsWith('…') ? `${label.slice(0, -1)} ${items}` : `${label} ${items}?`
}

/** Names the items that an action affects. */
export function Names({
  label,
  names,
  max = 120
}: {
  label: string
  names: readonly string[]
  max?: number
}): JSX.Element {
  return (
    <ul class="names" aria-label={label} tabIndex={0}>
      {names.slice(0, MAX_LISTED).map((name, index) => (
        <li key={index}>
          <Untrusted text={name} max={max} />
        </li>
      ))}
      {names.length > MAX_LISTED && <li>and {formatCount(names.length - MAX_LISTED)} more</li>}
    </ul>
  )
}

/** A dangerous action that needs no input. */
export function removal<T>(
  label: string,
  note: string,
  each: (item: T) => Promise<unknown>,
  done: (count: number) => string
): BulkAction<T> {
  return {
    label,
    isDangerous: true,
    fields: () => <p>{note}</p>,
    start: () => ({ each, report: ({ length }) => notify(done(length)) })
  }
}
