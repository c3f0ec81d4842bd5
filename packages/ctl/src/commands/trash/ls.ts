import { int } from '@ipfs-cluster/cli-kit'
import { selectTrash, trashFlags } from '../../arguments/trash.ts'
import { CtlCommand } from '../../command.ts'
import { trashPrinter } from '../../output/trash.ts'

export class TrashLsCommand extends CtlCommand {
  static override summary = 'List the removed pins that you can restore'
  static override description = `
Lists the trash, the newest removal first, and warns of peers that do not
respond. Each peer keeps the content of a removed or expired pin for
cluster.trash_retention, unless it needs the disk space. With the role "user",
the command lists only your own pins.
`
  static override flags = { ...trashFlags, limit: int({ summary: 'maximum number of pins to list (0 for no limit)' }) }

  async run(): Promise<number> {
    const { flags, given } = this.input(TrashLsCommand)
    return this.ask((client, output) =>
      output.printEach(trashPrinter, selectTrash(client, { ...flags, given }, this.context.stderr))
    )
  }
}
