import { cidToText, displayName, ownerLabels, TrashEntry } from '@ipfs-cluster/api'
import type { Columns, Printer } from './printer.ts'
import { shortTime, sizeOf } from './text/humanize.ts'

const COLUMNS: Columns = {
  CID: 'id',
  REMOVED: 'fixed',
  UNTIL: 'optional',
  SIZE: 'optional',
  OWNERS: 'text',
  NAME: 'text'
}

/** Prints an entry of the trash. */
export const trashPrinter: Printer<TrashEntry> = {
  json: TrashEntry.toJSON,
  view({ cid, removed, due, size, owners, name }) {
    const facts = [cidToText(cid), shortTime(removed), shortTime(due), size > 0 ? sizeOf(size) : '']
    return [{ columns: COLUMNS, rows: [[...facts, ownerLabels(owners), displayName({ name, owners })]] }]
  }
}
