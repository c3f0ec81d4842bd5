import type { LucideIcon } from 'lucide-preact'
import type { ComponentChildren, JSX } from 'preact'
import { plainText } from '../logic/plain-text.ts'
import type { Selection } from '../state/selection.ts'
import { Untrusted } from './untrusted.tsx'

interface HeadingProps {
  readonly title: ComponentChildren
  /** One sentence about the purpose of the screen. */
  readonly lead?: ComponentChildren
  /** True for a further section of a screen. */
  readonly isSection?: boolean
  /** The action buttons. */
  readonly children?: ComponentChildren
}

/** Title and main actions of a screen or section. */
export function Heading({ title, lead, isSection = false, children }: HeadingProps): JSX.Element {
  return (
    <header class="heading">
      <div>
        {isSection ? <h2>{title}</h2> : <h1>{title}</h1>}
        {lead !== undefined && <p class="muted">{lead}</p>}
      </div>
      <div class="buttons">{children}</div>
    </header>
  )
}

interface CardProps {
  readonly title?: ComponentChildren
  readonly actions?: ComponentChildren
  readonly children: ComponentChildren
}

/** A section of a screen. */
export function Card({ title, actions, children }: CardProps): JSX.Element {
  return (
    <section class="card">
      {title !== undefined && (
        <header>
          <h2>{title}</h2>
          {actions}
        </header>
      )}
      {children}
    </section>
  )
}

/** Explains an empty list, and how to fill it. */
export function Empty({ icon: Icon, children }: { icon: LucideIcon; children: ComponentChildren }): JSX.Element {
  return (
    <div class="empty">
      <Icon size={32} aria-hidden="true" />
      <p>{children}</p>
    </div>
  )
}

/** A column of a {@link Table}. `false` omits it. */
export type Column<T> = readonly [label: string, cell: (row: T) => ComponentChildren, className?: string] | false

export interface TableProps<T> {
  readonly rows: readonly T[]
  readonly keyOf: (row: T) => string
  readonly columns: readonly Column<T>[]
  /** Buttons at the end of a row. */
  readonly actions?: ((row: T) => ComponentChildren) | false
  /** Adds a checkbox to each row. `labelOf` names the row for screen readers. */
  readonly selecting?: { readonly selection: Selection<T>; readonly labelOf: (row: T) => string } | undefined
}

/** A table whose rows become labeled lists on a phone. */
export function Table<T>({ rows, keyOf, columns, actions, selecting }: TableProps<T>): JSX.Element {
  const shown = columns.filter((column) => column !== false)
  return (
    <table class="wide" data-rows>
      <thead>
        <tr>
          {selecting && (
            <th class="select">
              <SelectBox selection={selecting.selection} rows={rows} label="all rows on this page" />
            </th>
          )}
          {shown.map(([label, , className]) => (
            <th key={label} class={className}>
              {label}
            </th>
          ))}
          {actions && (
            <th>
              <span class="hidden">Actions</span>
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {rows.map((row) => (
          <tr key={keyOf(row)}>
            {selecting && (
              <td class="select">
                <SelectBox selection={selecting.selection} rows={[row]} label={selecting.labelOf(row)} />
              </td>
            )}
            {shown.map(([label, cell, className]) => (
              <td key={label} data-label={label} class={className}>
                {cell(row)}
              </td>
            ))}
            {actions && <td class="actions">{actions(row)}</td>}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

/** A checkbox that selects rows. */
export function SelectBox<T>({
  selection,
  rows,
  label
}: {
  selection: Selection<T>
  rows: readonly T[]
  label: string
}): JSX.Element {
  return (
    <input
      type="checkbox"
      aria-label={`Select ${plainText(label, 80)}`}
      checked={rows.every(selection.has)}
      onChange={({ currentTarget }) => selection.set(rows, currentTarget.checked)}
    />
  )
}

/** Lines of untrusted text below a state. Omits empty ones. */
export function Notes({ lines }: { lines: readonly string[] }): JSX.Element {
  return (
    <>
      {[...new Set(lines)]
        .filter((line) => line !== '')
        .map((line) => (
          <div key={line} class="note">
            <Untrusted text={line} max={1000} />
          </div>
        ))}
    </>
  )
}
