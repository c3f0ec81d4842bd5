import { EmptiedTrash } from '@ipfs-cluster/api'
import { arg, bool, ExitError } from '@ipfs-cluster/cli-kit'
import { readCid } from '../../arguments/parse.ts'
import { selectTrash } from '../../arguments/trash.ts'
import { CtlCommand } from '../../command.ts'
import { EXIT } from '../../exit-status.ts'
import type { Columns, Printer } from '../../output/printer.ts'
import { countOf, sizeOf } from '../../output/text/humanize.ts'
import { trashPrinter } from '../../output/trash.ts'

const COLUMNS: Columns = { PEER: 'text', UNPINNED: 'fixed', SIZE: 'fixed', ERROR: 'note' }

const printer: Printer<EmptiedTrash> = {
  json: EmptiedTrash.toJSON,
  view: ({ peer, peername, pins, bytes, error }) => [
    { columns: COLUMNS, rows: [[peername || peer, pins, sizeOf(bytes), error]] }
  ]
}

export class TrashEmptyCommand extends CtlCommand {
  static override summary = 'Delete removed pins permanently'
  static override description = `
Unpins the trash of all owners, or one CID, from the IPFS nodes. The next
garbage collection deletes the blocks. To start it now, run "ipfs gc". If a
peer fails, the command exits with status 2.
`
  static override flags = {
    force: bool({ summary: 'confirm that the pins can no longer be restored' }),
    'dry-run': bool({ summary: 'list the pins without deleting them' })
  }
  static override args = { cid: arg({ description: 'only this pin' }) }

  async run(): Promise<number> {
    const { args, flags, given } = this.input(TrashEmptyCommand)
    const target = args.cid === undefined ? 'all' : readCid(args.cid, 'parsing cid')
    const { stderr } = this.context
    if (flags['dry-run'])
      return this.ask(async (client, output) => {
        let count = 0
        let isComplete = true
        for await (const entry of selectTrash(client, { given, onIncomplete: () => (isComplete = false) }, stderr)) {
          if (target !== 'all' && !target.equals(entry.cid)) continue
          count++
          output.print(trashPrinter, entry)
        }
        output.end()
        stderr.write(`Would delete ${countOf(count)}.\n`)
        return isComplete ? 0 : EXIT.refused
      })
    if (!flags.force)
      throw new ExitError(
        'error : emptying the trash cannot be undone. Review it with "trash ls". To confirm, add --force'
      )
    return this.ask(async (client, output) => {
      const results = await client.trash.empty(target)
      await output.printEach(printer, results)
      const failed = results.filter(({ error }) => error !== '')
      const reasons = failed.map(
        ({ peer, peername, error }) => `${peername || peer} has not emptied its trash: ${error}`
      )
      return failed.length > 0 ? this.fail(reasons.join('; ')) : 0
    })
  }
}
