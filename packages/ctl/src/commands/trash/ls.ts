import { cidToText, displayName, ownerLabels, TrashEntry } from '@ipfs-cluster/api'
import { selectTrash, sinceFlag } from '../../arguments/trash.ts'
import { CtlCommand } from '../../command.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { shortTime, sizeOf } from '../../output/text/humanize.ts'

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

export class TrashLsCommand extends CtlCommand {
  static override summary = 'List the removed pins that you can restore'
  static override description = `
Lists the trash of the peers that are up. Each peer keeps the content of a
removed or expired pin for cluster.trash_retention, unless it needs the disk
space. With the role "user", the command lists only your own pins.
`
  static override flags = { since: sinceFlag }

  async run(): Promise<number> {
    const { flags, given } = this.input(TrashLsCommand)
    return this.ask((client, output) => output.printEach(trashPrinter, selectTrash(client, flags, given)))
  }
}
