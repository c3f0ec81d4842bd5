/** Prints the sums of `pin ls --total`. */
import { PinTotals } from '@ipfs-cluster/api'
import type { PinGroup, PinTotal } from '@ipfs-cluster/api'
import type { ClusterClient } from '@ipfs-cluster/client'
import type { Output } from '../output/output.ts'
import type { Block, Cell, Columns, Printer } from '../output/printer.ts'
import { TableForm } from '../output/table/form.ts'
import { countOf, sizeOf } from '../output/text/humanize.ts'
import { PLAIN } from '../output/text/paint.ts'

export type Grouping = NonNullable<NonNullable<Parameters<ClusterClient['allocationTotals']>[0]>['by']>

const SUMS: Columns = { PINS: 'fixed', SIZE: 'fixed', 'WITH REPLICAS': 'fixed', UNKNOWN: 'fixed' }

const CSV: Printer<PinGroup>['csv'] = {
  value: ({ value }) => value,
  pins: ({ pins }) => pins,
  bytes: ({ bytes }) => bytes,
  stored_bytes: ({ storedBytes }) => storedBytes,
  unknown: ({ unknown }) => unknown
}

/** Reads `--by`. Any word other than `owner` and `policy` is a metadata key. */
export function readGrouping(text: string): Grouping | undefined {
  if (text === '') return undefined
  return text === 'owner' || text === 'policy' ? text : `metadata.${text.replace(/^metadata\./, '')}`
}

/** @returns the notes for standard error, in a format that has no place for them */
export function printTotals(output: Output, totals: PinTotals, by: Grouping | undefined): string[] {
  const notes = notesOf(totals, by)
  if (output.encoding === 'csv') {
    output.printAll({ json: () => null, csv: CSV }, by === undefined ? [{ value: '', ...totals.total }] : totals.groups)
    return notes
  }
  const table = { json: PinTotals.toJSON, view: (): Block[] => [...tableOf(totals, by), '', ...notes] }
  const plain = new TableForm({ width: Infinity, isWide: false, paint: PLAIN })
  output.print({ ...table, text: () => plain.one(table, totals) + plain.end() }, totals)
  return []
}

function tableOf({ total, groups }: PinTotals, by: Grouping | undefined): Block[] {
  const sums = (each: PinTotal): Cell[] => [each.pins, sizeOf(each.bytes), sizeOf(each.storedBytes), each.unknown]
  if (by === undefined) return [{ columns: SUMS, rows: [sums(total)] }]
  // The title is the user's text, and can equal that of another column.
  const title = by.replace(/^metadata\./, '').toUpperCase()
  const columns: Columns = {
    [/^\p{L}[\p{L}\d._-]*$/u.test(title) && !(title in SUMS) ? title : 'VALUE']: 'text',
    ...SUMS
  }
  const rows = groups.map((group) => [group.value || (by === 'owner' ? '(operator)' : '(none)'), ...sums(group)])
  return [{ columns, rows: [...rows, ['(total)', ...sums(total)]] }]
}

function notesOf({ total, groups }: PinTotals, by: Grouping | undefined): string[] {
  const isShared = groups.reduce((sum, { pins }) => sum + pins, 0) > total.pins
  const isUnused = by?.startsWith('metadata.') === true && groups.length === 1 && groups[0]?.value === ''
  return [
    isUnused && `No pin has the metadata key "${by.slice('metadata.'.length)}".`,
    'Blocks that pins share count once for each pin.',
    isShared && 'A pin with several owners counts for each, but only once in the total.',
    total.unknown > 0 &&
      `The sizes omit ${countOf(total.unknown)} of unknown size. The peers measure stored content in the background, except for direct pins.`
  ].filter((note) => note !== false)
}
