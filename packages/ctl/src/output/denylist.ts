import { cidToText, Denial, DenyResult } from '@ipfs-cluster/api'
import type { Columns, Printer } from './printer.ts'
import { shortTime } from './text/humanize.ts'

const COLUMNS: Columns = { CID: 'id', DENIED: 'fixed', REASON: 'text' }

export const denialPrinter: Printer<Denial> = {
  json: Denial.toJSON,
  view: ({ cid, created, reason }) => [{ columns: COLUMNS, rows: [[cidToText(cid), shortTime(created), reason]] }]
}

export const denyResultPrinter: Printer<DenyResult> = {
  json: DenyResult.toJSON,
  view: ({ denial, unpinned, pinned }) => [
    `Denied ${cidToText(denial.cid)}.`,
    ...unpinned.map((cid) => `Unpinned ${cidToText(cid)}.`),
    ...pinned.map((cid) => `${cidToText(cid)} is still pinned. To remove the pin, repeat the command with --unpin.`)
  ]
}
