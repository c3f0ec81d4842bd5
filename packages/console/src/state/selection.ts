import { useLayoutEffect, useState } from 'preact/hooks'

/** The selected rows of a page. */
export interface Selection<T> {
  /** All rows of the page. */
  readonly rows: readonly T[]
  readonly items: readonly T[]
  readonly has: (row: T) => boolean
  readonly set: (rows: readonly T[], isSelected: boolean) => void
}

/** A row that leaves the page also leaves the selection, so that no action reaches a row that the user cannot see. */
export function useSelection<T>(rows: readonly T[], keyOf: (row: T) => string): Selection<T> {
  const [keys, setKeys] = useState<ReadonlySet<string>>(new Set())
  const items = rows.filter((row) => keys.has(keyOf(row)))
  useLayoutEffect(() => {
    if (items.length < keys.size) setKeys(new Set(items.map(keyOf)))
  })
  return {
    rows,
    items,
    has: (row) => keys.has(keyOf(row)),
    set(changed, isSelected) {
      const given = new Set(changed.map(keyOf))
      setKeys((before) => (isSelected ? before.union(given) : before.difference(given)))
    }
  }
}
