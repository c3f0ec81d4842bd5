import { searchKey } from '@ipfs-cluster/api'
import type { LucideIcon } from 'lucide-preact'
import type { ComponentChildren, JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import { formatCount } from '../../logic/format.ts'
import { useSelection } from '../../state/selection.ts'
import type { Loaded } from '../../state/use-loaded.ts'
import { Data } from '../data.tsx'
import { Card, Empty, Table } from '../layout.tsx'
import type { TableProps } from '../layout.tsx'
import { BulkBar } from './bulk-bar.tsx'
import type { Bulk } from './bulk-bar.tsx'
import { PAGE_SIZE } from './pages.tsx'

/** The number of rows above which a list has a search field. */
const FEW_ROWS = 5

interface ListCardProps<T> extends Omit<TableProps<T>, 'rows' | 'selecting'> {
  readonly of: Loaded<readonly T[]>
  readonly title?: string
  /** Icon and text of the empty list. */
  readonly icon: LucideIcon
  readonly empty: string
  /** The plural name of the rows, for the label of the search field. */
  readonly name: string
  /** The text of a row that a search examines. */
  readonly textOf: (row: T) => string
  /** Actions for the selected rows. @default no selection */
  readonly bulk?: Bulk<T> | false
  /** Notes above the rows. */
  readonly children?: ComponentChildren
}

/** A list that is loaded as a whole, with its search, pages and selection, and its loading, error and empty states. */
export function ListCard<T>(props: ListCardProps<T>): JSX.Element {
  const { of, title, icon, empty, name, textOf, bulk = false, children, ...table } = props
  const [search, setSearch] = useState('')
  const [wantedPage, setPage] = useState(0)
  const all = of.value ?? []
  const found = useMemo(() => {
    const key = searchKey(search.trim())
    return key === '' ? all : all.filter((row) => searchKey(textOf(row)).includes(key))
  }, [all, search])
  const lastPage = Math.max(0, Math.ceil(found.length / PAGE_SIZE) - 1)
  const page = Math.min(wantedPage, lastPage)
  const rows = found.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)
  const selection = useSelection(rows, table.keyOf)
  const turn = (label: string, step: number, isPossible: boolean): JSX.Element => (
    <button type="button" data-repeats aria-disabled={!isPossible} onClick={() => isPossible && setPage(page + step)}>
      {label}
    </button>
  )
  return (
    <Card title={title}>
      {children}
      {(all.length > FEW_ROWS || search !== '') && (
        <div class="toolbar">
          <div class="search">
            <input
              type="search"
              aria-label={`Search ${name}`}
              placeholder={`Search ${name}`}
              value={search}
              onInput={({ currentTarget }) => {
                setSearch(currentTarget.value)
                setPage(0)
              }}
            />
          </div>
        </div>
      )}
      {bulk && <BulkBar {...bulk} selection={selection} all={{ count: found.length, load: async () => found }} />}
      <Data of={of}>
        {() =>
          rows.length === 0 ? (
            <Empty icon={icon}>{all.length === 0 ? empty : `No ${name} found.`}</Empty>
          ) : (
            <Table rows={rows} {...table} selecting={bulk ? { selection, labelOf: bulk.labelOf } : undefined} />
          )
        }
      </Data>
      {lastPage > 0 && (
        <nav class="pages" aria-label={`Pages of ${name}`}>
          {turn('Previous page', -1, page > 0)}
          {turn('Next page', 1, page < lastPage)}
          <span class="muted">
            {formatCount(page * PAGE_SIZE + 1)} to {formatCount(page * PAGE_SIZE + rows.length)} of{' '}
            {formatCount(found.length)}
          </span>
        </nav>
      )}
    </Card>
  )
}
