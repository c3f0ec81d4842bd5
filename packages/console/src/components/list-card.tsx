import type { LucideIcon } from 'lucide-preact'
import type { JSX } from 'preact'
import { formatCount } from '../logic/format.ts'
import { MAX_ROWS } from '../logic/take.ts'
import type { Loaded } from '../state/use-loaded.ts'
import { Data } from './data.tsx'
import { Card, Empty, Table } from './layout.tsx'
import type { TableProps } from './layout.tsx'

interface ListCardProps<T> extends Omit<TableProps<T>, 'rows'> {
  readonly of: Loaded<readonly T[]>
  /** Icon and text of the empty list. */
  readonly icon: LucideIcon
  readonly empty: string
  /** Subcommand of ipfs-cluster-ctl that lists all rows, if there are more than {@link MAX_ROWS}. */
  readonly command: string
}

/** A table of loaded rows, with its loading, error and empty states. */
export function ListCard<T>({ of, icon, empty, command, ...table }: ListCardProps<T>): JSX.Element {
  return (
    <Card>
      <Data of={of}>
        {(rows) =>
          rows.length === 0 ? (
            <Empty icon={icon}>{empty}</Empty>
          ) : (
            <>
              <Table rows={rows.slice(0, MAX_ROWS)} {...table} />
              {rows.length >= MAX_ROWS && (
                <p class="hint">
                  Showing the first {formatCount(MAX_ROWS)}. To list all, run: ipfs-cluster-ctl {command}
                </p>
              )}
            </>
          )
        }
      </Data>
    </Card>
  )
}
