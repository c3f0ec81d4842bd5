import { string } from '@ipfs-cluster/cli-kit'
import { CtlCommand } from '../../command.ts'
import { writeAtomically } from '../../write-file.ts'

export class RecordsExportCommand extends CtlCommand {
  static override summary = 'Export the users, tokens and pin requests'
  static override description = `
Writes a snapshot of the records to standard output or a file, with one JSON
object per line. The snapshot contains the hashes of tokens, but no secrets.
It does not contain the pinset, so also run "state export".
`
  static override flags = { file: string({ char: 'f', summary: 'write to this file, which only you can read' }) }

  async run(): Promise<number> {
    const { file } = this.input(RecordsExportCommand).flags
    return this.ask(async ({ access }, output) => {
      const records = access.exportRecords()
      await (file === '' ? output.rawStream(records) : writeAtomically(file, records, { mode: 0o600 }))
    })
  }
}
